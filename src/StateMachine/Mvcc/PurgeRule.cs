namespace WebEtcd.StateMachine.Mvcc;

/// <summary>The cost of the obsolete records that compactions have left in the store.</summary>
/// <param name="MemoryBytes">The memory that they take while the node runs.</param>
/// <param name="StartBytes">The most memory that they take while a start reads the store. At least twice <paramref name="MemoryBytes"/>.</param>
public readonly record struct ObsoleteCost(long DiskBytes, long MemoryBytes, long StartBytes);

/// <summary>The limits of a store, and their use.</summary>
/// <param name="IndexBytes">The memory of keys, versions and leases, without obsolete records.</param>
/// <param name="StoreBytes">The size of all records on disk, including obsolete ones.</param>
/// <param name="ToleratedStoreBytes">Above this size, alerts on the quota fire.</param>
public readonly record struct PurgeRoom(long IndexBytes, long IndexLimitBytes, long StoreBytes, long ToleratedStoreBytes, long FreeDiskBytes);

/// <summary>The resource that needs a purge, or the request for one.</summary>
public enum PurgeReason
{
    None,
    Memory,
    Quota,
    Disk,
    Request,
}

/// <summary>
/// Decides whether a member deletes all obsolete records, which may rewrite its whole store. Unless the disk is nearly full, it
/// requires a minimum gain, so a store that live keys have filled is not rewritten after every compaction.
/// </summary>
public static class PurgeRule
{
    /// <summary>Less than this part of the memory for keys, or of the store, is not worth a purge.</summary>
    private const int MinGainDivisor = 32;

    public static PurgeReason Decide(ObsoleteCost cost, PurgeRoom room)
    {
        // The other half of the free memory or disk space is for the writes that arrive during the purge.
        if (cost.StartBytes > Math.Max((room.IndexLimitBytes - room.IndexBytes) / 2, room.IndexLimitBytes / MinGainDivisor))
        {
            return PurgeReason.Memory;
        }

        if (cost.DiskBytes > room.FreeDiskBytes / 2)
        {
            return PurgeReason.Disk;
        }

        bool isWorthwhile = cost.DiskBytes * MinGainDivisor >= room.StoreBytes - cost.DiskBytes;
        return room.StoreBytes > room.ToleratedStoreBytes && isWorthwhile ? PurgeReason.Quota : PurgeReason.None;
    }

    /// <summary>
    /// The part of the cost that counts towards the memory for keys. The rest is free, so obsolete records can cause NOSPACE only
    /// while their purge is due, and has not run.
    /// </summary>
    public static long ChargedBytesOf(ObsoleteCost cost, long indexLimitBytes) => Math.Max(0, cost.MemoryBytes - (indexLimitBytes / MinGainDivisor));
}
