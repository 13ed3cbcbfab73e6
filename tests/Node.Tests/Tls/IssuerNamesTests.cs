using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tls;
using WebEtcd.Shared.Secrets;
using WebEtcd.Testing;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Tls;

/// <summary>The authorities that a port names when it asks for a certificate.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class IssuerNamesTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-issuers-");
    private readonly ClusterSecret _secret = ClusterSecret.Create(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1000));
    private readonly MadeCertificate _company = CreateAuthority("company");

    public IssuerNamesTests()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows can name only the authorities of a system store.");
        WriteOwn(_company);
        Write("ca", _company.Pem + CreateAuthority("partner").Pem + CreateAuthority("partner").Pem);
        Write("secret", _secret.ToPem());
        Write("public", _secret.PublicPem + _company.Pem);
    }

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData(false, "trusted-ca-file=ca", "company partner")]
    [InlineData(false, "trusted-ca-file=ca tls-secret-file=secret", "company partner clients")]
    [InlineData(false, "trusted-ca-file=public tls-secret-file=secret", "company clients")]
    [InlineData(false, "tls-secret-file=secret", "clients")]
    [InlineData(true, "peer-trusted-ca-file=ca", "company partner")]
    [InlineData(true, "peer-trusted-ca-file=ca tls-secret-file=secret", "company partner members")]
    public async Task A_port_names_each_authority_that_it_trusts_once(bool isPeer, string files, string expected)
    {
        using NodeTls tls = Open(files);

        Handshake handshake = await ShakeAsync(isPeer ? tls.Peer! : tls.Client!);

        IEnumerable<string> subjects = expected.Split(' ').Select(name => name switch
        {
            "clients" => _secret.Signing.Clients.Certificate.Subject,
            "members" => _secret.Signing.Members.Certificate.Subject,
            _ => $"CN={name}",
        });
        Assert.Equal(subjects, handshake.Issuers);
    }

    [Theory]
    [InlineData(0, 128)]
    [InlineData(1, 0)]
    public async Task Names_beyond_8_KiB_are_all_left_out(int furtherBytes, int expected)
    {
        // A common name of 49 letters takes 64 bytes in the handshake.
        MadeCertificate[] many = [.. Enumerable.Range(0, 128).Select(i => CreateAuthority($"{i}".PadLeft(49 + (i == 0 ? furtherBytes : 0), 'a')))];
        Write("ca", string.Concat(many.Select(one => one.Pem)));
        using NodeTls tls = Open("trusted-ca-file=ca");

        Assert.Equal(expected, (await ShakeAsync(tls.Client!)).Issuers.Length);
    }

    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(false, true, 2)]
    [InlineData(true, false, 2)]
    public async Task A_trusted_client_certificate_of_another_issuer_turns_the_names_off(bool isAuthority, bool isSelfSigned, int expected)
    {
        var traits = new CertificateTraits { IsAuthority = isAuthority };
        Write("ca", _company.Pem + MadeCertificate.Create("listed", isSelfSigned ? null : CreateAuthority("other"), traits).Pem);
        using NodeTls tls = Open("trusted-ca-file=ca");

        Assert.Equal(expected, (await ShakeAsync(tls.Client!)).Issuers.Length);
    }

    [Fact]
    public async Task Replaced_files_are_used_at_the_next_handshake()
    {
        using NodeTls tls = Open("trusted-ca-file=ca");
        await ShakeAsync(tls.Client!);

        Write("ca", CreateAuthority("successor").Pem);
        Assert.Equal(["CN=successor"], (await ShakeAsync(tls.Client!)).Issuers);

        WriteOwn(CreateAuthority("renewed"));
        Assert.Equal("CN=renewed", (await ShakeAsync(tls.Client!)).OwnIssuer);
    }

    /// <summary>Clients that trust only the old root need the certificate with which it has signed the new one.</summary>
    [Fact]
    public async Task The_port_still_sends_a_cross_signed_authority_that_it_trusts_as_a_root()
    {
        var request = new CertificateRequest(_company.Certificate.SubjectName, _company.Certificate.PublicKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        MadeCertificate oldRoot = CreateAuthority("old root");
        var signer = X509SignatureGenerator.CreateForECDsa((ECDsa)oldRoot.Key);
        using X509Certificate2 crossSigned = request.Create(
            oldRoot.Certificate.SubjectName, signer, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1), [1]);
        WriteOwn(_company, crossSigned.ExportCertificatePem());
        using NodeTls tls = Open("trusted-ca-file=ca");

        Assert.Contains(crossSigned.Thumbprint, (await ShakeAsync(tls.Client!)).Sent);
    }

    private static MadeCertificate CreateAuthority(string name) => MadeCertificate.Create(name, null, new CertificateTraits { IsAuthority = true });

    private static async Task<Handshake> ShakeAsync(PortTls port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        await using var outgoing = new SslStream(client.GetStream());
        await using var incoming = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
        Handshake seen = new([], "", []);
        Task connecting = outgoing.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            LocalCertificateSelectionCallback = (_, _, _, _, issuers) =>
            {
                seen = seen with { Issuers = issuers };
                return null!;
            },
            RemoteCertificateValidationCallback = (_, shown, chain, _) =>
            {
                seen = seen with { OwnIssuer = shown!.Issuer, Sent = [.. chain!.ChainPolicy.ExtraStore.Select(one => one.Thumbprint)] };
                return seen.OwnIssuer.Length > 0;
            },
            AllowTlsResume = false,
        });

        // Most ports reject this client, which shows no certificate.
        Task accepting = incoming.AuthenticateAsServerAsync(port.ForServer(null, comparesAddress: false));
        await Task.WhenAny(Task.WhenAll(connecting, accepting)).Soon();
        Assert.NotEmpty(seen.OwnIssuer);
        return seen;
    }

    private NodeTls Open(string files)
    {
        string peer = files.Contains("secret", StringComparison.Ordinal) ? "" : "peer-cert-file=own peer-key-file=key ";
        string[] flags = $"cert-file=own key-file=key {peer}{files}".Split(' ');
        string[] arguments =
        [
            "--listen-client-urls=https://127.0.0.1:2379",
            "--advertise-client-urls=https://127.0.0.1:2379",
            "--listen-peer-urls=https://127.0.0.1:2380",
            .. flags.Select(flag => flag.Split('=')).Select(flag => $"--{flag[0]}={Path.Combine(_directory.FullName, flag[1])}"),
        ];
        NodeOptionsResult parsed = NodeOptionsParser.Parse(arguments, new Dictionary<string, string?>());
        Assert.Empty(parsed.Errors);
        return NodeTls.Open(parsed.Options!, TimeProvider.System, NullLoggerFactory.Instance);
    }

    private void WriteOwn(MadeCertificate issuer, string intermediates = "")
    {
        var own = MadeCertificate.Create("own", issuer, new CertificateTraits());
        Write("own", own.Pem + intermediates);
        Write("key", own.KeyPem);
    }

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_directory.FullName, name), text);

    /// <param name="Sent">The thumbprints of the certificates that the port has sent.</param>
    private sealed record Handshake(string[] Issuers, string OwnIssuer, string[] Sent);
}
