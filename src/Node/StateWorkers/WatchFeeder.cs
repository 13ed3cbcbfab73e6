using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Node.StateWorkers;

/// <summary>
/// Sends history to watchers that are behind, in bounded batches, retries watchers whose client was slow, and sends progress notifications. Sleeps while all watchers
/// are up to date.
/// </summary>
internal sealed class WatchFeeder : IDisposable
{
    // etcd feeds at most this many revisions of history to a watcher at once.
    private const int MaxRevisionsPerBatch = 1000;
    private const int VictimRetryMs = 10;
    private const int MinProgressIntervalMs = 100;
    private const int IdleWaitMs = 1000;

    private readonly object _lock = new();
    private readonly WatchableStore _store;
    private readonly MonotonicClock _clock;
    private readonly Action<Exception> _onFailure;
    private readonly Thread _thread;
    private bool _isWorkAvailable = true;
    private bool _isStopping;

    /// <summary>When the next progress notifications are sent.</summary>
    private long _progressDueMs = long.MaxValue;

    // A pass over the watchers takes the store's lock. So passes for due notifications, and passes for new watchers, each keep a minimum distance.
    private long _nextDuePassMs;
    private long _nextOtherPassMs;

    public WatchFeeder(WatchableStore store, MonotonicClock clock, Action<Exception> onFailure)
    {
        _store = store;
        _clock = clock;
        _onFailure = onFailure;
        _thread = new Thread(Run) { Name = "watch", IsBackground = true };
        store.WorkAvailable = OnWorkAvailable;
    }

    public void Start() => _thread.Start();

    public void Dispose()
    {
        lock (_lock)
        {
            _isStopping = true;
            Monitor.Pulse(_lock);
        }

        if (_thread.IsAlive)
        {
            _thread.Join();
        }
    }

    private void OnWorkAvailable()
    {
        lock (_lock)
        {
            _isWorkAvailable = true;
            Monitor.Pulse(_lock);
        }
    }

    private void Run()
    {
        try
        {
            int waitMs = 0;
            while (WaitForWork(waitMs))
            {
                bool hasVictims = _store.RetryVictims();
                bool hasUnsynced = _store.FeedUnsynced(MaxRevisionsPerBatch);
                long progressWaitMs = NotifyProgressIfDue();
                waitMs = hasUnsynced ? 0 : (int)Math.Clamp(progressWaitMs, 1, hasVictims ? VictimRetryMs : IdleWaitMs);
            }
        }
#pragma warning disable CA1031 // The store has failed: the node stops.
        catch (Exception error)
#pragma warning restore CA1031
        {
            _onFailure(error);
        }
    }

    private bool WaitForWork(int timeoutMs)
    {
        lock (_lock)
        {
            if (!_isWorkAvailable && !_isStopping && timeoutMs > 0)
            {
                Monitor.Wait(_lock, timeoutMs);
            }

            _isWorkAvailable = false;
            return !_isStopping;
        }
    }

    /// <summary>Returns the milliseconds until it must be called again.</summary>
    private long NotifyProgressIfDue()
    {
        long now = _clock.NowMs;
        if (now >= _progressDueMs)
        {
            _nextDuePassMs = now + MinProgressIntervalMs;
        }
        else if (now < _nextOtherPassMs)
        {
            // A new watcher may have woken this thread. Its interval begins with the next pass.
            return Math.Min(_progressDueMs, _nextOtherPassMs) - now;
        }

        _nextOtherPassMs = now + MinProgressIntervalMs;
        _progressDueMs = Math.Max(_store.NotifyProgress(now), _nextDuePassMs);
        return _progressDueMs - now;
    }
}
