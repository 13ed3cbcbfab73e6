namespace WebEtcd.Shared.Memory;

/// <summary>
/// Divides the memory of a node between everything that clients and other members can make grow. The shares for queues and buffers
/// take about half of the heap. The other half is for the key index, for connections, and for garbage that is not collected yet.
/// </summary>
public sealed class MemoryBudget
{
    /// <summary>The smallest memory limit of a process with which a node carries every load.</summary>
    public const long MinLimitBytes = 256 * Mebibyte;

    private const long Mebibyte = 1 << 20;

    /// <summary>Heap that a process needs under any load: the store's hash index, pooled buffers, and the host.</summary>
    private const long ProcessBytes = 48 * Mebibyte;

    /// <summary>The hash index and the pages of the store that a snapshot brings, which is open beside the current one.</summary>
    private const long SecondStoreBytes = 24 * Mebibyte;

    private long _limitBytes;
    private long _heapBytes;
    private long _dividedBytes;
    private long _arrivingIndexBytes;
    private long _freeBytes;

    /// <param name="heapBytes">The most memory that the heap may use.</param>
    /// <param name="fixedBytes">The part of the heap that is not divided.</param>
    /// <param name="limitBytes">The limit of the whole process; 0 for none.</param>
    public MemoryBudget(long heapBytes, long fixedBytes = 0, long limitBytes = 0)
    {
        Shares = [Requests, Writes, Log, Peers, Responses, Events, Connections];
        Divide(limitBytes, heapBytes, fixedBytes);
        ResizeConnections(storeBytes: 0);
    }

    /// <summary>The limit of the whole process; 0 for none.</summary>
    public long LimitBytes => Volatile.Read(ref _limitBytes);

    public long HeapBytes => Volatile.Read(ref _heapBytes);

    /// <summary>The part of the heap that the shares and the key index divide.</summary>
    public long DividedBytes => Volatile.Read(ref _dividedBytes);

    /// <summary>What the key index of a snapshot will take, while the snapshot is received and installed; otherwise 0.</summary>
    public long ArrivingIndexBytes
    {
        get => Volatile.Read(ref _arrivingIndexBytes);
        set => Volatile.Write(ref _arrivingIndexBytes, value);
    }

    /// <summary>The most that the current key index and that of a snapshot may take together. It leaves room for the load that goes on.</summary>
    public long BothIndexesBytes => (IndexLimitOf(HeapBytes) / 4 * 3) - SecondStoreBytes;

    /// <summary>What store and connections have left of <see cref="DividedBytes"/> at the last <see cref="ResizeConnections"/>.</summary>
    public long FreeBytes => Volatile.Read(ref _freeBytes);

    /// <summary>What connections hold beyond their smallest share. They have it from the memory for keys.</summary>
    public long BorrowedBytes => Math.Max(0, Connections.UsedBytes - (DividedBytes / 12));

    /// <summary>The most bytes of records in a response that is built whole. With its encoding, it takes a quarter of the heap.</summary>
    public long MaxResponseBytes => HeapBytes / 8;

    /// <summary>Memory of the revision store for the newest values.</summary>
    public long NewestValuesBytes => Math.Clamp(HeapBytes / 48, 4 * Mebibyte, 16 * Mebibyte);

    /// <summary>The limit of a <see cref="BufferPool"/>; 0 without a memory limit.</summary>
    public long IdleBufferBytes => LimitBytes == 0 ? 0 : HeapBytes / 48;

    /// <summary>Large requests of clients, from their first byte until they are answered.</summary>
    public MemoryShare Requests { get; } = new("requests", 0);

    /// <summary>Writes of this member's clients that wait for the log, or are proposed and not applied yet.</summary>
    public MemoryShare Writes { get; } = new("writes", 0);

    /// <summary>Log entries that are kept for followers, or were loaded at the start.</summary>
    public MemoryShare Log { get; } = new("log", 0);

    /// <summary>Entries of other members that wait for the raft thread, and committed entries that wait to be applied.</summary>
    public MemoryShare Peers { get; } = new("peers", 0);

    /// <summary>Responses that are built whole, or that wait until their client reads them.</summary>
    public MemoryShare Responses { get; } = new("responses", 0);

    /// <summary>Events that wait for watchers. An event counts once, however many watchers wait for it.</summary>
    public MemoryShare Events { get; } = new("events", 0);

    /// <summary>Connections of clients, their open calls, and the bytes that wait to be sent on them.</summary>
    public MemoryShare Connections { get; } = new("connections", 0);

    public IReadOnlyList<MemoryShare> Shares { get; }

    /// <summary>The budget of this process, by the limit of its control group or else the memory of the machine.</summary>
    /// <param name="limitBytes">A lower limit for the whole process; 0 for none.</param>
    public static MemoryBudget OfProcess(long limitBytes = 0)
    {
        long available = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        long heapBytes = limitBytes > 0 ? Math.Min(available, HeapBytesOf(limitBytes)) : available;
        return new MemoryBudget(heapBytes, FixedBytesOf(heapBytes), limitBytes);
    }

    /// <summary>The most that keys, versions and leases may take of a heap. The rest carries ordinary load, but not all shares at once.</summary>
    public static long IndexLimitOf(long heapBytes) => (heapBytes - FixedBytesOf(heapBytes)) / 4 * 3;

    /// <summary>The heap gets three quarters of a limit, as .NET gives it in a container. The rest is for code and stacks.</summary>
    public static long HeapBytesOf(long limitBytes) => limitBytes / 4 * 3;

    /// <summary>Follows a limit that has changed while the node runs.</summary>
    /// <param name="limitBytes">The limit of the whole process; 0 for none.</param>
    /// <param name="heapBytes">The most memory that the heap may use.</param>
    public void Resize(long limitBytes, long heapBytes) => Divide(limitBytes, heapBytes, FixedBytesOf(heapBytes));

    /// <summary>
    /// Gives connections the memory that the store leaves. A third stays for the other shares. While store and connections hold more than
    /// a sixth, those shares shrink by as much, because a crowd of clients or a catch-up can fill all of them at once.
    /// </summary>
    /// <param name="storeBytes">The memory of keys, versions, leases and watchers.</param>
    public void ResizeConnections(long storeBytes)
    {
        long dividedBytes = DividedBytes;
        Connections.Resize(Math.Clamp((dividedBytes / 3 * 2) - storeBytes, dividedBytes / 12, dividedBytes / 2));
        Volatile.Write(ref _freeBytes, Math.Max(0, dividedBytes - storeBytes - Connections.UsedBytes));

        // The queues take half of what they divide.
        long excessBytes = Math.Max(0, storeBytes + Connections.UsedBytes - (dividedBytes / 6));
        ResizeQueues(Math.Max(dividedBytes / 3, dividedBytes - (2 * excessBytes)));
    }

    private static long FixedBytesOf(long heapBytes) => Math.Min(ProcessBytes, heapBytes / 4);

    private void Divide(long limitBytes, long heapBytes, long fixedBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(heapBytes);
        long dividedBytes = heapBytes - fixedBytes;
        Volatile.Write(ref _limitBytes, limitBytes);
        Volatile.Write(ref _heapBytes, heapBytes);
        Volatile.Write(ref _dividedBytes, dividedBytes);
        ResizeQueues(dividedBytes);
    }

    private void ResizeQueues(long dividedBytes)
    {
        // Beyond the maximums, more memory only makes queues longer.
        Requests.Resize(Math.Min(dividedBytes / 16, 2048 * Mebibyte));
        Writes.Resize(Math.Min(dividedBytes / 16, 2048 * Mebibyte));
        Log.Resize(Math.Min(dividedBytes / 6, 2048 * Mebibyte));
        Peers.Resize(Math.Min(dividedBytes / 16, 256 * Mebibyte));
        Responses.Resize(Math.Min(dividedBytes / 12, 1024 * Mebibyte));
        Events.Resize(Math.Min(dividedBytes / 12, 1024 * Mebibyte));
    }
}
