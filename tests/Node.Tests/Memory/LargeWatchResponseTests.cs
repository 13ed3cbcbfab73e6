using System.Buffers;
using System.Globalization;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Google.Protobuf;
using WebEtcd.Node.Api;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Gateway;
using WebEtcd.Node.Tests.Gateway.Fakes;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;
using ClientPortServer = WebEtcd.Node.Tests.Testing.ClientPortServer;
using GrpcReply = WebEtcd.Node.Tests.Testing.GrpcReply;
using GrpcTestClient = WebEtcd.Node.Tests.Testing.GrpcTestClient;
using ListeningNode = WebEtcd.Node.Tests.Http2.ListeningNode;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>A revision whose events, as JSON, are larger than the share for responses.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class LargeWatchResponseTests
{
    private const int Keys = 40_000;

    private readonly MemoryBudget _budget = MemoryBudget.OfProcess(Ceilings.MinLimitBytes);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void A_modest_event_is_sent_in_pieces_only_while_memory_is_tight()
    {
        ClientBuffers buffers = new ClientMemory(_budget, TimeProvider.System).Responses;
        var modest = new WatchResponse { Events = { CreatePut("k"u8, new byte[2 * ClientMemory.SmallBytes]) } };
        Assert.False(HttpBuffers.NeedsPieces(modest, buffers));

        Assert.True(buffers.Share.TryTake(buffers.Share.LimitBytes / 2));

        Assert.True(HttpBuffers.NeedsPieces(modest, buffers));
        Assert.False(HttpBuffers.NeedsPieces(new WatchResponse { Events = { CreatePut("k"u8, new byte[1]) } }, buffers));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_gateway_sends_it_as_one_chunk_and_holds_only_a_piece(bool isOneEvent)
    {
        WatchResponse CreateResponse() => isOneEvent ? new WatchResponse { Events = { CreatePut("k"u8, new byte[20_000_000]) } } : CreateDeletion();
        await using GatewayServer server = await GatewayServer.StartAsync(memory: new ClientMemory(_budget, TimeProvider.System));
        using TcpClient tcp = new() { ReceiveBufferSize = 64 * 1024 };
        await tcp.ConnectAsync(server.Address.Host, server.Address.Port, Cancellation);
        using StreamReader reader = new(tcp.GetStream(), Encoding.Latin1);
        await tcp.GetStream().WriteAsync("POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{}"u8.ToArray(), Cancellation);
        FakeWatchSession session = await server.Watch.Opened.ReadAsync(Cancellation).AsTask().Soon();
        session.Push(CreateResponse());
        while (await ReadLineAsync(reader) is { Length: > 0 })
        {
            // The headers, up to the empty line.
        }

        string expected = TextOf(CreateResponse());
        Assert.Equal((expected.Length + 1).ToString("x", CultureInfo.InvariantCulture), await ReadLineAsync(reader));
        await SmallNode.UntilAsync(() => _budget.Responses.UsedBytes is > 0 and <= 512 * 1024);
        Assert.Equal(expected, await ReadLineAsync(reader));
        Assert.Equal("", await ReadLineAsync(reader));
        await SmallNode.UntilAsync(() => _budget.Responses.UsedBytes == 0);

        await session.DisposeAsync();
        Assert.Equal("0", await ReadLineAsync(reader));
    }

    [Fact]
    public async Task A_WebSocket_gets_it_as_one_message()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(memory: new ClientMemory(_budget, TimeProvider.System));
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new Uri($"ws://{server.Address.Authority}/v3/watch"), Cancellation).Soon();
        FakeWatchSession session = await server.Watch.Opened.ReadAsync(Cancellation).AsTask().Soon();
        session.Push(CreateDeletion());
        session.Push(CreateMixedEvents(hasPrevious: true));
        session.Push(new WatchResponse { WatchId = 1 });

        Assert.Equal(TextOf(CreateDeletion()), await ReceiveAsync(socket));
        Assert.Equal(TextOf(CreateMixedEvents(hasPrevious: true)), await ReceiveAsync(socket));
        Assert.Equal(TextOf(new WatchResponse { WatchId = 1 }), await ReceiveAsync(socket));
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, Cancellation).Soon();
    }

    [Fact]
    public void Server_sent_events_are_written_in_pieces_and_numbered_through_them()
    {
        WatchResponse response = CreateDeletion();
        ArrayBufferWriter<byte> output = new();
        WritePieces(new EventWriter(output, default, EventWriter.WithValue).PartsOf(response.Events), output, HttpBuffers.EventBatchBytes);

        string[] lines = Encoding.UTF8.GetString(output.WrittenSpan).Split('\n');
        Assert.Equal(
            Enumerable.Range(1, Keys - 1).Select(number => $"id: 9.{number}").Append("id: 9"),
            lines.Where(line => line.StartsWith("id: ", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(12)]
    [InlineData(13)]
    [InlineData(ClientMemory.SmallBytes)]
    [InlineData(HttpBuffers.EventBatchBytes)]
    public void Server_sent_events_have_the_same_text_in_pieces_of_any_size(int pieceBytes)
    {
        WatchResponse response = CreateMixedEvents(hasPrevious: false);
        EventId after = new(9, SentCount: 1);
        ArrayBufferWriter<byte> whole = new(), pieces = new();

        new EventWriter(whole, after, EventWriter.WithValue).WriteEvents(response.Events);
        WritePieces(new EventWriter(pieces, after, EventWriter.WithValue).PartsOf(response.Events), pieces, pieceBytes);

        Assert.StartsWith("id: 9.2\n", Encoding.Latin1.GetString(pieces.WrittenSpan), StringComparison.Ordinal);
        Assert.Equal(Encoding.Latin1.GetString(whole.WrittenSpan), Encoding.Latin1.GetString(pieces.WrittenSpan));
    }

    [Fact]
    public async Task A_stream_of_changes_shows_a_large_key_and_its_note_but_no_value()
    {
        await using ListeningNode node = await ListeningNode.StartAsync();
        using HttpClient client = new() { BaseAddress = new Uri($"http://{node.Plain}/api/v1/"), Timeout = Patience.Long };
        string key = new('é', 100_000);
        CallContext noted = new() { Origin = new CallOrigin(ChangeSource.Rest, "10.0.0.7", "~ /w==") };
        await node.Get<IKeyValueService>().PutAsync(new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("v") }, noted);

        using StreamReader lines = new(await client.GetStreamAsync("changes?follow&from=2", Cancellation));
        string? line;
        while ((line = await ReadLineAsync(lines))?.StartsWith("data: ", StringComparison.Ordinal) == false)
        {
            // The position and the ID.
        }

        JsonElement listed = JsonElement.Parse(await client.GetStringAsync("changes", Cancellation)).GetProperty("changes")[0];
        Assert.Equal((key, $"data: {listed.GetRawText()}"), (listed.GetProperty("key").GetString(), line));
    }

    [Theory]
    [InlineData(100_000, true)]
    [InlineData(3_000_000, false)]
    public async Task With_gzip_only_a_response_that_needs_a_small_copy_is_compressed(int valueBytes, bool isCompressed)
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync();
        using var client = new GrpcTestClient(server.Address);
        Task<GrpcReply> call = client.CallAsync("/etcdserverpb.Watch/Watch", [], ("grpc-encoding", "gzip"), ("grpc-accept-encoding", "gzip"));
        var response = new WatchResponse { Events = { new Event { Kv = new KeyValue { Value = ByteString.CopyFrom(new byte[valueBytes]) } } } };
        ChannelWriter<WatchResponse> feed = (await server.Watch.OpenedAsync()).Feed;
        await feed.WriteAsync(response, Cancellation);
        feed.Complete();

        GrpcReply reply = await call.Soon();
        Assert.Equal(response, WatchResponse.Parser.ParseFrom(Assert.Single(reply.Messages)));
        Assert.Equal(isCompressed, reply.Compressed);
    }

    private static void WritePieces(IEnumerable<TextPart> parts, ArrayBufferWriter<byte> output, int pieceBytes)
    {
        using TextPieces pieces = new(parts);
        for (int before = 0; pieces.WriteNext(output, pieceBytes) is > 0 and int bytes; before = output.WrittenCount)
        {
            Assert.Equal(bytes, output.WrittenCount - before);
            Assert.InRange(bytes, 1, pieceBytes);
        }
    }

    private static Event CreatePut(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => new()
    {
        Kv = new KeyValue { Key = ByteString.CopyFrom(key), Value = ByteString.CopyFrom(value), ModRevision = 9, Version = 2, Lease = 7 },
    };

    /// <summary>Each pair of a key and a value from: empty, like a placeholder, on both sides of "large", escaped text, binary.</summary>
    private static WatchResponse CreateMixedEvents(bool hasPrevious)
    {
        byte[][] fields =
        [
            [],
            "~"u8.ToArray(),
            [0xff],
            new byte[ClientMemory.SmallBytes],
            Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("a~é€😀\"\\\n\u0001\u2028</w==", 1000))),
            [.. Enumerable.Range(0, 20_000).Select(static number => (byte)(number * 7))],
        ];
        WatchResponse response = new() { Events = { fields.SelectMany(key => fields.Select(value => CreatePut(key, value))) } };
        response.Events.Add(new Event { Type = Event.Types.EventType.Delete, Kv = CreatePut(fields[^2], []).Kv });
        for (int i = 1; hasPrevious && i < response.Events.Count; i++)
        {
            response.Events[i].PrevKv = response.Events[i - 1].Kv;
        }

        return response;
    }

    private static WatchResponse CreateDeletion()
    {
        var response = new WatchResponse { Header = new ResponseHeader { Revision = 9 }, WatchId = 3 };
        var value = ByteString.CopyFrom(new byte[300]);
        for (int i = 0; i < Keys; i++)
        {
            var key = ByteString.CopyFromUtf8($"k{i}");
            response.Events.Add(new Event
            {
                Type = Event.Types.EventType.Delete,
                Kv = new KeyValue { Key = key, ModRevision = 9 },
                PrevKv = new KeyValue { Key = key, Value = value, ModRevision = 2 },
            });
        }

        return response;
    }

    private static string TextOf(WatchResponse response)
    {
        using var output = JsonOutput.Rent();
        output.WriteMessage(response);
        return $"{{\"result\":{Encoding.Latin1.GetString(output.Written)}}}";
    }

    private static Task<string?> ReadLineAsync(StreamReader reader) => reader.ReadLineAsync(Cancellation).AsTask().Soon();

    private static async Task<string> ReceiveAsync(WebSocket socket)
    {
        var text = new StringBuilder();
        byte[] buffer = new byte[64 * 1024];
        WebSocketReceiveResult frame;
        do
        {
            frame = await socket.ReceiveAsync(new ArraySegment<byte>(buffer), Cancellation).Soon();
            text.Append(Encoding.Latin1.GetString(buffer, 0, frame.Count));
        }
        while (!frame.EndOfMessage);

        return text.ToString();
    }
}
