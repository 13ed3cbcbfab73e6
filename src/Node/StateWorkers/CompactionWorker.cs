using System.Diagnostics;
using System.Runtime;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Metrics;
using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.StateWorkers;

/// <summary>
/// Deletes the records of compacted revisions, on its own thread. Clients see a compaction before this starts. A run that a stop or crash interrupts continues after
/// the next start. While it is idle, it checks every second whether a purge has become due.
/// </summary>
internal sealed partial class CompactionWorker(
    EtcdStateMachine stateMachine, NodeMeters meters, TimeProvider time, FailStop failStop, ILogger<CompactionWorker> logger) : IDisposable
{
    private const int ReaderPollMs = 20;
    private const int PurgePollMs = 1000;
    private static readonly TimeSpan StalledReaderTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxReaderWait = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxBackupWait = TimeSpan.FromSeconds(15);

    private readonly object _lock = new();
    private TaskCompletionSource _runCompletion = NewCompletion();
    private Thread? _thread;
    private volatile bool _isRunRequested;
    private bool _isRunning;
    private volatile int _holdCount;
    private volatile bool _isStopping;
    private long? _readersCheckedAt;

    /// <summary>True while a run waits to begin or to continue, for example for the end of a hold.</summary>
    public bool IsRunRequested => _isRunRequested;

    /// <summary>Tells whether compacted revisions are not in the continuous backup yet. A run then waits, but not for long.</summary>
    public Func<bool>? IsAwaitingBackup { get; set; }

    public void Start()
    {
        _thread = new Thread(Run) { Name = "compaction", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Requests a run that begins after this call. The task ends with the current run, or with the requested run if the worker is idle.</summary>
    public Task Request()
    {
        lock (_lock)
        {
            _isRunRequested = true;
            Monitor.Pulse(_lock);
            return _runCompletion.Task;
        }
    }

    /// <summary>Waits until all compactions accepted before the call have run. That may take several runs, since each needs a checkpoint first.</summary>
    public Task WaitUntilFinishedAsync(CancellationToken cancellation)
    {
        long revision = stateMachine.Kv.CompactedRevision;
        return WaitUntilAsync(() => stateMachine.Kv.FinishedCompactRevision >= revision, cancellation);
    }

    /// <summary>Deletes all obsolete records of the compactions accepted before the call.</summary>
    public Task PurgeAsync(CancellationToken cancellation)
    {
        long revision = stateMachine.Kv.RequestPurge();
        if (stateMachine.Kv.IsCompactionPending)
        {
            _ = Request();
        }

        return WaitUntilAsync(() => stateMachine.Kv.HasPurged(revision), cancellation);
    }

    /// <summary>Keeps all records until the result is disposed. Returns after a current run has stopped; that run continues later.</summary>
    public async Task<IDisposable> HoldAsync(CancellationToken cancellation)
    {
        Task run;
        var hold = new Hold(this);
        lock (_lock)
        {
            _holdCount++;
            run = _isRunning ? _runCompletion.Task : Task.CompletedTask;
        }

        try
        {
            await failStop.WaitAsync(run, cancellation);
            return hold;
        }
        catch
        {
            hold.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isStopping = true;
            Monitor.Pulse(_lock);
        }

        _thread?.Join();
        EndRun().TrySetException(new EtcdException(EtcdErrors.Stopped));
    }

    private static TaskCompletionSource NewCompletion() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task WaitUntilAsync(Func<bool> isDone, CancellationToken cancellation)
    {
        while (!isDone())
        {
            Task run;
            lock (_lock)
            {
                run = _runCompletion.Task;
            }

            if (!isDone())
            {
                await failStop.WaitAsync(run, cancellation);
            }
        }
    }

    private void Run()
    {
        try
        {
            while (WaitForRequest())
            {
                WaitForReaders();
                WaitForBackup();
                long startedAt = Stopwatch.GetTimestamp();
                bool isInterrupted = false;

                // A compaction frees many objects of the key index. A full collection that blocks would then stop a node with a million keys for 300 ms.
                GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
                stateMachine.Kv.CompactPhysically(() => _isStopping || (isInterrupted |= _holdCount > 0), LogPurge);
                GCSettings.LatencyMode = GCLatencyMode.Interactive;
                meters.Compaction.Record(Stopwatch.GetElapsedTime(startedAt));
                meters.LastCompactionUnixSeconds = time.GetUtcNow().ToUnixTimeSeconds();
                EndRun(isInterrupted || stateMachine.Kv.IsCompactionHeldByReaders).TrySetResult();
            }
        }
#pragma warning disable CA1031 // The store has failed: the node stops.
        catch (Exception error)
#pragma warning restore CA1031
        {
            EndRun().TrySetException(new EtcdException(EtcdErrors.Stopped));
            failStop.Trip(error);
        }
    }

    /// <summary>Waits for responses that still read compacted records: as long as their clients make progress, but no longer than <see cref="MaxReaderWait"/>.</summary>
    private void WaitForReaders()
    {
        long startedAt = time.GetTimestamp();

        // A run that continues after an interruption does not check again at once, because clients need time to make progress.
        if (_readersCheckedAt is not { } lastCheck || time.GetElapsedTime(lastCheck) >= StalledReaderTimeout)
        {
            _readersCheckedAt = startedAt;
            stateMachine.Kv.AbortReads(stalledOnly: true);
        }

        while (!_isStopping && _holdCount == 0 && stateMachine.Kv.IsCompactionHeldByReaders)
        {
            lock (_lock)
            {
                Monitor.Wait(_lock, ReaderPollMs);
            }

            if (time.GetElapsedTime(_readersCheckedAt.Value) >= StalledReaderTimeout)
            {
                _readersCheckedAt = time.GetTimestamp();
                stateMachine.Kv.AbortReads(stalledOnly: time.GetElapsedTime(startedAt) < MaxReaderWait);
            }
        }
    }

    private void WaitForBackup()
    {
        long startedAt = time.GetTimestamp();
        while (!_isStopping && _holdCount == 0 && IsAwaitingBackup?.Invoke() == true && time.GetElapsedTime(startedAt) < MaxBackupWait)
        {
            lock (_lock)
            {
                Monitor.Wait(_lock, ReaderPollMs);
            }
        }
    }

    private bool WaitForRequest()
    {
        // The check may wait for the disk, so it runs without the lock. It skips holds, since a backup hurries for a requested run.
        for (bool isPurgeDue = false; ; isPurgeDue = !_isStopping && !_isRunRequested && _holdCount == 0 && stateMachine.Kv.IsPurgeDue)
        {
            lock (_lock)
            {
                _isRunRequested |= isPurgeDue;
                if (_isStopping || (_isRunRequested && _holdCount == 0))
                {
                    _isRunRequested = false;
                    _isRunning = !_isStopping;
                    return !_isStopping;
                }

                Monitor.Wait(_lock, PurgePollMs);
            }
        }
    }

    /// <summary>Returns the completion of the callers that wait for this run. Later callers wait for the next run.</summary>
    private TaskCompletionSource EndRun(bool mustContinue = false)
    {
        lock (_lock)
        {
            _isRunning = false;
            _isRunRequested |= mustContinue;
            TaskCompletionSource finished = _runCompletion;
            _runCompletion = NewCompletion();
            return finished;
        }
    }

    private void LogPurge(PurgeReason reason) => Purges(reason switch
    {
        PurgeReason.Memory => "they take too much of the memory for keys",
        PurgeReason.Disk => "the disk is nearly full",
        PurgeReason.Quota => "the store is close to its quota",
        _ => "a client has requested a defragmentation",
    });

    [LoggerMessage(Level = LogLevel.Information, Message = "Purging obsolete records, which may rewrite the whole store, because {Reason}")]
    private partial void Purges(string reason);

    private sealed class Hold(CompactionWorker worker) : IDisposable
    {
        private bool _isOver;

        public void Dispose()
        {
            lock (worker._lock)
            {
                if (!_isOver)
                {
                    _isOver = true;
                    worker._holdCount--;
                    Monitor.Pulse(worker._lock);
                }
            }
        }
    }
}
