using System.Runtime.CompilerServices;
using System.Threading.Channels;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>
/// Sends changes of the cluster to subscribers: metrics once a second, and events, a new revision and new views of other members within a
/// quarter of a second. Without subscribers, its timer ticks only once a second.
/// </summary>
internal sealed class ClusterObserver(ClusterViews views, EventRing ownEvents, EventLedger ledger, PeerViews peerViews, MonotonicClock clock) : BackgroundService, IClusterObserver
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(1);
    private const int TicksPerSample = 4;

    /// <summary>Maximum age of <see cref="Current"/>, so that commands do not get an outdated state.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly List<ChangeQueue> _subscribers = [];
    private ClusterView? _current;
    private long _builtAt;
    private long _lastOwnSequence;
    private long _publishedCount;
    private long _publishedPeersVersion;
    private long _publishedRevision;
    private PeriodicTimer? _timer;

    /// <summary>Whether there are subscribers. While there are, this member requests the views of other members more often.</summary>
    public bool IsWatched
    {
        get
        {
            lock (_gate)
            {
                return _subscribers.Count > 0;
            }
        }
    }

    public ClusterView Current
    {
        get
        {
            lock (_gate)
            {
                return _current is { } current && clock.Time.GetElapsedTime(_builtAt) <= MaxAge ? current : BuildViewLocked();
            }
        }
    }

    public ClusterSubscription Subscribe()
    {
        lock (_gate)
        {
            var subscriber = new ChangeQueue();

            // Publish before adding the subscriber: it gets the current state, and then only changes that are not in that state.
            PublishLocked();
            _subscribers.Add(subscriber);
            _timer?.Period = Interval;
            return new ClusterSubscription(_current!, subscriber.ReadAsync(), () => Remove(subscriber));
        }
    }

    /// <summary>Handles a tick of the timer. Returns whether it has published a view.</summary>
    internal bool PublishIfDue(int tick)
    {
        lock (_gate)
        {
            bool isWatched = _subscribers.Count > 0;
            bool hasChanges = ownEvents.LastSequence > _lastOwnSequence || ledger.Count > _publishedCount
                || (isWatched && peerViews.Version > _publishedPeersVersion);
            long revision = views.Revision;
            if (isWatched && revision != _publishedRevision)
            {
                _publishedRevision = revision;
                views.RefreshOwnView();
                hasChanges = true;
            }

            bool isDue = !isWatched || tick % TicksPerSample == 0 || hasChanges;
            if (isDue)
            {
                PublishLocked();
            }

            _timer?.Period = isWatched ? Interval : SampleInterval;
            return isDue;
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, clock.Time);
        lock (_gate)
        {
            _timer = timer;
        }

        try
        {
            for (int tick = 0; await timer.WaitForNextTickAsync(stoppingToken); tick++)
            {
                PublishIfDue(tick);
            }
        }
        finally
        {
            lock (_gate)
            {
                _timer = null;
            }
        }
    }

    private void PublishLocked()
    {
        _publishedPeersVersion = peerViews.Version;
        IReadOnlyList<ClusterEvent> newOwnEvents = ownEvents.After(_lastOwnSequence);
        _lastOwnSequence = newOwnEvents.Count > 0 ? newOwnEvents[^1].Sequence : _lastOwnSequence;
        ledger.Add(newOwnEvents);

        // Read the count first. Events that are added after this are in this view and again in the next change, but none is missing.
        long count = ledger.Count;
        IReadOnlyList<ClusterEvent> newEvents = ledger.After(_publishedCount, out long skipped);
        _publishedCount = count;
        var change = new ClusterChange(BuildViewLocked(), newEvents, skipped);
        foreach (ChangeQueue subscriber in _subscribers)
        {
            subscriber.Offer(change);
        }
    }

    private ClusterView BuildViewLocked()
    {
        _builtAt = clock.Time.GetTimestamp();
        return _current = views.Build();
    }

    private void Remove(ChangeQueue subscriber)
    {
        lock (_gate)
        {
            _subscribers.Remove(subscriber);
        }

        subscriber.Complete();
    }
}

/// <summary>
/// Changes that wait for one subscriber. When the queue is full, the oldest change is dropped, and the subscriber gets the number of lost events.
/// </summary>
internal sealed class ChangeQueue
{
    /// <summary>About 16 seconds of views while keys change. Subscribers share the views.</summary>
    private const int MaxQueuedChanges = 64;

    private readonly Channel<ClusterChange> _changes;
    private long _skipped;

    public ChangeQueue()
    {
        _changes = Channel.CreateBounded<ClusterChange>(
            new BoundedChannelOptions(MaxQueuedChanges) { SingleReader = true, FullMode = BoundedChannelFullMode.DropOldest },
            dropped => Interlocked.Add(ref _skipped, dropped.Events.Count + dropped.Skipped));
    }

    public void Offer(ClusterChange change) => _changes.Writer.TryWrite(change);

    public void Complete() => _changes.Writer.TryComplete();

    public async IAsyncEnumerable<ClusterChange> ReadAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (ClusterChange change in _changes.Reader.ReadAllAsync(cancellation))
        {
            long skipped = Interlocked.Exchange(ref _skipped, 0);
            yield return skipped == 0 ? change : change with { Skipped = change.Skipped + skipped };
        }
    }
}

/// <summary>
/// Builds the view of the cluster: the membership that this node has applied, and the last view that each member sent of itself. Not thread-safe.
/// </summary>
internal sealed class ClusterViews(
    SelfObservation ownView,
    PeerViews peerViews,
    EventLedger ledger,
    EtcdStateMachine stateMachine,
    KnownMemberNames names,
    ResponseHeaders headers,
    MonotonicClock clock)
{
    private static readonly TimeSpan MaxOwnViewAge = TimeSpan.FromMilliseconds(100);

    private readonly LagMeter _lags = new();

    /// <summary>The current revision of this member's store.</summary>
    public long Revision => stateMachine.Kv.CurrentRevision;

    /// <summary>Lets the next view have the current revision, even if this member was sampled a moment ago.</summary>
    public void RefreshOwnView() => ownView.View(TimeSpan.Zero);

    public ClusterView Build() => _lags.AddTo(Collect(), TimeSpan.FromMilliseconds(clock.NowMs));

    private ClusterView Collect() => new(
        headers.ClusterId,
        headers.MemberId,
        [.. stateMachine.Membership.Members.Select(Of).OrderBy(member => member.Name, StringComparer.Ordinal).ThenBy(member => member.MemberId)],
        ledger.Recent,
        [.. stateMachine.Alarms.Get(AlarmType.None).Select(alarm => new AlarmView(alarm.MemberID, alarm.Alarm.ToString().ToUpperInvariant()))])
    {
        Tenures = stateMachine.Membership.Tenures.All,
        ClocksAhead = peerViews.ClocksAhead(),
    };

    private MemberView Of(MemberRecord member)
    {
        MemberView view = (member.Id == headers.MemberId ? ownView.View(MaxOwnViewAge) : peerViews.Find(member.Id)) ?? new MemberView { MemberId = member.Id };
        return view with
        {
            Name = member.IsStarted ? member.Name : view.Name.Length > 0 ? view.Name : names.Of(member.Id),
            IsLearner = member.IsLearner,
            ClientUrls = [.. member.ClientUrls],
            PeerUrls = [.. member.PeerUrls],
        };
    }
}
