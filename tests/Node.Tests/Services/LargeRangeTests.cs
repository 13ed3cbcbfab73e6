using System.Net;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Http2;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

/// <summary>Compares responses of one piece and of many over the network with those of the service.</summary>
public sealed class LargeRangeTests
{
    private const int Keys = 1500;

    private static RangeRequest[] Requests() =>
    [
        new RangeRequest { Key = AuthNode.Bytes("k"), RangeEnd = AuthNode.Bytes("l") },
        new RangeRequest { Key = AuthNode.Bytes("k"), RangeEnd = AuthNode.Bytes("l"), Limit = 1200, Revision = 10 },
        new RangeRequest { Key = AuthNode.Bytes("k"), RangeEnd = AuthNode.Bytes("l"), Limit = 3 },
        new RangeRequest { Key = AuthNode.Bytes("k"), RangeEnd = AuthNode.Bytes("l"), KeysOnly = true },
        new RangeRequest { Key = AuthNode.Bytes("k"), RangeEnd = AuthNode.Bytes("l"), KeysOnly = true, Revision = 10 },
        new RangeRequest { Key = AuthNode.Bytes("k"), RangeEnd = AuthNode.Bytes("l"), CountOnly = true },
        new RangeRequest { Key = AuthNode.Bytes("l"), RangeEnd = AuthNode.Bytes("m") },
        new RangeRequest { Key = AuthNode.Bytes("k"), RangeEnd = AuthNode.Bytes("l"), SortOrder = RangeRequest.Types.SortOrder.Descend },
        new RangeRequest { Key = AuthNode.Bytes("k0") },
    ];

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Responses_over_the_network_equal_those_of_the_service()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await FillAsync(node);
        await using WebApplication app = await StartAsync(node);
        using var grpc = new GrpcTestClient(IPEndPoint.Parse(new Uri(app.Urls.First()).Authority));
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };
        foreach (RangeRequest request in Requests())
        {
            RangeResponse expected = await node.Keys.RangeAsync(request, CallContext.None).AsTask().Soon();
            GrpcReply reply = await grpc.CallAsync("/etcdserverpb.KV/Range", GrpcTestClient.Frame(request)).Soon();
            Assert.Equal("http 200, Ok: ", reply.Outcome);
            Assert.True(expected.ToByteArray().AsSpan().SequenceEqual(Assert.Single(reply.Messages)), $"gRPC: {request}");
            Assert.True(Json(expected) == await PostAsync(http, request), $"JSON: {request}");
        }

        var future = new RangeRequest { Key = AuthNode.Bytes("k"), RangeEnd = AuthNode.Bytes("l"), Revision = 10_000 };
        GrpcReply refusal = await grpc.CallAsync("/etcdserverpb.KV/Range", GrpcTestClient.Frame(future)).Soon();
        Assert.Equal("http 200, OutOfRange: etcdserver: mvcc: required revision is a future revision", refusal.Outcome);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_response_that_is_cut_within_a_message_resets_the_stream()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await FillAsync(node);
        await using WebApplication app = await StartAsync(node);
        var address = IPEndPoint.Parse(new Uri(app.Urls.First()).Authority);

        // The deadline must pass after the response has begun, which takes longer on a busy machine.
        Http2Error? reset = null;
        for (int timeoutMs = 100; reset is null && timeoutMs < Patience.Long.TotalMilliseconds; timeoutMs *= 4)
        {
            reset = await ReceiveResetAsync(address, timeoutMs);
        }

        Assert.Equal(Http2Error.Cancel, reset);
    }

    /// <summary>The code with which a call is reset within its response; null if the call ends before its response begins.</summary>
    private static async Task<Http2Error?> ReceiveResetAsync(IPEndPoint address, int timeoutMs)
    {
        await using FrameClient client = await FrameClient.ConnectAsync(address);
        var call = SentFrame.Call(1, Http2Flags.None, ("grpc-timeout", $"{timeoutMs}m"));
        await client.SendAsync(call.Type, call.Flags, call.StreamId, call.Payload);
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, 1, GrpcTestClient.Frame(Requests()[0]));

        Http2Frame frame;
        do
        {
            frame = (await client.ReceiveAsync(null))!.Value.Frame;
            bool isTrailers = frame.Type == Http2FrameType.Headers && (frame.Flags & Http2Flags.EndStream) != 0;
            if (isTrailers || frame.Type == Http2FrameType.ResetStream)
            {
                return null;
            }
        }
        while (frame.Type != Http2FrameType.Data);

        // The response exceeds the flow-control window, so it is not complete when the deadline passes.
        (Http2Frame Frame, byte[] Payload)? end = await client.ReceiveAsync(Http2FrameType.ResetStream);
        return (Http2Error)end!.Value.Payload[3];
    }

    private static string Json(RangeResponse response)
    {
        using var json = JsonOutput.Rent();
        json.WriteMessage(response);
        return Encoding.UTF8.GetString(json.Written);
    }

    private static async Task<string> PostAsync(HttpClient http, RangeRequest request)
    {
        using var body = new StringContent(JsonFormatter.Default.Format(request), Encoding.UTF8);
        using HttpResponseMessage answer = await http.PostAsync(new Uri("/v3/kv/range", UriKind.Relative), body).Soon();
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        return await answer.Content.ReadAsStringAsync().Soon();
    }

    /// <summary>Keys of a few bytes and of some hundred KiB, each with two values.</summary>
    private static async Task FillAsync(AuthNode node)
    {
        for (int round = 0; round < 2; round++)
        {
            for (int i = 0; i < Keys; i += 100)
            {
                var txn = new TxnRequest();
                txn.Success.AddRange(Enumerable.Range(i, 100).Select(key => new RequestOp { RequestPut = Put(key, round) }));
                await node.Keys.TxnAsync(txn, CallContext.None).AsTask().Soon();
            }
        }
    }

    private static PutRequest Put(int key, int round) => new()
    {
        Key = AuthNode.Bytes($"k{key}"),
        Value = ByteString.CopyFrom(new byte[key % 700 == 5 ? 300_000 + round : key % 300]),
    };

    internal static async Task<WebApplication> StartAsync(AuthNode node)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.ListenOnClientPort([new IPEndPoint(IPAddress.Loopback, 0)], new ClientPortOptions());
        builder.Services.AddSingleton(_ => node.Keys);
        builder.Services.AddSingleton(_ => node.Get<IRangeSource>());
        builder.Services.AddGrpcApi();
        builder.Services.AddGateway();
        UnusedService.AddForGateway(builder.Services);
        WebApplication app = builder.Build();
        app.UseGrpcApi();
        app.UseGateway();
        app.MapGateway();
        await app.StartAsync();
        return app;
    }
}
