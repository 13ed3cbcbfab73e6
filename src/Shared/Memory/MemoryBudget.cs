namespace WebEtcd.Shared.Memory;

/// <summary>
/// Divides the memory of a node between everything that clients and other members can make grow. The shares together take about half
/// of the heap. The other half is for the key index, the newest values, and garbage that is not collected yet.
/// </summary>
public sealed class MemoryBudget
{
    /// <summary>The smallest memory limit of a process with which a node carries every load.</summary>
    public const long MinLimitBytes = 256 * Mebibyte;

    private const long Mebibyte = 1 << 20;

    /// <summary>Heap that a process needs under any load: the store's hash index, pooled buffers, and the host.</summary>
    private const long ProcessBytes = 48 * Mebibyte;

    /// <param name="heapBytes">The most memory that the heap may use.</param>
    /// <param name="fixedBytes">The part of the heap that is not divided.</param>
    public MemoryBudget(long heapBytes, long fixedBytes = 0)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(heapBytes);
        HeapBytes = heapBytes;
        long dividedBytes = heapBytes - fixedBytes;

        // Beyond the maximums, more memory only makes queues longer.
        Requests = new MemoryShare("requests", Math.Min(dividedBytes / 16, 2048 * Mebibyte));
        Writes = new MemoryShare("writes", Math.Min(dividedBytes / 16, 2048 * Mebibyte));
        Log = new MemoryShare("log", Math.Min(dividedBytes / 6, 2048 * Mebibyte));
        Peers = new MemoryShare("peers", Math.Min(dividedBytes / 16, 256 * Mebibyte));
        Responses = new MemoryShare("responses", Math.Min(dividedBytes / 12, 1024 * Mebibyte));
        Events = new MemoryShare("events", Math.Min(dividedBytes / 12, 1024 * Mebibyte));
        Shares = [Requests, Writes, Log, Peers, Responses, Events];
    }

    public long HeapBytes { get; }

    /// <summary>The most bytes of records in a response that is built whole. With its encoding, it takes a quarter of the heap.</summary>
    public long MaxResponseBytes => HeapBytes / 8;

    /// <summary>Memory of the revision store for the newest values.</summary>
    public long NewestValuesBytes => Math.Clamp(HeapBytes / 48, 4 * Mebibyte, 16 * Mebibyte);

    /// <summary>Large requests of clients, from their first byte until they are answered.</summary>
    public MemoryShare Requests { get; }

    /// <summary>Writes of this member's clients that wait for the log, or are proposed and not applied yet.</summary>
    public MemoryShare Writes { get; }

    /// <summary>Log entries that are kept for followers, or were loaded at the start.</summary>
    public MemoryShare Log { get; }

    /// <summary>Entries of other members that wait for the raft thread, and committed entries that wait to be applied.</summary>
    public MemoryShare Peers { get; }

    /// <summary>Responses that are built whole, or that wait until their client reads them.</summary>
    public MemoryShare Responses { get; }

    /// <summary>Events that wait for watchers. An event counts once, however many watchers wait for it.</summary>
    public MemoryShare Events { get; }

    public IReadOnlyList<MemoryShare> Shares { get; }

    /// <summary>The budget of this process, by the limit of its control group or else the memory of the machine.</summary>
    /// <param name="limitBytes">A lower limit for the whole process; 0 for none.</param>
    public static MemoryBudget OfProcess(long limitBytes = 0)
    {
        long available = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        long heapBytes = limitBytes > 0 ? Math.Min(available, HeapBytesOf(limitBytes)) : available;
        return new MemoryBudget(heapBytes, FixedBytesOf(heapBytes));
    }

    /// <summary>The most that keys, versions and leases may take of a heap. The rest carries ordinary load, but not all shares at once.</summary>
    public static long IndexLimitOf(long heapBytes) => (heapBytes - FixedBytesOf(heapBytes)) / 4 * 3;

    /// <summary>The heap gets three quarters of a limit, as .NET gives it in a container. The rest is for code and stacks.</summary>
    public static long HeapBytesOf(long limitBytes) => limitBytes / 4 * 3;

    private static long FixedBytesOf(long heapBytes) => Math.Min(ProcessBytes, heapBytes / 4);
}
