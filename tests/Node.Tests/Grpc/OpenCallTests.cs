using Google.Protobuf;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Grpc;

/// <summary>Many calls on one connection.</summary>
public sealed class OpenCallTests
{
    private const string Watch = "/etcdserverpb.Watch/Watch";
    private const string Range = "/etcdserverpb.KV/Range";
    private static readonly byte[] Foo = GrpcTestClient.Frame(new RangeRequest { Key = ByteString.CopyFromUtf8("foo") });

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Thousands_of_open_streams_leave_room_for_other_calls()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        using var client = new GrpcTestClient(server.Address);
        var streams = new List<GrpcTestStream>();
        for (int i = 0; i < 3000; i++)
        {
            streams.Add(await client.OpenAsync(Watch));
        }

        Assert.Equal("http 200, Ok: ", (await client.CallAsync(Range, Foo).Soon()).Outcome);
        streams.ForEach(stream => stream.Dispose());
    }

    [Fact]
    public async Task A_call_beyond_the_limit_is_refused_and_the_others_continue()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(grpc: api => api.MaxCallsPerConnection = 3);
        using var client = new GrpcTestClient(server.Address);
        GrpcTestStream[] streams = [await client.OpenAsync(Watch), await client.OpenAsync(Watch), await client.OpenAsync(Watch)];
        foreach (GrpcTestStream stream in streams)
        {
            await stream.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("k") } });
            Assert.True((await stream.ReceiveAsync(WatchResponse.Parser))!.Created);
        }

        const string Refusal = "http 200, ResourceExhausted: etcdserver: too many calls are open on this connection (3): end some, or open another connection";
        Assert.Equal(Refusal, (await client.CallAsync(Range, Foo)).Outcome);
        using (var another = new GrpcTestClient(server.Address))
        {
            Assert.Equal("http 200, Ok: ", (await another.CallAsync(Range, Foo)).Outcome);
        }

        streams[0].Dispose();
        await UntilServedAsync(client, Refusal).Soon();
        streams[1].Dispose();
        streams[2].Dispose();
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_burst_of_canceled_calls_does_not_end_the_connection()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        using RawHttp2Client client = await RawHttp2Client.ConnectAsync(server.Address);
        for (int i = 0; i < 10_000; i++)
        {
            await client.OpenAndResetAsync();
        }

        Assert.Equal("200", await client.RangeAsync("http", []));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_flood_of_canceled_calls_ends_the_connection()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(port => port.MaxStreamsPerConnection = 10);
        var release = new TaskCompletionSource();
        server.KeyValue.OnRange = async (request, _) =>
        {
            await release.Task;
            return FakeKeyValueService.Echo(request);
        };
        using RawHttp2Client client = await RawHttp2Client.ConnectAsync(server.Address);
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            while (true)
            {
                await client.OpenAndResetAsync();
            }
        }).Soon();
        release.SetResult();
        using RawHttp2Client other = await RawHttp2Client.ConnectAsync(server.Address);
        Assert.Equal("200", await other.RangeAsync("http", []));
    }

    // The server learns of the end of a call a moment later than the client.
    private static async Task UntilServedAsync(GrpcTestClient client, string refusal)
    {
        while ((await client.CallAsync(Range, Foo)).Outcome is var outcome && outcome != "http 200, Ok: ")
        {
            Assert.Equal(refusal, outcome);
        }
    }
}
