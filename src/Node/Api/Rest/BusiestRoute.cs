using WebEtcd.Logic.Repeats;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>The keys, folders and clients that write most, as on the Busiest page.</summary>
internal sealed class BusiestRoute(
    IBusiestService busiest, IKeyValueService keys, IKeyBrowserService browser, Ledger ledger, NameHints hints) : IRestRoutes
{
    private const string OnlyPrefix = "Counts only keys with this prefix.";

    public static void Map(RouteGroupBuilder api)
    {
        MapList(api, "/busiest", "listBusiest", QueryKey(OnlyPrefix))
            .WithSummary("Lists the keys, folders and clients that write most.");
        MapList(api, "/busiest/{key}", "listBusiestOfPrefix", PathKey("config/", OnlyPrefix))
            .WithSummary("Lists the busiest keys, folders and clients within a prefix.");
    }

    private static RouteHandlerBuilder MapList(RouteGroupBuilder api, string path, string name, RestParameter prefix) =>
        api.MapGet(path, (BusiestRoute route, RestCall call) => route.HandleAsync(call))
            .WithHead()
            .WithName(name)
            .WithDescription("It counts the writes of the whole cluster, and says what keeps changing in the busiest keys.")
            .WithParameters(
                prefix,
                Choice("period", "The time that is counted; default 1m.", "10s", "1m", "10m", "1h"),
                Choice("by", "The order; default writes.", "writes", "bytes", "growth"),
                Number("limit", "Number of rows in each list, 1 to 100; default 10.").Within(1, BusiestQuery.MaxLimit),
                Text("user", "The user who made the changes."),
                Text("address", "The client's address, or its beginning, such as 10.0."),
                Text("client", "Part of the client's User-Agent."),
                Text("namespace", "Counts only Kubernetes objects in this namespace."))
            .WithResponse<BusiestBody>("The lists, each with the busiest row first.");

    private async Task HandleAsync(RestCall call)
    {
        BusiestQuery query = QueryOf(call);
        BusiestReport report = await busiest.ReadAsync(query, call.Context);
        List<Repeat?> repeats = await ReadRepeatsAsync(report, call.Context);
        string? hint = report.IsPartial ? ChangeListGaps.OnlyReadableKeys
            : report.Keys.Count == 0 ? await hints.ExplainMissingAsync(call.Key, isPrefix: true, call.Context)
            : null;
        await JsonResponse.WriteAsync(call.Http, new BusiestBody(query.Order, report, repeats, hint));
    }

    private static BusiestQuery QueryOf(RestCall call)
    {
        QueryParameters parameters = call.Query;
        BusiestPeriod period = BusiestWords.PeriodOf(parameters.GetText("period") ?? "1m")
            ?? throw QueryParameters.Invalid("period", "must be 10s, 1m, 10m or 1h");
        BusiestOrder order = BusiestWords.OrderOf(parameters.GetText("by") ?? "writes")
            ?? throw QueryParameters.Invalid("by", "must be writes, bytes or growth");
        return new BusiestQuery(period, order, (int)(parameters.GetNumber("limit", 1, BusiestQuery.MaxLimit) ?? 10))
        {
            Prefix = call.Key,
            Origin = new OriginFilter(parameters.GetText("user"), parameters.GetText("address"), Client: parameters.GetText("client")),
            Namespace = parameters.GetText("namespace"),
        };
    }

    private async Task<List<Repeat?>> ReadRepeatsAsync(BusiestReport report, CallContext context)
    {
        var reader = new RepeatReader(keys, browser, ledger, TimeProvider.System);
        List<Repeat?> repeats = [];
        try
        {
            foreach (BusyKey key in reader.FirstOf(report.Keys))
            {
                repeats.Add(key.IsCut ? null : await reader.ReadAsync(key.Key, context));
            }
        }
        catch (EtcdException error) when (error.Error.Code is StatusCode.Unavailable or StatusCode.ResourceExhausted)
        {
            // The counts are useful without the repeats, most of all in an overloaded cluster.
        }

        return repeats;
    }
}
