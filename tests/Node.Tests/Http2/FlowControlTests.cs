using System.Buffers.Binary;
using Google.Protobuf;
using WebEtcd.Http2;
using WebEtcd.Node.Hosting.ClientPort;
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
    public async Task Responses_that_wait_for_the_client_are_limited_in_bytes()
    {
        await using ClientPortServer server = await StartAsync(valueBytes: 3000, port => port.MaxUnsentBytesPerConnection = 5000);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, (InitialWindow, 0));
        await CallAsync(client, 1);
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        await CallAsync(client, 3);
        (Http2Frame Frame, byte[] Payload)? reset = await client.ReceiveAsync(Http2FrameType.ResetStream);
        Assert.Equal((3, (uint)Http2Error.EnhanceYourCalm), (reset!.Value.Frame.StreamId, BinaryPrimitives.ReadUInt32BigEndian(reset.Value.Payload)));

        // The response that waited is whole, and makes room for others.
        await SetWindowAsync(client, 10_000);
        Assert.InRange(await ReceiveDataAsync(client, 1), 3000, 4000);
        await CallAsync(client, 5);
        Assert.InRange(await ReceiveDataAsync(client, 5), 3000, 4000);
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
