using System.Globalization;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Lists who changed what and when, or streams new changes as server-sent events.</summary>
internal sealed class ChangeRoutes(
    IChangeLogService changes,
    IKeyValueService keys,
    KeyWatcher watcher,
    RevisionParameter revisions,
    NameHints hints,
    Ledger ledger,
    TimeProvider time) : IRestRoutes
{
    public static void Map(RouteGroupBuilder api)
    {
        api.WithMetadata(RouteTrait.EndsWhenServerStops, RouteTrait.SuggestsKeys);
        MapChanges(api, "/changes", "listChanges", ChangedKey)
            .WithSummary("Lists who changed what and when, among all keys.");
        MapChanges(api, "/changes/{key}", "listChangesOfKey", PathKey())
            .WithSummary("Lists who changed a key, or with 'prefix' the keys that begin with it.");
    }

    private static RouteHandlerBuilder MapChanges(RouteGroupBuilder api, string path, string name, RestParameter key) =>
        api.MapGet(path, (ChangeRoutes routes, RestCall call) => routes.HandleAsync(call))
            .WithHead()
            .WithName(name)
            .WithDescription("The newest change comes first. With 'follow', changes are streamed as server-sent events.")
            .WithParameters(
                key,
                Prefix,
                Text("since", "Earliest time: 1h30m ago, 14:00, or 2030-01-31T14:00. UTC unless a zone is given.", "1h"),
                Text("until", "Latest time. Without a day or a year, it is never before the start."),
                Text("from", "The first revision, or a time, which means the revision at that time."),
                Text("to", "The last revision, or a time."),
                Text("user", "The user who made the change."),
                Text("address", "The client's address, or its beginning, such as 10.0."),
                Choice("way", "How the change reached the cluster.", ChangeWords.OfWays),
                Text("contains", "Part of the key."),
                Text("client", "Part of the client's User-Agent."),
                Choice("kind", "What happened to the key.", ChangeWords.OfKinds),
                Number("limit", "Number of changes on a page, 1 to 1000; default 100.").Within(1, ChangeParameters.MaxLimit),
                Cursor,
                Flag("follow", "Streams new changes, and earlier changes with 'since' or 'from'."),
                Number("timeout", "With 'follow': " + StreamTimeout).Within(1, KeyWatcher.MaxTimeoutSeconds),
                Text("note", "Part of the change's note, ignoring case."),
                Flag("diff", "Adds the lines of each change, within the limits of a dry run."),
                BulkCall.Secrets)
            .WithResponse(
                "The changes, with 'next' if more pages follow. 'emptyRange', 'compactRevision', 'partial' and 'hint' say what is left out.",
                [RestContent.Of<ChangeListBody>(), RestContent.Of<ChangeBody>(RestContent.EventStream)]);

    private async Task HandleAsync(RestCall call)
    {
        (ChangesQuery query, string? laterEnd) = await ChangeParameters.ParseQueryAsync(call, revisions, time.GetUtcNow());
        string accepted = call.Http.Request.Headers.Accept.ToString();
        if (call.Query.GetFlag("follow") || accepted.Contains(RestContent.EventStream, StringComparison.OrdinalIgnoreCase))
        {
            await FollowAsync(call, query);
            return;
        }

        ChangeListPage page = await changes.ListAsync(query, call.Context);
        string? next = page.Next is { } place ? ChangeParameters.TextOf(place) : null;
        string? emptyRange = changes.ExplainEmptyRange(query, page, time.GetUtcNow());
        bool isCompacted = page.ReachesCompacted && emptyRange is null;

        // A poller that is up to date gets no hint about names, which would cost further reads each time.
        bool mayBeMisspelled = page.Changes.Count == 0 && query.Before is null && query.FromRevision <= page.Revision;
        IEnumerable<ChangeBody> listed = call.Query.GetFlag("diff")
            ? await ledger.ReadAsync(() => CompareAsync(page, call), call.Context)
            : page.Changes.Select(static change => new ChangeBody(change));
        ChangeListBody answer = new(page.Revision, listed, next)
        {
            EmptyRange = emptyRange is null ? null : true,
            CompactRevision = isCompacted ? page.CompactRevision : null,
            Partial = page.IsPartial ? true : null,
            Hint = NameHints.Join(
                emptyRange,
                laterEnd,
                isCompacted ? ChangeListGaps.ExplainCompaction(page.CompactRevision) : null,
                page.IsPartial ? ChangeListGaps.OnlyReadableKeys : null,
                mayBeMisspelled ? await hints.ExplainMissingAsync(call.Key, call.IsPrefix, call.Context) : null),
        };
        await JsonResponse.WriteAsync(call.Http, answer);
    }

    private async Task<List<ChangeBody>> CompareAsync(ChangeListPage page, RestCall call)
    {
        ValueHistory history = new(keys, ledger);
        DiffAllowance diffs = new(ledger, call.Query.GetFlag(BulkCall.Secrets.Name));
        List<ChangeBody> compared = [];
        foreach (RecordedChange change in page.Changes)
        {
            string[]? lines = null;
            if (!diffs.IsSpent && !ValueHistory.IsOldValueCompacted(change, page.CompactRevision))
            {
                ChangedValues values = await history.ReadChangeAsync(change, page.CompactRevision, call.Context);
                bool isReplacement = RunMark.Of(change.Origin)?.Kind == RunKind.Replace;
                lines = await diffs.CompareAsync([change.Key.ToArray()], values.Before, values.After, isReplacement, call.Context);
            }

            compared.Add(new ChangeBody(change, lines));
        }

        await HttpBuffers.HoldAsync(call.Http, JsonResponse.BytesWith(diffs.Bytes), call.Context.Cancellation);
        return compared;
    }

    private async Task FollowAsync(RestCall call, ChangesQuery query)
    {
        foreach (string pageParameter in (string[])["until", "to", "limit", "cursor", "diff"])
        {
            if (call.Query.Has(pageParameter))
            {
                throw QueryParameters.Invalid(pageParameter, "is only for pages; omit it, or 'follow'");
            }
        }

        long from = query.FromRevision;
        if (query.SinceMs is { } since)
        {
            // Start with the first change after that time, not with the last change before it.
            var before = DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(since - 1, DateTimeOffset.MinValue.ToUnixTimeMilliseconds()));
            from = Math.Max(from, (await changes.RevisionAtAsync(before, call.Context)).Revision + 1);
        }

        WatchStart start = await WatchStart.FindAsync(call, keys, from);

        // The client gets no values, and its filters skip events, so it must not count as a watcher that was sent a change.
        await watcher.StreamAsync(call, call.Context.AsInternal(), start, item => DataOf(item, query));
    }

    /// <summary>Returns the data of an event; null if the filter excludes the event.</summary>
    /// <exception cref="EtcdException">The filter needs the event's origin, which a compaction may have deleted.</exception>
    private EventData? DataOf(Event item, ChangesQuery query)
    {
        RecordedChange change = ChangeOf(item, changes.OriginOf(item.Kv.ModRevision));
        if ((query.Kind is { } kind && kind != change.Kind) || change.Key.Span.IndexOf(query.Contains.Span) < 0)
        {
            return null;
        }

        // The compacted revision is read after the origin, because a compaction may run between the two reads.
        if (change.Origin is null && !query.Origin.IsNone && change.Place.Revision <= changes.CompactRevision)
        {
            throw new EtcdException(EtcdErrors.Compacted);
        }

        Event keyOnly = new() { Kv = new KeyValue { Key = item.Kv.Key } };
        return query.Origin.Fits(change.Origin)
            ? new EventData(keyOnly, (json, source) => RestJson.Write(json, new ChangeBody(change with { Key = source.Kv.Key.Memory })))
            : null;
    }

    private static RecordedChange ChangeOf(Event item, ChangeOrigin? origin)
    {
        KeyValue kv = item.Kv;
        ChangeKind kind = item.Type == Event.Types.EventType.Delete ? ChangeKind.Deleted : kv.CreateRevision == kv.ModRevision ? ChangeKind.Created : ChangeKind.Updated;
        return new RecordedChange(kv.Key.Memory, new ChangePlace(kv.ModRevision, 0), kind, origin);
    }
}

/// <summary>Reads the filter for changes from a call.</summary>
internal static class ChangeParameters
{
    private const int DefaultLimit = 100;
    public const int MaxLimit = 1000;

    /// <summary>Returns the query, and a hint if an end without a date has moved to a later day.</summary>
    /// <exception cref="ProblemException">A parameter is invalid.</exception>
    public static async ValueTask<(ChangesQuery Query, string? LaterEnd)> ParseQueryAsync(
        RestCall call, RevisionParameter revisions, DateTimeOffset now)
    {
        QueryParameters query = call.Query;
        DateTimeOffset? since = TimeOf(query, "since", now);
        DateTimeOffset? start = ((DateTimeOffset?[])[since, TimeOrNull(query.GetText("from"), now)]).Max();

        // Such an end is often in the future, where it has no revision yet.
        DateTimeOffset? movedTo = FindMovedEnd(query.GetText("to"), start, now);
        DateTimeOffset? movedUntil = FindMovedEnd(query.GetText("until"), start, now);
        DateTimeOffset? until = movedUntil ?? TimeOf(query, "until", now);
        if (movedTo is null && TimeOrNull(query.GetText("to"), now) is { } end && end < start)
        {
            // Without a write between them, both times mean the same revision, and the range would not look reversed.
            (since, until) = (start, end);
        }

        ChangesQuery parsed = new(call.Key, (int)(query.GetNumber("limit", 1, MaxLimit) ?? DefaultLimit))
        {
            IsSingleKey = !call.IsPrefix,
            Contains = query.GetBytes("contains") ?? [],
            FromRevision = await revisions.ReadStartAsync(call, "from") ?? 0,
            ToRevision = movedTo is null ? await revisions.ReadAsync(call, "to") ?? 0 : 0,
            SinceMs = since?.ToUnixTimeMilliseconds(),
            UntilMs = ((DateTimeOffset?[])[until, movedTo]).Min()?.ToUnixTimeMilliseconds(),
            Origin = new OriginFilter(
                query.GetText("user"), query.GetText("address"), ParseWord(query, "way", ChangeWords.WayOf, ChangeWords.OfWays), query.GetText("client"))
            {
                Note = query.GetText("note"),
            },
            Kind = ParseWord(query, "kind", ChangeWords.KindOf, ChangeWords.OfKinds),
            Before = query.GetText("cursor") is { } cursor ? PlaceOf(cursor) : null,
        };
        DateTimeOffset? movedEnd = ((DateTimeOffset?[])[movedUntil, movedTo]).Min();
        return (parsed, movedEnd is { } moved ? ChangeListGaps.ExplainLaterEnd(moved, now) : null);
    }

    public static string TextOf(ChangePlace place) => string.Create(CultureInfo.InvariantCulture, $"{place.Revision}.{place.Ordinal}");

    private static ChangePlace PlaceOf(string cursor)
    {
        string[] parts = cursor.Split('.');
        return parts.Length == 2
            && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long revision)
            && int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out int ordinal)
                ? new ChangePlace(revision, ordinal)
                : throw new ProblemException(400, "bad_cursor", $"'{cursor}' is not a cursor. Send 'next' of the previous page unchanged.");
    }

    /// <summary>Returns null unless the text is a time that <see cref="TimeText.ResolveEnd"/> moves behind the start.</summary>
    private static DateTimeOffset? FindMovedEnd(string? text, DateTimeOffset? start, DateTimeOffset now) =>
        TimeOrNull(text, now) is { } usual && TimeText.ResolveEnd(text!, usual, start) is var end && end != usual ? end : null;

    private static DateTimeOffset? TimeOrNull(string? text, DateTimeOffset now) =>
        text is not null && TimeText.TryParse(text, now, out DateTimeOffset time) ? time : null;

    private static DateTimeOffset? TimeOf(QueryParameters query, string name, DateTimeOffset now) => query.GetText(name) switch
    {
        null => null,
        { } text when TimeText.TryParse(text, now, out DateTimeOffset time) => time,
        { } text => throw QueryParameters.Invalid(name, $"is '{text}', which is not a time: {TimeText.Advise(text, now)}"),
    };

    private static T? ParseWord<T>(QueryParameters query, string name, Func<string?, T?> find, IEnumerable<string> words)
        where T : struct => query.GetText(name) is { } text
            ? find(text) ?? throw QueryParameters.Invalid(name, $"is one of {string.Join(", ", words)}; this is '{text}'")
            : null;
}
