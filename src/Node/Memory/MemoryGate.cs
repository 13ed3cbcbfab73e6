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
    private const int SmallReadBytes = 64 * 1024;

    /// <summary>After its read, a page makes a text of a value, and sends that to the browser. The gate promises it this memory.</summary>
    private const int CopiesOnPage = 3;

    /// <summary>A promise counts for one or two of these periods. By then the text exists, and so is measured.</summary>
    public static readonly TimeSpan PromisePeriod = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly long _startedAt = time.GetTimestamp();
    private long _period;
    private long _promisedBytes;
    private long _promisedBeforeBytes;
    private long _liveBytes;
    private TimeSpan _nextCollectionAt;

    /// <summary>False without a memory limit.</summary>
    public bool IsGuarded => heap is not null && budget.LimitBytes > 0;

    /// <summary>Less garbage is not worth a collection. Pages leave this much room, so that they cannot close the gate for clients.</summary>
    private long MarginBytes => budget.HeapBytes / 16;

    /// <summary>Returns false, and counts a refusal, if the gate is closed.</summary>
    public bool TryPass()
    {
        if (IsGuarded && MeasureRoom(neededBytes: 0) < 0)
        {
            budget.Clients.CountRefused();
            return false;
        }

        return true;
    }

    /// <summary>Lets the result of a read pass.</summary>
    /// <exception cref="EtcdException">The gate is closed.</exception>
    public async ValueTask PassAsync(long readBytes, CallContext context)
    {
        bool passes = readBytes <= SmallReadBytes || !IsGuarded
            || (context.IsFromPage ? await TryPromiseAsync(readBytes * CopiesOnPage, context.Cancellation) : TryPass());
        if (!passes)
        {
            throw new EtcdException(MemoryErrors.NearlyFull);
        }
    }

    /// <summary>Waits while only the promises to other pages are in the way.</summary>
    private async ValueTask<bool> TryPromiseAsync(long bytes, CancellationToken cancellation)
    {
        long startedAt = time.GetTimestamp();
        while (true)
        {
            lock (_lock)
            {
                long neededBytes = MarginBytes + bytes + CountPromises();
                long roomBytes = MeasureRoom(neededBytes);
                if (roomBytes >= neededBytes)
                {
                    _promisedBytes += bytes;
                    return true;
                }

                if (roomBytes < MarginBytes + bytes || time.GetElapsedTime(startedAt) >= ClientBuffers.MaxWait)
                {
                    budget.Clients.CountRefused();
                    return false;
                }
            }

            await Task.Delay(PromisePeriod / 4, time, cancellation);
        }
    }

    private long CountPromises()
    {
        long period = time.GetElapsedTime(_startedAt).Ticks / PromisePeriod.Ticks;
        if (period != _period)
        {
            _promisedBeforeBytes = period == _period + 1 ? _promisedBytes : 0;
            _promisedBytes = 0;
            _period = period;
        }

        return _promisedBeforeBytes + _promisedBytes;
    }

    /// <summary>Returns the bytes up to the mark. Garbage must not close the gate, so it is collected if the room is too small.</summary>
    private long MeasureRoom(long neededBytes)
    {
        lock (_lock)
        {
            long markBytes = Ceilings.GateOf(budget.HeapBytes);
            long objectBytes = heap!.ObjectBytes;
            TimeSpan now = time.GetElapsedTime(_startedAt);
            if (objectBytes + neededBytes > markBytes && (objectBytes - _liveBytes >= MarginBytes || now >= _nextCollectionAt))
            {
                // A collection takes about a millisecond for each MiB. A closed gate then pauses the node for an eighth of its time.
                objectBytes = _liveBytes = heap.ReleaseGarbage();
                _nextCollectionAt = now + TimeSpan.FromMilliseconds(8 * (_liveBytes >> 20));
            }

            return markBytes - objectBytes;
        }
    }
}
