using WebEtcd.Logic.Repeats;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest;

/// <summary><c>GET /api/v1/busiest[/PREFIX]</c>: the keys, folders and clients that write most, as on the Busiest page.</summary>
internal sealed class BusiestRoute(IBusiestService busiest, IKeyValueService keys, IKeyBrowserService browser)
{
    public async Task HandleAsync(RestCall call)
    {
        BusiestQuery query = QueryOf(call);
        BusiestReport report = await busiest.ReadAsync(query, call.Context);
        List<Repeat?> repeats = await ReadRepeatsAsync(report, call.Context);
        await JsonResponse.WriteAsync(call.Http, new BusiestBody(query.Order, report, repeats));
    }

    private static BusiestQuery QueryOf(RestCall call)
    {
        call.AllowParameters("period", "by", "limit", "user", "address", "client", "namespace");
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
        var reader = new RepeatReader(keys, browser);
        List<Repeat?> repeats = [];
        try
        {
            foreach (BusyKey key in report.Keys.Take(RepeatReader.MaxKeys))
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
