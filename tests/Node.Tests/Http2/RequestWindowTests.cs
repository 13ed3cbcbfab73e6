using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WebEtcd.Http2;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>How much of a large request a client may send, with the smallest memory limit.</summary>
public sealed class RequestWindowTests
{
    private const string Put = "/etcdserverpb.KV/Put";
    private const int ValueBytes = 1_000_000;
    private const int Window = 64 << 10;
    private const int ConnectionWindow = 8 << 20;

    private static readonly PutRequest LargePut = new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new byte[ValueBytes]) };
    private static readonly byte[] PutMessage = GrpcTestClient.Frame(LargePut);

    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Each_large_write_of_a_connection_takes_two_round_trips(bool isEncrypted, bool isTxn)
    {
        await using ClientPortServer server = await StartAsync(isEncrypted);
        await using Sender sender = await Sender.ConnectAsync(server, isEncrypted);
        byte[] message = isTxn ? GrpcTestClient.Frame(new TxnRequest { Success = { new RequestOp { RequestPut = LargePut } } }) : PutMessage;

        // Together they exceed the connection's window.
        for (int id = 1; id < 20; id += 2)
        {
            await sender.Client.CallAsync(id, isTxn ? "/etcdserverpb.KV/Txn" : Put);
            await sender.SendInTwoRoundTripsAsync(id, message, endsStream: true);
            await sender.UntilAnsweredAsync(id);
        }
    }

    [Fact]
    public async Task Each_large_message_of_a_stream_takes_two_round_trips_and_leaves_no_larger_window()
    {
        await using ClientPortServer server = await StartAsync();
        await using Sender sender = await Sender.ConnectAsync(server);
        byte[] message = GrpcTestClient.Frame(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = LargePut.Value } });
        await sender.Client.CallAsync(1, "/etcdserverpb.Watch/Watch");
        for (int i = 0; i < 3; i++)
        {
            await sender.SendInTwoRoundTripsAsync(1, message, endsStream: false);
            await sender.UntilAsync(() => sender.WindowOf(1) >= Window / 2);
            await sender.FlushAsync();
            Assert.InRange(sender.WindowOf(1), Window / 2, Window);
        }
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_large_body_that_is_not_grpc_takes_two_round_trips(bool hasLength)
    {
        await using ClientPortServer server = await StartAsync(isEncrypted: true);
        await using Sender sender = await Sender.ConnectAsync(server, isEncrypted: true);
        byte[] body = new byte[ValueBytes];
        (string, string)[] length = hasLength ? [("content-length", $"{body.Length}")] : [];
        byte[] header = FrameClient.Header([(":method", "POST"), (":scheme", "https"), (":path", "/body"), (":authority", "localhost"), .. length]);
        await sender.Client.SendAsync(Http2FrameType.Headers, Http2Flags.EndHeaders, 1, header);
        await sender.SendInTwoRoundTripsAsync(1, body, endsStream: true);
        await sender.UntilAnsweredAsync(1);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Clients_that_announce_a_length_and_stall_get_windows_only_as_far_as_memory_is_taken_for_them()
    {
        await using ClientPortServer server = await StartAsync();
        await using Sender sender = await Sender.ConnectAsync(server);
        int[] ids = [.. Enumerable.Range(0, 30).Select(i => (2 * i) + 1)];
        int fitting = (int)(_budget.Requests.LimitBytes / LargePut.CalculateSize());
        foreach (int id in ids)
        {
            await sender.Client.CallAsync(id, Put);
            await sender.SendAsync(id, PutMessage.AsMemory(0, Window), endsStream: false);
        }

        int[] Admitted() => Array.FindAll(ids, id => sender.WindowOf(id) >= PutMessage.Length - Window);
        await Patience.UntilAsync(() => _budget.Requests.Waiting == ids.Length - fitting);
        await sender.UntilAsync(() => Admitted().Length >= fitting);
        await sender.FlushAsync();
        Assert.Equal(fitting, ids.Count(id => sender.WindowOf(id) > 0));
        Assert.All(ids, id => Assert.InRange(sender.WindowOf(id), 0, PutMessage.Length));
        Assert.Equal((long)fitting * LargePut.CalculateSize(), _budget.Requests.UsedBytes);

        // Each reset admits one more request, and leaves the connection no part of the window that it had.
        for (int resets = 1; resets <= ids.Length - fitting; resets++)
        {
            int id = Admitted()[0];
            ids = Array.FindAll(ids, other => other != id);
            await sender.Client.SendAsync(Http2FrameType.ResetStream, 0, id, 0, 0, 0, (byte)Http2Error.Cancel);
            await sender.UntilAsync(() => Admitted().Length >= Math.Min(fitting, ids.Length));
            Assert.InRange(sender.WindowOf(0), 0, ConnectionWindow);
        }
    }

    [Fact]
    public async Task A_client_that_exceeds_the_window_of_a_waiting_request_is_still_reset()
    {
        _budget.Requests.Take(_budget.Requests.LimitBytes);
        await using ClientPortServer server = await StartAsync();
        await using Sender sender = await Sender.ConnectAsync(server);
        await sender.Client.CallAsync(1, Put);
        await sender.SendAsync(1, PutMessage.AsMemory(0, Window), endsStream: false);
        await Patience.UntilAsync(() => _budget.Requests.Waiting == 1);
        await sender.Client.SendAsync(Http2FrameType.Data, 0, 1, 0);
        Assert.Equal("stream 1: FlowControl", await sender.Client.ReceiveErrorsAsync());
    }

    /// <summary>The clock of the memory stands still, so that no request counts as stalled.</summary>
    private async Task<ClientPortServer> StartAsync(bool isEncrypted = false)
    {
        var memory = new ClientMemory(_budget, new SteppedTime());
        return await ClientPortServer.StartAsync(
            port => port.InitialStreamWindowBytes = RequestBuffers.WindowBytesOf(_budget.Requests),
            grpc => grpc.Memory = memory,
            isEncrypted: isEncrypted,
            routes: app => app.MapPost("/body", ReadBodyAsync));

        static async Task ReadBodyAsync(HttpContext http)
        {
            ReadResult read = await HttpBuffers.ReadBodyAsync(http, 2 * ValueBytes, new CallContext());
            http.Request.BodyReader.AdvanceTo(read.Buffer.End);
        }
    }

    /// <summary>A client that keeps count of its windows. The window of stream 0 is that of the connection.</summary>
    private sealed class Sender(FrameClient client) : IAsyncDisposable
    {
        private readonly Dictionary<int, long> _windows = new() { [0] = Http2Window.Initial };
        private readonly HashSet<int> _answered = [];
        private int _pingAnswers;

        public FrameClient Client => client;

        public static async Task<Sender> ConnectAsync(ClientPortServer server, bool isEncrypted = false)
        {
            var sender = new Sender(await FrameClient.ConnectAsync(server.Address, isEncrypted));
            await sender.UntilAsync(() => sender.WindowOf(0) == ConnectionWindow);
            return sender;
        }

        public long WindowOf(int id) => _windows.GetValueOrDefault(id, Window);

        /// <summary>Sends what the windows allow, and then nothing until they allow all the rest. A third round trip never ends.</summary>
        public async Task SendInTwoRoundTripsAsync(int id, byte[] body, bool endsStream)
        {
            int first = (int)Math.Min(WindowOf(0), WindowOf(id));
            await SendAsync(id, body.AsMemory(0, first), endsStream: false);
            await UntilAsync(() => Math.Min(WindowOf(0), WindowOf(id)) >= body.Length - first);
            await SendAsync(id, body.AsMemory(first), endsStream);
        }

        public async Task SendAsync(int id, ReadOnlyMemory<byte> data, bool endsStream)
        {
            _windows[0] -= data.Length;
            _windows[id] = WindowOf(id) - data.Length;
            while (!data.IsEmpty)
            {
                int size = Math.Min(data.Length, Http2Frame.MaxPayload);
                byte flags = endsStream && size == data.Length ? Http2Flags.EndStream : Http2Flags.None;
                await client.SendAsync(Http2FrameType.Data, flags, id, data[..size].ToArray());
                data = data[size..];
            }
        }

        public Task UntilAnsweredAsync(int id) => UntilAsync(() => _answered.Contains(id));

        /// <summary>Reads all frames that the server has queued so far.</summary>
        public async Task FlushAsync()
        {
            int answers = _pingAnswers;
            await client.SendAsync(Http2FrameType.Ping, 0, 0, new byte[8]);
            await UntilAsync(() => _pingAnswers > answers);
        }

        public async Task UntilAsync(Func<bool> holds)
        {
            while (!holds())
            {
                (Http2Frame frame, byte[] payload) = Assert.NotNull(await client.ReceiveAsync(null));
                Assert.False(frame.Type is Http2FrameType.ResetStream or Http2FrameType.GoAway, $"the server has sent {frame.Type}");
                if (frame.Type == Http2FrameType.WindowUpdate)
                {
                    int increment = BinaryPrimitives.ReadInt32BigEndian(payload);
                    Assert.True(increment > 0);
                    _windows[frame.StreamId] = WindowOf(frame.StreamId) + increment;
                }
                else if (frame.Type == Http2FrameType.Headers)
                {
                    _answered.Add(frame.StreamId);
                }
                else if (frame.Type == Http2FrameType.Ping)
                {
                    _pingAnswers++;
                }
            }
        }

        public ValueTask DisposeAsync() => client.DisposeAsync();
    }
}
