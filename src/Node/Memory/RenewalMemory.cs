using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>The memory of renewals that wait behind an earlier one of their stream. It is a part of the share for connections. Thread-safe.</summary>
internal sealed class RenewalMemory(MemoryBudget budget)
{
    /// <summary>The tasks, timers and messages of one waiting renewal.</summary>
    public const int BytesEach = 2048;

    private long _usedBytes;

    /// <summary>Takes the memory of one renewal. A stream gets at most as much as it leaves free, so that later streams get some too.</summary>
    /// <param name="heldByStream">The number of renewals that the stream has taken memory for.</param>
    public bool TryTake(int heldByStream)
    {
        long freeBytes = budget.Of(Ceilings.WaitingRenewals) - Interlocked.Add(ref _usedBytes, BytesEach);
        if ((long)heldByStream * BytesEach <= freeBytes && budget.Clients.TryTake(BytesEach))
        {
            return true;
        }

        Interlocked.Add(ref _usedBytes, -BytesEach);
        return false;
    }

    public void Release()
    {
        Interlocked.Add(ref _usedBytes, -BytesEach);
        budget.Clients.Release(BytesEach);
    }
}
