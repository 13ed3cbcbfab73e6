namespace WebEtcd.Node.Standby;

/// <summary>Lets callers wait until this member has copied a revision. Costs nothing while no caller waits. Thread-safe.</summary>
internal sealed class RevisionWaits(Func<long> readRevision, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<Wait> _waits = [];
    private bool _isPolling;

    public async Task WaitAsync(long revision, CancellationToken cancellation)
    {
        if (readRevision() >= revision)
        {
            return;
        }

        var wait = new Wait(revision);
        bool isFirst;
        lock (_gate)
        {
            _waits.Add(wait);
            isFirst = !_isPolling;
            _isPolling = true;
        }

        if (isFirst)
        {
            _ = PollAsync();
        }

        try
        {
            await wait.Task.WaitAsync(cancellation);
        }
        finally
        {
            // The revision may never arrive.
            lock (_gate)
            {
                _waits.Remove(wait);
            }
        }
    }

    private async Task PollAsync()
    {
        while (true)
        {
            await Task.Delay(PollInterval, time);
            long current = readRevision();
            lock (_gate)
            {
                _waits.RemoveWhere(wait => wait.Revision <= current && wait.TrySetResult());
                if (_waits.Count == 0)
                {
                    _isPolling = false;
                    return;
                }
            }
        }
    }

    private sealed class Wait(long revision) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long Revision => revision;
    }
}
