using System.Diagnostics;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Decides which of two threads owns the raft loop. The owner leaves the loop to sync the log. If the sync is slow, the other thread takes over.
/// A quick sync thus needs no switch of threads, and the work that arrives meanwhile forms one batch. Thread-safe.
/// </summary>
/// <param name="quickSync">How long the loop stays without an owner. After a slower sync, the next one is expected to be slow too.</param>
internal sealed class LoopOwnership(TimeSpan quickSync)
{
    private readonly object _gate = new();
    private bool _hasOwner = true;
    private bool _isSyncing;
    private bool _wasSyncSlow;
    private bool _isStandbyAsleep;
    private volatile bool _isStopped;
    private long _syncStartedAt;

    public bool IsStopped => _isStopped;

    /// <summary>The owner leaves the loop. Returns false, and the caller stays the owner, while the other thread still syncs.</summary>
    public bool TryBeginSync()
    {
        lock (_gate)
        {
            if (_isSyncing)
            {
                return false;
            }

            _isSyncing = true;
            _hasOwner = false;
            _syncStartedAt = Stopwatch.GetTimestamp();
            if (_wasSyncSlow || _isStandbyAsleep)
            {
                Monitor.Pulse(_gate);
            }

            return true;
        }
    }

    /// <summary>Returns true if the caller owns the loop again, and false if the other thread has taken over.</summary>
    public bool EndSync()
    {
        lock (_gate)
        {
            _isSyncing = false;
            _wasSyncSlow = Stopwatch.GetElapsedTime(_syncStartedAt) >= quickSync;
            bool wasFree = !_hasOwner;
            _hasOwner = true;
            return wasFree;
        }
    }

    /// <summary>Waits until the caller owns the loop. Returns false after <see cref="Stop"/>.</summary>
    public bool StandBy()
    {
        lock (_gate)
        {
            long seenSync = 0;
            while (!_isStopped)
            {
                TimeSpan wait = _hasOwner ? quickSync : quickSync - Stopwatch.GetElapsedTime(_syncStartedAt);
                if (!_hasOwner && (_wasSyncSlow || wait <= TimeSpan.Zero))
                {
                    _hasOwner = true;
                    return true;
                }

                // While syncs follow each other, polling is cheaper than a signal for each of them.
                _isStandbyAsleep = _hasOwner && seenSync == _syncStartedAt;
                seenSync = _syncStartedAt;
                Monitor.Wait(_gate, _isStandbyAsleep ? Timeout.Infinite : (int)Math.Ceiling(wait.TotalMilliseconds));
                _isStandbyAsleep = false;
            }

            return false;
        }
    }

    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            Monitor.PulseAll(_gate);
        }
    }
}
