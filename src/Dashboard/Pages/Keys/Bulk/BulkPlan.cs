using Google.Protobuf;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>What happens to a key when its plan is run.</summary>
public enum PlannedChange
{
    New,
    Changed,
    Deleted,

    /// <summary>The key has the planned value already.</summary>
    Unchanged,

    /// <summary>The key exists with another value, and the plan does not overwrite.</summary>
    Kept,

    /// <summary>The key is masked on this dashboard, or the user's roles do not allow the write.</summary>
    Forbidden,

    /// <summary>The restored version of the key had a lease, which has ended.</summary>
    LeaseEnded,

    /// <summary>The key belonged to a lock or an election, and was deleted while its lease lives.</summary>
    LockReleased,
}

/// <summary>One key of a plan.</summary>
/// <param name="Key">The key that is written or deleted.</param>
/// <param name="ModRevision">Revision of the key when the plan was made; 0 when it did not exist. The run skips the key if this has changed.</param>
/// <param name="ValueBytes">Size of the new value; 0 when it is not known before the run.</param>
public sealed record PlannedKey(byte[] Key, PlannedChange Change, long ModRevision, int ValueBytes)
{
    /// <summary>The key whose value is copied; null when nothing is copied.</summary>
    public byte[]? Source { get; init; }

    /// <summary>Revision of <see cref="Source"/> when the plan was made.</summary>
    public long SourceRevision { get; init; }

    /// <summary>The new value from an imported file or a backup; null when the run reads the value from the store.</summary>
    public ByteString? Value { get; init; }

    /// <summary>The lease of a restored key, 0 for no lease; null for other keys.</summary>
    public long? Lease { get; init; }

    /// <summary>How the value changes, on one line; null when this was not read.</summary>
    public DiffBrief? Brief { get; init; }
}

/// <summary>The result of a dry run: changes to many keys, in key order. <see cref="BulkRunner"/> applies them.</summary>
/// <param name="Revision">The store revision that the plan was made from.</param>
/// <param name="Removes">Whether the run deletes the keys that it copies, which moves them.</param>
/// <param name="KeepsLeases">Whether copies get the leases of the copied keys; otherwise they have none.</param>
public sealed record BulkPlan(long Revision, IReadOnlyList<PlannedKey> Keys, bool Removes = false, bool KeepsLeases = false)
{
    /// <summary>The earlier revision whose values are restored; null for other plans.</summary>
    public long? RestoredRevision { get; init; }

    /// <summary>The last revision of the backup whose values are restored; null for other plans.</summary>
    public long? BackupRevision { get; init; }

    /// <summary>Author and time of the transaction that is undone; null when unknown, and for other plans.</summary>
    public ChangeOrigin? UndoneChange { get; init; }

    /// <summary>The keys that a run writes. A move also includes unchanged targets, because it still deletes their sources.</summary>
    public IReadOnlyList<PlannedKey> Writes { get; } =
        [.. Keys.Where(key => key.Change is PlannedChange.New or PlannedChange.Changed or PlannedChange.Deleted || (Removes && key.Change == PlannedChange.Unchanged))];

    /// <summary>Total size of the values that a run writes, as far as it is known.</summary>
    public long WrittenBytes => Writes.Where(key => key.Change is PlannedChange.New or PlannedChange.Changed).Sum(key => (long)key.ValueBytes);

    /// <summary>The innermost folder that contains everything a run writes; empty for the root.</summary>
    public byte[] Folder
    {
        get
        {
            byte[] first = Writes.Count == 0 ? [] : Writes[0].Key;
            int common = Writes.Count == 0 ? 0 : first.AsSpan().CommonPrefixLength(Writes[^1].Key);
            return KeyFolder.Containing(first.AsSpan(0, common));
        }
    }

    public int Count(PlannedChange change) => Keys.Count(key => key.Change == change);
}
