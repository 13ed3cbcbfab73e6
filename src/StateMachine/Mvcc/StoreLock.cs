namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// The lock of the key index. A plain lock is not fair: a scan that takes it again for each leaf keeps writes and reads of clients waiting for up to 100 ms. So scans
/// let waiting threads go first.
/// </summary>
internal sealed class StoreLock
{
    /// <summary>Limited, so that a scan also advances while threads are always waiting.</summary>
    private const int MaxSpinsOfScan = 100;

    private readonly Lock _lock = new();
    private int _waitingThreads;

    public Scope Enter()
    {
        if (!_lock.TryEnter())
        {
            Interlocked.Increment(ref _waitingThreads);
            _lock.Enter();
            Interlocked.Decrement(ref _waitingThreads);
        }

        return new Scope(_lock);
    }

    /// <summary>For each step of a scan of all keys.</summary>
    public Scope EnterAfterOthers()
    {
        for (SpinWait wait = default; Volatile.Read(ref _waitingThreads) > 0 && wait.Count < MaxSpinsOfScan;)
        {
            wait.SpinOnce(sleep1Threshold: -1);
        }

        _lock.Enter();
        return new Scope(_lock);
    }

    public readonly ref struct Scope(Lock entered)
    {
        public void Dispose() => entered.Exit();
    }
}
