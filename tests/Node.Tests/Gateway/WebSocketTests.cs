using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Node.Tests.Gateway;

/// <summary>How WebSockets begin and end, over HTTP/1.1 and over HTTP/2.</summary>
public sealed class WebSocketTests
{
    private const string Create = "{\"create_request\":{\"key\":\"YQ==\"}}";

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("/v3/watch", Create, "\"created\":true")]
    [InlineData("/v3/lease/keepalive", "{\"ID\":1}", "\"ID\":\"1\"")]
    public async Task Over_TLS_a_WebSocket_can_be_a_stream_of_an_HTTP2_connection(string path, string message, string expected)
    {
        using X509Certificate2 certificate = Issue();
        await using GatewayServer server = await GatewayServer.StartAsync(protocols: HttpProtocols.Http1AndHttp2, certificate: certificate);
        using ClientWebSocket socket = await ConnectAsync(server, path, certificate);
        await SendAsync(socket, message);
        Assert.Contains(expected, await ReceiveAsync(socket), StringComparison.Ordinal);
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None).WaitAsync(GatewayServer.Deadline);
        Assert.Equal(WebSocketCloseStatus.NormalClosure, socket.CloseStatus);
    }

    [Fact]
    public async Task Over_HTTP2_a_WebSocket_of_a_foreign_page_is_refused_too()
    {
        using X509Certificate2 certificate = Issue();
        await using GatewayServer server = await GatewayServer.StartAsync(protocols: HttpProtocols.Http1AndHttp2, certificate: certificate);
        WebSocketException refused = await Assert.ThrowsAsync<WebSocketException>(() => ConnectAsync(server, "/v3/watch", certificate, "https://evil.example"));
        Assert.Contains("403", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("/v3/watch", Create, WebSocketCloseStatus.NormalClosure)]
    [InlineData("/v3/watch", Create, WebSocketCloseStatus.EndpointUnavailable)]
    [InlineData("/v3/lease/keepalive", "{\"ID\":1}", WebSocketCloseStatus.NormalClosure)]
    public async Task A_WebSocket_that_the_client_closes_is_answered_with_its_status(string path, string message, WebSocketCloseStatus status)
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        using ClientWebSocket socket = await ConnectAsync(server, path);
        await SendAsync(socket, message);
        await ReceiveAsync(socket);
        await socket.CloseAsync(status, null, CancellationToken.None).WaitAsync(GatewayServer.Deadline);
        Assert.Equal((WebSocketState.Closed, status), (socket.State, socket.CloseStatus));
    }

    /// <summary>Connects over TLS and HTTP/2 if the server has a certificate, else over HTTP/1.1.</summary>
    private static async Task<ClientWebSocket> ConnectAsync(GatewayServer server, string path, X509Certificate2? certificate = null, string? origin = null)
    {
        ClientWebSocket socket = new();
        socket.Options.HttpVersion = certificate is null ? HttpVersion.Version11 : HttpVersion.Version20;
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        if (origin is not null)
        {
            socket.Options.SetRequestHeader("Origin", origin);
        }

        SocketsHttpHandler handler = new();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => shown?.GetCertHashString() == certificate?.Thumbprint;
        string scheme = certificate is null ? "ws" : "wss";
        await socket.ConnectAsync(new Uri($"{scheme}://{server.Address.Authority}{path}"), new HttpMessageInvoker(handler), CancellationToken.None).WaitAsync(GatewayServer.Deadline);
        return socket;
    }

    private static Task SendAsync(ClientWebSocket socket, string text) =>
        socket.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);

    private static async Task<string> ReceiveAsync(ClientWebSocket socket)
    {
        byte[] buffer = new byte[8192];
        WebSocketReceiveResult frame = await socket.ReceiveAsync(buffer, CancellationToken.None).WaitAsync(GatewayServer.Deadline);
        return Encoding.UTF8.GetString(buffer, 0, frame.Count);
    }

    private static X509Certificate2 Issue()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new("CN=localhost", key, HashAlgorithmName.SHA256);
        return PemFiles.WithStoredKey(request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1)));
    }
}
