using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Search;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Services.Browsing;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Find and replace of the page Keys.</summary>
internal sealed class SearchRoutes(
    IKeyBrowserService browser, BulkCalls bulk, RevisionParameter revisions, Ledger ledger, NameHints hints) : IRestRoutes
{
    private const int DefaultLimit = 1000;
    private const int MaxLimit = 5000;

    /// <summary>The memory of a result beside its name and the characters of its excerpt.</summary>
    private const int BytesPerHit = 256;

    public static void Map(RouteGroupBuilder api)
    {
        api.WithMetadata(RouteTrait.EndsWhenServerStops);
        MapSearch(api, "/search/{key}", "searchFolder", PathFolder())
            .WithSummary("Finds text in the names and values of a folder.");
        MapSearch(api, "/search", "searchKeys", QueryFolder)
            .WithSummary("Finds text in all keys, or in a folder that is named in the query.");
        MapReplace(api, "/replace/{key}", "replaceInFolder", PathFolder())
            .WithSummary("Replaces text in the values of a folder.");
        MapReplace(api, "/replace", "replaceInKeys", QueryFolder)
            .WithSummary("Replaces text in all values, or in a folder that is named in the query.");
    }

    private static RouteHandlerBuilder MapSearch(RouteGroupBuilder api, string path, string name, RestParameter folder) =>
        api.MapGet(path, (SearchRoutes routes, RestCall call) => routes.SearchAsync(call))
            .WithName(name)
            .WithDescription("It searches the keys that the caller may read, all at one revision.")
            .WithParameters(
                folder,
                Text("text", "What to find.", "blue") with { IsRequired = true },
                Flag("regex", "The text is a regular expression, without backreferences and lookarounds."),
                Flag("matchCase", "Distinguishes upper and lower case."),
                Flag("wholeWord", "Finds only whole words. An address is one word, so 10.0.0.1 is not found in 10.0.0.12."),
                Flag("fragments", "Finds the names that contain all words of the text, in any order."),
                Choice("in", "Where to search. By default, in both.", "names", "values"),
                Number("limit", "Maximum number of results: 1,000 by default, and at most 5,000.").Within(1, MaxLimit),
                RevisionOrTime,
                Flag("secrets", "Shows secrets in the excerpts."))
            .WithResponse<SearchResultBody>("The keys whose names match, then those whose values match.");

    private static RouteHandlerBuilder MapReplace(RouteGroupBuilder api, string path, string name, RestParameter folder) =>
        api.MapPost(path, (SearchRoutes routes, RestCall call) => routes.ReplaceAsync(call))
            .WithName(name)
            .WithDescription(
                "With regex, $1 in 'with' stands for the first group. With wholeWord, only whole words are replaced. "
                + "Upper and lower case must match unless matchCase is false. "
                + "A dry run lists each different change of a word in 'changes'.")
            .WithParameters(
                folder,
                BulkCall.DryRun,
                BulkCall.UnchangedSince,
                BulkCall.Invalid,
                BulkCall.Secrets,
                Note)
            .WithBody(RestContent.Of<NewReplacementBody>(example: """{"find":"blue","with":"green"}"""))
            .WithResponseHeaders(RestHeader.Run)
            .WithResponse<ReplaceResultBody>(
                "The keys with a match, each with its action: update, keep, leased, binary, forbidden or skipped." + RunRoutes.ReadAndWritten);

    private async Task SearchAsync(RestCall call)
    {
        string text = call.Query.GetText("text") ?? throw QueryParameters.Invalid("text", "is missing: it is what to find");
        string? place = call.Query.GetText("in");
        if (place is not (null or "names" or "values"))
        {
            throw QueryParameters.Invalid("in", "must be names or values; leave it out for both");
        }

        int limit = (int)(call.Query.GetNumber("limit", 1, MaxLimit) ?? DefaultLimit);
        bool hidesSecrets = !call.Query.GetFlag("secrets");

        // One further result shows that there are more.
        FindQuery query = new(KeyFolder.Of(call.Key), text, limit + 1)
        {
            IsPattern = call.Query.GetFlag("regex"),
            MatchesCase = call.Query.GetFlag("matchCase"),
            MatchesWholeWords = call.Query.GetFlag("wholeWord"),
            MatchesFragments = call.Query.GetFlag("fragments"),
            InNames = place != "values",
            InValues = place != "names",
            Revision = await revisions.ReadAsync(call) ?? 0,
            ExcerptSource = (key, value) => SearchExcerpts.SourceOf(key, value, hidesSecrets),
        };
        FindProgress found = await ledger.RunAsync(KeySearch.KindOf(query), () => FindAsync(query, call), call.Context);
        IEnumerable<FoundKeyBody> hits = found.Hits.Take(limit).Select(static hit => new FoundKeyBody(hit));
        SearchResultBody answer = new(found.Revision, found.SearchedKeys, found.Hits.Count > limit, hits)
        {
            Partial = found.IsPartial ? true : null,
            Hint = await ExplainScopeAsync(call, found.IsPartial, hasKeys: found.SearchedKeys + found.Hits.Count > 0),
        };
        await JsonResponse.WriteAsync(call.Http, answer);
    }

    private async Task ReplaceAsync(RestCall call)
    {
        call.RefuseEmptyFolder();
        BulkCall run = bulk.Begin(call);

        // The texts are in the body, because they may be secrets, and addresses end up in logs.
        JsonFields body = await JsonFields.ReadAsync<NewReplacementBody>(call);
        ReplaceAction action = new()
        {
            Scope = RunIntents.Of(KeyScope.Of(KeyFolder.Of(call.Key))),
            Find = body.RequireText("find"),
            Replacement = body.RequireText("with"),
            IsPattern = body.GetFlag("regex"),
            MatchesCase = body.GetFlag("matchCase", ifAbsent: true),
            WholeWords = body.GetFlag("wholeWord"),
        };
        RunResult result = await run.RunAsync(await run.PlanAsync(new RunRequest.Replace(action)), "replacement");
        BulkPlan plan = result.Plan;
        SearchExtent search = plan.Search!;
        int broken = plan.Keys.Count(static key => key.Breaks is not null);
        ReplaceResultBody answer = new(run.IsDryRun, plan.Revision, result.Written, result.Skipped, broken, search.Binary.Count, result.Keys)
        {
            Changes = run.IsDryRun ? WordChangeBody.Of(plan) : null,
            Searched = search.SearchedKeys,
            Hint = await ExplainScopeAsync(call, plan.HasHiddenKeys, hasKeys: search.SearchedKeys > 0),
        };
        await run.AnswerAsync(result, answer);
    }

    /// <summary>Tells a search without a match from one that had nothing to search.</summary>
    private async ValueTask<string?> ExplainScopeAsync(RestCall call, bool isPartial, bool hasKeys) => (isPartial, hasKeys) switch
    {
        (false, true) => null,
        (true, true) => ChangeListGaps.OnlyReadableKeys,
        (true, false) => $"No key was searched. {ChangeListGaps.OnlyReadableKeys}",
        _ => NameHints.Join("No key was searched.", await hints.ExplainMissingAsync(KeyFolder.Of(call.Key), isPrefix: true, call.Context)),
    };

    /// <summary>Counts the results as a response. The search keeps its grant until then, so only a few wait with their results.</summary>
    private async Task<FindProgress> FindAsync(FindQuery query, RestCall call)
    {
        List<FindHit> hits = [];
        FindProgress last = new(hits, 0, 0);
        long bytes = 0;
        await foreach (FindProgress progress in browser.FindAsync(query, call.Context))
        {
            hits.AddRange(progress.Hits);
            last = progress;
            bytes += progress.Hits.Sum(BytesOf);
            Grant.Expect(bytes);
        }

        await HttpBuffers.HoldAsync(call.Http, JsonResponse.BytesWith(bytes), call.Context.Cancellation);
        return last with { Hits = hits };
    }

    /// <summary>A long name is the array of the key index.</summary>
    private static long BytesOf(FindHit hit) => BytesPerHit + Math.Min(hit.Key.Length, LongKeys.MaxWholeBytes)
        + (hit.Excerpt is { } excerpt ? sizeof(char) * (excerpt.Before.Length + excerpt.Match.Length + excerpt.After.Length) : 0);
}
