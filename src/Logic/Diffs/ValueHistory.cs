using Google.Protobuf;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Diffs;

/// <summary>Reads values at earlier revisions, with the rights of the user. Call it within <see cref="Ledger.ReadAsync"/>.</summary>
/// <param name="hide">Hides the secrets of two values that are compared; null to show them.</param>
/// <param name="isMasked">Whether <paramref name="keys"/> returns a mask in place of the values of a key; null if it never does.</param>
internal sealed class ValueHistory(IKeyValueService keys, Ledger ledger, PairMask? hide = null, Func<ReadOnlySpan<byte>, bool>? isMasked = null)
{
    /// <summary>Limit of the values read for one page of changes. Later changes show no difference until they are opened.</summary>
    private const int MaxBytes = 4 * 1024 * 1024;

    public Ledger Ledger => ledger;

    /// <summary>Whether the value before a change is compacted. The oldest revision that can be read is the revision of the compaction.</summary>
    public static bool IsOldValueCompacted(RecordedChange change, long compacted) => change.Kind != ChangeKind.Created && change.Place.Revision <= compacted;

    /// <summary>Reads the value of a key at a revision; null if the key did not exist then.</summary>
    public async Task<ByteString?> ReadAsync(ReadOnlyMemory<byte> key, long revision, CallContext call) =>
        (await ReadVersionAsync(key, revision, call))?.Value;

    public bool IsMasked(RecordedChange change) => isMasked?.Invoke(change.Key.Span) == true;

    /// <summary>Reads the values before and after a change as a page may show them.</summary>
    public async Task<ChangedValues> ReadChangeAsync(RecordedChange change, long compacted, CallContext call)
    {
        long revision = change.Place.Revision;
        bool hasOldValue = change.Kind != ChangeKind.Created && !IsOldValueCompacted(change, compacted);
        KeyValue? old = hasOldValue ? await ReadVersionAsync(change.Key, revision - 1, call) : null;
        ByteString? value = change.Kind == ChangeKind.Deleted ? null : await ReadAsync(change.Key, Math.Max(revision, compacted), call);
        (ByteString? before, ByteString? after) = await HideAsync(change.Key, old?.Value, value, call);

        // The stored values are compared, because different values can look alike once their secrets are hidden.
        bool isSame = old is not null && old.Value.Equals(value) && !IsMasked(change);
        return new ChangedValues(before, after, isSame ? old!.ModRevision : null);
    }

    /// <summary>Reads two values of a key as a page may show them. Revision 0 stands for no value.</summary>
    public async Task<(ByteString? Before, ByteString? After)> ReadPairAsync(
        ReadOnlyMemory<byte> key, long earlier, long later, CallContext call)
    {
        ByteString? before = earlier > 0 ? await ReadAsync(key, earlier, call) : null;
        ByteString? after = later > 0 ? await ReadAsync(key, later, call) : null;
        return await HideAsync(key, before, after, call);
    }

    /// <summary>Reads the first difference between two revisions of each key.</summary>
    /// <param name="comparisons">The keys, with the revisions to compare. Revision 0 stands for no value.</param>
    /// <returns>The differences, in the order of the keys; null for equal values, and for keys that were not read because of <see cref="MaxBytes"/>.</returns>
    public Task<IReadOnlyList<DiffBrief?>> BriefAsync(IEnumerable<(ReadOnlyMemory<byte> Key, long Before, long After)> comparisons, CallContext call)
    {
        // All keys share one grant, so that a list waits at most once.
        (ReadOnlyMemory<byte>, long, long)[] all = [.. comparisons];
        return ledger.ReadAsync(() => ReadBriefsAsync(all, call), call);
    }

    private async Task<IReadOnlyList<DiffBrief?>> ReadBriefsAsync((ReadOnlyMemory<byte>, long, long)[] comparisons, CallContext call)
    {
        List<DiffBrief?> briefs = [];
        long bytesRead = 0;
        foreach ((ReadOnlyMemory<byte> key, long earlier, long later) in comparisons)
        {
            if (bytesRead > MaxBytes || (earlier, later) == (0, 0))
            {
                briefs.Add(null);
                continue;
            }

            (DiffBrief? brief, int bytes) = await ReadBriefAsync(key, earlier, later, call);
            bytesRead += bytes;
            briefs.Add(brief);
        }

        return briefs;
    }

    private async Task<(DiffBrief? Brief, int Bytes)> ReadBriefAsync(ReadOnlyMemory<byte> key, long earlier, long later, CallContext call)
    {
        (ByteString? before, ByteString? after) = await ReadPairAsync(key, earlier, later, call);
        return (await ledger.InterpretAsync(() => DiffBrief.Of(before, after), call), (before?.Length ?? 0) + (after?.Length ?? 0));
    }

    private ValueTask<(ByteString? Before, ByteString? After)> HideAsync(
        ReadOnlyMemory<byte> key, ByteString? before, ByteString? after, CallContext call) =>
        ledger.InterpretAsync(() => hide?.Invoke(key.ToArray(), before, after) ?? (before, after), call);

    private async Task<KeyValue?> ReadVersionAsync(ReadOnlyMemory<byte> key, long revision, CallContext call)
    {
        // Serializable: this member has applied the revision already, so a read index would only cost time.
        Grant.Expect(key.Length);
        RangeRequest range = new() { Key = ByteString.CopyFrom(key.Span), Revision = revision, Serializable = true };
        KeyValue? version = (await keys.RangeAsync(range, call)).Kvs.FirstOrDefault();
        Grant.Expect(version?.Value.Length ?? 0);
        return version;
    }
}

/// <summary>The values before and after a change, without their secrets.</summary>
/// <param name="Before">Null if the key did not exist, or if that value is compacted.</param>
/// <param name="After">Null if the key was deleted.</param>
/// <param name="RepeatedRevision">The revision of the key's previous put, if both are known to have the same value; otherwise null.</param>
internal sealed record ChangedValues(ByteString? Before, ByteString? After, long? RepeatedRevision);
