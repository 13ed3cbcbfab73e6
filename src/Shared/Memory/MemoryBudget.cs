namespace WebEtcd.Shared.Memory;

/// <summary>The shares of one node, with the sizes that <see cref="Ceilings"/> gives them. Thread-safe.</summary>
public sealed class MemoryBudget
{
    private readonly (MemoryShare Share, Ceiling Row)[] _queues;
    private long _limitBytes;
    private long _heapBytes;
    private long _keyBytes;
    private long _growthBytes;
    private long _arrivingIndexBytes;

    /// <param name="heapBytes">The most memory that the heap may use.</param>
    /// <param name="limitBytes">The limit of the whole process; 0 for none.</param>
    public MemoryBudget(long heapBytes, long limitBytes = 0)
    {
        _queues =
        [
            (Requests, Ceilings.Requests), (Writes, Ceilings.Writes), (Log, Ceilings.Log),
            (Peers, Ceilings.Peers), (Responses, Ceilings.Responses), (Events, Ceilings.Events),
        ];
        Shares = [.. _queues.Select(static queue => queue.Share), Work, Clients];
        ApiWork = new MemoryShare("work of the APIs", 0, Work);
        Resize(limitBytes, heapBytes);
    }

    /// <summary>The limit of the whole process; 0 for none.</summary>
    public long LimitBytes => Volatile.Read(ref _limitBytes);

    public long HeapBytes => Volatile.Read(ref _heapBytes);

    /// <summary>What the key index of a snapshot will take, while the snapshot is received and installed; otherwise 0.</summary>
    public long ArrivingIndexBytes
    {
        get => Volatile.Read(ref _arrivingIndexBytes);
        set => Volatile.Write(ref _arrivingIndexBytes, value);
    }

    /// <summary>The most that the current key index and that of a snapshot may take together now.</summary>
    public long BothIndexesBytes => Ceilings.PoolOf(HeapBytes) - Clients.UsedBytes - Log.UsedBytes - Of(Ceilings.SecondStore);

    /// <summary>
    /// The memory for large work now: its reserve, and what clients and queues leave of the pool. Other large work does not change it.
    /// </summary>
    public long WorkBytes => Of(Ceilings.WorkReserve) + Math.Max(0, Clients.LimitBytes - Clients.UsedBytes - Volatile.Read(ref _growthBytes));

    /// <summary>What the APIs hold of <see cref="WorkBytes"/>, because it exceeds their own part. Unread responses count too.</summary>
    public long ApiExcessBytes => Math.Max(0, ApiWork.UsedBytes + Math.Max(0, Responses.UsedBytes - Responses.LimitBytes) - ApiWork.LimitBytes);

    /// <summary>What the APIs can take now: the rest of their own part, and what the grants of the ledger leave.</summary>
    public long FreeApiBytes => ApiWork.LimitBytes - ApiWork.UsedBytes + Math.Max(0, WorkBytes - (Work.UsedBytes - ApiWork.UsedBytes));

    /// <summary>All large work: the grants of the ledger, and <see cref="ApiWork"/>.</summary>
    public MemoryShare Work { get; } = new("work", 0);

    /// <summary>
    /// Large work that never waits for a grant: reads and writes of the APIs, bulk operations that are writing, and the check of a snapshot.
    /// Its limit is the part that no grant can take.
    /// </summary>
    public MemoryShare ApiWork { get; }

    /// <summary>Large requests of clients, from their first byte until they are answered.</summary>
    public MemoryShare Requests { get; } = new("requests", 0);

    /// <summary>Writes of this member's clients that wait for the log, or are proposed and not applied yet.</summary>
    public MemoryShare Writes { get; } = new("writes", 0);

    /// <summary>Log entries that are kept for followers, or were loaded at the start.</summary>
    public MemoryShare Log { get; } = new("log", 0);

    /// <summary>Entries of other members that wait for the raft thread, and entries that wait for the disk or to be applied.</summary>
    public MemoryShare Peers { get; } = new("peers", 0);

    /// <summary>Responses that are built whole, or that wait until their client reads them.</summary>
    public MemoryShare Responses { get; } = new("responses", 0);

    /// <summary>Events that wait for watchers. An event counts once, however many watchers wait for it.</summary>
    public MemoryShare Events { get; } = new("events", 0);

    /// <summary>The pool without the keys: connections with their calls and unsent bytes, watchers, and pages.</summary>
    public MemoryShare Clients { get; } = new("connections", 0);

    public IReadOnlyList<MemoryShare> Shares { get; }

    /// <summary>The budget of this process, by the limit of its control group or else the memory of the machine.</summary>
    /// <param name="limitBytes">A lower limit for the whole process; 0 for none.</param>
    public static MemoryBudget OfProcess(long limitBytes = 0)
    {
        long available = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        return new MemoryBudget(limitBytes > 0 ? Math.Min(available, Ceilings.HeapOf(limitBytes)) : available, limitBytes);
    }

    public long Of(Ceiling row) => row.Of(HeapBytes);

    /// <summary>The size that a piece of <see cref="Ceilings.LargeWork"/> may have now.</summary>
    public long Largest(Ceiling work) => Math.Min(Of(work), WorkBytes / work.Copies);

    /// <summary>The most that a kind of the APIs' work may hold now. A plan or a snapshot does not take its least bytes from it.</summary>
    /// <param name="usedBytes">What it holds already.</param>
    public long LimitOfApiWork(Ceiling work, long usedBytes) =>
        Math.Min(Largest(work) * work.Copies, Math.Max(ApiWork.LimitBytes, usedBytes + FreeApiBytes));

    /// <summary>Follows a limit that has changed while the node runs.</summary>
    /// <param name="limitBytes">The limit of the whole process; 0 for none.</param>
    /// <param name="heapBytes">The most memory that the heap may use.</param>
    public void Resize(long limitBytes, long heapBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(heapBytes);
        Volatile.Write(ref _limitBytes, limitBytes);
        Volatile.Write(ref _heapBytes, heapBytes);
        DividePool(Volatile.Read(ref _keyBytes));
    }

    /// <summary>
    /// Gives clients what the keys leave of the pool. Keys go first, because a member cannot refuse those that its leader sends.
    /// The queues grow with the room that is still free.
    /// </summary>
    /// <param name="keyBytes">The memory of keys, versions and leases.</param>
    public void DividePool(long keyBytes)
    {
        Volatile.Write(ref _keyBytes, keyBytes);
        Clients.Resize(Math.Max(Of(Ceilings.LeastClients), Ceilings.PoolOf(HeapBytes) - keyBytes));
        long grownHeapBytes = Ceilings.GrownHeapOf(HeapBytes, Clients.LimitBytes - Clients.UsedBytes);
        long growthBytes = 0;
        foreach ((MemoryShare share, Ceiling row) in _queues)
        {
            share.Resize(row.Of(grownHeapBytes));
            growthBytes += (share.LimitBytes - Of(row)) * row.Copies;
        }

        Volatile.Write(ref _growthBytes, growthBytes);
        ApiWork.Resize(Of(Ceilings.ApiWork));
        Work.Resize(WorkBytes + Of(Ceilings.ApiWork) + Of(Ceilings.PageLoads));
    }
}
