using System.Buffers.Binary;
using Google.Protobuf;
using WebEtcd.Http2;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>How the server ends a connection (RFC 9113, section 6.8).</summary>
public sealed class GoAwayTests
{
    private const string Range = "/etcdserverpb.KV/Range";

    private static readonly byte[] Foo = GrpcTestClient.Frame(new RangeRequest { Key = ByteString.CopyFromUtf8("foo") });

    [Fact]
    public async Task A_stopping_server_completes_open_calls()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        await AnswerAsync(client, 1);
        Task stopping = server.StopAsync();
        Assert.Equal((int.MaxValue, Http2Error.None), await ReceiveGoAwayAsync(client));
        (Http2Frame Frame, byte[] Payload)? ping = await client.ReceiveAsync(Http2FrameType.Ping);

        // The client has sent this call before it read the GOAWAY frame.
        await AnswerAsync(client, 3);
        await client.SendAsync(Http2FrameType.Ping, Http2Flags.Ack, 0, ping!.Value.Payload);
        Assert.Equal((3, Http2Error.None), await ReceiveGoAwayAsync(client));
        await client.ReadToEndAsync();
        await client.DisposeAsync();
        await stopping.Soon();
    }

    [Fact]
    public async Task After_the_second_GOAWAY_open_calls_complete_and_new_ones_are_refused()
    {
        var release = new TaskCompletionSource<RangeResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        server.KeyValue.OnRange = (_, _) => new(release.Task);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        await CallAsync(client, 1);
        await Patience.UntilAsync(() => server.KeyValue.Calls == 1);
        Task stopping = server.StopAsync();
        (Http2Frame Frame, byte[] Payload)? ping = await client.ReceiveAsync(Http2FrameType.Ping);
        await client.SendAsync(Http2FrameType.Ping, Http2Flags.Ack, 0, ping!.Value.Payload);
        Assert.Equal((1, Http2Error.None), await ReceiveGoAwayAsync(client));
        await CallAsync(client, 3);
        Assert.Equal("stream 3: RefusedStream", await client.ReceiveErrorsAsync());
        release.SetResult(new RangeResponse());
        Assert.Equal(1, (await client.ReceiveAsync(Http2FrameType.Data))!.Value.Frame.StreamId);
        await client.ReadToEndAsync();
        await client.DisposeAsync();
        await stopping.Soon();
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_client_that_does_not_answer_the_ping_gets_the_second_frame_too()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        await AnswerAsync(client, 1);
        Task stopping = server.StopAsync();
        Assert.Equal((int.MaxValue, Http2Error.None), await ReceiveGoAwayAsync(client));
        Assert.Equal((1, Http2Error.None), await ReceiveGoAwayAsync(client));
        await client.ReadToEndAsync();
        await client.DisposeAsync();
        await stopping.Soon();
    }

    [Fact]
    public async Task The_error_arrives_although_the_client_continues_to_send()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        await client.OpenWindowAsync(0, 0);
        for (int i = 0; i < 100; i++)
        {
            await client.SendAsync(Http2FrameType.Ping, 0, 0, new byte[8]);
        }

        Assert.Equal((0, Http2Error.Protocol), await ReceiveGoAwayAsync(client));
        await client.ReadToEndAsync();
    }

    private static async Task AnswerAsync(FrameClient client, int streamId)
    {
        await CallAsync(client, streamId);
        Assert.Equal(streamId, (await client.ReceiveAsync(Http2FrameType.Data))!.Value.Frame.StreamId);
    }

    private static async Task CallAsync(FrameClient client, int streamId)
    {
        await client.CallAsync(streamId, Range);
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, streamId, Foo);
    }

    private static async Task<(int LastStreamId, Http2Error Error)> ReceiveGoAwayAsync(FrameClient client)
    {
        byte[] payload = (await client.ReceiveAsync(Http2FrameType.GoAway))!.Value.Payload;
        return (BinaryPrimitives.ReadInt32BigEndian(payload), (Http2Error)BinaryPrimitives.ReadUInt32BigEndian(payload.AsSpan(4)));
    }
}
