using System.Buffers.Text;
using System.Runtime;
using Microsoft.Win32.SafeHandles;

namespace WebEtcd.Node.Memory;

internal sealed class RuntimeHeap : IHeap
{
    /// <summary>Linux's counts of the pages of this process: all, resident, and resident ones of files. Null on other systems.</summary>
    private static readonly Lazy<SafeFileHandle?> PageCounts = new(OpenPageCounts);

    private readonly GCLatencyMode _usualMode = GCSettings.LatencyMode;

    public long LimitBytes { get; private set; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <inheritdoc/>
    public long ProcessBytes => ReadAnonymousBytes() ?? GC.GetGCMemoryInfo().TotalCommittedBytes;

    /// <inheritdoc/>
    public long ObjectBytes => GC.GetTotalMemory(forceFullCollection: false);

    /// <inheritdoc/>
    public long AllocatedBytes => GC.GetTotalAllocatedBytes();

    /// <inheritdoc/>
    public bool CollectsInBackground
    {
        get => GCSettings.LatencyMode != GCLatencyMode.Batch;
        set => GCSettings.LatencyMode = value ? _usualMode : GCLatencyMode.Batch;
    }

    public bool TryLimit(long bytes)
    {
        // The runtime refuses a limit below the memory that it holds, also if that is garbage or free.
        if (bytes < LimitBytes && GC.GetGCMemoryInfo().TotalCommittedBytes > bytes / 2 && ReleaseGarbage() > bytes / 4 * 3)
        {
            return false;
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

    /// <inheritdoc/>
    public unsafe long ReleaseGarbage()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        GCMemoryInfo collection = GC.GetGCMemoryInfo(GCKind.FullBlocking);

        // The GNU C library keeps the memory of closed TLS connections. Other libraries lack the function.
        var trim = (delegate* unmanaged<nuint, int>)CLibrary.FindExport("malloc_trim");
        if (trim is not null)
        {
            _ = trim(0);
        }

        return collection.HeapSizeBytes - collection.FragmentedBytes;
    }

    private static SafeFileHandle? OpenPageCounts()
    {
        try
        {
            return OperatingSystem.IsLinux() ? File.OpenHandle("/proc/self/statm") : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static long? ReadAnonymousBytes()
    {
        if (PageCounts.Value is not { } file)
        {
            return null;
        }

        Span<byte> buffer = stackalloc byte[128];
        ReadOnlySpan<byte> text = buffer[..RandomAccess.Read(file, buffer, fileOffset: 0)];
        Span<long> pages = stackalloc long[3];
        foreach (ref long count in pages)
        {
            if (!Utf8Parser.TryParse(text, out count, out int length) || length == text.Length)
            {
                return null;
            }

            text = text[(length + 1)..];
        }

        return (pages[1] - pages[2]) * Environment.SystemPageSize;
    }
}
