using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Testing.Tls;

public enum Closing
{
    /// <summary>It accepts no client certificate, and no client without one.</summary>
    RefusesCertificate,

    /// <summary>It ends each connection before it has shown its own certificate.</summary>
    BeforeHandshake,

    /// <summary>It begins an answer, reads the request, and is killed.</summary>
    AfterAnswer,
}

/// <summary>A TLS port on loopback that ends each connection. It also has the files for a client.</summary>
public sealed class ClosingPort : IAsyncDisposable
{
    private static readonly byte[] s_http2Settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];

    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("webetcd-closing-");
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly X509Certificate2 _certificate;
    private readonly Closing _closing;
    private readonly SslProtocols _protocol;
    private readonly Task _accepting;

    public ClosingPort(Closing closing, SslProtocols protocol)
    {
        (_closing, _protocol) = (closing, protocol);
        var authority = MadeCertificate.Create("authority", issuer: null, new CertificateTraits { IsAuthority = true });
        var server = MadeCertificate.Create("server", authority, new CertificateTraits());
        var client = MadeCertificate.Create("client", authority, new CertificateTraits());
        File.WriteAllText(AuthorityFile, authority.Pem);
        File.WriteAllText(CertificateFile, client.Pem);
        File.WriteAllText(KeyFile, client.KeyPem);

        // Windows cannot use a key that is only in memory.
        using var inMemory = X509Certificate2.CreateFromPem(server.Pem, server.KeyPem);
        _certificate = X509CertificateLoader.LoadPkcs12(inMemory.Export(X509ContentType.Pkcs12), password: null);
        _listener.Start();
        Url = $"https://{_listener.LocalEndpoint}";
        _accepting = AcceptAsync();
    }

    public string Url { get; }

    public string AuthorityFile => Path.Combine(_files.FullName, "authority.pem");

    public string CertificateFile => Path.Combine(_files.FullName, "client.pem");

    public string KeyFile => Path.Combine(_files.FullName, "client.key");

    /// <summary>Each kind of closing, with each version of TLS, for a client with and without a certificate.</summary>
    public static IEnumerable<(Closing Closing, SslProtocols Protocol, bool HasCertificate)> Cases =>
        from closing in Enum.GetValues<Closing>()
#pragma warning disable CA5398 // The two versions refuse a certificate at different times.
        from protocol in new[] { SslProtocols.Tls12, SslProtocols.Tls13 }
#pragma warning restore CA5398
        from hasCertificate in (bool[])[true, false]
        select (closing, protocol, hasCertificate);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _stop.Dispose();
        _certificate.Dispose();
        _files.Delete(recursive: true);
    }

    private async Task AcceptAsync()
    {
        List<Task> connections = [];
        try
        {
            while (true)
            {
                connections.Add(ServeAsync(await _listener.AcceptSocketAsync(_stop.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        await using var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        if (_closing == Closing.BeforeHandshake)
        {
            return;
        }

        try
        {
            var options = new SslServerAuthenticationOptions
            {
                ServerCertificate = _certificate,
                EnabledSslProtocols = _protocol,
                ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
                ClientCertificateRequired = true,
                RemoteCertificateValidationCallback = (_, _, _, _) => _closing == Closing.AfterAnswer,
            };
            await stream.AuthenticateAsServerAsync(options, _stop.Token);
            bool isHttp2 = stream.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2;
            await AnswerAsync(stream, isHttp2);

            // A reset could overtake the answer, so the connection ends in order.
            socket.Shutdown(SocketShutdown.Send);
            await stream.CopyToAsync(Stream.Null, _stop.Token);
        }
        catch (Exception error) when (error is AuthenticationException or IOException or SocketException or OperationCanceledException)
        {
            // The connection ends either way.
        }
    }

    private async Task AnswerAsync(SslStream stream, bool isHttp2)
    {
        await stream.ReadAtLeastAsync(new byte[4096], minimumBytes: 1, cancellationToken: _stop.Token);
        await stream.WriteAsync(isHttp2 ? s_http2Settings : "HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{"u8.ToArray(), _stop.Token);
    }
}
