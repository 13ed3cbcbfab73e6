using WebEtcd.Node.Hosting;

namespace WebEtcd.Node.Memory;

internal sealed class RuntimeHeap : IHeap
{
    public long LimitBytes { get; private set; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public bool TryLimit(long bytes)
    {
        if (bytes < LimitBytes && GC.GetGCMemoryInfo().TotalCommittedBytes > bytes / 2)
        {
            // The runtime refuses a limit below the memory that it holds, also if that is garbage or free.
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            if (GC.GetTotalMemory(forceFullCollection: false) > bytes / 8 * 7)
            {
                return false;
            }
        }

        if (bytes > LimitBytes)
        {
            ReleaseNativeMemory();
        }

        try
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)bytes);
            GC.RefreshMemoryLimit();
            LimitBytes = bytes;
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>The GNU C library keeps the memory of closed TLS connections. Other libraries lack the function.</summary>
    private static unsafe void ReleaseNativeMemory()
    {
        var trim = (delegate* unmanaged<nuint, int>)CLibrary.FindExport("malloc_trim");
        if (trim is not null)
        {
            _ = trim(0);
        }
    }
}
