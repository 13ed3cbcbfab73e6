namespace WebEtcd.Shared.Memory;

/// <summary>
/// The table that divides the heap of a node. The pool, the rows of <see cref="Lasting"/> and all admitted <see cref="LargeWork"/> fit
/// into the heap together. The figure in each comment is for the smallest limit, whose heap has 192 MiB.
/// </summary>
public static class Ceilings
{
    /// <summary>The smallest memory limit of a process for which the table adds up.</summary>
    public const long MinLimitBytes = 256 * MiB;

    /// <summary>What a message of Raft takes of <see cref="Peers"/> besides its payloads.</summary>
    public const int MessageBytes = 256;

    private const long MiB = 1 << 20;

    // What a node can hold all the time, beside the pool.

    /// <summary>20 MiB: the host, the dashboard, and the buffers of the log and of the connections between members.</summary>
    public static Ceiling Process { get; } = Ceiling.Fixed(20 * MiB);

    /// <summary>4 MiB: the newest values. Older ones are read from the disk.</summary>
    public static Ceiling NewestValues { get; } = new(48, 4 * MiB, 16 * MiB);

    /// <summary>3 MiB: large arrays that wait in the <see cref="BufferPool"/>.</summary>
    public static Ceiling IdleBuffers { get; } = new(64);

    /// <summary>3 MiB, two requests of the largest usual size. From the maximum of a queue on, more memory only makes it longer.</summary>
    public static Ceiling Requests { get; } = new(64, MostBytes: 2048 * MiB);

    /// <summary>3 MiB: the same requests on their way through the log.</summary>
    public static Ceiling Writes { get; } = new(64, MostBytes: 2048 * MiB);

    /// <summary>2 MiB, within the writes: one step of a run. Any member has the memory for a write of this size.</summary>
    public static Ceiling Step { get; } = new(256, LeastBytes: 2 * MiB);

    /// <summary>3 MiB of entries to store or apply. Proposals may fill it three times, since their clients notice a loss.</summary>
    public static Ceiling Peers { get; } = new(64, MostBytes: 256 * MiB, Copies: 3);

    /// <summary>6 MiB: the entries that are kept for followers.</summary>
    public static Ceiling Log { get; } = new(32, MostBytes: 2048 * MiB);

    /// <summary>4 MiB: the pieces of 16 streamed reads, or a large value with its encoding.</summary>
    public static Ceiling Responses { get; } = new(48, MostBytes: 1024 * MiB);

    /// <summary>4 MiB: a few batches of history for watchers.</summary>
    public static Ceiling Events { get; } = new(48, MostBytes: 1024 * MiB);

    /// <summary>8 MiB beyond a full pool: short calls, health checks and a few pages must still get through.</summary>
    public static Ceiling Spare { get; } = Ceiling.Fixed(8 * MiB);

    /// <summary>8 MiB for large work beside a full pool.</summary>
    public static Ceiling WorkReserve { get; } = new(24, MostBytes: 8 * MiB);

    public static IReadOnlyList<Ceiling> Lasting { get; } =
        [Process, NewestValues, IdleBuffers, Requests, Writes, Peers, Log, Responses, Events, Spare, WorkReserve];

    /// <summary>8 MiB of the share for work that only loading pages can take. They are the <see cref="Spare"/>, which is for pages too.</summary>
    public static Ceiling PageLoads => Spare;

    /// <summary>8 MiB of the share for work that only the APIs can take. It lies between the heap and <see cref="MostDataOf"/>.</summary>
    public static Ceiling ApiWork { get; } = new(24);

    // Large work passes. All of it together gets the reserve and what is free in the pool, and each piece at most its ceiling.

    /// <summary>24 MiB of records in responses that are built whole, and as much for their encoding.</summary>
    public static Ceiling Response { get; } = new(8, Copies: 2);

    /// <summary>6 MiB: a file that is imported or exported. Its conversion and its plan take ten times its size.</summary>
    public static Ceiling File { get; } = new(32, MostBytes: 32 * MiB, Copies: 10);

    /// <summary>24 MiB: the plans of runs.</summary>
    public static Ceiling Plans { get; } = new(8);

    /// <summary>12 MiB: the differences between a backup and the store, and as much for a page of the backup.</summary>
    public static Ceiling Differences { get; } = new(16, MostBytes: 128 * MiB, Copies: 2);

    /// <summary>12 MiB: the beginnings of the requests that wait for their share.</summary>
    public static Ceiling WaitingRequests { get; } = new(16, MostBytes: 2048 * MiB);

    /// <summary>12 MiB: the records of reads that run now, before any share counts them, and as much for the buffers of the store.</summary>
    public static Ceiling RunningReads { get; } = new(16, Copies: 2);

    /// <summary>48 MiB: the tree and the texts of a value that is laid out, compared or checked for secrets.</summary>
    public static Ceiling Value { get; } = new(4, MostBytes: 384 * MiB);

    /// <summary>48 MiB: the objects of decoded requests with many items.</summary>
    public static Ceiling RequestObjects { get; } = new(4);

    /// <summary>24 MiB: the connections that SignalR has prepared for clients of the hub and for pages.</summary>
    public static Ceiling Negotiations { get; } = new(8, MostBytes: 384 * MiB);

    public static IReadOnlyList<Ceiling> LargeWork { get; } =
        [Response, RunningReads, File, Plans, Differences, WaitingRequests, Value, RequestObjects, Negotiations];

    // What lives in the pool.

    /// <summary>12 MiB: what clients keep of the pool beside the most keys.</summary>
    public static Ceiling LeastClients { get; } = new(16);

    /// <summary>3 MiB: the renewals of leases that were read from their streams before earlier ones were answered.</summary>
    public static Ceiling WaitingRenewals { get; } = new(64, MostBytes: 32 * MiB);

    /// <summary>24 MiB: the hash index and the pages of the store that a snapshot brings, which is open beside the current one.</summary>
    public static Ceiling SecondStore { get; } = Ceiling.Fixed(24 * MiB);

    /// <summary>1.5 MiB: the cache of record addresses. It grows with the versions, and their estimate has room for it.</summary>
    public static Ceiling RecordAddresses { get; } = new(128);

    /// <summary>6 MiB: history up to this size counts as small. Snapshots, backups and every start carry it too.</summary>
    public static Ceiling SmallHistory { get; } = new(32, MostBytes: 128 * MiB);

    /// <summary>The heap gets three quarters of a limit, as .NET gives it in a container. The rest is for code, stacks and TLS.</summary>
    public static long HeapOf(long limitBytes) => limitBytes / 4 * 3;

    /// <summary>200 MiB: a node exits if its objects take more. The rest is for code, the kernel's buffers, and new garbage.</summary>
    public static long MostDataOf(long limitBytes) => limitBytes / 32 * 25;

    /// <summary>32 MiB outside the heap are for TLS. As much is left for stacks and the data of the runtime.</summary>
    public static long TlsOf(long limitBytes) => Math.Max(0, limitBytes - HeapOf(limitBytes) - (32 * MiB));

    /// <summary>
    /// 108 MiB: keys, versions and leases. Members of all releases compute this from each other's heaps, and have accepted stores by it.
    /// So it must not change.
    /// </summary>
    public static long KeysOf(long heapBytes) => (heapBytes - Math.Min(48 * MiB, heapBytes / 4)) / 4 * 3;

    /// <summary>120 MiB: the pool of keys, connections, watchers and pages.</summary>
    public static long PoolOf(long heapBytes) => KeysOf(heapBytes) + LeastClients.Of(heapBytes);

    /// <summary>
    /// The heap by which the queues are sized. The rows above are too small for a burst, a slow client or a follower that is behind.
    /// So while the pool has room, the queues are up to four times as large. Together they then use 60 % of that room.
    /// </summary>
    public static long GrownHeapOf(long heapBytes, long freeBytes) => heapBytes + (4 * Math.Max(0, freeBytes - LeastClients.Of(heapBytes)));

    /// <summary>The memory for one revision beside these keys. Every member must apply it, whatever its clients hold.</summary>
    public static long RevisionOf(long heapBytes, long keyBytes) => WorkReserve.Of(heapBytes) + Math.Max(0, PoolOf(heapBytes) - keyBytes);

    /// <summary>1.5 MiB, within <see cref="Peers"/>: the entries by which a member may be ahead of its own disk.</summary>
    public static long LeadOverDiskOf(long peersBytes) => peersBytes / 2;

    /// <summary>8 threads that serve calls at once. Each has a stack and buffers, and may hold a large value that no share counts yet.</summary>
    public static long ThreadsOf(long heapBytes) => heapBytes / (24 * MiB);

    /// <summary>176 MiB: beyond this size of all objects, the gate is closed.</summary>
    public static long GateOf(long heapBytes) => heapBytes / 12 * 11;
}

/// <summary>A row of <see cref="Ceilings"/>.</summary>
/// <param name="Divisor">The row gets this part of the heap.</param>
/// <param name="Copies">How many times its size the row can take at worst.</param>
public sealed record Ceiling(int Divisor, long LeastBytes = 0, long MostBytes = long.MaxValue, int Copies = 1)
{
    public static Ceiling Fixed(long bytes) => new(1, bytes, bytes);

    public long Of(long heapBytes) => Math.Clamp(heapBytes / Divisor, LeastBytes, MostBytes);
}
