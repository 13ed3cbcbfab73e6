using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Values;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>Finds out whether a node serves a connection. A handshake alone does not say that: a certificate is rejected only after it.</summary>
internal static class Probes
{
    public static async Task<Stream> ConnectAsync(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        var address = new IPEndPoint(IPAddress.Loopback, port);
        await socket.ConnectAsync(address);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Sends the hello of a member of another cluster, which a peer port answers with a refusal.</summary>
    public static Task<bool> IsGreetedAsync(Stream stream)
    {
        // Kind, version and channel; the IDs of cluster, sender and receiver; no release and no URLs.
        byte[] hello = [1, 1, 0, 2, .. Enumerable.Repeat<byte>(1, 3 * sizeof(ulong)), 0, 0, 0];
        byte[] header = new byte[2 * sizeof(uint)];
        BinaryPrimitives.WriteInt32LittleEndian(header, hello.Length);
        uint checksum = Crc32C.Compute(hello, Crc32C.Compute(header.AsSpan(0, sizeof(uint))));
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(sizeof(uint)), checksum);
        return IsAnsweredAsync(stream, [.. "WEBETCD\0"u8, .. header, .. hello]);
    }

    public static Task<bool> IsServedHttpAsync(Stream stream) => IsAnsweredAsync(stream, [.. "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n"u8]);

    /// <summary>Returns false if the other side closes the connection without a byte.</summary>
    public static async Task<bool> HasDataAsync(Stream stream) => await stream.ReadAsync(new byte[1]).AsTask().WaitAsync(Eventually.Deadline) > 0;

    private static async Task<bool> IsAnsweredAsync(Stream stream, byte[] request)
    {
        await stream.WriteAsync(request);
        return await HasDataAsync(stream);
    }
}

/// <summary>What the test's side brings to a handshake. It accepts any certificate of the node.</summary>
/// <param name="Suite">The only cipher suite; null for the usual ones.</param>
internal sealed record TlsOffer(TestCertificate? Certificate = null, SslProtocols Version = SslProtocols.None, TlsCipherSuite? Suite = null)
{
    public SslClientAuthenticationOptions ForClient() => new()
    {
        TargetHost = "localhost",
        ClientCertificateContext = LoadCertificate(),
        EnabledSslProtocols = Version,
        CipherSuitesPolicy = CreateSuitePolicy(),
        RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        AllowTlsResume = false,
    };

    public SslServerAuthenticationOptions ForServer() => new()
    {
        ServerCertificateContext = LoadCertificate(),
        ClientCertificateRequired = true,
        EnabledSslProtocols = Version,
        CipherSuitesPolicy = CreateSuitePolicy(),
        RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        AllowTlsResume = false,
    };

    private CipherSuitesPolicy? CreateSuitePolicy() => Suite is { } suite && OperatingSystem.IsLinux() ? new CipherSuitesPolicy([suite]) : null;

    private SslStreamCertificateContext? LoadCertificate() => Certificate is null
        ? null
        : SslStreamCertificateContext.Create(X509Certificate2.CreateFromPemFile(Certificate.CertFile, Certificate.KeyFile), null, offline: true);
}

/// <summary>A place at which a node makes handshakes: one of its ports, or its connections to another member.</summary>
/// <param name="handshake">Makes a handshake, and returns its stream.</param>
/// <param name="isUsed">Whether the node then uses the connection.</param>
internal sealed class TlsPlace(string name, Func<TlsOffer, Task<SslStream>> handshake, Func<Stream, Task<bool>> isUsed)
{
    public static TlsPlace OfPort(string name, int port, Func<Stream, Task<bool>> isServed) => new(
        name,
        async offer => await AuthenticateAsync(await Probes.ConnectAsync(port), stream => stream.AuthenticateAsClientAsync(offer.ForClient())),
        isServed);

    /// <summary>The test is the member that the node dials again and again.</summary>
    public static TlsPlace OfListener(string name, TcpListener listener) => new(
        name,
        async offer =>
        {
            Socket socket = await listener.AcceptSocketAsync().WaitAsync(Eventually.Deadline);
            return await AuthenticateAsync(new NetworkStream(socket, ownsSocket: true), stream => stream.AuthenticateAsServerAsync(offer.ForServer()));
        },
        Probes.HasDataAsync);

    /// <summary>Returns the node's certificate. Repeats the handshake, since a node on a busy machine can give one up.</summary>
    public Task<X509Certificate2> AssertAcceptsAsync(TlsOffer offer) => Eventually.GetAsync($"{name} accepts {offer}", () => TryAsync(offer));

    public async Task AssertRefusesAsync(TlsOffer offer)
    {
        using X509Certificate2? shown = await TryAsync(offer);
        Assert.True(shown is null, $"{name} accepts {offer}");
    }

    private static async Task<SslStream> AuthenticateAsync(Stream connection, Func<SslStream, Task> authenticate)
    {
        var stream = new SslStream(connection);
        try
        {
            await authenticate(stream).WaitAsync(Eventually.Deadline);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private async Task<X509Certificate2?> TryAsync(TlsOffer offer)
    {
        try
        {
            await using SslStream stream = await handshake(offer);
            return await isUsed(stream) ? X509CertificateLoader.LoadCertificate(stream.RemoteCertificate!.GetRawCertData()) : null;
        }
        catch (Exception error) when (error is AuthenticationException or IOException)
        {
            return null;
        }
    }
}
