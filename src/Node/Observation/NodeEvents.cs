using WebEtcd.Node.Consensus;
using WebEtcd.Node.Logs;
using WebEtcd.Shared.Observation;
using WebEtcd.Storage;

namespace WebEtcd.Node.Observation;

/// <summary>Creates events for the dashboard from reports of this node's components, and logs them.</summary>
internal sealed partial class NodeEvents(ulong memberId, ConsensusState state, TimeProvider time, ILogger<NodeEvents> logger)
    : IStorageObserver, IEventSink
{
    private const int RingSize = 500;

    private readonly LogSummary _expiries = new("expired leases", LogLevel.Information, logger, time);
    private readonly LogSummary _slowSyncs = new("slow syncs of the WAL", LogLevel.Information, logger, time);

    public EventRing Ring { get; } = new(RingSize);

    /// <summary>Number of this run of the member; see <see cref="ClusterEvent.Epoch"/>.</summary>
    public long Epoch { get; private set; } = time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Ensures that this run has a higher epoch than the previous run, even if the clock was set back. Call before the node starts.</summary>
    public void Follow(long lastEpoch) => Epoch = Math.Max(Epoch, lastEpoch + 1);

    public void Add(ClusterEventKind kind, string text, ulong otherMemberId = 0, EventDetail? detail = null) =>
        Add(new ClusterEvent(0, 0, default, state.Term, kind, otherMemberId, text) { Detail = detail });

    /// <summary>Adds an event. This method sets its member, time, epoch and sequence number.</summary>
    public void Add(ClusterEvent draft)
    {
        DateTimeOffset now = time.GetUtcNow();
        Ring.Add(sequence => draft with { Sequence = sequence, MemberId = memberId, At = now, Epoch = Epoch });
        LogLevel level = draft.Kind switch
        {
            ClusterEventKind.QuotaNearlyFull or ClusterEventKind.DamageFound or ClusterEventKind.Resigned => LogLevel.Warning,
            ClusterEventKind.LeaseExpired => _expiries.Count(),
            ClusterEventKind.SlowSync when !draft.IsHistory => _slowSyncs.Count(),
            _ => IsVerbose(draft.Kind) ? LogLevel.Debug : LogLevel.Information,
        };
        LogEvent(level, draft.Kind, draft.Text);
    }

    /// <summary>Returns the stop of a previous run that was killed.</summary>
    public static ClusterEvent KillAfter(ClusterEvent last, DateTimeOffset at, string name) =>
        new(ClusterEvent.KillSequence, last.MemberId, at, last.Term, ClusterEventKind.NodeStopping, 0, $"Member {name} ended without having been stopped")
        {
            Epoch = last.Epoch,
        };

    /// <summary>Records that this member campaigns in the term because a leader has handed over to it.</summary>
    public void TransferReceived(ulong term) => state.TransferTerm = term;

    public void SegmentCut(int number) => Add(ClusterEventKind.SegmentCut, $"WAL segment {number} started");

    public void SegmentRecycled(int number) => Add(ClusterEventKind.SegmentRecycled, $"WAL segment {number} recycled");

    public void CheckpointTaken(ulong appliedIndex, TimeSpan took) =>
        Add(ClusterEventKind.CheckpointTaken, $"Snapshot at index {appliedIndex} saved in {took.TotalMilliseconds:0} ms");

    /// <summary>A member counts as unreachable only after several failed requests, so the event has the time since its last answer.</summary>
    public void PeerUnreachable(MemberView lastView) =>
        Add(new ClusterEvent(0, 0, default, state.Term, ClusterEventKind.PeerUnreachable, lastView.MemberId, $"{lastView.NameOrId()} does not answer")
        {
            Duration = time.GetUtcNow() - lastView.ObservedAt,
        });

    public void SlowSync(TimeSpan took) =>
        Add(new ClusterEvent(0, 0, default, state.Term, ClusterEventKind.SlowSync, 0, $"A sync of the WAL took {took.TotalMilliseconds:0} ms")
        {
            Duration = state.LeaderId == memberId ? took : TimeSpan.Zero,
        });

    public void CheckpointsPostponed(string reason) => LogPostponed(reason);

    public void Failed(Exception error) => LogStorageFailure(error.Message);

    /// <summary>Whether an event is a frequent detail of an election, which is logged at the level debug.</summary>
    private static bool IsVerbose(ClusterEventKind kind) => kind is ClusterEventKind.VoteAsked or ClusterEventKind.GrantReceived
        or ClusterEventKind.RefusalReceived or ClusterEventKind.ProgressChanged;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Snapshots are postponed, and the WAL grows meanwhile: {Reason}. Check the disk with 'df -i'")]
    private partial void LogPostponed(string reason);

    [LoggerMessage(Message = "{Kind}: {Text}")]
    private partial void LogEvent(LogLevel level, ClusterEventKind kind, string text);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Storage has failed: {Reason}")]
    private partial void LogStorageFailure(string reason);
}

/// <summary>
/// Recent events of this node, in the order in which they happened, even if its clock is set back. <see cref="EventLedger"/> contains the events of all
/// members, ordered by time. Events of elections are in a separate queue, so that frequent other events do not evict them. Thread-safe.
/// </summary>
internal sealed class EventRing(int capacity)
{
    private readonly Lock _gate = new();
    private readonly Queue<ClusterEvent> _elections = new();
    private readonly Queue<ClusterEvent> _otherEvents = new();
    private long _lastSequence;

    public long LastSequence
    {
        get
        {
            lock (_gate)
            {
                return _lastSequence;
            }
        }
    }

    /// <summary>Adds the event that <paramref name="createEvent"/> returns for its sequence number.</summary>
    public void Add(Func<long, ClusterEvent> createEvent)
    {
        lock (_gate)
        {
            ClusterEvent item = createEvent(++_lastSequence);
            Queue<ClusterEvent> queue = item.IsHistory ? _elections : _otherEvents;
            if (queue.Count == capacity)
            {
                queue.Dequeue();
            }

            queue.Enqueue(item);
        }
    }

    /// <summary>Returns the events after a sequence number that are not evicted yet, oldest first.</summary>
    public IReadOnlyList<ClusterEvent> After(long sequence)
    {
        lock (_gate)
        {
            return sequence >= _lastSequence
                ? []
                : [.. _elections.Concat(_otherEvents).Where(item => item.Sequence > sequence).OrderBy(item => item.Sequence)];
        }
    }
}
