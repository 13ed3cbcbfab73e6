using WebEtcd.Logic.Repeats;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Bodies;

/// <param name="repeats">What keeps changing in the first keys of the report.</param>
internal readonly struct BusiestBody(BusiestOrder order, BusiestReport report, IReadOnlyList<Repeat?> repeats, string? hint)
{
    public string By => BusiestWords.Of(order);

    public double Seconds => Math.Round(report.Duration.TotalSeconds, 1);

    public bool Estimated => report.IsEstimated;

    public long Writes => report.Total.Writes;

    public long Bytes => report.Total.Bytes;

    public long Growth => report.Total.GrowthBytes;

    public IEnumerable<BusyKeyBody> Keys =>
        report.Keys.Zip(repeats.Concat(new Repeat?[report.Keys.Count]), static (key, repeat) => new BusyKeyBody(key, repeat));

    public IEnumerable<BusyFolderBody> Folders => report.Folders.Select(static row => new BusyFolderBody(row));

    public IEnumerable<BusyClientBody> Clients => report.Clients.Select(static row => new BusyClientBody(row));

    public IEnumerable<BusyKindBody> Kinds => report.Kinds.Select(static row => new BusyKindBody(row));

    public IEnumerable<BusyNamespaceBody> Namespaces => report.Namespaces.Select(static row => new BusyNamespaceBody(row));

    /// <inheritdoc cref="KeyListBody.Partial"/>
    public bool? Partial => report.IsPartial ? true : null;

    public string? Hint => hint;
}

internal readonly struct BusyKeyBody(BusyKey key, Repeat? repeat)
{
    public Utf8Text? Key => Utf8Text.Of(key.Key);

    public byte[]? Key64 => Utf8Text.Otherwise(key.Key);

    public bool? Cut => key.IsCut ? true : null;

    public long Writes => key.Load.Writes;

    public long Bytes => key.Load.Bytes;

    public long Growth => key.Load.GrowthBytes;

    public int Clients => key.ClientCount;

    public string User => key.Client.User;

    public string Address => key.Client.Address;

    public string Way => ChangeWords.Of(key.Client.Way);

    public string Client => key.Client.Client;

    public string? Token => key.Client.Token.Length > 0 ? key.Client.Token : null;

    public string? ProbableController => repeat?.Controller;

    public RepeatBody? Repeat => repeat is { Versions: > 1 } ? new(repeat.Versions, repeat.IsUnchanged, repeat.FieldCount, repeat.Fields) : null;
}

internal sealed record RepeatBody(int Versions, bool Unchanged, int FieldCount, IEnumerable<string> Fields);

internal readonly struct BusyFolderBody(BusyFolder row)
{
    public Utf8Text? Folder => Utf8Text.Of(row.Folder);

    public byte[]? Folder64 => Utf8Text.Otherwise(row.Folder);

    public long Writes => row.Load.Writes;

    public long Bytes => row.Load.Bytes;

    public long Growth => row.Load.GrowthBytes;
}

internal readonly struct BusyClientBody(BusyClient row)
{
    public string User => row.Client.User;

    public string Address => row.Client.Address;

    public string Way => ChangeWords.Of(row.Client.Way);

    public string Client => row.Client.Client;

    public string? Token => row.Client.Token.Length > 0 ? row.Client.Token : null;

    public long Writes => row.Load.Writes;

    public long Bytes => row.Load.Bytes;

    public long Growth => row.Load.GrowthBytes;
}

internal readonly struct BusyKindBody(BusyKind row)
{
    public string Kind => row.Kind;

    public Utf8Text? Folder => Utf8Text.Of(row.Folder);

    public byte[]? Folder64 => Utf8Text.Otherwise(row.Folder);

    public long Writes => row.Load.Writes;

    public long Bytes => row.Load.Bytes;

    public long Growth => row.Load.GrowthBytes;
}

internal readonly struct BusyNamespaceBody(BusyNamespace row)
{
    public string Namespace => row.Namespace;

    public long Writes => row.Load.Writes;

    public long Bytes => row.Load.Bytes;

    public long Growth => row.Load.GrowthBytes;
}

internal sealed record NewLimitBody(
    [property: Described("A size such as 100MiB, or a number of bytes.")] string? MaxBytes,
    [property: Described("The most writes per second.")] long? MaxWritesPerSecond,
    [property: Described("Whether writes beyond the limit are refused, which is the default, or only reported.", "enforce", "report")] string? Mode);

internal sealed record LimitListBody(IEnumerable<LimitBody> Limits);

internal readonly struct LimitBody(LimitStatus status)
{
    public Utf8Text? Folder => Utf8Text.Of(status.Limit.Folder);

    public byte[]? Folder64 => Utf8Text.Otherwise(status.Limit.Folder);

    public long MaxBytes => status.Limit.MaxBytes;

    public long MaxWritesPerSecond => status.Limit.MaxWritesPerSecond;

    public string Mode => status.Limit.ReportsOnly ? "report" : "enforce";

    public LimitUsageBody Usage =>
        new(status.LiveBytes, Math.Round(status.WritesPerSecond, 1), status.RequestsBeyondBytes, status.DelayedRequests, status.RefusedRequests);
}

internal sealed record LimitUsageBody(long Bytes, double WritesPerSecond, long BeyondBytes, long Delayed, long Refused);

internal readonly struct RemovedLimitBody(byte[] folder)
{
    public Utf8Text? Removed => Utf8Text.Of(folder);

    public byte[]? Removed64 => Utf8Text.Otherwise(folder);
}
