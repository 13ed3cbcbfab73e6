using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Runs a transaction and returns the result of each operation.</summary>
internal sealed class TxnRoute(IKeyValueService keys, RestApiOptions options) : IRestRoutes
{
    // JSON may need six characters for one byte of a value.
    private const int CharactersPerByte = 6;

    private const string Example = """
        {
          "if":   [{ "key": "config/app", "exists": true }],
          "then": [{ "op": "put", "key": "config/seen", "value": "yes" }, { "op": "get", "key": "config/", "prefix": true }],
          "else": [{ "op": "put", "key": "config/app", "value": "{}" }]
        }
        """;

    public static void Map(RouteGroupBuilder api) =>
        api.MapPost("/txn", (TxnRoute route, RestCall call) => route.HandleAsync(call))
            .WithName("runTransaction")
            .WithSummary("Runs 'then' if all conditions hold, otherwise 'else', atomically.")
            .WithParameters(RestParameter.Note)
            .WithMetadata(RouteTrait.RefusesKeyParameter)
            .WithBody(RestContent.WithOptionalMembers(static () => TxnJson.Default.TxnDocument, Example))
            .WithResponse<TxnResultBody>("Whether the conditions held, and the result of each operation.");

    private async Task HandleAsync(RestCall call)
    {
        TxnRequest request = TxnReader.CountAndRead(
            await ValueBody.ReadAsync(call, options.MaxRequestBytes * CharactersPerByte), call.Http, options.MaxTxnOps);
        TxnResponse response = await HttpBuffers.AdmitResponseAsync(call.Http, keys.TxnAsync, request, call.Context);
        IEnumerable<TxnStepResultBody> results = response.Responses.Select(static result => new TxnStepResultBody(result));
        await JsonResponse.WriteAsync(call.Http, new TxnResultBody(response.Succeeded, response.Header.Revision, results));
    }
}
