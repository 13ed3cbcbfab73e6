namespace WebEtcd.Node.Services.Watches;

/// <summary>
/// Resumes the readers of watch streams that have responses, one after the other on one thread of the pool. A write with a thousand watchers is thus one
/// work item for each connection instead of one for each watcher. Thread-safe.
/// </summary>
internal sealed class WatcherWakeQueue : IThreadPoolWorkItem
{
    private const int MaxReusedCapacity = 1024;

    private readonly Lock _gate = new();
    private List<ResponseQueue> _readers = [];
    private List<ResponseQueue> _unusedList = [];
    private bool _isRunning;

    /// <summary>Returns at once.</summary>
    public void Add(ResponseQueue reader)
    {
        lock (_gate)
        {
            _readers.Add(reader);
            if (_isRunning)
            {
                return;
            }

            _isRunning = true;
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        while (TakeReaders() is { } readers)
        {
            foreach (ResponseQueue reader in readers)
            {
                reader.Wake();
            }

            ReuseList(readers);
        }
    }

    /// <summary>Null when the queue is empty. The next reader that is added then starts a new run, possibly before this call has returned.</summary>
    private List<ResponseQueue>? TakeReaders()
    {
        lock (_gate)
        {
            List<ResponseQueue> readers = _readers;
            if (readers.Count == 0)
            {
                _isRunning = false;
                return null;
            }

            _readers = _unusedList;
            _unusedList = [];
            return readers;
        }
    }

    private void ReuseList(List<ResponseQueue> readers)
    {
        if (readers.Capacity <= MaxReusedCapacity)
        {
            readers.Clear();
            _unusedList = readers;
        }
    }
}

/// <summary>
/// A fixed number of wake queues, so that connections rarely wait for each other. Streams of one connection share a queue, so that their responses are sent
/// together.
/// </summary>
internal sealed class WatcherWakeQueues
{
    private const int Count = 64;

    private readonly WatcherWakeQueue[] _queues = [.. Enumerable.Range(0, Count).Select(static _ => new WatcherWakeQueue())];

    /// <param name="peer">Address and port of the client.</param>
    public WatcherWakeQueue Of(string peer) => _queues[(uint)peer.GetHashCode(StringComparison.Ordinal) % Count];
}
