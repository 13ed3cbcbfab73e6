using System.Globalization;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>State of the Changes page. Times are UTC. Ages stay as they were typed, so that a bookmark of "1h" always shows the last hour.</summary>
/// <param name="Prefix">Only changes of keys that start with this prefix, in the format of <see cref="KeyText"/>; empty for all.</param>
public sealed record ChangesAddress(string Prefix = "")
{
    /// <summary>The word for creates and updates together.</summary>
    public const string Put = "put";

    /// <summary>The value of the filter for busy keys.</summary>
    public const string Hide = "hide";

    /// <summary>Only changes of this key, or with <see cref="End"/> the first key of a range, in the format of <see cref="KeyText"/>; empty for all.</summary>
    public string Key { get; init; } = "";

    /// <summary>The first key after the range, in the format of <see cref="KeyText"/>; empty for no range.</summary>
    public string End { get; init; } = "";

    /// <summary>Only changes of keys that contain this text, in the format of <see cref="KeyText"/>; empty for all.</summary>
    public string Contains { get; init; } = "";

    /// <summary>A time, or the first revision.</summary>
    public string Since { get; init; } = "";

    /// <summary>A time, or the last revision.</summary>
    public string Until { get; init; } = "";

    public string User { get; init; } = "";

    public string Address { get; init; } = "";

    /// <summary>Only changes whose note contains this text; empty for all.</summary>
    public string Note { get; init; } = "";

    public ChangeSource? Source { get; init; }

    /// <summary>A word of <see cref="ChangeWords.OfKinds"/>, or <see cref="Put"/>; empty for all kinds.</summary>
    public string Kind { get; init; } = "";

    /// <summary>Leaves out the keys that are written all the time, such as heartbeats.</summary>
    public bool HidesBusyKeys { get; init; }

    /// <summary>The format in which rows show the new and the previous value; null if they show only the first difference.</summary>
    public ValueFormat? Format { get; init; }

    /// <summary>Only the changes of this run, each in its own row; null for all changes.</summary>
    public RunMark? Run { get; init; }

    /// <summary>The list starts after this change; null for the newest.</summary>
    public ChangePlace? Before { get; init; }

    /// <summary>The change whose details are open; null for none.</summary>
    public ChangePlace? Open { get; init; }

    public string Link => PageQuery.Link(PageLinks.Changes, query => Bind(query));

    /// <summary>The revision that <see cref="Since"/> names; 0 if it is empty or a time.</summary>
    public long FirstRevision => RevisionOf(Since) ?? 0;

    public static ChangesAddress Parse(string address) => new ChangesAddress().Bind(PageQuery.Of(address));

    /// <summary>The live changes of the keys that a folder lists.</summary>
    public static ChangesAddress WatchOf(KeysAddress folder) =>
        new(KeyText.Format(folder.Prefix)) { Contains = KeyText.Format(folder.Contains) };

    /// <summary>The live changes of a key.</summary>
    public static ChangesAddress WatchOf(ReadOnlySpan<byte> key) => new() { Key = KeyText.Format(key) };

    /// <summary>The query for the service; null with a problem when a key or a time is invalid.</summary>
    /// <param name="now">The current time; typed times are relative to it and in its time zone.</param>
    public ChangesQuery? ToQuery(int limit, DateTimeOffset now, out string? problem)
    {
        problem = null;
        byte[] prefix = ParseKey(Prefix, ref problem);
        byte[] key = ParseKey(Key, ref problem);
        byte[] end = ParseKey(End, ref problem);
        byte[] containedBytes = ParseKey(Contains, ref problem);
        DateTimeOffset? since = ParseTime(Since, now, ref problem);
        DateTimeOffset? until = ParseTime(Until, now, ref problem) is { } usual ? TimeText.ResolveEnd(Until, usual, since) : null;
        bool isSingleKey = key.Length > 0 && end.Length == 0;
        if (isSingleKey && !key.AsSpan().StartsWith(prefix))
        {
            problem ??= $"The key {Key} does not start with the prefix {Prefix}. Clear one of the two.";
        }

        // As in etcd's requests, a range that ends with the byte 0 has no end.
        byte[] endKey = end is [0] ? [] : end;
        if (endKey.Length > 0 && endKey.AsSpan().SequenceCompareTo(key) <= 0)
        {
            problem ??= $"The end of the range, {End}, must come after its first key, {Key}.";
        }

        return problem is not null ? null : new ChangesQuery(isSingleKey ? key : prefix, limit)
        {
            IsSingleKey = isSingleKey,
            FirstKey = key,
            EndKey = endKey,
            Contains = containedBytes,
            SinceMs = since?.ToUnixTimeMilliseconds(),
            UntilMs = until?.ToUnixTimeMilliseconds(),
            Origin = new OriginFilter(User.Length > 0 ? User : null, Address.Length > 0 ? Address : null, Source, Run?.Word)
            {
                Note = Note.Length > 0 ? Note : null,
            },
            FromRevision = Math.Max(FirstRevision, Run?.Revision + 1 ?? 0),
            ToRevision = RevisionOf(Until) ?? 0,
            Kind = ChangeWords.KindOf(Kind),
            ExcludesDeletes = Kind == Put,
            ExcludesBusyKeys = HidesBusyKeys,
            Before = Before,
        };
    }

    private static byte[] ParseKey(string text, ref string? problem)
    {
        byte[]? key = KeyText.TryParse(text, out string? keyProblem);
        problem ??= keyProblem;
        return key ?? [];
    }

    private static DateTimeOffset? ParseTime(string text, DateTimeOffset now, ref string? problem)
    {
        if (text.Length == 0 || RevisionOf(text) is not null)
        {
            return null;
        }

        if (TimeText.TryParse(text, now, out DateTimeOffset time))
        {
            return time;
        }

        problem = $"“{text}” is not a valid time: {TimeText.Advise(text, now)}.";
        return null;
    }

    private static long? RevisionOf(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) ? revision : null;

    private static string KindOf(string? word) =>
        ChangeWords.OfKinds.Append(Put).FirstOrDefault(kind => kind.Equals(word, StringComparison.OrdinalIgnoreCase)) ?? "";

    private ChangesAddress Bind(PageQuery query) => new(query.Text("prefix", Prefix))
    {
        Key = query.Text("key", Key),
        End = query.Text("end", End),
        Contains = query.Text("contains", Contains),
        Since = query.Text("since", Since),
        Until = query.Text("until", Until),
        User = query.Text("user", User),
        Address = query.Text("address", Address),
        Note = query.Text("note", Note),
        Source = query.Value("way", Source, ChangeWords.WayOf, source => source is { } known ? ChangeWords.Of(known) : null),
        Kind = query.Value("kind", Kind, KindOf, kind => kind),
        HidesBusyKeys = query.Value("busy", HidesBusyKeys, text => text == Hide, hides => hides ? Hide : null),
        Format = query.Choice("as", Format),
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
