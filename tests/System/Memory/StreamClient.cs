using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;

namespace WebEtcd.SystemTests.Memory;

/// <summary>The ways in which a client can follow changes.</summary>
public enum StreamKind
{
    Grpc,
    GrpcWithGzip,
    Gateway,
    RestWatch,
    ChangeStream,
    BlockingRead,
    HubWebSocket,
    HubServerSentEvents,
    HubLongPolling,
}

/// <summary>Follows one folder on a connection of its own. It reads only on demand, and counts bytes instead of decoding them.</summary>
internal sealed class StreamClient(StreamKind kind, Uri member, string folder, CancellationToken cancellation) : IDisposable
{
    private const string Hub = "/hubs/cluster";
    private const int BufferBytes = 32 * 1024;

    /// <summary>The least that a change stream sends for a change. It sends no values.</summary>
    private const int ChangeBytes = 100;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync })
    {
        BaseAddress = member,
        Timeout = Timeout.InfiniteTimeSpan,
    };

    private readonly byte[] _buffer = new byte[BufferBytes];
    private Stream _stream = Stream.Null;

    /// <summary>For the kinds that poll: the request that is open, and the target of the next one.</summary>
    private Task<HttpResponseMessage>? _poll;
    private string? _pollTarget;
    private long _missingBytes;

    private ByteString Key => ByteString.CopyFromUtf8(folder + "/");

    private ByteString RangeEnd => ByteString.CopyFromUtf8(folder + "0");

    /// <summary>How the stream has ended, if <see cref="ReceiveAsync"/> has returned false.</summary>
    public string? Ending { get; private set; }

    /// <summary>Returns when no later change can be missed.</summary>
    public Task OpenAsync() => kind switch
    {
        StreamKind.Grpc or StreamKind.GrpcWithGzip => OpenGrpcAsync(),
        StreamKind.Gateway => OpenStreamAsync(new(HttpMethod.Post, "/v3/watch")
        {
            Content = new StringContent($$$"""{"create_request":{"key":"{{{Key.ToBase64()}}}","range_end":"{{{RangeEnd.ToBase64()}}}"}}"""),
        }),
        StreamKind.RestWatch => OpenStreamAsync(new(HttpMethod.Get, $"/api/v1/watch/{folder}/?prefix")),
        StreamKind.ChangeStream => OpenStreamAsync(new(HttpMethod.Get, $"/api/v1/changes/{folder}/?prefix&follow")),
        StreamKind.BlockingRead => OpenBlockingReadAsync(),
        _ => OpenHubAsync(),
    };

    /// <summary>Reads the events of one write of random values. Returns false if the member has ended the stream.</summary>
    public async Task<bool> ReceiveAsync(int values, int valueBytes, int bytesPerSecond = int.MaxValue)
    {
        _missingBytes += values * kind switch
        {
            StreamKind.Grpc or StreamKind.GrpcWithGzip => valueBytes,
            StreamKind.ChangeStream => ChangeBytes,
            _ => valueBytes * 4L / 3,
        };
        try
        {
            for (int bytes; _missingBytes > 0; _missingBytes -= bytes)
            {
                if ((bytes = await ReadAsync()) == 0)
                {
                    Ending ??= $"{_missingBytes} bytes early";
                    return false;
                }

                await Task.Delay(TimeSpan.FromSeconds((double)bytes / bytesPerSecond), cancellation);
            }

            if (_pollTarget is not null)
            {
                // The node holds the memory of a poll until its end is read, and the hub closes a connection that does not poll.
                await _stream.CopyToAsync(Stream.Null, cancellation);
                _missingBytes = 0;
                _poll = PollAsync();
            }

            return true;
        }
        catch (Exception error) when (error is IOException or HttpRequestException or WebSocketException)
        {
            Ending = $"{_missingBytes} bytes early: {error.GetBaseException().Message}";
            return false;
        }
    }

    /// <summary>Reads the hub's messages until one is an item, and returns that without the framing of its transport.</summary>
    public async Task<string> ReceiveHubItemAsync()
    {
        StringBuilder text = new();
        while (true)
        {
            int bytes = await ReadAsync();
            Assert.NotEqual(0, bytes);
            string received = text.Append(Encoding.UTF8.GetString(_buffer, 0, bytes)).ToString();
            int start = received.IndexOf("{\"type\":2,", StringComparison.Ordinal);
            if (start >= 0 && received.IndexOf('\u001e', start) is > 0 and int end)
            {
                return received[start..end];
            }
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _stream.Dispose();
        _ = _poll?.ContinueWith(static poll => poll.Result.Dispose(), TaskContinuationOptions.OnlyOnRanToCompletion);
    }

    /// <summary>A small buffer leaves unread bytes with the member.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveBufferSize = 2 * BufferBytes };
        await socket.ConnectAsync(context.DnsEndPoint, cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private Task OpenGrpcAsync()
    {
        var watch = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Key, RangeEnd = RangeEnd } };
        HttpRequestMessage request = new(HttpMethod.Post, "/etcdserverpb.Watch/Watch")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(GrpcFrame.Of(watch)) { Headers = { ContentType = new("application/grpc") } },
        };
        if (kind == StreamKind.GrpcWithGzip)
        {
            request.Headers.Add("grpc-encoding", "gzip");
            request.Headers.Add("grpc-accept-encoding", "gzip");
        }

        return OpenStreamAsync(request);
    }

    /// <summary>The first bytes of each stream confirm its watch.</summary>
    private async Task OpenStreamAsync(HttpRequestMessage request)
    {
        HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        _stream = await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(cancellation);
        Assert.NotEqual(0, await ReadAsync());
    }

    private async Task OpenBlockingReadAsync()
    {
        using HttpResponseMessage list = await _http.GetAsync($"/api/v1/keys/{folder}/?prefix", cancellation);
        SetRevision(list.EnsureSuccessStatusCode());
        _poll = PollAsync();
    }

    private async Task OpenHubAsync()
    {
        string watch = JsonSerializer.Serialize(
            new { type = 4, invocationId = "1", target = "WatchKeys", arguments = (object[])[Key.ToBase64(), RangeEnd.ToBase64(), 0] });
        byte[] messages = Encoding.UTF8.GetBytes($"{{\"protocol\":\"json\",\"version\":1}}\u001e{watch}\u001e");
        await (kind == StreamKind.HubWebSocket ? OpenWebSocketAsync(messages) : NegotiateAsync(messages));
        for (string text = ""; !text.Contains("\"created\":true,\"canceled\":false", StringComparison.Ordinal);)
        {
            int bytes = await ReadAsync();
            text += Encoding.UTF8.GetString(_buffer, 0, bytes);
            Assert.False(bytes == 0 || text.Contains("\"canceled\":true", StringComparison.Ordinal), $"the watch was refused: {text}");
        }

        // The hub closes a connection that does not poll.
        _poll ??= _pollTarget is null ? null : PollAsync();
    }

    private async Task OpenWebSocketAsync(byte[] messages)
    {
        ClientWebSocket socket = new();
        await socket.ConnectAsync(new Uri($"ws://{member.Authority}{Hub}"), _http, cancellation);
        await socket.SendAsync(messages, WebSocketMessageType.Text, endOfMessage: true, cancellation);
        _stream = WebSocketStream.Create(socket, WebSocketMessageType.Text, closeTimeout: TimeSpan.Zero);
    }

    private async Task NegotiateAsync(byte[] messages)
    {
        string token = JsonElement.Parse(await PostAsync($"{Hub}/negotiate?negotiateVersion=1", [])).GetProperty("connectionToken").GetString()!;
        string target = $"{Hub}?id={token}";
        if (kind == StreamKind.HubServerSentEvents)
        {
            await OpenStreamAsync(new(HttpMethod.Get, target) { Headers = { Accept = { new("text/event-stream") } } });
        }
        else
        {
            // The first poll only starts the connection.
            await _http.GetStringAsync(_pollTarget = target, cancellation);
        }

        await PostAsync(target, messages);
    }

    private async Task<string> PostAsync(string target, byte[] body)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, target) { Content = new ByteArrayContent(body), Headers = { ConnectionClose = true } };
        using HttpResponseMessage response = await _http.SendAsync(request, cancellation);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancellation);
    }

    /// <summary>Returns 0 at the end.</summary>
    private async Task<int> ReadAsync()
    {
        int bytes;
        while ((bytes = await _stream.ReadAsync(_buffer, cancellation)) == 0 && _pollTarget is not null)
        {
            HttpResponseMessage response = await (_poll ?? PollAsync());
            _poll = null;
            if (response.StatusCode != HttpStatusCode.OK)
            {
                Ending = $"{response.StatusCode}: {await response.Content.ReadAsStringAsync(cancellation)}";
                return 0;
            }

            SetRevision(response);
            _stream = await response.Content.ReadAsStreamAsync(cancellation);
        }

        return bytes;
    }

    private async Task<HttpResponseMessage> PollAsync()
    {
        while (true)
        {
            HttpResponseMessage response = await _http.GetAsync(_pollTarget, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (response.StatusCode != HttpStatusCode.TooManyRequests)
            {
                return response;
            }

            response.Dispose();
        }
    }

    private void SetRevision(HttpResponseMessage response)
    {
        if (response.Headers.TryGetValues("Etcd-Revision", out IEnumerable<string>? revision))
        {
            _pollTarget = $"/api/v1/keys/{folder}/?prefix&limit=1000&wait=300&after={revision.Single()}";
        }
    }
}
