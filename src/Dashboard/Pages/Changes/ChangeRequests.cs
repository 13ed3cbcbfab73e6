using System.Globalization;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Logic.Formatting.ClientCommands;

namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>The list of the Changes page and its live stream as requests of the REST API.</summary>
internal sealed class ChangeRequests(ChangesAddress address, ChangesQuery query)
{
    private const string List = "change list";
    private const string Stream = "live stream";
    private const string NeedsAllKeys = "A live stream needs permission to read all its keys.";

    /// <summary>The API has no ranges, so a range becomes the longest prefix that contains it.</summary>
    private ReadOnlySpan<byte> Key
    {
        get
        {
            ReadOnlySpan<byte> shared = query.FirstKey.Span[..query.FirstKey.Span.CommonPrefixLength(query.EndKey.Span)];
            return shared.StartsWith(query.Prefix.Span) ? shared : query.Prefix.Span;
        }
    }

    private string? PrefixFlag => query.IsSingleKey ? null : "prefix";

    private string?[] Filters =>
    [
        Parameter("contains", query.Contains.Span),
        Parameter("user", query.Origin.User),
        Parameter("address", query.Origin.Address),
        Parameter("way", query.Origin.Way is { } way ? ChangeWords.Of(way) : null),
        Parameter("client", query.Origin.Client),
        Parameter("note", query.Origin.Note),
        Parameter("kind", query.Kind is { } kind ? ChangeWords.Of(kind) : null),
    ];

    private string? RangeNote => !query.IsSingleKey && (!query.FirstKey.IsEmpty || !query.EndKey.IsEmpty)
        ? "The API has no filter for a range, so the command also returns keys outside it."
        : null;

    private string? KindNote => query.ExcludesDeletes ? "The command also returns deletions." : null;

    private string? BusyNote => query.ExcludesBusyKeys ? "The command also returns the changes of busy keys." : null;

    public static IEnumerable<RestRequest> Of(ChangesAddress address, ChangeTimeline shown, DateTimeOffset now)
    {
        ChangesQuery? query = address.ToQuery(ChangeTimeline.PageSize, now, out string? problem);
        if (query is null || shown is { Error: not null, MayRecover: false })
        {
            return [new RestRequest(List, null, problem ?? shown.Error)];
        }

        ChangeRequests requests = new(address, query);
        RestRequest list = requests.ListOf(foldsRuns: shown.Groups?.Any(group => group.Run is not null) ?? false);
        bool hasEnd = address.Until.Length > 0;
        return hasEnd ? [list]
            : shown.IsPartial ? [list, new RestRequest(Stream, null, NeedsAllKeys, "To get its command, filter by a prefix that you may read.")]
            : [list, requests.LiveStream(knowsPermissions: shown.Groups is not null)];
    }

    /// <summary>An age stays an age, as in the address of the page. Any other time is written in UTC.</summary>
    private static string? TimeOf(string typed, long? milliseconds) =>
        milliseconds is not { } exact ? null
        : TimeText.IsAge(typed) ? typed
        : DateTimeOffset.FromUnixTimeMilliseconds(exact).ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);

    private RestRequest ListOf(bool foldsRuns)
    {
        string?[] bounds =
        [
            Parameter("since", TimeOf(address.Since, query.SinceMs)),
            Parameter("until", TimeOf(address.Until, query.UntilMs)),
            Parameter("from", query.FromRevision),
            Parameter("to", query.ToRevision),
            Parameter("limit", query.Limit),
            query.Before is { } place ? string.Create(CultureInfo.InvariantCulture, $"cursor={place.Revision}.{place.Ordinal}") : null,
        ];
        return new RestRequest(
            List,
            PathOf("changes", Key, [PrefixFlag, .. Filters, .. bounds]),
            RangeNote,
            KindNote,
            BusyNote,
            foldsRuns ? "The command lists each change of a bulk operation, which the page shows as one row." : null,
            "The response has no values. It has whole notes, including secrets.",
            RestRequest.Paged);
    }

    /// <summary>Only a watch sends values, and only the stream of changes has filters.</summary>
    private RestRequest LiveStream(bool knowsPermissions)
    {
        bool isFiltered = Filters.Any(filter => filter is not null);
        string path = isFiltered ? PathOf("changes", Key, [PrefixFlag, "follow", .. Filters]) : PathOf("watch", Key, PrefixFlag);
        string content = isFiltered ? "with its author and its note, but without its value" : "with its whole value, including secrets";
        string?[] differences =
            [$"The command prints each new change {content}.", RangeNote, KindNote, BusyNote, knowsPermissions ? null : NeedsAllKeys];
        return new RestRequest(Stream, path, differences) { IsStream = true };
    }
}
