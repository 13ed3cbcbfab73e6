using System.Net;
using System.Net.WebSockets;
using System.Text;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Gateway;

/// <summary>A member without a leader refuses the calls that have the metadata <c>hasleader</c>, and only those.</summary>
public sealed class LeaderRequirementTests
{
    private const string Header = "Grpc-Metadata-Hasleader";
    private const string Range = "/etcdserverpb.KV/Range";

    [Fact]
    public async Task Unary_calls_and_streams_of_gRPC_are_refused()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        using GrpcTestClient client = new(server.Address);
        byte[] request = GrpcTestClient.Frame(new RangeRequest());
        server.Node.HasLeader = false;
        foreach (string path in (string[])[Range, "/etcdserverpb.Maintenance/Status", "/etcdserverpb.Maintenance/Snapshot"])
        {
            GrpcReply reply = await client.CallAsync(path, request, ("hasleader", "true"));
            Assert.Equal((StatusCode.Unavailable, EtcdErrors.NoLeader.Message), (reply.Code, reply.Message));
        }

        Assert.Null(server.KeyValue.LastContext);
        Assert.Equal(StatusCode.Ok, (await client.CallAsync("/etcdserverpb.Maintenance/Status", request)).Code);
    }

    [Fact]
    public async Task Unary_calls_and_streams_of_the_gateway_are_refused()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        server.Node.HasLeader = false;
        foreach (string path in (string[])["kv/range", "maintenance/status", "maintenance/snapshot", "lease/keepalive", "watch"])
        {
            using HttpResponseMessage response = await server.PostAsync("/v3/" + path, "{}", (Header, "true"));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
            string body = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            Assert.Contains(EtcdErrors.NoLeader.Message, body, StringComparison.Ordinal);
        }

        Assert.Null(server.KeyValue.LastContext);
        using HttpResponseMessage status = await server.PostAsync("/v3/maintenance/status", "{}");
        Assert.Equal(HttpStatusCode.OK, status.StatusCode);
    }

    [Fact]
    public async Task A_WebSocket_gets_the_refusal_in_a_frame()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using GatewayServer server = await GatewayServer.StartAsync();
        server.Node.HasLeader = false;
        using ClientWebSocket socket = new();
        socket.Options.SetRequestHeader(Header, "true");
        await socket.ConnectAsync(new Uri($"ws://{server.Address.Authority}/v3/kv/range"), cancellation);

        byte[] frame = new byte[1024];
        WebSocketReceiveResult received = await socket.ReceiveAsync(new ArraySegment<byte>(frame), cancellation).Soon();

        Assert.Contains(EtcdErrors.NoLeader.Message, Encoding.UTF8.GetString(frame, 0, received.Count), StringComparison.Ordinal);
    }
}
