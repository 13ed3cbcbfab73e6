using Google.Protobuf;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Observation;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>The last view of each other member. A view stays while its member is unreachable. Thread-safe.</summary>
internal sealed class PeerViews(EventLedger ledger, NodeEvents events)
{
    private const int MaxClocks = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, ObservedPeer> _peers = [];

    // The events of a removed member stay, so the offset of its clock must stay too. The least recently measured one comes first.
    private readonly OrderedDictionary<ulong, TimeSpan> _clocksAhead = [];

    /// <summary>Increased by every change of the views.</summary>
    public long Version { get; private set; }

    public ObserveRequest RequestFor(ulong memberId)
    {
        lock (_gate)
        {
            ObserveRequest request = GetOrAddPeerLocked(memberId).Request;
            request.Relay = EventRelay.RequestOf(ledger);
            return request;
        }
    }

    /// <summary>Adds what this member has received from others to its answer.</summary>
    public void Relay(RelayRequest request, ObserveAnswer answer, ulong ownMemberId)
    {
        answer.Relayed.AddRange(EventRelay.Answer(ledger, request, (ownMemberId, answer.Epoch)));
        answer.Clocks.AddRange(ClocksAhead().Select(clock => new MemberClock { MemberId = clock.Key, AheadMicros = Micros.Of(clock.Value) }));
    }

    /// <summary>Returns <see cref="ClusterView.ClocksAhead"/>.</summary>
    public Dictionary<ulong, TimeSpan> ClocksAhead()
    {
        lock (_gate)
        {
            return new Dictionary<ulong, TimeSpan>(_clocksAhead);
        }
    }

    /// <summary>Returns the last view of a member; null if the member has never responded.</summary>
    public MemberView? Find(ulong memberId)
    {
        lock (_gate)
        {
            return _peers.TryGetValue(memberId, out ObservedPeer? peer) && peer.View is { } view ? view with { Reachable = peer.IsReachable } : null;
        }
    }

    public bool ReportsLeader(ulong memberId) => Find(memberId) is { Reachable: true, Raft.LeaderId: not 0 };

    public void Answered(ulong memberId, ObserveAnswer answer, MonotonicMoment received, TimeSpan roundTrip)
    {
        bool isReachableAgain;
        string name;
        lock (_gate)
        {
            ObservedPeer peer = GetOrAddPeerLocked(memberId);
            isReachableAgain = peer is { IsReachable: false, View: not null };
            ledger.Add(peer.Answered(answer, received, roundTrip));
            EventRelay.Receive(ledger, answer.Relayed);
            RecordClocksLocked(peer.View!, answer);
            name = peer.View!.NameOrId();
            Version++;
        }

        if (isReachableAgain)
        {
            events.Add(ClusterEventKind.PeerReachable, $"{name} answers again", memberId);
        }
    }

    public void Failed(ulong memberId)
    {
        MemberView? lastView;
        lock (_gate)
        {
            ObservedPeer peer = GetOrAddPeerLocked(memberId);
            lastView = peer.Failed() ? peer.View : null;
            Version += lastView is null ? 0 : 1;
        }

        if (lastView is not null)
        {
            events.PeerUnreachable(lastView);
        }
    }

    /// <summary>Removes the views of all members except these.</summary>
    public void Keep(IReadOnlySet<ulong> members)
    {
        lock (_gate)
        {
            foreach (ulong removedId in _peers.Keys.Where(id => !members.Contains(id)).ToList())
            {
                _peers.Remove(removedId);
                Version++;
            }
        }
    }

    private void RecordClocksLocked(MemberView view, ObserveAnswer answer)
    {
        _clocksAhead.Remove(view.MemberId);
        _clocksAhead.Add(view.MemberId, view.ClockAhead);
        foreach (MemberClock clock in answer.Clocks.Where(clock => !_clocksAhead.ContainsKey(clock.MemberId)))
        {
            _clocksAhead.Insert(0, clock.MemberId, view.ClockAhead + Micros.ToDuration(clock.AheadMicros));
        }

        while (_clocksAhead.Count > MaxClocks)
        {
            _clocksAhead.RemoveAt(0);
        }
    }

    private ObservedPeer GetOrAddPeerLocked(ulong memberId)
    {
        if (!_peers.TryGetValue(memberId, out ObservedPeer? peer))
        {
            _peers[memberId] = peer = new ObservedPeer(memberId);
        }

        return peer;
    }
}

/// <summary>The last view and reachability of another member. Not thread-safe.</summary>
internal sealed class ObservedPeer(ulong memberId)
{
    /// <summary>Number of consecutive failed requests after which a member counts as unreachable.</summary>
    private const int FailuresUntilUnreachable = 2;

    private readonly ClockOffset _clock = new();
    private int _failures;
    private long _epoch;
    private long _sequence;
    private Report? _report;
    private MemberView? _view;

    /// <summary>The member's last view; null if the member has never responded.</summary>
    public MemberView? View
    {
        get
        {
            // This member's clock may have been set since the last response.
            if (_report is { } report && report.Received.WallTime != _view!.ObservedAt)
            {
                _view = Read(report);
            }

            return _view;
        }
    }

    public bool IsReachable { get; private set; }

    /// <summary>The request for new events.</summary>
    public ObserveRequest Request => new() { Epoch = _epoch, AfterSequence = _sequence };

    /// <summary>Handles a response. Returns the new events in it, oldest first.</summary>
    public List<ClusterEvent> Answered(ObserveAnswer answer, MonotonicMoment received, TimeSpan roundTrip)
    {
        DateTimeOffset peerTime = Micros.ToTime(answer.NowMicros);
        _clock.Add(received.WallTime, roundTrip, peerTime);
        var report = new Report(answer.Member, peerTime, received);
        _view = Read(report);
        _report = report;
        _failures = 0;
        IsReachable = true;

        var newEvents = new List<ClusterEvent>(answer.Events.Count);
        foreach (EventRow row in answer.Events)
        {
            // A delayed response contains events that are already known.
            if ((answer.Epoch != _epoch || row.Sequence > _sequence) && EventRows.Read(row, memberId, answer.Epoch) is { } item)
            {
                newEvents.Add(item);
            }
        }

        if (answer.Events.Count > 0)
        {
            _sequence = answer.Epoch == _epoch ? Math.Max(_sequence, answer.Events[^1].Sequence) : answer.Events[^1].Sequence;
            _epoch = answer.Epoch;
        }

        return newEvents;
    }

    /// <summary>Handles a failed request. Returns true if the member now becomes unreachable.</summary>
    public bool Failed()
    {
        _failures++;
        bool becomesUnreachable = IsReachable && _failures >= FailuresUntilUnreachable;
        IsReachable &= !becomesUnreachable;
        return becomesUnreachable;
    }

    /// <summary>Converts all times to this member's clock, so that ages are displayed correctly.</summary>
    private MemberView Read(Report report)
    {
        DateTimeOffset receivedAt = report.Received.WallTime;
        MemberView view = RecordMessage<MemberView>.Read(report.Member, receivedAt - report.PeerTime);
        return view with { MemberId = memberId, Reachable = true, ObservedAt = receivedAt, ClockAhead = _clock.Ahead };
    }

    private sealed record Report(ByteString Member, DateTimeOffset PeerTime, MonotonicMoment Received);
}

/// <summary>
/// Estimates how far the clock of another member is ahead. The time in a response is assumed to be from the middle of the round trip. The error can be half of
/// the round trip, so the fastest of the last responses is used. A difference that is not larger than the error counts as 0.
/// </summary>
internal sealed class ClockOffset
{
    private const int MaxSamples = 16;
    private static readonly TimeSpan MaxIgnoredOffset = TimeSpan.FromMilliseconds(5);

    private readonly Queue<(TimeSpan RoundTrip, TimeSpan Offset)> _samples = new(MaxSamples);

    public TimeSpan Ahead
    {
        get
        {
            if (_samples.Count == 0)
            {
                return TimeSpan.Zero;
            }

            (TimeSpan roundTrip, TimeSpan offset) = _samples.MinBy(sample => sample.RoundTrip);
            return offset.Duration() <= (roundTrip / 2) + MaxIgnoredOffset ? TimeSpan.Zero : offset;
        }
    }

    /// <param name="receivedAt">Time of the response on this clock.</param>
    /// <param name="peerTime">Time on the clock of the other member, from its response.</param>
    public void Add(DateTimeOffset receivedAt, TimeSpan roundTrip, DateTimeOffset peerTime)
    {
        // An offset that the errors of two samples cannot explain means that a clock was set, so the older samples are wrong now.
        TimeSpan offset = peerTime - (receivedAt - (roundTrip / 2));
        if (_samples.Any(sample => (sample.Offset - offset).Duration() > ((sample.RoundTrip + roundTrip) / 2) + MaxIgnoredOffset))
        {
            _samples.Clear();
        }

        if (_samples.Count == MaxSamples)
        {
            _samples.Dequeue();
        }

        _samples.Enqueue((roundTrip, offset));
    }
}
