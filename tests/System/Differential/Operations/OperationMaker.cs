using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Gateway;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Differential.Operations;

/// <summary>Generates operations: over gRPC, over JSON, with invalid JSON, and watches.</summary>
internal sealed class OperationMaker(Random random)
{
    private readonly RequestMaker _requests = new(random);
    private readonly BadJson _bad = new(random);

    public IOperation Next()
    {
        // Approximately, since rejected writes do not raise the revision.
        _requests.Revision += _requests.Sometimes(35) ? 1 : 0;
        int kind = random.Next(0, 100);
        return kind switch
        {
            < 25 => Ask("KV/Put", "/v3/kv/put", _requests.Put(), PutResponse.Parser),
            < 55 => Ask("KV/Range", "/v3/kv/range", _requests.Range(), RangeResponse.Parser),
            < 65 => Ask("KV/DeleteRange", "/v3/kv/deleterange", _requests.Delete(), DeleteRangeResponse.Parser),
            < 85 => Ask("KV/Txn", "/v3/kv/txn", _requests.Txn(), TxnResponse.Parser),
            < 88 => Ask("Lease/LeaseGrant", "/v3/lease/grant", _requests.Grant(), LeaseGrantResponse.Parser),
            < 90 => Ask("Lease/LeaseRevoke", "/v3/lease/revoke", _requests.Revoke(), LeaseRevokeResponse.Parser),
            < 92 => new GrpcOperation<LeaseTimeToLiveResponse>("etcdserverpb.Lease/LeaseTimeToLive", _requests.TimeToLive(), LeaseTimeToLiveResponse.Parser),
            < 93 => new GrpcOperation<LeaseLeasesResponse>("etcdserverpb.Lease/LeaseLeases", new LeaseLeasesRequest(), LeaseLeasesResponse.Parser),
            < 94 => Compaction(),
            < 96 => new WatchOperation(_requests.Watch()),
            _ => new JsonOperation(_bad.Next(Json(_requests.Range()))),
        };
    }

    private IOperation Ask<T>(string method, string path, IMessage request, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        return random.Next(3) == 0
            ? new JsonOperation(GatewayCall.Post(path, Json(request)))
            : new GrpcOperation<T>($"etcdserverpb.{method}", request, parser);
    }

    private IOperation Compaction()
    {
        CompactionRequest request = _requests.Compaction();
        _requests.Compacted = request.Revision <= _requests.Revision ? Math.Max(_requests.Compacted, request.Revision) : _requests.Compacted;
        return Ask("KV/Compact", "/v3/kv/compaction", request, CompactionResponse.Parser);
    }

    private string Json(IMessage request) => new JsonFormatter(
        JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(random.Next(2) == 0).WithFormatEnumsAsIntegers(random.Next(2) == 0)).Format(request);
}

/// <summary>An operation for both servers.</summary>
internal interface IOperation
{
    /// <summary>The name in failure messages.</summary>
    string Name { get; }

    /// <returns>The response without IDs, terms and clocks, which differ between any two servers.</returns>
    Task<string> RunAsync(Server server);
}

/// <summary>A unary gRPC call.</summary>
internal sealed class GrpcOperation<T>(string method, IMessage request, MessageParser<T> parser) : IOperation
    where T : class, IMessage<T>
{
    public string Name => $"{method} {request}";

    public async Task<string> RunAsync(Server server)
    {
        Answer<T> answer = await server.Grpc.CallAsync(method, request, parser, Patience.Long);
        return answer.IsOk ? Comparable.Text(answer.Value) : $"{answer.Code}: {answer.Text}";
    }
}

/// <summary>A request of the JSON gateway.</summary>
internal sealed class JsonOperation(GatewayCall call) : IOperation
{
    public string Name => call.Name;

    public Task<string> RunAsync(Server server) => GatewayAnswer.OfAsync(call, server.Node);
}

/// <summary>Damages the JSON of a range request. A range changes nothing if a server can parse it all the same.</summary>
internal sealed class BadJson(Random random)
{
    private static readonly string[] Texts =
    [
        "\"key\":5", "\"key\":\"%\"", "\"limit\":\"x\"", "\"limit\":1.5", "\"limit\":[]", "\"serializable\":\"yes\"", "\"revision\":99999999999999999999",
    ];

    // Fields with two names. Requests that use both at once are a documented difference.
    private static readonly string[] TextsOfSorting = ["\"sort_order\":\"UP\"", "\"sort_target\":{}"];

    public GatewayCall Next(string json)
    {
        string spoiled = random.Next(0, 4) switch
        {
            0 => json[..random.Next(0, json.Length - 1)],
            1 => json.Insert(1, Spoilt(json) + (json.Length > 3 ? "," : "")),
            2 => json.Replace(":", random.Next(2) == 0 ? " " : "=", StringComparison.Ordinal),
            _ => json.Insert(1, "\"unknown\":{\"a\":[1,null]}" + (json.Length > 3 ? "," : "")),
        };
        return GatewayCall.Bad("/v3/kv/range", spoiled);
    }

    private string Spoilt(string json)
    {
        string[] texts = json.Contains("sort", StringComparison.Ordinal) ? Texts : [.. Texts, .. TextsOfSorting];
        return texts[random.Next(texts.Length)];
    }
}
