using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// While store and connections nearly fill the heap, lends the garbage collector memory that TLS does not use. The collector keeps up to
/// 32 MiB for new small objects, and does not give them up for a large one. The shares and the quota do not grow. Used by one thread.
/// </summary>
internal sealed class HeapLoan(MemoryBudget budget, ConnectionGuard guard, ProcessMemory process)
{
    /// <summary>In percent of the quota.</summary>
    private const int BeginPercent = 75;

    /// <summary>Lower, because the end of a loan may need a full collection.</summary>
    private const int EndPercent = 60;

    private bool _isNeeded;

    /// <param name="storeBytes">The memory of keys, versions, leases and watchers.</param>
    public void Check(long storeBytes)
    {
        long percent = (storeBytes + budget.Connections.UsedBytes) * 100 / MemoryBudget.IndexLimitOf(budget.HeapBytes);
        _isNeeded = percent >= (_isNeeded ? EndPercent : BeginPercent);

        // In both directions, one side gives the memory up before the other gets it.
        if (_isNeeded)
        {
            process.Borrow(guard.Lend());
        }
        else if (process.Borrow(0))
        {
            guard.EndLoan();
        }
    }
}
