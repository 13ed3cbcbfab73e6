namespace WebEtcd.Node.Backups.Chains;

/// <summary>
/// Watches the free space of a directory that receives pieces. They grow with every write and have no quota, unlike the store.
/// One task calls <see cref="Take"/>; any thread may call <see cref="FindShortage"/>.
/// </summary>
/// <param name="placeFreeBytes">Free space of the directory.</param>
/// <param name="dataFreeBytes">Free space of the data directory.</param>
internal sealed class PieceSpace(Func<long> placeFreeBytes, Func<long> dataFreeBytes)
{
    /// <summary>Pieces leave this much of the data directory's disk to the store and the log.</summary>
    public const long ReservedBytes = 4 * StoredBackup.SpareBytes;

    private const int WarningHours = 6;
    private const double HourMs = 3_600_000;

    private volatile Usage? _usage;

    /// <summary>Call it before these bytes are written.</summary>
    /// <exception cref="IOException">They could fill the disk of the data directory.</exception>
    public void Take(int bytes, long nowMs)
    {
        // If both are short of space, they may be on the same disk.
        long freeBytes = placeFreeBytes();
        if (freeBytes - bytes < ReservedBytes && dataFreeBytes() - bytes < ReservedBytes)
        {
            throw new IOException($"The disk is nearly full, and its last {ReservedBytes >> 20} MiB are reserved for the store.");
        }

        _usage = new Usage(freeBytes, (_usage?.HourlyBytesAt(nowMs) ?? 0) + bytes, nowMs);
    }

    /// <summary>Returns the free space and the bytes of about the last hour; null unless that rate fills the disk within hours.</summary>
    public (long FreeBytes, long HourlyBytes)? FindShortage(long nowMs) =>
        _usage is { } usage && usage.HourlyBytesAt(nowMs) is var hourlyBytes && usage.FreeBytes < WarningHours * hourlyBytes
            ? (usage.FreeBytes, (long)hourlyBytes)
            : null;

    private sealed record Usage(long FreeBytes, double HourlyBytes, long AtMs)
    {
        /// <summary>Older bytes count less and less.</summary>
        public double HourlyBytesAt(long nowMs) => HourlyBytes * Math.Exp((AtMs - nowMs) / HourMs);
    }
}
