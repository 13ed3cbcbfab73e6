using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>Applies --memory-limit to the whole process.</summary>
internal static class ProcessMemory
{
    /// <summary>
    /// Limits the heap as the runtime does in a container, so that garbage is collected before the limit is reached. Call it before the
    /// node is created.
    /// </summary>
    /// <returns>A warning if the memory is too small; otherwise null.</returns>
    public static string? Limit(MemoryBudget budget)
    {
        long heapBytes = budget.HeapBytes;
        if (heapBytes < GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)heapBytes);
            GC.RefreshMemoryLimit();
        }

        // 256M in Kubernetes is 5 % less than 256Mi, and still enough.
        return heapBytes < MemoryBudget.HeapBytesOf(MemoryBudget.MinLimitBytes) * 9 / 10
            ? $"the heap is limited to {heapBytes >> 20} MiB, and the node may run out of memory under load; "
                + $"give the process at least {MemoryBudget.MinLimitBytes >> 20} MiB"
            : null;
    }
}
