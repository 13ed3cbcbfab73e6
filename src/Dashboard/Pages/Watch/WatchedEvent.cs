using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Formatting;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Watch;

/// <summary>An event of a watch as a page shows it. Values are cut, to limit the memory of the page.</summary>
/// <param name="Ordinal">Number of the event in its watch, used as the key of the row.</param>
/// <param name="ValueLength">Bytes of the whole value.</param>
/// <param name="Previous">Start of the previous value; null when it was not requested or does not exist.</param>
public sealed record WatchedEvent(
    long Ordinal,
    bool IsDelete,
    byte[] Key,
    byte[] Value,
    int ValueLength,
    byte[]? Previous,
    long ModRevision,
    long Version,
    long Lease,
    DateTimeOffset ReceivedAt)
{
    private const int MaxTextBytes = 600;
    private const int MaxHexBytes = 64;
    private (ValueFormat Format, string Text)? _value;
    private (ValueFormat Format, string Text)? _previous;
    private (string Clock, string Exact)? _time;

    /// <summary>Time and author; null when unknown.</summary>
    public ChangeOrigin? Origin { get; init; }

    /// <summary>The value as a Kubernetes object; null for any other value. Decoded before the value is cut.</summary>
    public string? KubernetesObject { get; init; }

    /// <summary>The previous value as a Kubernetes object; null for any other value.</summary>
    public string? PreviousKubernetesObject { get; init; }

    /// <summary>The first field of a Kubernetes object that has changed; null for other values, and without the previous value.</summary>
    public DiffBrief? ChangedField { get; init; }

    /// <summary>The history of the key, with the difference that this event made.</summary>
    public string VersionLink => field ??= KeysAddress.Of(Key).Show(new VersionChoice(ModRevision, 0)).Link;

    public string WhoShown => field ??= Origin is { } origin ? OriginText.Who(origin) : "";

    /// <summary>Program and address of the author.</summary>
    public string HowShown => field ??= Origin is { } origin ? OriginText.How(origin) : "";

    /// <summary>The key as text. All texts of a row are cached, because the table renders again for each new row.</summary>
    public string KeyShown => field ??= KeyText.Format(Key);

    public string KeyLink => field ??= KeysAddress.Of(Key).Link;

    /// <summary>When the change was made, or else when the event was received: for the table, and exactly.</summary>
    public (string Clock, string Exact) TimeShown(LocalTime time) => _time ??= (time.Format(At, "HH:mm:ss.fff"), time.Exact(At));

    private DateTimeOffset At => Origin?.Time ?? ReceivedAt;

    /// <summary>The start of the value, on one line.</summary>
    public string ValueShown(ValueFormat format) => Decoded(KubernetesObject, format) ?? Cached(ref _value, Value, format);

    /// <summary>The start of the previous value, on one line; empty if the key had no value before.</summary>
    public string PreviousShown(ValueFormat format) =>
        Previous is null ? "" : Decoded(PreviousKubernetesObject, format) ?? Cached(ref _previous, Previous, format);

    /// <summary>Bytes of the value that the row does not have; 0 if it shows a decoded object.</summary>
    public int OmittedBytes(ValueFormat format) => Decoded(KubernetesObject, format) is null ? ValueLength - Value.Length : 0;

    private static string? Decoded(string? kubernetesObject, ValueFormat format) => format == ValueFormat.Hex ? null : kubernetesObject;

    private static string Cached(ref (ValueFormat Format, string Text)? cache, byte[] value, ValueFormat format)
    {
        if (cache is not { } cached || cached.Format != format)
        {
            cache = cached = (format, HiddenValue.Is(value) ? HiddenValue.Dots : Format(value, format));
        }

        return cached.Text;
    }

    // Rows have one line: hex without offsets, and hex for all values that are not text.
    private static string Format(byte[] value, ValueFormat format) => format == ValueFormat.Hex || !KeyText.IsText(value)
        ? Convert.ToHexStringLower(value.AsSpan(0, Math.Min(value.Length, MaxHexBytes))) + (value.Length > MaxHexBytes ? "…" : "")
        : ShownText.Of(ValueText.Of(value, format, MaxTextBytes).Shown);
}
