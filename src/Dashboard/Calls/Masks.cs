using System.Text;
using Google.Protobuf;
using Google.Protobuf.Collections;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Search;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Calls;

/// <summary>Replaces masked values and secrets in responses before pages get them, so that no page can show them.</summary>
/// <param name="prefixes">The values of these keys are never shown.</param>
/// <param name="hidesSecrets">Whether to hide <see cref="Secrets"/> too. False where the user has asked for a value.</param>
/// <param name="isSwitchedOff">Whether the user has switched the hiding of secrets off for now. Called on any thread.</param>
internal sealed class Masks(IReadOnlyList<byte[]> prefixes, bool hidesSecrets = true, Func<bool>? isSwitchedOff = null)
{
    public const string MaskText = "masked";

    public const string HiddenNote = "(hidden, because it may contain a secret)";

    private static readonly ByteString Mask = ByteString.CopyFromUtf8(MaskText);

    public static readonly EtcdError Refusal = new(StatusCode.PermissionDenied, "The values of this key are masked on the dashboard (--ui-mask-prefix), so you cannot change them here.");

    private static readonly EtcdError ComparisonRefusal = new(StatusCode.PermissionDenied, "Values that are masked on the dashboard (--ui-mask-prefix) cannot be compared here.");

    public static readonly EtcdError PlaceholderRefusal = new(
        StatusCode.InvalidArgument, "This value contains the placeholder of a hidden secret, so it was not written. Open the key to edit it.");

    public IReadOnlyList<byte[]> Prefixes => prefixes;

    public bool HasPrefixes => prefixes.Count > 0;

    private bool HidesSecretsNow => hidesSecrets && isSwitchedOff?.Invoke() != true;

    /// <summary>Excludes masked values from a search: its hits would reveal their content.</summary>
    public FindQuery Of(FindQuery query) =>
        query with { HiddenValues = [.. query.HiddenValues, .. prefixes], ExcerptSource = TextForExcerpt, ShowsEdgeSpaces = true };

    /// <summary>Excludes masked values from the comparison with a backup: an uploaded one could test a guess.</summary>
    public BackupQuery Of(BackupQuery query) => query with { HiddenValues = [.. query.HiddenValues, .. prefixes] };

    /// <param name="shownBytes">The value is cut to this length after it was judged.</param>
    public KeyPreview Of(KeyPreview preview, int shownBytes) => preview with
    {
        ValueStart = IsMasked(preview.Key) || preview.ValueStart is not { } start ? null : StartOf(preview.Key, start, preview.ValueBytes, shownBytes),
        Origin = Of(preview.Key, preview.Origin),
    };

    /// <summary>A note may tell the value of its key. Returns the same object if it has nothing to hide.</summary>
    public ChangeOrigin? Of(ReadOnlySpan<byte> key, ChangeOrigin? origin) =>
        origin is not { Note.Length: > 0 } ? origin
        : IsMasked(key) ? origin with { Note = "" }
        : HidesSecretsNow && Secrets.Hide(key: [], Encoding.UTF8.GetBytes(origin.Note)) is not null ? origin with { Note = HiddenNote }
        : origin;

    public bool IsMasked(ReadOnlySpan<byte> key)
    {
        foreach (byte[] prefix in prefixes)
        {
            if (key.StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the key with a masked value, or the same object if it has nothing to hide.</summary>
    public KeyValue? Of(KeyValue? kv)
    {
        if (kv is null || ReplacementOf(kv) is not { } replacement)
        {
            return kv;
        }

        KeyValue masked = kv.Clone();
        masked.Value = replacement;
        return masked;
    }

    /// <summary>Hides two values that are compared, by the rule of <see cref="HiddenPair"/>.</summary>
    public (ByteString? Before, ByteString? After) OfPair(byte[] key, ByteString? before, ByteString? after) =>
        OfPair(key, before, after, source: null);

    /// <param name="source">The key that the new value is copied from; null for none.</param>
    /// <param name="isReplacement">The new value is made from the old one.</param>
    public (ByteString? Before, ByteString? After) OfPair(
        byte[] key, ByteString? before, ByteString? after, byte[]? source, bool isReplacement = false)
    {
        // Placeholders depend on the key, so both values are hidden under one name: equal secrets must not look different.
        // That is the source's only if it hides more, because the target's may be all that marks the old value.
        byte[] name = source is not null && HidesWhole(source, after) && !HidesWhole(key, after) ? source : key;
        return IsMasked(name)
            ? (before is null ? null : Mask, after is null ? null : Mask)
            : HiddenPair.Of(name, before, after, isReplacement, value => ValueOf(name, value));
    }

    public RangeResponse Of(RangeResponse answer)
    {
        RangeResponse masked = answer.Clone();
        Replace(masked.Kvs);
        return masked;
    }

    public PutResponse Of(PutResponse answer)
    {
        PutResponse masked = answer.Clone();
        masked.PrevKv = Of(masked.PrevKv);
        return masked;
    }

    public DeleteRangeResponse Of(DeleteRangeResponse answer)
    {
        DeleteRangeResponse masked = answer.Clone();
        Replace(masked.PrevKvs);
        return masked;
    }

    public TxnResponse Of(TxnResponse answer)
    {
        TxnResponse masked = answer.Clone();
        foreach (ResponseOp op in masked.Responses)
        {
            switch (op.ResponseCase)
            {
                case ResponseOp.ResponseOneofCase.ResponseRange: op.ResponseRange = Of(op.ResponseRange); break;
                case ResponseOp.ResponseOneofCase.ResponsePut: op.ResponsePut = Of(op.ResponsePut); break;
                case ResponseOp.ResponseOneofCase.ResponseDeleteRange: op.ResponseDeleteRange = Of(op.ResponseDeleteRange); break;
                case ResponseOp.ResponseOneofCase.ResponseTxn: op.ResponseTxn = Of(op.ResponseTxn); break;
            }
        }

        return masked;
    }

    public QueuePage Of(QueuePage answer) => answer with { Queues = [.. answer.Queues.Select(queue => queue with { Places = [.. queue.Places.Select(Of)] })] };

    // A candidate with a value marks its queue as an election, so an empty value must stay empty.
    private QueuePlace Of(QueuePlace place)
    {
        byte[] value = place.ValueBytes > 0 && IsMasked(place.Key) ? Mask.ToByteArray() : JudgeStart(place.Key, place.Value, place.ValueBytes);
        return ReferenceEquals(value, place.Value)
            ? place with { Value = Cut(value, QueuePlace.ValueBytesShown) }
            : place with { Value = value, ValueBytes = value.Length };
    }

    private bool HidesWhole(byte[] key, ByteString? value) =>
        value is not null && (IsMasked(key) || HiddenValue.Is(ValueOf(key, value).Span));

    private ByteString ValueOf(byte[] key, ByteString value) =>
        ReplacementOf(new KeyValue { Key = ByteString.CopyFrom(key), Value = value }) ?? value;

    private static byte[] Cut(byte[] value, int length) => value.Length > length ? value[..length] : value;

    private byte[] StartOf(byte[] key, byte[] start, long valueBytes, int shownBytes) => Cut(JudgeStart(key, start, valueBytes), shownBytes);

    private byte[] JudgeStart(byte[] key, byte[] start, long valueBytes) =>
        HidesSecretsNow ? Secrets.HideStart(key, start, isWhole: start.Length == valueBytes) : start;

    private ByteString? ReplacementOf(KeyValue kv)
    {
        if (IsMasked(kv.Key.Span))
        {
            return Mask;
        }

        return HidesSecretsNow && Secrets.Hide(kv.Key.Span, kv.Value.Span) is { } hidden ? UnsafeByteOperations.UnsafeWrap(hidden) : null;
    }

    private byte[]? TextForExcerpt(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => SearchExcerpts.SourceOf(key, value, HidesSecretsNow);

    /// <exception cref="EtcdException">The page knows only a mask or a placeholder, and could write it as the value.</exception>
    public void Check(PutRequest put)
    {
        if (IsMasked(put.Key.Span))
        {
            throw new EtcdException(Refusal);
        }

        if (hidesSecrets && (HiddenValue.IsIn(put.Value.Span) || SecretMask.IsIn(put.Value.Span)))
        {
            throw new EtcdException(PlaceholderRefusal);
        }
    }

    /// <exception cref="EtcdException">The transaction writes or compares a masked value. The result of a comparison would reveal the value.</exception>
    public void Check(TxnRequest txn)
    {
        if (txn.Compare.Any(compare => compare.Target == Compare.Types.CompareTarget.Value && (IsMasked(compare.Key.Span) || !compare.RangeEnd.IsEmpty)))
        {
            throw new EtcdException(ComparisonRefusal);
        }

        foreach (RequestOp op in txn.Success.Concat(txn.Failure))
        {
            if (op.RequestPut is { } put)
            {
                Check(put);
            }
            else if (op.RequestTxn is { } nested)
            {
                Check(nested);
            }
        }
    }

    private void Replace(RepeatedField<KeyValue> kvs)
    {
        for (int i = 0; i < kvs.Count; i++)
        {
            kvs[i] = Of(kvs[i])!;
        }
    }
}
