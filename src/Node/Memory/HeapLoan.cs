using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// While store and connections nearly fill a small heap, lends the garbage collector memory of TLS. The collector keeps up to 32 MiB
/// for new small objects, and does not give them up for a large one. The shares and the quota do not grow. Used by one thread.
/// </summary>
internal sealed class HeapLoan(MemoryBudget budget, ConnectionGuard guard, ProcessMemory process)
{
    /// <summary>A loan lasts this many checks longer than its need, because its end may take a full collection.</summary>
    public const int LastingChecks = 60;

    /// <summary>From this limit on, the heap has room enough, and a full collection takes too long.</summary>
    private const long LargeLimitBytes = 1 << 30;

    private const long MaxBytes = 32 << 20;

    /// <summary>Of the quota, for store and connections together.</summary>
    private const int NeedPercent = 75;

    /// <summary>Of the quota, for the store alone. The loan then goes before admitted connections.</summary>
    private const int UrgentPercent = 90;

    private int _checksLeft;

    /// <summary>The largest loan under a memory limit. With the smallest limit, that is half of the memory for TLS.</summary>
    public static long MostBytesOf(long limitBytes) => limitBytes < LargeLimitBytes ? Math.Min(limitBytes / 16, MaxBytes) : 0;

    /// <param name="storeBytes">The memory of keys, versions, leases and watchers.</param>
    public void Check(long storeBytes)
    {
        long quotaBytes = MemoryBudget.IndexLimitOf(budget.HeapBytes);
        bool isNeeded = (storeBytes + budget.Connections.UsedBytes) * 100 / quotaBytes >= NeedPercent;
        _checksLeft = isNeeded ? LastingChecks : Math.Max(0, _checksLeft - 1);

        // In both directions, one side gives the memory up before the other gets it.
        if (_checksLeft > 0)
        {
            process.Borrow(guard.Lend(isUrgent: storeBytes * 100 / quotaBytes >= UrgentPercent));
        }
        else if (process.Borrow(0))
        {
            guard.EndLoan();
        }
    }
}
