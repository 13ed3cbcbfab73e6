using System.Globalization;
using WebEtcd.Dashboard.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>State of the Changes page. Times are UTC. Ages stay as they were typed, so that a bookmark of "1h" always shows the last hour.</summary>
/// <param name="Prefix">Only changes of keys that start with this prefix, in the format of <see cref="KeyText"/>; empty for all.</param>
internal sealed record ChangesAddress(string Prefix = "")
{
    /// <summary>Only changes of keys that contain this text, in the format of <see cref="KeyText"/>; empty for all.</summary>
    public string Contains { get; init; } = "";

    public string Since { get; init; } = "";

    public string Until { get; init; } = "";

    public string User { get; init; } = "";

    public string Address { get; init; } = "";

    public ChangeSource? Source { get; init; }

    public ChangeKind? Kind { get; init; }

    /// <summary>Only the changes of this run, each in its own row; null for all changes.</summary>
    public RunMark? Run { get; init; }

    /// <summary>The list starts after this change; null for the newest.</summary>
    public ChangePlace? Before { get; init; }

    /// <summary>The change whose details are open; null for none.</summary>
    public ChangePlace? Open { get; init; }

    public string Link => PageQuery.Link(PageLinks.Changes, query => Bind(query));

    public static ChangesAddress Parse(string address) => new ChangesAddress().Bind(PageQuery.Of(address));

    /// <summary>The query for the service; null with a problem when a key or a time is invalid.</summary>
    /// <param name="now">The current time; typed times are relative to it and in its time zone.</param>
    public ChangesQuery? ToQuery(int limit, DateTimeOffset now, out string? problem)
    {
        byte[]? prefix = KeyText.TryParse(Prefix, out problem);
        byte[]? containedBytes = problem is null ? KeyText.TryParse(Contains, out problem) : null;
        DateTimeOffset? since = ParseTime(Since, now, ref problem);
        DateTimeOffset? until = ParseTime(Until, now, ref problem);
        return prefix is null || problem is not null ? null : new ChangesQuery(prefix, limit)
        {
            Contains = containedBytes,
            SinceMs = since?.ToUnixTimeMilliseconds(),
            UntilMs = until?.ToUnixTimeMilliseconds(),
            Origin = new OriginFilter(User.Length > 0 ? User : null, Address.Length > 0 ? Address : null, Source, Run?.Word),
            FromRevision = Run?.Revision + 1 ?? 0,
            Kind = Kind,
            Before = Before,
        };
    }

    private static DateTimeOffset? ParseTime(string text, DateTimeOffset now, ref string? problem)
    {
        if (text.Length == 0)
        {
            return null;
        }

        if (TimeText.TryParse(text, now, out DateTimeOffset time))
        {
            return time;
        }

        problem = $"“{text}” is not a valid time: {TimeText.Forms}.";
        return null;
    }

    private ChangesAddress Bind(PageQuery query) => new(query.Text("prefix", Prefix))
    {
        Contains = query.Text("contains", Contains),
        Since = query.Text("since", Since),
        Until = query.Text("until", Until),
        User = query.Text("user", User),
        Address = query.Text("address", Address),
        Source = query.Value("way", Source, ChangeWords.WayOf, source => source is { } known ? ChangeWords.Of(known) : null),
        Kind = query.Value("kind", Kind, ChangeWords.KindOf, kind => kind is { } known ? ChangeWords.Of(known) : null),
        Run = query.Value("run", Run, RunMark.TryParse, run => run?.ToString()),
        Before = query.Value("at", Before, ParsePlace, FormatPlace),
        Open = query.Value("open", Open, ParsePlace, FormatPlace),
    };

    private static string? FormatPlace(ChangePlace? place) => place is { } at ? string.Create(CultureInfo.InvariantCulture, $"{at.Revision}.{at.Ordinal}") : null;

    private static ChangePlace? ParsePlace(string? text)
    {
        string[] parts = (text ?? "").Split('.');
        return parts.Length == 2
            && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long revision)
            && int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out int ordinal)
                ? new ChangePlace(revision, ordinal)
                : null;
    }
}
