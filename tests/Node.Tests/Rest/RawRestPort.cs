using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Http2;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tls;
using WebEtcd.Shared.Secrets;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>
/// A complete member with users, and the REST API on a port with TLS. Its requests have only what the test gives them, while HttpClient
/// would add a length to every PUT.
/// </summary>
public sealed class RawRestPort : IAsyncLifetime
{
    private WebApplication _app = null!;
    private IPEndPoint _address = null!;

    internal AuthNode Node { get; private set; } = null!;

    internal CallContext Root { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Node = await TokenNode.StartAsync();
        Root = await Node.LoginAsync("root", "rpw");
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        ClientPortOptions options = new();
        builder.ListenOnClientPort([], options);
        builder.ListenOnTlsPort([new IPEndPoint(IPAddress.Loopback, 0)], options);
        TlsOptions generated = new() { Auto = true, SelfSignedYears = 1 };
        PortTls tls = new(generated, AuthorityKind.Clients, ["localhost"], TimeProvider.System, NullLogger.Instance);
        builder.Services.AddSingleton(new NodeTls(tls, null));
        builder.Services.AddGrpcApi().AddRestApiOf(Node);
        _app = builder.Build();
        _app.UseGrpcApi();
        _app.UseUndecodedPaths();
        _app.UseRestApi();
        await _app.StartAsync();
        _address = IPEndPoint.Parse(new Uri(_app.Urls.First()).Authority);
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        await Node.DisposeAsync();
    }

    /// <summary>Calls as root, unless the header is Authorization. Returns the body of the response, which must be small.</summary>
    /// <param name="call">The method, a space, and the target after <c>/api/v1/</c>.</param>
    /// <param name="header">A name, a colon and a value; null for none.</param>
    /// <param name="body">Null to send neither a length nor a body.</param>
    internal async Task<JsonElement> SendAsync(Framing framing, string call, string? header, byte[]? body)
    {
        string[] words = call.Split(' ');
        string path = "/api/v1/" + words[1];
        Dictionary<string, string> fields = new() { ["authorization"] = Root.Token! };
        if (header?.Split(':', 2) is [var name, var value])
        {
            fields[name.ToLowerInvariant()] = value.Trim();
        }

        if (body is not null && !framing.IsPipe)
        {
            fields["content-length"] = $"{body.Length}";
        }

        return framing.IsHttp2 ? await SendHttp2Async(words[0], path, fields, body) : await SendHttp1Async(words[0], path, fields, body);
    }

    /// <summary>Sends bytes as HTTP/1.1, and reads until the server closes the connection.</summary>
    internal async Task<string> ExchangeAsync(byte[] request)
    {
        using TcpClient client = new();
        await client.ConnectAsync(_address);
        await using SslStream stream = new(client.GetStream());
        SslClientAuthenticationOptions tls = FrameClient.CreateTlsOptions();
        tls.ApplicationProtocols = [SslApplicationProtocol.Http11];
        await stream.AuthenticateAsClientAsync(tls);
        await stream.WriteAsync(request);
        using StreamReader response = new(stream);
        return await response.ReadToEndAsync().Soon();
    }

    private async Task<JsonElement> SendHttp1Async(string method, string path, Dictionary<string, string> fields, byte[]? body)
    {
        if (body is not null && !fields.ContainsKey("content-length"))
        {
            fields["transfer-encoding"] = "chunked";
            byte[] chunk = body is [] ? [] : [.. Encoding.ASCII.GetBytes($"{body.Length:x}\r\n"), .. body, .. "\r\n"u8];
            body = [.. chunk, .. "0\r\n\r\n"u8];
        }

        string lines = string.Concat(fields.Select(static field => $"{field.Key}: {field.Value}\r\n"));
        string head = $"{method} {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{lines}\r\n";
        string response = await ExchangeAsync([.. Encoding.ASCII.GetBytes(head), .. body ?? []]);
        return JsonElement.Parse(response.Split("\r\n\r\n", 2)[1]);
    }

    private async Task<JsonElement> SendHttp2Async(string method, string path, Dictionary<string, string> fields, byte[]? body)
    {
        await using FrameClient client = await FrameClient.ConnectAsync(_address, isEncrypted: true);
        byte[] header =
        [
            .. FrameClient.Header((":method", method), (":scheme", "https"), (":path", path), (":authority", "localhost")),
            .. FrameClient.Header([.. fields.Select(static field => (field.Key, field.Value))]),
        ];
        await client.SendAsync(Http2FrameType.Headers, (byte)(Http2Flags.EndHeaders | (body is null ? Http2Flags.EndStream : 0)), 1, header);
        if (body is not null)
        {
            await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, 1, body);
        }

        return JsonElement.Parse((await client.ReceiveAsync(Http2FrameType.Data))!.Value.Payload);
    }
}

/// <param name="IsPipe">Whether a body is sent without its length.</param>
internal sealed record Framing(bool IsHttp2, bool IsPipe)
{
    public static Framing[] All { get; } = [new(false, false), new(false, true), new(true, false), new(true, true)];
}
