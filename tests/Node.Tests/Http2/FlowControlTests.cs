using Google.Protobuf;
using WebEtcd.Http2;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>Responses that wait for the client's flow-control windows.</summary>
public sealed class FlowControlTests
{
    private const string Range = "/etcdserverpb.KV/Range";
    private const ushort InitialWindow = 4;

    private static readonly byte[] Foo = GrpcTestClient.Frame(new RangeRequest { Key = ByteString.CopyFromUtf8("foo") });

    [Fact]
    public async Task A_negative_window_must_become_positive_first()
    {
        await using ClientPortServer server = await StartAsync(valueBytes: 1000);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, (InitialWindow, 100));
        await CallAsync(client, 1);
        Assert.Equal(100, await ReceiveDataAsync(client, 1));
        await SetWindowAsync(client, 0); // the stream's window is now -100
        await SetWindowAsync(client, 60); // -40
        await client.OpenWindowAsync(1, 40); // 0
        Assert.Equal("", await client.ReceiveErrorsAsync());
        await SetWindowAsync(client, 67);
        Assert.Equal(7, await ReceiveDataAsync(client, 1));
    }

    [Fact]
    public async Task A_larger_initial_window_resumes_all_responses()
    {
        const int Calls = 100;
        await using ClientPortServer server = await StartAsync(valueBytes: 10);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, (InitialWindow, 0));
        for (int i = 0; i < Calls; i++)
        {
            await CallAsync(client, (2 * i) + 1);
            Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        }

        await SetWindowAsync(client, 1000);
        var answered = new HashSet<int>();
        while (answered.Count < Calls)
        {
            answered.Add((await client.ReceiveAsync(Http2FrameType.Data))!.Value.Frame.StreamId);
        }
    }

    [Fact]
    public async Task A_write_is_answered_however_many_responses_wait_before_it()
    {
        const int Reads = 100;
        await using ClientPortServer server = await StartAsync(valueBytes: 30_000, port => port.MaxUnsentBytesPerConnection = 5000);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, (InitialWindow, 0));
        for (int i = 0; i < Reads; i++)
        {
            await CallAsync(client, (2 * i) + 1);
            Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        }

        const int Put = (2 * Reads) + 1;
        await client.CallAsync(Put, "/etcdserverpb.KV/Put");
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, Put, GrpcTestClient.Frame(new PutRequest()));
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        Assert.Equal("", await client.ReceiveErrorsAsync());
        await client.OpenWindowAsync(Put, 1000);
        Assert.InRange(await ReceiveDataAsync(client, Put), 5, 100);
    }

    private static async Task<ClientPortServer> StartAsync(int valueBytes, Action<ClientPortOptions>? port = null)
    {
        ClientPortServer server = await ClientPortServer.StartAsync(port);
        server.KeyValue.OnRange = (_, _) => new(new RangeResponse { Kvs = { new KeyValue { Value = ByteString.CopyFrom(new byte[valueBytes]) } } });
        return server;
    }

    private static async Task CallAsync(FrameClient client, int streamId)
    {
        await client.CallAsync(streamId, Range);
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, streamId, Foo);
    }

    private static Task SetWindowAsync(FrameClient client, uint bytes)
    {
        var setting = SentFrame.Setting(InitialWindow, bytes);
        return client.SendAsync(setting.Type, setting.Flags, setting.StreamId, setting.Payload);
    }

    private static async Task<int> ReceiveDataAsync(FrameClient client, int streamId)
    {
        (Http2Frame Frame, byte[] Payload)? data = await client.ReceiveAsync(Http2FrameType.Data);
        Assert.Equal(streamId, data!.Value.Frame.StreamId);
        return data.Value.Payload.Length;
    }
}
