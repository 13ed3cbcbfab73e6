using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Streams;

/// <summary>
/// The state of the cluster for one circuit, shared by the page and the frame around it. Calls <see cref="Changed"/> as soon as a view arrives
/// and <see cref="PageUpdateThrottle"/> lets this circuit update. A hidden tab is updated every ten seconds.
/// </summary>
internal sealed class ClusterFeed(IClusterObserver observer, TimeProvider time, PageUpdateThrottle throttle) : IAsyncDisposable
{
    // Views arrive up to four times a second. With the same interval here, one late update would delay all that follow.
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(200);

    // With MinInterval a little over a second, so that the view of each second comes first and causes the only update.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(900);

    private static readonly TimeSpan HiddenInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _cancellation = new();
    private readonly EventCursor _eventCursor = new();
    private Task? _runTask;
    private ClusterView? _latestView;
    private ClusterView? _assessedView;
    private long _receivedEvents;
    private TaskCompletionSource _hasChanged = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _rest = Task.CompletedTask;
    private long _shownRevision;
    private volatile bool _isHidden;
    private long _notifiedAt = time.GetTimestamp();

    /// <summary>Called on a thread of the pool after <see cref="View"/> changed, and about once a second without a change.</summary>
    public event Func<Task>? Changed;

    /// <summary>Like <see cref="Changed"/>, but at the full rate in a hidden tab too.</summary>
    public event Func<Task>? ChangedEvenIfHidden;

    /// <summary>Whether the browser's tab is hidden. A tab that is shown again is updated at its next turn.</summary>
    public bool IsHidden
    {
        get => _isHidden;
        set
        {
            lock (_lock)
            {
                _isHidden = value;
                _hasChanged.TrySetResult();
            }
        }
    }

    public ClusterView View => _latestView ?? observer.Current;

    /// <summary>Describes the loss of the quorum; null with a quorum. Every component reads it, so it is cached. Use it on the thread that renders.</summary>
    public string? QuorumLoss
    {
        get
        {
            ClusterView view = View;
            if (!ReferenceEquals(_assessedView, view))
            {
                _assessedView = view;
                field = ClusterSummary.Of(view) is { TolerableFailures: < 0 } lost ? lost.Sentence : null;
            }

            return field;
        }
    }

    /// <summary>Whether clients leave CPU time for pages.</summary>
    public bool HasSpareTime => throttle.Load.IsLow;

    public DateTimeOffset Now => time.GetUtcNow();

    /// <summary>Returns the recent events, newest first.</summary>
    public IReadOnlyList<ClusterEvent> Events() => [.. View.RecentEvents.Reverse()];

    /// <summary>Number of events since the page was opened that are no longer kept.</summary>
    public long Skipped
    {
        get
        {
            lock (_lock)
            {
                return _runTask is null ? 0 : Math.Max(0, _receivedEvents - View.RecentEvents.Count);
            }
        }
    }

    /// <summary>Subscribes to changes. Pages call it after their first live rendering, so that prerendering needs no subscription.</summary>
    public void Follow()
    {
        lock (_lock)
        {
            if (_runTask is null && !_cancellation.IsCancellationRequested)
            {
                ClusterSubscription subscription = observer.Subscribe();
                _latestView = subscription.Initial;
                _shownRevision = ClientLoad.RevisionOf(subscription.Initial);
                throttle.Load.Observe(subscription.Initial);
                CountEvents(subscription.Initial.RecentEvents);
                _runTask = Task.Run(() => RunAsync(subscription));
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _cancellation.CancelAsync();
        if (_runTask is not null)
        {
            await _runTask;
        }

        _cancellation.Dispose();
    }

    private async Task RunAsync(ClusterSubscription subscription)
    {
        using (subscription)
        {
            try
            {
                await Task.WhenAll(ReadAsync(subscription), UpdateAsync());
            }
            catch (OperationCanceledException) when (_cancellation.IsCancellationRequested)
            {
                // The page was closed.
            }
        }
    }

    private async Task ReadAsync(ClusterSubscription subscription)
    {
        await foreach (ClusterChange change in subscription.Changes.WithCancellation(_cancellation.Token))
        {
            throttle.Load.Observe(change.View);
            lock (_lock)
            {
                _latestView = change.View;
                CountEvents(change.Events);
                _receivedEvents += change.Skipped;
                _hasChanged.TrySetResult();
            }
        }
    }

    private async Task UpdateAsync()
    {
        // The components of the page subscribe one after the other.
        _rest = Task.Delay(MinInterval, time, _cancellation.Token);
        while (true)
        {
            await _rest;

            // Ages such as "3 s ago" change even when nothing happens.
            await _hasChanged.Task.WaitAsync(MaxWait, time, _cancellation.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await throttle.TakeAsync(NotifyAsync, _shownRevision, _cancellation.Token);
        }
    }

    private async Task NotifyAsync()
    {
        lock (_lock)
        {
            // This update also shows the views that arrived while it waited for its turn.
            _hasChanged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _shownRevision = ClientLoad.RevisionOf(View);
        }

        _rest = Task.Delay(MinInterval, time, _cancellation.Token);
        Func<Task>? listeners = ChangedEvenIfHidden;
        if (!IsHidden || time.GetElapsedTime(_notifiedAt) >= HiddenInterval)
        {
            _notifiedAt = time.GetTimestamp();
            listeners += Changed;
        }

        foreach (Func<Task> listener in listeners?.GetInvocationList().Cast<Func<Task>>() ?? [])
        {
            await listener();
        }
    }

    // The first change may repeat events of the initial state.
    private void CountEvents(IReadOnlyList<ClusterEvent> events) => _receivedEvents += events.Count(_eventCursor.TryPass);
}
