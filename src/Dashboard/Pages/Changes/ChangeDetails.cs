using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>Reads what the rows of a list show of the values. A change never changes, so a live list reads only the values of its new rows.</summary>
/// <param name="format">The format of the values; null for only their first difference.</param>
internal sealed class ChangeDetails(ValueHistory values, ValueFormat? format)
{
    /// <summary>Limit of the values of one read. Later changes show no values until they are opened.</summary>
    private const int MaxBytes = 4 * 1024 * 1024;

    private const int MaxTextBytes = 600;
    private const int MaxHexBytes = 64;

    private Dictionary<ChangePlace, ChangeDetail> _known = [];

    /// <summary>All rows share one grant, so that a list waits at most once.</summary>
    public async Task<IReadOnlyDictionary<ChangePlace, ChangeDetail>> ReadAsync(IEnumerable<RecordedChange> changes, long compacted, CallContext call)
    {
        RecordedChange[] rows = [.. changes];
        return _known = await values.Ledger.ReadAsync(() => ReadRowsAsync(rows, compacted, call), call);
    }

    private async Task<Dictionary<ChangePlace, ChangeDetail>> ReadRowsAsync(RecordedChange[] changes, long compacted, CallContext call)
    {
        Dictionary<ChangePlace, ChangeDetail> details = [];
        long bytesRead = 0;
        foreach (RecordedChange change in changes)
        {
            if (_known.TryGetValue(change.Place, out ChangeDetail? known))
            {
                details[change.Place] = known;
                continue;
            }

            bool isComparable = !ValueHistory.IsOldValueCompacted(change, compacted);
            if (values.IsMasked(change))
            {
                details[change.Place] = ChangeDetail.Masked;
            }
            else if (bytesRead <= MaxBytes && (isComparable || format is not null))
            {
                (details[change.Place], int bytes) = await ReadOneAsync(change, compacted, isComparable, call);
                bytesRead += bytes;
            }
        }

        return details;
    }

    private async Task<(ChangeDetail Detail, int Bytes)> ReadOneAsync(RecordedChange change, long compacted, bool isComparable, CallContext call)
    {
        ChangedValues read = await values.ReadChangeAsync(change, compacted, call);
        ChangeDetail detail = await values.Ledger.InterpretAsync(
            () => read is { RepeatedRevision: { } repeated, After: { } value }
                ? DescribeRepeat(value, repeated)
                : Describe(read.Before, read.After, isComparable),
            call);
        return (detail, (read.Before?.Length ?? 0) + (read.After?.Length ?? 0));
    }

    private ChangeDetail DescribeRepeat(ByteString value, long repeatedRevision) => format is { } shown
        ? new ChangeDetail(null, TextOf(value, shown), null) { RepeatedRevision = repeatedRevision }
        : new ChangeDetail(null, null, null) { RepeatedRevision = repeatedRevision, Excerpt = DiffBrief.Of(null, value)?.After };

    private ChangeDetail Describe(ByteString? before, ByteString? after, bool isComparable)
    {
        if (format is not { } shown)
        {
            return new ChangeDetail(DiffBrief.Of(before, after), null, null);
        }

        // Two versions of a Kubernetes object usually begin alike, so the changed field replaces the previous one.
        bool showsField = isComparable && shown != ValueFormat.Hex && before is not null && after is not null && RowValue.OfObject(after.Memory) is not null;
        return showsField
            ? new ChangeDetail(DiffBrief.Of(before, after), TextOf(after, shown), null)
            : new ChangeDetail(null, TextOf(after, shown), TextOf(before, shown));
    }

    private static string? TextOf(ByteString? value, ValueFormat shown)
    {
        if (value is null)
        {
            return null;
        }

        if (shown != ValueFormat.Hex && RowValue.OfObject(value.Memory) is { } kubernetesObject)
        {
            return kubernetesObject;
        }

        byte[] bytes = value.ToByteArray();
        if (bytes.Length == 0 || HiddenValue.Is(bytes))
        {
            return bytes.Length == 0 ? "(empty)" : HiddenValue.Dots;
        }

        bool isHex = shown == ValueFormat.Hex || !KeyText.IsText(bytes);
        string start = isHex
            ? Convert.ToHexStringLower(bytes.AsSpan(0, Math.Min(bytes.Length, MaxHexBytes)))
            : ShownText.Of(ValueText.Of(bytes, shown, MaxTextBytes).Shown);
        return bytes.Length > (isHex ? MaxHexBytes : MaxTextBytes) ? $"{start}… ({Units.Bytes(bytes.Length)})" : start;
    }
}

/// <summary>What the row of a change shows of its values. Parts that it does not show are null.</summary>
/// <param name="Brief">The first difference.</param>
/// <param name="Value">The start of the new value.</param>
/// <param name="Previous">The start of the previous value.</param>
public sealed record ChangeDetail(DiffBrief? Brief, string? Value, string? Previous)
{
    public static ChangeDetail Masked { get; } = new(null, null, null) { IsMasked = true };

    /// <summary>The values of the key are not shown, and neither is whether they differ.</summary>
    public bool IsMasked { get; private init; }

    /// <summary>The revision of the key's previous put, if both are known to have the same value.</summary>
    public long? RepeatedRevision { get; init; }

    /// <summary>The start of a repeated value, in one line. It takes the place of <see cref="Brief"/>.</summary>
    public string? Excerpt { get; init; }
}
