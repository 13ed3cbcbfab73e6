using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Bodies;

/// <summary>Responses are written by <see cref="StoredKeyConverter"/>, so a new member must be added there too.</summary>
internal readonly struct StoredKeyBody(KeyValue kv, bool withValue)
{
    public Utf8Text? Key => Utf8Text.Of(kv.Key.Memory);

    public byte[]? Key64 => Utf8Text.Otherwise(kv.Key.Memory);

    public Utf8Text? Value => withValue ? Utf8Text.Of(kv.Value.Memory) : null;

    public byte[]? Value64 => withValue ? Utf8Text.Otherwise(kv.Value.Memory) : null;

    public long Revision => kv.ModRevision;

    public long CreateRevision => kv.CreateRevision;

    public long Version => kv.Version;

    public string? Lease => kv.Lease == 0 ? null : QueueKey.Hex(kv.Lease);

    public ByteString GetKeyBytes() => kv.Key;

    public ByteString? GetValueBytes() => withValue ? kv.Value : null;
}

internal readonly struct WrittenKeyBody(byte[] key, long revision, long lease, long ttlSeconds)
{
    public Utf8Text? Key => Utf8Text.Of(key);

    public byte[]? Key64 => Utf8Text.Otherwise(key);

    public long Revision => revision;

    public string? Lease => lease == 0 ? null : QueueKey.Hex(lease);

    public long? Ttl => ttlSeconds == 0 ? null : ttlSeconds;
}

internal sealed record DeletedKeysBody(long Deleted, long Revision);

/// <param name="Hint">For an empty list: names a similar prefix that has keys.</param>
internal sealed record KeyListBody(
    long Revision, long? Count, IEnumerable<FolderBody>? Folders, IEnumerable<StoredKeyBody> Keys, string? Next, string? Hint)
{
    /// <summary>True if the caller may read only some of the keys; otherwise null.</summary>
    public bool? Partial { get; init; }
}

internal readonly struct FolderBody(FolderEntry folder)
{
    public Utf8Text? Prefix => Utf8Text.Of(folder.Name);

    public byte[]? Prefix64 => Utf8Text.Otherwise(folder.Name);

    public long Keys => folder.KeyCount;

    public bool? OrMore => folder.CountIsLowerBound ? true : null;
}

internal sealed record TxnResultBody(bool Succeeded, long Revision, IEnumerable<TxnStepResultBody> Results);

internal readonly struct TxnStepResultBody(ResponseOp result)
{
    public string Op => result.ResponseRange is not null ? "get" : result.ResponseDeleteRange is not null ? "delete" : "put";

    public long? Count => result.ResponseRange?.Count;

    public IEnumerable<StoredKeyBody>? Keys => result.ResponseRange?.Kvs.Select(static kv => new StoredKeyBody(kv, withValue: true));

    public long? Deleted => result.ResponseDeleteRange?.Deleted;
}

internal readonly struct WatchEventBody(Event item)
{
    public string Type => IsPut ? "put" : "delete";

    public Utf8Text? Key => Utf8Text.Of(item.Kv.Key.Memory);

    public byte[]? Key64 => Utf8Text.Otherwise(item.Kv.Key.Memory);

    public Utf8Text? Value => IsPut ? Utf8Text.Of(item.Kv.Value.Memory) : null;

    public byte[]? Value64 => IsPut ? Utf8Text.Otherwise(item.Kv.Value.Memory) : null;

    public long Revision => item.Kv.ModRevision;

    public long? CreateRevision => IsPut ? item.Kv.CreateRevision : null;

    public long? Version => IsPut ? item.Kv.Version : null;

    public string? Lease => IsPut && item.Kv.Lease != 0 ? QueueKey.Hex(item.Kv.Lease) : null;

    private bool IsPut => item.Type != Event.Types.EventType.Delete;
}

internal sealed record ChangeListBody(long Revision, IEnumerable<ChangeBody> Changes, string? Next)
{
    /// <summary>True if the bounds can match no change; otherwise null.</summary>
    public bool? EmptyRange { get; init; }

    /// <summary>Changes before this revision may be missing; null if the range does not reach into compacted history.</summary>
    public long? CompactRevision { get; init; }

    /// <inheritdoc cref="KeyListBody.Partial"/>
    public bool? Partial { get; init; }

    /// <summary>What the list leaves out, for people; null if it is complete.</summary>
    public string? Hint { get; init; }
}

internal readonly struct ChangeBody(RecordedChange change, IReadOnlyList<string>? diff = null)
{
    public long Revision => change.Place.Revision;

    public string Kind => ChangeWords.Of(change.Kind);

    public Utf8Text? Key => Utf8Text.Of(change.Key);

    public byte[]? Key64 => Utf8Text.Otherwise(change.Key);

    public DateTimeOffset? Time => change.Origin?.Time;

    public string? User => IfKnown(change.Origin?.User);

    public string? Token => IfKnown(change.Origin?.Token);

    public string? Address => IfKnown(change.Origin?.Address);

    public string? Way => change.Origin is { } origin ? IfKnown(ChangeWords.Of(origin.Way)) : null;

    public string? Client => IfKnown(change.Origin?.Client);

    public string? Note => IfKnown(change.Origin?.Note);

    [Described("The ID of the bulk operation that made the change, for its undo.")]
    public string? Run => RunMark.Of(change.Origin)?.ToString();

    [Described("With 'diff', " + DescribedAttribute.Lines)]
    public IReadOnlyList<string>? Diff => diff;

    private static string? IfKnown(string? text) => text is "" ? null : text;
}

/// <param name="Ttl">Seconds that are left.</param>
/// <param name="GrantedTtl">Seconds that a renewal gives.</param>
internal sealed record LeaseBody(string Lease, long Ttl, long GrantedTtl, IEnumerable<KeyNameBody>? Keys = null);

internal readonly struct KeyNameBody(ReadOnlyMemory<byte> key)
{
    public Utf8Text? Key => Utf8Text.Of(key);

    public byte[]? Key64 => Utf8Text.Otherwise(key);
}

internal sealed record LeaseListBody(int Count, IEnumerable<LeaseBody> Leases, string? Next);

internal sealed record RevokedLeaseBody(string Revoked, long Revision);
