namespace WebEtcd.Storage;

/// <summary>Settings of the storage.</summary>
public sealed record StorageOptions
{
    public const long DefaultWalSegmentBytes = 64L << 20;

    /// <summary>The data directory. Created if it does not exist.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>Whether the directory gets marker files on which etcd fails.</summary>
    public bool GuardsAgainstEtcd { get; init; }

    /// <summary>Whether the directory opens although a join, damage or restore note is damaged. Only for reading a copy.</summary>
    public bool ToleratesDamagedNotes { get; init; }

    /// <summary>File size of the write-ahead log, in bytes. Rounded down to a power of two of at least 16 KiB. An existing log keeps its size.</summary>
    public long WalSegmentBytes { get; init; } = DefaultWalSegmentBytes;

    /// <summary>Memory for the newest values, in bytes, rounded down to a power of two. Older values are read from disk.</summary>
    public long RevisionMemoryBytes { get; init; } = 16L << 20;

    /// <summary>Maximum memory for the addresses of older values, in bytes. A value without one takes longer to read.</summary>
    public long AddressCacheBytes { get; init; } = long.MaxValue;

    /// <summary>File size of the revision store, in bytes, rounded down to a power of two.</summary>
    public long RevisionSegmentBytes { get; init; } = 64L << 20;

    /// <summary>Log entries to keep before a checkpoint, for followers that are slightly behind. Followers that are further behind get a snapshot.</summary>
    public ulong CatchUpEntries { get; init; } = 10_000;

    /// <summary>Maximum bytes of log to keep on disk for <see cref="CatchUpEntries"/>, counted in whole segments.</summary>
    public long CatchUpBytes { get; init; } = 128L << 20;

    /// <summary>
    /// Memory for log entries, in bytes. A start skips older entries that the checkpoint contains. A checkpoint is due after half as
    /// much log, and overdue after twice as much.
    /// </summary>
    public long LogMemoryBytes { get; init; } = long.MaxValue;

    /// <summary>Syncs that take longer are reported to <see cref="IStorageObserver.SlowSync"/>.</summary>
    public TimeSpan SlowSync { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>A checkpoint is due after this many bytes of log.</summary>
    public long CheckpointLogBytes { get; init; } = 32L << 20;

    /// <summary>A checkpoint is due after this many entries; 0 for no limit. Corresponds to etcd's --snapshot-count.</summary>
    public long CheckpointEntries { get; init; }

    /// <summary>A checkpoint is due this long after the first new entry; later if its tables are large.</summary>
    public TimeSpan CheckpointInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Runs background work synchronously, so that tests can count the disk operations.</summary>
    internal bool InlineBackgroundWork { get; init; }

    /// <summary>
    /// Disk space to reserve for the time when the disk is full, in bytes; at most an eighth of the free space when the reserve is created.
    /// </summary>
    internal long ReserveBytes { get; init; } = 32L << 20;

    internal int RevisionPageBits { get; init; } = 20;

    internal int LogBytesPerOutlineByte { get; init; } = Revisions.Outline.LogBytesPerByte;

    /// <summary>Initial size of the revision store's hash index, in bytes. It grows with the number of records.</summary>
    internal long RevisionIndexBytes { get; init; } = 4L << 20;
}
