namespace WebEtcd.StateMachine.Watch;

/// <summary>
/// The watchers of a stream that are behind while its sink is full. No history is read for them until the sink has space.
/// Guarded by the store's lock.
/// </summary>
/// <remarks>
/// They resume in batches. Those whose responses do not fit are parked again, so resuming all would take quadratic time.
/// Each batch costs a read of the history, so the batches double until a watcher is parked again.
/// </remarks>
internal sealed class ParkedWatchers
{
    private const int FirstBatchSize = 256;

    private readonly Queue<Watcher> _watchers = new();
    private long _batchSize = FirstBatchSize;

    public bool IsEmpty => _watchers.Count == 0;

    public void Add(Watcher watcher)
    {
        _watchers.Enqueue(watcher);
        _batchSize = FirstBatchSize;
    }

    /// <summary>Removes the watchers that have waited longest.</summary>
    public Watcher[] TakeBatch()
    {
        Watcher[] batch = IsEmpty ? [] : new Watcher[Math.Min(_batchSize, _watchers.Count)];
        for (int i = 0; i < batch.Length; i++)
        {
            batch[i] = _watchers.Dequeue();
        }

        _batchSize = 2L * batch.Length;
        return batch;
    }

    public void Clear() => _watchers.Clear();
}
