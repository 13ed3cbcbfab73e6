using System.Buffers.Binary;
using Google.Protobuf;
using WebEtcd.Http2;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Http2;

public sealed class Http2ConnectionTests
{
    private const string Range = "/etcdserverpb.KV/Range";
    private const ushort InitialWindow = 4;

    private static readonly byte[] Foo = GrpcTestClient.Frame(new RangeRequest { Key = ByteString.CopyFromUtf8("foo") });

    [Fact]
    public async Task A_header_that_cannot_be_decoded_ends_the_connection()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        await client.SendAsync(Http2FrameType.Headers, Http2Flags.EndHeaders, 1, 0xff);
        Assert.Equal("connection: Compression", await client.ReceiveErrorsAsync());
    }

    /// <summary>RFC 7541, section 4.2: a client that lowers SETTINGS_HEADER_TABLE_SIZE demands it, and others accept it.</summary>
    [Fact]
    public async Task The_first_header_disables_the_dynamic_table()
    {
        const byte TableOfSize0 = 0x20;
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, (1, 0));
        for (int id = 1; id <= 3; id += 2)
        {
            await client.CallAsync(id, Range);
            await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, id, Foo);
            (Http2Frame Frame, byte[] Payload)? header = await client.ReceiveAsync(Http2FrameType.Headers);
            Assert.Equal(id == 1, header!.Value.Payload[0] == TableOfSize0);
            Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        }
    }

    [Fact]
    public async Task A_request_that_is_not_gRPC_gets_a_text()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        var get = SentFrame.Header(1, Http2Flags.EndStream, (":method", "GET"), (":scheme", "http"), (":path", "/health"));
        await client.SendAsync(get.Type, get.Flags, get.StreamId, get.Payload);
        (Http2Frame Frame, byte[] Payload)? text = await client.ReceiveAsync(Http2FrameType.Data);
        Assert.Contains("serves only gRPC", System.Text.Encoding.UTF8.GetString(text!.Value.Payload), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_endless_header_is_refused()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        await client.CallAsync(1, Range, Http2Flags.None);
        for (int i = 0; i < 20; i++)
        {
            await client.SendAsync(Http2FrameType.Continuation, 0, 1);
        }

        Assert.Equal(Http2Error.EnhanceYourCalm, await client.ReceiveGoodbyeAsync());
    }

    [Fact]
    public async Task A_response_waits_until_the_client_reads()
    {
        const int Step = 100;
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        server.KeyValue.OnRange = (_, _) => new(new RangeResponse { Kvs = { new KeyValue { Value = ByteString.CopyFrom(new byte[10 * Step]) } } });
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, (InitialWindow, Step));
        await client.CallAsync(1, Range);
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, 1, Foo);
        int received = 0;
        int whole = GrpcTestClient.Frame(await server.KeyValue.OnRange(new RangeRequest(), null!)).Length;
        while (received < whole)
        {
            (Http2Frame Frame, byte[] Payload)? data = await client.ReceiveAsync(Http2FrameType.Data);
            Assert.Equal(Math.Min(Step, whole - received), data!.Value.Payload.Length);
            received += data.Value.Payload.Length;
            await client.OpenWindowAsync(1, Step);
        }

        (Http2Frame Frame, byte[] Payload)? trailer = await client.ReceiveAsync(Http2FrameType.Headers);
        Assert.True(trailer!.Value.Frame.Has(Http2Flags.EndStream));
    }

    [Fact]
    public async Task A_smaller_window_pauses_responses_that_have_begun()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, (InitialWindow, 0));
        await client.CallAsync(1, Range);
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, 1, Foo);
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        await client.SendAsync(Http2FrameType.Settings, 0, 0, 0, 4, 0, 0, 1, 0);
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Data));
    }

    [Fact]
    public async Task One_call_too_many_is_refused_and_the_others_go_on()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(port => port.MaxStreamsPerConnection = 1);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        await client.CallAsync(1, Range);
        await client.CallAsync(3, Range);
        (Http2Frame Frame, byte[] Payload)? reset = await client.ReceiveAsync(Http2FrameType.ResetStream);
        Assert.Equal((3, (uint)Http2Error.RefusedStream), (reset!.Value.Frame.StreamId, BinaryPrimitives.ReadUInt32BigEndian(reset.Value.Payload)));
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, 1, Foo);
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Data));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_idle_connection_is_closed_although_its_client_answers_pings()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(port => (port.IdleTimeout, port.KeepAlivePingDelay) = (TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(1)));
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Ping));
        await client.SendAsync(Http2FrameType.Ping, Http2Flags.Ack, 0, new byte[8]);
        Assert.Equal(Http2Error.None, await client.ReceiveGoodbyeAsync());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_client_that_does_not_answer_pings_is_disconnected()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(
            port => port.KeepAlivePingDelay = port.KeepAlivePingTimeout = TimeSpan.FromSeconds(2));
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        Assert.Null(await client.ReceiveAsync(Http2FrameType.GoAway));
    }

    [Fact]
    public async Task Canceled_calls_do_not_accumulate()
    {
        var never = new TaskCompletionSource<RangeResponse>();
        await using ClientPortServer server = await ClientPortServer.StartAsync(port => port.MaxStreamsPerConnection = 5);
        server.KeyValue.OnRange = (_, _) => new(never.Task);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        for (int id = 1; id < 40; id += 2)
        {
            await client.CallAsync(id, Range);
            await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, id, Foo);
            await client.SendAsync(Http2FrameType.Ping, 0, 0, new byte[8]);
            if (await client.ReceiveAsync(Http2FrameType.Ping) is null)
            {
                break;
            }

            await client.SendAsync(Http2FrameType.ResetStream, 0, id, 0, 0, 0, 8);
        }

        never.SetResult(new RangeResponse());
        Assert.InRange(server.KeyValue.Calls, 1, 12);
    }
}
