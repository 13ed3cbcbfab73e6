using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Memory;

/// <summary>
/// The gate for all memory that no share counts. New pages, watchers and large reads pass only while the measured size of all objects is
/// below a mark. Thread-safe.
/// </summary>
/// <param name="heap">Null where the process is more than the node, as in tests. The gate is then always open.</param>
internal sealed class MemoryGate(MemoryBudget budget, IHeap? heap, TimeProvider time)
{
    /// <summary>Smaller reads always pass.</summary>
    public const int SmallReadBytes = 64 * 1024;

    /// <summary>After its read, a page makes a text of a value, and sends that to the browser.</summary>
    public const int CopiesOnPage = 3;

    /// <summary>Promised bytes count for one or two of these periods. By then they are objects, and so are measured.</summary>
    public static readonly TimeSpan PromisePeriod = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan WaitInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly long _startedAt = time.GetTimestamp();
    private long _period;
    private long _promisedBytes;
    private long _promisedBeforeBytes;
    private long _liveBytes;
    private TimeSpan _nextCollectionAt;

    /// <summary>False without a memory limit.</summary>
    public bool IsGuarded => heap is not null && budget.LimitBytes > 0;

    /// <summary>Returns false, and counts a refusal, if the gate is closed.</summary>
    public bool TryPass()
    {
        if (HasRoom(promisedBytes: 0))
        {
            return true;
        }

        budget.Clients.CountRefused();
        return false;
    }

    /// <summary>Lets the result of a read pass. A client is refused at once, because thousands could wait, each with its result.</summary>
    /// <exception cref="EtcdException">The gate is closed.</exception>
    public async ValueTask PassAsync(long readBytes, CallContext context)
    {
        bool passes = readBytes <= SmallReadBytes
            || (context.IsFromPage ? await TryWaitAsync(readBytes * CopiesOnPage, context.Cancellation) : TryPass());
        if (!passes)
        {
            throw new EtcdException(MemoryErrors.NearlyFull);
        }
    }

    /// <summary>Waits until there is room for bytes that the caller is about to allocate. Returns false if that takes too long.</summary>
    public async ValueTask<bool> TryWaitAsync(long promisedBytes, CancellationToken cancellation)
    {
        long startedAt = time.GetTimestamp();
        while (!HasRoom(promisedBytes))
        {
            if (time.GetElapsedTime(startedAt) >= ClientBuffers.MaxWait)
            {
                budget.Clients.CountRefused();
                return false;
            }

            await Task.Delay(WaitInterval, time, cancellation);
        }

        return true;
    }

    private bool HasRoom(long promisedBytes)
    {
        if (!IsGuarded)
        {
            return true;
        }

        lock (_lock)
        {
            TimeSpan now = time.GetElapsedTime(_startedAt);
            ForgetOldPromises(now);
            long roomBytes = Ceilings.GateOf(budget.HeapBytes) - _promisedBeforeBytes - _promisedBytes - promisedBytes;
            if (MeasureWithin(roomBytes, heap!, now) > roomBytes)
            {
                return false;
            }

            _promisedBytes += promisedBytes;
            return true;
        }
    }

    private void ForgetOldPromises(TimeSpan now)
    {
        long period = now.Ticks / PromisePeriod.Ticks;
        if (period != _period)
        {
            _promisedBeforeBytes = period == _period + 1 ? _promisedBytes : 0;
            _promisedBytes = 0;
            _period = period;
        }
    }

    /// <summary>Returns the size of all objects. Garbage must not close the gate, so it is collected if the room is exceeded.</summary>
    private long MeasureWithin(long roomBytes, IHeap measured, TimeSpan now)
    {
        long objectBytes = measured.ObjectBytes;
        bool hasNewGarbage = objectBytes - _liveBytes >= budget.HeapBytes / 16;
        if (objectBytes <= roomBytes || !(hasNewGarbage || now >= _nextCollectionAt))
        {
            return objectBytes;
        }

        // A collection takes about a millisecond for each MiB. A closed gate then pauses the node for an eighth of its time.
        _liveBytes = measured.ReleaseGarbage();
        _nextCollectionAt = now + TimeSpan.FromMilliseconds(8 * (_liveBytes >> 20));
        return _liveBytes;
    }
}
