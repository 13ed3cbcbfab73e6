using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Search;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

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

    /// <summary>The key belonged to a lock or an election, and has lost its lease or was deleted while that lease lives.</summary>
    LockReleased,

    /// <summary>The key was changed after the change that the plan undoes, or after the dry run of the run that it finishes.</summary>
    ChangedSince,

    /// <summary>The key has the only copy of a value, whose earlier key cannot come back.</summary>
    OnlyCopy,

    /// <summary>The key or its source has a lease now, and the <see cref="LeaseRule"/> of the run spares it.</summary>
    Leased,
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

    /// <summary>The format of the current value, if the new value is not valid in it; otherwise null.</summary>
    public ValueFormat? Breaks { get; init; }

    /// <summary>The new value only counts as invalid, because it is too long to check.</summary>
    public bool IsUnchecked { get; init; }

    /// <summary>The format that the extension of a new key names, if its value is not valid in it; otherwise null. It may be a template.</summary>
    public ValueFormat? LooksInvalid { get; init; }

    /// <summary>The different changes that a replacement makes in the value, without secrets; empty for other plans.</summary>
    public IReadOnlyList<WordChange> Words { get; init; } = [];

    /// <summary>The lease that the run gives the key, 0 for no lease; null if the key keeps its own, or gets that of its source.</summary>
    public long? Lease { get; init; }

    /// <summary>The lease that the key has when the plan is made; 0 for none. The plan of a deletion does not read it.</summary>
    public long CurrentLease { get; init; }

    /// <summary>The lease of <see cref="Source"/>; 0 for none.</summary>
    public long SourceLease { get; init; }

    /// <summary>For <see cref="PlannedChange.Leased"/>: the key or its source belongs to a lock or an election.</summary>
    public bool IsLock { get; init; }

    /// <summary>For <see cref="PlannedChange.Forbidden"/> and <see cref="PlannedChange.OnlyCopy"/>, what would otherwise happen.</summary>
    public PlannedChange? Intended { get; init; }

    /// <summary>The <see cref="Key"/> of another key of the plan, the same array. This key is written only if that one is. Usually null.</summary>
    public byte[]? Needs { get; init; }

    public bool IsPut => Change is PlannedChange.New or PlannedChange.Changed;

    public PlannedKey ForbiddenUnless(bool isAllowed) => isAllowed ? this : this with { Change = PlannedChange.Forbidden, Intended = Change };
}

/// <summary>The result of a dry run: changes to many keys, in key order. <see cref="RunService"/> applies them.</summary>
/// <param name="Revision">The store revision that the plan was made from.</param>
/// <param name="Removes">Whether the run deletes the keys that it copies, which moves them.</param>
/// <param name="KeepsLeases">Whether copies get the leases of the copied keys; otherwise they have none.</param>
public sealed record BulkPlan(RunKind Kind, long Revision, IReadOnlyList<PlannedKey> Keys, bool Removes = false, bool KeepsLeases = false)
{
    /// <summary>The earlier revision whose values are restored; null for other plans.</summary>
    public long? RestoredRevision { get; init; }

    /// <summary>The last revision of the backup whose values are restored; null for other plans.</summary>
    public long? BackupRevision { get; init; }

    /// <summary>Author and time of the transaction or run that is undone; null when unknown, and for other plans.</summary>
    public ChangeOrigin? UndoneChange { get; init; }

    /// <summary>For the undo of a run from the history, the last revision of that run which the plan knows; null for other plans.</summary>
    public long? UndoneRevision { get; init; }

    /// <summary>The plan lists all differences of two sides, and writes only those that the user ticks.</summary>
    public bool IsChoice { get; init; }

    /// <summary>What was planned; null if it cannot be planned again, so that its run cannot be finished.</summary>
    public RunAction? Action { get; init; }

    /// <summary>For the rest of an unfinished run, the revision of its first dry run; null for other plans.</summary>
    public long? FirstRevision { get; init; }

    /// <summary>Whether the action may concern keys that the user may not read. They are not in <see cref="Keys"/>, and stay as they are.</summary>
    public bool HasHiddenKeys { get; init; }

    /// <summary>Only a replacement has it.</summary>
    public SearchExtent? Search { get; init; }

    public bool IsRestore => Kind is RunKind.Restore or RunKind.Undo;

    /// <summary>The keys that a run deletes or moves away; null for other plans.</summary>
    public RunScope? EmptiedScope => Action switch
    {
        { Delete: { } deleted } => deleted,
        { Copy: { } copy } when Removes => copy.Scope,
        _ => null,
    };

    /// <summary>The keys that a run writes.</summary>
    public IReadOnlyList<PlannedKey> Writes { get; private init; } = WritesOf(Keys, Removes);

    /// <summary>Total size of the values that a run writes, as far as it is known.</summary>
    public long WrittenBytes => Writes.Where(key => key.IsPut).Sum(key => (long)key.ValueBytes);

    /// <summary>The innermost folder that contains the keys which a run puts, or else those which it deletes; empty for the root.</summary>
    public byte[] Folder
    {
        get
        {
            PlannedKey[] puts = [.. Writes.Where(key => key.Change != PlannedChange.Deleted)];
            IReadOnlyList<PlannedKey> keys = puts.Length > 0 ? puts : Writes;
            return keys.Count == 0 ? [] : KeyFolder.Containing(keys[0].Key.AsSpan(0, keys[0].Key.AsSpan().CommonPrefixLength(keys[^1].Key)));
        }
    }

    public int Count(PlannedChange change) => Keys.Count(key => key.Change == change);

    public bool IsWritten(PlannedKey key) => IsWritten(key, Removes);

    /// <summary>Whether the user can tick the row. The only copy of a value is offered too, because equal values can be unrelated.</summary>
    public bool IsOffered(PlannedKey key) => IsWritten(key) || key.Change == PlannedChange.OnlyCopy;

    /// <summary>Refuses a plan whose run would end at a key that no request can hold.</summary>
    /// <param name="mostBytes">The most bytes of one name with its value.</param>
    /// <exception cref="EtcdException">A key is too large.</exception>
    public void CheckSizes(long mostBytes)
    {
        if (Writes.FirstOrDefault(key => key.IsPut && (long)key.Key.Length + key.ValueBytes > mostBytes) is { } large)
        {
            throw new EtcdException(EtcdErrors.RequestTooLarge with
            {
                Detail = $"{KeyText.Format(large.Key)} is larger than the {mostBytes} bytes that this server takes (--max-request-bytes). "
                    + "Nothing was written.",
            });
        }
    }

    /// <summary>The same plan for other keys, in key order.</summary>
    public BulkPlan With(IReadOnlyList<PlannedKey> keys) => this with { Keys = keys, Writes = WritesOf(keys, Removes) };

    /// <summary>The plan that a caller with write permission would get, so that a reader's dry run meets the same refusals.</summary>
    public BulkPlan AsPermitted() =>
        With([.. Keys.Select(key => key is { Change: PlannedChange.Forbidden, Intended: { } intended } ? key with { Change = intended } : key)]);

    /// <summary>The same plan without the writes that are not ticked.</summary>
    public BulkPlan Choose(Func<PlannedKey, bool> isTicked) => With([.. Keys.Where(key => !IsWritten(key) || isTicked(key))]);

    /// <summary>As <see cref="Choose"/>, but it also writes the only copies that the user has ticked.</summary>
    public BulkPlan ChooseOffered(Func<PlannedKey, bool> isTicked) => With(
    [
        .. Keys.Where(key => !IsWritten(key) || isTicked(key))
            .Select(key => key is { Change: PlannedChange.OnlyCopy, Intended: { } intended } && isTicked(key)
                ? key with { Change = intended, Intended = null }
                : key),
    ]);

    /// <summary>Reads the values of a key before and after the run; null where it does not exist.</summary>
    internal async Task<(ByteString? Before, ByteString? After)> ReadValuesAsync(PlannedKey key, ValueHistory history, CallContext call)
    {
        ByteString? before = key.ModRevision > 0 ? await history.ReadAsync(key.Key, Revision, call) : null;
        ByteString? after = key switch
        {
            { Change: PlannedChange.Deleted } or { Intended: PlannedChange.Deleted } => null,
            { Value: { } value } => value,
            { Source: { } source } => await history.ReadAsync(source, Revision, call),
            _ => await history.ReadAsync(key.Key, RestoredRevision ?? Revision, call),
        };
        return (before, after);
    }

    private static PlannedKey[] WritesOf(IReadOnlyList<PlannedKey> keys, bool removes)
    {
        PlannedKey[] writes = [.. keys.Where(key => IsWritten(key, removes))];
        HashSet<byte[]> names = Array.Exists(writes, key => key.Needs is not null) ? [.. writes.Select(key => key.Key)] : [];
        return Array.FindAll(writes, key => key.Needs is null || names.Contains(key.Needs));
    }

    // A move also writes unchanged targets, because it still deletes their sources.
    private static bool IsWritten(PlannedKey key, bool removes) =>
        key.Change is PlannedChange.New or PlannedChange.Changed or PlannedChange.Deleted || (removes && key.Change == PlannedChange.Unchanged);
}
