namespace WebEtcd.Shared.Memory;

/// <summary>
/// One part of the <see cref="MemoryBudget"/>: a count of bytes with a limit. Thread-safe. Taking and releasing need no lock while no
/// caller waits. An empty share admits any size, so that an item larger than the limit passes alone.
/// </summary>
/// <param name="parent">Counts the bytes too, whatever its own limit is.</param>
public sealed class MemoryShare(string name, long limitBytes, MemoryShare? parent = null)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _waiters = [];
    private long _limitBytes = limitBytes;
    private long _usedBytes;
    private long _delayed;
    private long _refused;
    private int _waiting;

    /// <summary>The name in metrics and on the Storage page.</summary>
    public string Name => name;

    public long LimitBytes => Volatile.Read(ref _limitBytes);

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>Number of callers that wait in <see cref="TakeAsync"/>.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>How often work had to wait because the share was used up.</summary>
    public long Delayed => Volatile.Read(ref _delayed);

    /// <summary>How often work was refused because the share was used up.</summary>
    public long Refused => Volatile.Read(ref _refused);

    /// <summary>Takes the bytes if they fit and no caller waits.</summary>
    public bool TryTake(long bytes) => Waiting == 0 && TryAdd(bytes);

    /// <summary>Takes the bytes even beyond the limit, for memory that is in use already and for work that must not wait.</summary>
    public void Take(long bytes)
    {
        Interlocked.Add(ref _usedBytes, bytes);
        parent?.Take(bytes);
    }

    /// <summary>Takes the bytes as soon as they fit. Callers get their turn in the order of their calls.</summary>
    /// <exception cref="OperationCanceledException">Nothing was taken.</exception>
    public ValueTask TakeAsync(long bytes, CancellationToken cancellation) =>
        TryTake(bytes) ? ValueTask.CompletedTask : WaitAsync(bytes, cancellation);

    public void Release(long bytes)
    {
        Interlocked.Add(ref _usedBytes, -bytes);
        parent?.Release(bytes);
        if (Waiting > 0)
        {
            AdmitWaiters();
        }
    }

    /// <summary>Changes the limit. Bytes that are taken stay taken.</summary>
    public void Resize(long newLimitBytes)
    {
        Interlocked.Exchange(ref _limitBytes, newLimitBytes);
        if (Waiting > 0)
        {
            AdmitWaiters();
        }
    }

    /// <summary>Sets the used bytes, for an owner that measures them instead of taking and releasing.</summary>
    public void Report(long usedBytes) => Volatile.Write(ref _usedBytes, usedBytes);

    /// <summary>Counts a delay that the owner of the share has caused by its own means.</summary>
    public void CountDelayed() => Interlocked.Increment(ref _delayed);

    public void CountRefused() => Interlocked.Increment(ref _refused);

    private bool TryAdd(long bytes)
    {
        long used = UsedBytes;
        while (used == 0 || used + bytes <= LimitBytes)
        {
            long seen = Interlocked.CompareExchange(ref _usedBytes, used + bytes, used);
            if (seen == used)
            {
                parent?.Take(bytes);
                return true;
            }

            used = seen;
        }

        return false;
    }

    private async ValueTask WaitAsync(long bytes, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        CountDelayed();
        LinkedListNode<Waiter> place = new(new Waiter(bytes));
        lock (_gate)
        {
            _waiters.AddLast(place);
            Interlocked.Increment(ref _waiting);
        }

        // Bytes may have been released before this caller was counted as waiting.
        AdmitWaiters();
        using CancellationTokenRegistration registration = cancellation.UnsafeRegister((_, token) => Cancel(place, token), null);
        await place.Value.Task;
    }

    private void AdmitWaiters()
    {
        lock (_gate)
        {
            while (_waiters.First is { } first && TryAdd(first.Value.Bytes))
            {
                _waiters.RemoveFirst();
                Interlocked.Decrement(ref _waiting);
                first.Value.SetResult();
            }
        }
    }

    private void Cancel(LinkedListNode<Waiter> place, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (place.List is null)
            {
                return;
            }

            _waiters.Remove(place);
            Interlocked.Decrement(ref _waiting);
            place.Value.SetCanceled(cancellation);
        }

        AdmitWaiters();
    }

    private sealed class Waiter(long bytes) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long Bytes => bytes;
    }
}
