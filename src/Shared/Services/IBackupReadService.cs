using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Services;

/// <summary>
/// Compares a folder with its state in a backup, for a restore. Only root may call it. It changes nothing: the caller writes the keys
/// with <see cref="ConditionalWrites"/>.
/// </summary>
public interface IBackupReadService
{
    /// <summary>Lists the backups in this member's <c>--backup-dir</c>, also those of other members, the newest first.</summary>
    ValueTask<BackupList> ListAsync(CallContext context);

    /// <summary>Reads a backup of <see cref="ListAsync"/>.</summary>
    /// <exception cref="Errors.EtcdException">The backup cannot be read, has no key below the prefix, or differs too much.</exception>
    ValueTask<BackupComparison> CompareAsync(BackupQuery query, CallContext context);

    /// <summary>Reads a backup from a stream, to its end. It may be compressed or encrypted.</summary>
    /// <exception cref="Errors.EtcdException">As <see cref="CompareAsync"/>.</exception>
    ValueTask<BackupComparison> CompareUploadAsync(BackupQuery query, Stream upload, CallContext context);
}

/// <param name="Place">The directory, or the bucket and folder; empty if this member has no <c>--backup-dir</c>.</param>
public sealed record BackupList(string Place, IReadOnlyList<ListedBackup> Backups);

/// <summary>A file in the place of the scheduled backups.</summary>
public sealed record ListedBackup(string Name, DateTimeOffset TakenAt, long Bytes);

/// <param name="Name">The name of a listed backup. For an upload, the name of the file in errors and in the audit log.</param>
/// <param name="Prefix">Prefix of the compared keys; empty for all keys.</param>
public sealed record BackupQuery(string Name, ReadOnlyMemory<byte> Prefix)
{
    /// <summary>The most keys that one restore changes.</summary>
    public const int MaxChangedKeys = 10_000;

    /// <summary>The secret of an encrypted backup; empty for that of <c>--backup-key-file</c>. It must never be logged.</summary>
    public string Secret { get; init; } = "";

    /// <summary>The values of keys with these prefixes are neither compared nor returned.</summary>
    public IReadOnlyList<byte[]> HiddenValues { get; init; } = [];

    /// <summary>The backup may have no key below the prefix, so that a restore empties the folder.</summary>
    public bool AllowsNoKeys { get; init; }

    /// <summary>Tells a caller who can set <see cref="AllowsNoKeys"/> how to do that.</summary>
    public string NoKeysAdvice { get; init; } = "";

    /// <summary>Leaves out the secret.</summary>
    public override string ToString() => Name;
}

/// <summary>What a restore from a backup would change.</summary>
/// <param name="BackupRevision">The last revision in the backup.</param>
/// <param name="Revision">The revision of this store that was compared.</param>
/// <param name="IsVerified">False for a copy of etcd's database file, which has no hash that would show damage.</param>
/// <param name="Differences">In key order.</param>
public sealed record BackupComparison(long BackupRevision, long Revision, bool IsVerified, IReadOnlyList<BackupDifference> Differences);

/// <summary>A key that differs from the backup.</summary>
/// <param name="ModRevision">The revision of the key in this store; 0 if it does not exist.</param>
/// <param name="Saved">The key in the backup, if <paramref name="Action"/> writes it; otherwise null.</param>
public sealed record BackupDifference(byte[] Key, RestoreAction Action, long ModRevision, KeyValue? Saved = null);

/// <summary>What a restore does with a key.</summary>
public enum RestoreAction
{
    Create,
    Update,
    Delete,

    /// <summary>Nothing: the key had a lease that has ended. Without the lease it would never expire.</summary>
    LeaseEnded,

    /// <summary>Nothing: the key is among <see cref="BackupQuery.HiddenValues"/>.</summary>
    Hidden,

    /// <summary>Nothing: the key of a lock or an election was deleted. Its client would not delete it again, so it would block others.</summary>
    LockReleased,
}
