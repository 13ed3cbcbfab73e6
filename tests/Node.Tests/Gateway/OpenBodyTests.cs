using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using WebEtcd.Http2;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Shared.Errors;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Gateway;

/// <summary>A request body that stays open after its response must not hold up the stop. These nodes would wait for it without a limit.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class OpenBodyTests : IAsyncLifetime
{
    private const string Chunked = "Transfer-Encoding: chunked";
    private const string Announced = "Content-Length: 9999";

    /// <summary><c>First</c> is a part of the response before the stop, and <c>Last</c> a part after it.</summary>
    private static readonly (string Path, string Body, string First, string Last)[] Requests =
    [
        ("/v3/lease/keepalive", """{"ID":7}""", "result", EtcdErrors.Stopped.Message),
        ("/v3/watch", """{"create_request":{"key":"YQ=="}}""", "created", EtcdErrors.Stopped.Message),
        ("/v3/election/observe", """{"name":"YQ=="}""", "", EtcdErrors.Stopped.Message),
        ("/v3/lock/lock", "{", "", EtcdErrors.Stopped.Message),
        ("/api/v1/import", "{", "", "503"),
        ("/v3/unknown", "{", "Not Found", ""),
    ];

    private readonly List<Stream> _connections = [];
    private ListeningNode _node = null!;

    public async ValueTask InitializeAsync() => _node = await ListeningNode.StartAsync(
        static services => services.Configure<HostOptions>(static host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan));

    public ValueTask DisposeAsync()
    {
        _connections.ForEach(static connection => connection.Dispose());
        return _node.DisposeAsync();
    }

    [Theory]
    [InlineData(false, Chunked)]
    [InlineData(true, Chunked)]
    [InlineData(false, Announced)]
    public async Task The_node_stops_and_each_client_gets_its_last_line(bool isEncrypted, string framing)
    {
        foreach ((string path, string body, string first, _) in Requests)
        {
            Stream connection = await ConnectAsync(isEncrypted);
            await SendAsync(connection, Head(path, framing));
            if (path != "/v3/unknown")
            {
                await ReadUntilAsync(connection, "100 Continue");
            }

            await SendAsync(connection, framing == Chunked ? $"{body.Length:x}\r\n{body}\r\n" : body);
            await ReadUntilAsync(connection, first);
        }

        Task stop = _node.StopAsync();

        await Task.WhenAll(Requests.Zip(_connections, static (request, connection) => ReadUntilAsync(connection, request.Last)));
        await stop.Soon();

        // A reset would make these reads fail, and curl would lose the line. Only Linux is known to end a read by a shutdown.
        if (OperatingSystem.IsLinux())
        {
            await Task.WhenAll(_connections.Select(static connection => connection.CopyToAsync(Stream.Null))).Soon();
        }
    }

    [Fact]
    public async Task A_request_in_flight_outlasts_the_open_bodies_even_after_an_unread_one_on_its_connection()
    {
        const string put = """{"key":"YQ=="}""";
        Stream slow = await ConnectAsync(isEncrypted: false);
        await SendAsync(slow, Head("/v3/unknown", "Content-Length: 2"));
        await ReadUntilAsync(slow, "Not Found");
        await SendAsync(slow, "{}" + Head("/v3/kv/put", $"Content-Length: {put.Length}"));
        await ReadUntilAsync(slow, "100 Continue");
        Stream open = await ConnectAsync(isEncrypted: false);
        await SendAsync(open, Head("/v3/watch", Chunked));
        await ReadUntilAsync(open, "100 Continue");

        Task stop = _node.StopAsync();
        await open.CopyToAsync(Stream.Null).ContinueWith(static copy => copy.Exception, TaskScheduler.Default).Soon();
        await SendAsync(slow, put);

        await ReadUntilAsync(slow, "200 OK");
        await stop.Soon();
    }

    [Theory]
    [InlineData(true, "server stopped")]
    [InlineData(false, "serves only gRPC")]
    public async Task The_node_stops_while_a_body_is_open_over_HTTP_2(bool isEncrypted, string lastLine)
    {
        await using FrameClient client = await FrameClient.ConnectAsync(isEncrypted ? _node.Encrypted : _node.Plain, isEncrypted);
        byte[] header = FrameClient.Header(
            (":method", "POST"), (":scheme", isEncrypted ? "https" : "http"), (":path", "/v3/lease/keepalive"), (":authority", "localhost"));
        await client.SendAsync(Http2FrameType.Headers, Http2Flags.EndHeaders, 1, header);
        await client.SendAsync(Http2FrameType.Data, Http2Flags.None, 1, [.. """{"ID":7}"""u8]);
        await client.SendAsync(Http2FrameType.Ping, Http2Flags.None, 0, new byte[8]);
        Assert.NotNull(await client.ReceiveAsync(isEncrypted ? Http2FrameType.Data : Http2FrameType.Ping));

        Task stop = _node.StopAsync();

        string text = "";
        while (await client.ReceiveAsync(Http2FrameType.Data) is { } data)
        {
            text += Encoding.ASCII.GetString(data.Payload);
        }

        Assert.Contains(lastLine, text, StringComparison.Ordinal);
        await stop.Soon();
    }

    /// <summary>The interim response shows that the handler has begun to read the body.</summary>
    private static string Head(string path, string framing) =>
        $"POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nExpect: 100-continue\r\n{framing}\r\n\r\n";

    private static Task SendAsync(Stream connection, string text) => connection.WriteAsync(Encoding.ASCII.GetBytes(text)).AsTask().Soon();

    private static async Task ReadUntilAsync(Stream connection, string expected)
    {
        string text = "";
        byte[] next = new byte[1];
        while (!text.EndsWith(expected, StringComparison.Ordinal))
        {
            Assert.True(await connection.ReadAsync(next).AsTask().Soon() == 1, $"'{expected}' is not in: {text}");
            text += (char)next[0];
        }
    }

    private async Task<Stream> ConnectAsync(bool isEncrypted)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(isEncrypted ? _node.Encrypted : _node.Plain).Soon();
        Stream connection = new NetworkStream(socket, ownsSocket: true);
        if (isEncrypted)
        {
            var tls = new SslStream(connection);
            SslClientAuthenticationOptions options = FrameClient.CreateTlsOptions();
            options.ApplicationProtocols = [SslApplicationProtocol.Http11];
            await tls.AuthenticateAsClientAsync(options).Soon();
            connection = tls;
        }

        _connections.Add(connection);
        return connection;
    }
}
