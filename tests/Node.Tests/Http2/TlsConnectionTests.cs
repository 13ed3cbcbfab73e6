using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Net.Http.Headers;
using System.Net.WebSockets;
using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WebEtcd.Http2;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>With TLS, one HTTP/2 connection carries gRPC for the own server and any other request for Kestrel, in any order.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class TlsConnectionTests
{
    private const string RangePath = "/etcdserverpb.KV/Range";

    private int _connections;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Grpc_other_requests_and_WebSockets_share_a_connection(bool isGrpcFirst)
    {
        await using ClientPortServer server = await StartAsync("/socket", EchoOneMessageAsync);
        using HttpClient client = ClientOf(server);
        for (int i = 0; i < 4; i++)
        {
            if (i % 2 == 0 == isGrpcFirst)
            {
                await RangeAsync(client);
            }
            else
            {
                Assert.Equal("http1", await client.GetStringAsync("/version", Cancellation).Soon());
            }
        }

        using var socket = new ClientWebSocket();
        socket.Options.HttpVersion = HttpVersion.Version20;
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        await socket.ConnectAsync(new Uri($"wss://{server.Address}/socket"), client, Cancellation).Soon();
        await RangeAsync(client);
        await socket.SendAsync("ping"u8.ToArray(), WebSocketMessageType.Text, true, Cancellation);
        byte[] echo = new byte[4];
        await socket.ReceiveAsync(echo, Cancellation).Soon();
        Assert.Equal("ping"u8.ToArray(), echo);
        Assert.Equal(1, _connections);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4_000)]
    [InlineData(32_768)]
    [InlineData(3_000_000)]
    public async Task A_grpc_response_of_any_size_arrives_whole(int bytes)
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(isEncrypted: true);
        var expected = new RangeResponse { Count = 1, Kvs = { new KeyValue { Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(bytes)) } } };
        server.KeyValue.OnRange = (_, _) => new(expected);
        using HttpClient client = ClientOf(server);
        Assert.All(await Task.WhenAll(RangeAsync(client), RangeAsync(client)), response => Assert.Equal(expected, response));
    }

    [Fact]
    public async Task Bodies_larger_than_all_windows_pass_in_both_directions()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(
            port => (port.InitialStreamWindowBytes, port.InitialConnectionWindowBytes) = (65_535, 100_000), isEncrypted: true);
        using HttpClient client = ClientOf(server);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            string text = RandomNumberGenerator.GetHexString(1_000_000);
            using HttpResponseMessage response = await client.PostAsync("/echo", new StringContent(text), Cancellation);
            Assert.Equal(text, await response.Content.ReadAsStringAsync(Cancellation));
        })).Soon();
    }

    [Fact]
    public async Task Status_repeated_fields_trailers_and_interim_responses_are_passed_on()
    {
        await using ClientPortServer server = await StartAsync("/fields", async http =>
        {
            string body = await new StreamReader(http.Request.Body).ReadToEndAsync(http.RequestAborted);
            http.Response.StatusCode = StatusCodes.Status201Created;
            http.Response.Headers.SetCookie = new(["a=1", "b=2"]);
            http.Response.AppendTrailer("seen", $"{http.Request.Scheme} {http.Connection.RemoteIpAddress}");
            await http.Response.WriteAsync(body, http.RequestAborted);
        });
        using HttpClient client = ClientOf(server);
        client.DefaultRequestHeaders.ExpectContinue = true;
        using HttpResponseMessage response = await client.PostAsync("/fields", new StringContent("body"), Cancellation).Soon();
        Assert.Equal((HttpStatusCode.Created, "body"), (response.StatusCode, await response.Content.ReadAsStringAsync(Cancellation)));
        Assert.Equal(["a=1", "b=2"], response.Headers.GetValues("Set-Cookie"));
        Assert.Equal(["https 127.0.0.1"], response.TrailingHeaders.GetValues("seen"));
    }

    [Theory]
    [InlineData(StatusCodes.Status204NoContent)]
    [InlineData(StatusCodes.Status304NotModified)]
    public async Task A_response_without_a_body_ends_with_its_header(int status)
    {
        await using ClientPortServer server = await StartAsync("/empty", http =>
        {
            http.Response.StatusCode = status;
            return Task.CompletedTask;
        });
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true);
        await client.GetAsync(1, "/empty");
        Assert.True((await client.ReceiveAsync(Http2FrameType.Headers))?.Frame.Has(Http2Flags.EndStream));
    }

    [Fact]
    public async Task Kestrel_holds_only_the_smallest_window_of_an_upload()
    {
        long mostBytes = 0;
        await using ClientPortServer server = await StartAsync("/upload", async http =>
        {
            ReadResult read;
            do
            {
                await Task.Delay(5, http.RequestAborted);
                read = await http.Request.BodyReader.ReadAsync(http.RequestAborted);
                mostBytes = Math.Max(mostBytes, read.Buffer.Length);
                http.Request.BodyReader.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted);
        });
        using HttpClient client = ClientOf(server);
        using HttpResponseMessage response = await client.PostAsync("/upload", new ByteArrayContent(new byte[2_000_000]), Cancellation).Soon();
        Assert.InRange(mostBytes, 1, Http2Window.Initial);
    }

    [Fact]
    public async Task Downloads_that_are_not_read_block_no_grpc_call()
    {
        await using ClientPortServer server = await StartAsync("/large", http => http.Response.Body.WriteAsync(new byte[1_000_000]).AsTask());
        using HttpClient client = ClientOf(server);
        HttpResponseMessage[] downloads = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => client.GetAsync("/large", HttpCompletionOption.ResponseHeadersRead, Cancellation))).Soon();
        await RangeAsync(client);
        foreach (HttpResponseMessage download in downloads)
        {
            Assert.Equal(1_000_000, (await download.Content.ReadAsByteArrayAsync(Cancellation).Soon()).Length);
            download.Dispose();
        }

        Assert.Equal(1, _connections);
    }

    [Fact]
    public async Task A_response_before_the_end_of_the_request_leaves_the_connection_usable()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(isEncrypted: true);
        using HttpClient client = ClientOf(server);
        for (int i = 0; i < 10; i++)
        {
            using HttpResponseMessage response = await client.PostAsync("/none", new ByteArrayContent(new byte[3_000_000]), Cancellation).Soon();
            Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        }

        Assert.Equal(1, _connections);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_handler_learns_that_its_client_is_gone(bool disconnects)
    {
        var aborted = new TaskCompletionSource();
        await using ClientPortServer server = await StartAsync("/wait", async http =>
        {
            await http.Response.Body.FlushAsync(http.RequestAborted);
            await Task.Delay(Timeout.Infinite, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            aborted.SetResult();
        });
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true);
        await client.GetAsync(1, "/wait");
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        await (disconnects ? client.DisposeAsync().AsTask() : client.SendAsync(Http2FrameType.ResetStream, 0, 1, 0, 0, 0, 8));
        await aborted.Task.Soon();
    }

    [Fact]
    public async Task A_client_that_does_not_read_stops_only_its_own_response_which_the_handler_can_abort()
    {
        var stalled = new TaskCompletionSource<(HttpContext Http, Task Write)>();
        await using ClientPortServer server = await StartAsync("/large", http =>
        {
            Task write = http.Response.Body.WriteAsync(new byte[1_000_000], http.RequestAborted).AsTask();
            stalled.SetResult((http, write));
            return write;
        });
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true, (4, 10));
        await client.GetAsync(1, "/large");
        Assert.Equal(1, (await client.ReceiveAsync(Http2FrameType.Data))?.Frame.StreamId);
        await client.GetAsync(3, "/version");
        Assert.Equal("http1"u8.ToArray(), (await client.ReceiveAsync(Http2FrameType.Data))?.Payload);

        (HttpContext http, Task write) = await stalled.Task;
        Assert.False(write.IsCompleted);
        http.Abort();
        Assert.Equal(1, (await client.ReceiveAsync(Http2FrameType.ResetStream))?.Frame.StreamId);
    }

    [Fact]
    public async Task A_response_that_the_memory_budget_counts_is_open_until_the_client_has_read_it()
    {
        var completed = new TaskCompletionSource();
        await using ClientPortServer server = await StartAsync("/medium", http =>
        {
            http.Response.OnCompleted(() =>
            {
                completed.TrySetResult();
                return Task.CompletedTask;
            });
            return http.Response.Body.WriteAsync(new byte[40_000], http.RequestAborted).AsTask();
        });
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true, (4, 10));
        await client.GetAsync(1, "/medium");
        await client.ReceiveAsync(Http2FrameType.Data);
        await client.GetAsync(3, "/version");
        await client.ReceiveAsync(Http2FrameType.Data);
        Assert.False(completed.Task.IsCompleted);

        await client.OpenWindowAsync(1, 40_000);
        await completed.Task.Soon();
    }

    [Fact]
    public async Task A_grpc_call_goes_on_when_Kestrel_closes_its_idle_side_of_the_connection()
    {
        var release = new TaskCompletionSource<RangeResponse>();
        await using ClientPortServer server = await ClientPortServer.StartAsync(
            port => port.IdleTimeout = TimeSpan.FromSeconds(3), isEncrypted: true);
        server.KeyValue.OnRange = (_, _) => new(release.Task);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true);
        await client.CallAsync(1, RangePath);
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, 1, 0, 0, 0, 0, 0);
        await client.GetAsync(3, "/version");
        Assert.Equal(Http2Error.None, await client.ReceiveGoodbyeAsync());

        release.SetResult(new RangeResponse { Count = 7 });
        Assert.Equal(1, (await client.ReceiveAsync(Http2FrameType.Data))?.Frame.StreamId);
    }

    [Fact]
    public async Task A_stop_lets_calls_of_both_kinds_finish()
    {
        TaskCompletionSource inPage = new(), inCall = new();
        var release = new TaskCompletionSource<RangeResponse>();
        await using ClientPortServer server = await StartAsync("/slow", async http =>
        {
            inPage.SetResult();
            await release.Task;
            await http.Response.WriteAsync("done", http.RequestAborted);
        });
        server.KeyValue.OnRange = (_, _) =>
        {
            inCall.SetResult();
            return new(release.Task);
        };
        using HttpClient client = ClientOf(server);
        Task<string> page = client.GetStringAsync("/slow", Cancellation);
        Task<RangeResponse> call = RangeAsync(client);
        await Task.WhenAll(inPage.Task, inCall.Task).Soon();
        await using FrameClient idle = await FrameClient.ConnectAsync(server.Address, isEncrypted: true);
        await idle.ReceiveAsync(Http2FrameType.Settings);

        Task stop = server.StopAsync();
        Assert.Equal(Http2Error.None, await idle.ReceiveGoodbyeAsync());
        release.SetResult(new RangeResponse { Count = 7 });
        Assert.Equal(("done", 7), (await page.Soon(), (await call).Count));
        await stop.Soon();
    }

    [Fact]
    public async Task A_client_that_lets_responses_without_a_body_pile_up_is_disconnected()
    {
        // 15 MB: more than the buffers of the sockets and the limit of a small node, less than the limit of a large one.
        const int Calls = 300;
        var waiting = new ConcurrentQueue<TaskCompletionSource<RangeResponse>>();
        var allWait = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using ClientPortServer server = await ClientPortServer.StartAsync(
            port => port.MaxUnsentBytesPerConnection = 1 << 20, isEncrypted: true);
        var aborted = new TaskCompletionSource();
        server.KeyValue.OnRange = (_, context) =>
        {
            var call = new TaskCompletionSource<RangeResponse>();
            context.Cancellation.Register(() => aborted.TrySetResult());
            waiting.Enqueue(call);
            if (waiting.Count == Calls)
            {
                allWait.TrySetResult();
            }

            return new(call.Task);
        };
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true);
        for (int id = 1; id < 2 * Calls; id += 2)
        {
            await client.CallAsync(id, RangePath);
            await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, id, 0, 0, 0, 0, 0);
        }

        // The handlers finish on the thread that ends their wait, so their responses are buffered before the next request.
        await allWait.Task.Soon();
        var failure = new EtcdException(StatusCode.Aborted, new string('x', 50_000));
        await Task.Run(() => waiting.Skip(1).ToList().ForEach(call => call.SetException(failure)), Cancellation);
        await client.CallAsync((2 * Calls) + 1, RangePath);
        await aborted.Task.Soon();

        // Not ENHANCE_YOUR_CALM: a call was open, and its client must not conclude that it had no effect.
        Assert.Equal(Http2Error.Internal, await client.ReceiveGoodbyeAsync());
    }

    [Fact]
    public async Task An_upload_is_reset_only_when_the_client_has_read_the_early_response()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(isEncrypted: true);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true);
        byte[] header = FrameClient.Header((":method", "POST"), (":scheme", "https"), (":path", "/none"), (":authority", "localhost"));
        await client.SendAsync(Http2FrameType.Headers, Http2Flags.EndHeaders, 1, header);
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        (Http2Frame Frame, byte[] Payload) next;
        do
        {
            next = Assert.NotNull(await client.ReceiveAsync(null));
            Assert.NotEqual(Http2FrameType.ResetStream, next.Frame.Type);
        }
        while (next.Frame.Type != Http2FrameType.Ping);

        await client.SendAsync(Http2FrameType.Ping, Http2Flags.Ack, 0, next.Payload);

        next = Assert.NotNull(await client.ReceiveAsync(Http2FrameType.ResetStream));
        Assert.Equal((1, Http2Error.None), (next.Frame.StreamId, (Http2Error)BinaryPrimitives.ReadUInt32BigEndian(next.Payload)));
    }

    [Fact]
    public async Task A_client_that_reads_its_response_only_after_its_upload_gets_the_window_to_finish_it()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(isEncrypted: true);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true);
        byte[] header = FrameClient.Header((":method", "POST"), (":scheme", "https"), (":path", "/none"), (":authority", "localhost"));
        await client.SendAsync(Http2FrameType.Headers, Http2Flags.EndHeaders, 1, header);
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        (Http2Frame Frame, byte[] Payload) next;
        do
        {
            next = Assert.NotNull(await client.ReceiveAsync(null));
            Assert.DoesNotContain(next.Frame.Type, new[] { Http2FrameType.Ping, Http2FrameType.ResetStream });
        }
        while (next.Frame is not { Type: Http2FrameType.WindowUpdate, StreamId: 1 });

        Assert.InRange(BinaryPrimitives.ReadInt32BigEndian(next.Payload), 16 << 20, int.MaxValue / 2);
    }

    [Theory]
    [InlineData(StatusCodes.Status413PayloadTooLarge, true)]
    [InlineData(StatusCodes.Status200OK, false)]
    public async Task An_upload_that_the_client_cuts_short_after_a_refusal_gets_the_whole_response(int status, bool isCompleted)
    {
        var release = new TaskCompletionSource();
        await using ClientPortServer server = await StartAsync("/early", async http =>
        {
            http.Response.StatusCode = status;
            await http.Response.Body.FlushAsync(http.RequestAborted);
            await release.Task;
            await http.Response.WriteAsync("reason", CancellationToken.None);
        });
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true);
        byte[] header = FrameClient.Header(
            (":method", "PUT"), (":scheme", "https"), (":path", "/early"), (":authority", "localhost"), ("content-length", "100"));
        await client.SendAsync(Http2FrameType.Headers, Http2Flags.EndHeaders, 1, header);
        Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Headers));
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, 1, 1, 2, 3);

        // The answer to the ping shows that the server has handled the end of the upload.
        await client.SendAsync(Http2FrameType.Ping, Http2Flags.None, 0, new byte[sizeof(long)]);
        List<byte> body = [];
        Http2Frame frame;
        do
        {
            (frame, byte[] payload) = Assert.NotNull(await client.ReceiveAsync(null));
            body.AddRange(frame.Type == Http2FrameType.Data ? payload : []);
            if (frame.Type is Http2FrameType.Ping or Http2FrameType.ResetStream)
            {
                release.TrySetResult();
            }
        }
        while (frame.Type != Http2FrameType.ResetStream && !(frame.Type == Http2FrameType.Data && frame.Has(Http2Flags.EndStream)));

        Assert.Equal(isCompleted ? Http2FrameType.Data : Http2FrameType.ResetStream, frame.Type);
        Assert.Equal(isCompleted ? "reason"u8.ToArray() : [], body);
    }

    [Theory]
    [InlineData(3, 12_000)]
    [InlineData(1, 34_000)]
    [InlineData(1, 60_000)]
    public async Task A_header_that_is_too_large_gets_its_status(int count, int length)
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(isEncrypted: true);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted: true);
        byte[] start = FrameClient.Header((":method", "GET"), (":scheme", "https"), (":path", "/version"), (":authority", "localhost"));
        byte[] fields = HeaderBlock.EncodeFields([.. Enumerable.Repeat(new HeaderField("x", new string('x', length)), count)]);
        await client.SendAsync(Http2FrameType.Headers, Http2Flags.EndStream, 1, start);
        foreach (byte[] fragment in fields.Chunk(Http2Frame.MaxPayload))
        {
            await client.SendAsync(Http2FrameType.Continuation, Http2Flags.None, 1, fragment);
        }

        await client.SendAsync(Http2FrameType.Continuation, Http2Flags.EndHeaders, 1);
        List<HeaderField> response = [];
        new HpackDecoder().Decode((await client.ReceiveAsync(Http2FrameType.Headers))?.Payload, response);
        Assert.Equal(new HeaderField(":status", "431"), response[0]);
    }

    private static Task<ClientPortServer> StartAsync(string path, RequestDelegate handler) =>
        ClientPortServer.StartAsync(isEncrypted: true, routes: app =>
        {
            app.UseWebSockets();
            app.Map(path, handler);
        });

    private static async Task EchoOneMessageAsync(HttpContext http)
    {
        using WebSocket socket = await http.WebSockets.AcceptWebSocketAsync();
        byte[] message = new byte[4];
        await socket.ReceiveAsync(message, http.RequestAborted);
        await socket.SendAsync(message, WebSocketMessageType.Text, true, http.RequestAborted);
    }

    private static async Task<RangeResponse> RangeAsync(HttpClient client)
    {
        byte[] request = new RangeRequest { Key = ByteString.CopyFromUtf8("k") }.ToByteArray();
        using var content = new ByteArrayContent([0, 0, 0, 0, (byte)request.Length, .. request]);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        using HttpResponseMessage response = await client.PostAsync(RangePath, content, Cancellation).Soon();
        byte[] body = await response.Content.ReadAsByteArrayAsync(Cancellation);
        Assert.Equal(["0"], response.TrailingHeaders.GetValues("grpc-status"));
        Assert.Equal(body.Length - 5, BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(1)));

        // Kestrel would add this field.
        Assert.Null(response.Headers.Date);
        return RangeResponse.Parser.ParseFrom(body.AsSpan(5));
    }

    private HttpClient ClientOf(ClientPortServer server)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = FrameClient.CreateTlsOptions(),
            Expect100ContinueTimeout = Timeout.InfiniteTimeSpan,
            PlaintextStreamFilter = (context, _) =>
            {
                Interlocked.Increment(ref _connections);
                return new(context.PlaintextStream);
            },
        };
        return new HttpClient(handler)
        {
            BaseAddress = new Uri($"https://{server.Address}"),
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
    }
}
