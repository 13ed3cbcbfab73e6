using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using WebEtcd.Cli;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Options;
using WebEtcd.Node.Spans;
using WebEtcd.Node.Tls;
using WebEtcd.Peers;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Secrets;
using WebEtcd.Testing;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Tls;

/// <summary>Both ports, outgoing peer connections, --follow and the commands trust the same certificates, in real handshakes.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class TrustTests : IDisposable
{
    private readonly CapturedLogs _logs = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public TrustTests() => _listener.Start();

    public static TheoryData<string> Cases => [.. TrustCase.Names];

    private string Log => string.Join('\n', _logs.Lines.Select(line => line.Text));

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_port_verifies_its_client(string name)
    {
        using TrustCase trust = new(name);
        PortTls port = Open(new TlsOptions { Auto = true, SelfSignedYears = 1, TrustedCaFile = trust.AuthorityFile });
        PortTls client = Open(new TlsOptions { Auto = true, CertFile = trust.CertificateFile, KeyFile = trust.KeyFile });
        await using SslStream outgoing = await ConnectAsync();
        await using SslStream incoming = new(new NetworkStream(await _listener.AcceptSocketAsync(), ownsSocket: true));
        Task<bool> connected = SucceedsAsync(outgoing.AuthenticateAsClientAsync(client.ForClient("127.0.0.1")));
        bool isAccepted = await SucceedsAsync(incoming.AuthenticateAsServerAsync(port.ForServer(null, comparesAddress: false)));
        await connected;
        trust.AssertOutcome(isAccepted, Log);
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_member_verifies_the_member_that_it_calls(string name)
    {
        using TrustCase trust = new(name);
        PortTls member = Open(new TlsOptions { Auto = true, SelfSignedYears = 1, TrustedCaFile = trust.AuthorityFile });
        Task<bool> served = trust.ServeAsync(_listener);
        bool isAccepted;
        await using (SslStream outgoing = await ConnectAsync())
        {
            isAccepted = await SucceedsAsync(outgoing.AuthenticateAsClientAsync(member.ForClient("127.0.0.1")));
        }

        await served.Soon();
        trust.AssertOutcome(isAccepted, Log);
    }

    [Fact]
    public async Task The_error_of_a_call_to_a_member_says_why_its_certificate_is_rejected()
    {
        using TrustCase trust = new(TrustCase.Names.First());
        PortTls member = Open(new TlsOptions { Auto = true, SelfSignedYears = 1, TrustedCaFile = trust.AuthorityFile });
        var streams = new TlsPeerStreams(member, listensWithTls: true);
        Task<bool> served = trust.ServeAsync(_listener);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(_listener.LocalEndpoint, TestContext.Current.CancellationToken);

        IOException error = await Assert.ThrowsAsync<PeerCertificateException>(() => Task.Run(() => streams.OpenClient(socket, new Uri("https://other.example:1"))));

        await served.Soon();
        const string Start = "its certificate is rejected: ";
        Assert.StartsWith(Start, error.Message, StringComparison.Ordinal);
        Assert.Contains($"the certificate of other.example is rejected: {error.Message[Start.Length..]}", Log, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Commands_and_follow_verify_their_server(string name)
    {
        using TrustCase trust = new(name);
        (bool isAccepted, Exception error) = await RequestAsync(trust, new ClientTls(trust.AuthorityFile).Read(), "127.0.0.1");
        trust.AssertOutcome(isAccepted, ErrorText.Of(error));
    }

    [Theory]
    [InlineData("the root")]
    [InlineData("the intermediate alone")]
    public async Task A_trusted_certificate_for_another_host_is_rejected(string name)
    {
        using TrustCase trust = new(name);
        (bool isAccepted, Exception error) = await RequestAsync(trust, new ClientTls(trust.AuthorityFile).Read(), "other.example");
        Assert.False(isAccepted);
        Assert.Contains("it is not for other.example", ErrorText.Of(error), StringComparison.Ordinal);
        string described = TlsHints.Describe(error, new Uri("https://other.example"));
        Assert.EndsWith("--tls-extra-names.", described, StringComparison.Ordinal);
    }

    /// <summary>Notifications and S3 have no file of authorities.</summary>
    [Fact]
    public async Task With_the_roots_of_the_system_nothing_is_downloaded()
    {
        using TrustCase trust = new("the root");
        (bool isAccepted, Exception error) = await RequestAsync(trust, tls: null, "127.0.0.1");
        Assert.Contains("the system does not trust it (PartialChain)", ErrorText.Of(error), StringComparison.Ordinal);
        Assert.False(isAccepted);
        trust.AssertNoDownload();
    }

    /// <summary>The root in the policy stands in for one of the system.</summary>
    [Theory]
    [InlineData("the root", false, true)]
    [InlineData("the root", true, true)]
    [InlineData("a certificate for mail with wider application policies", false, false)]
    [InlineData("a certificate for mail with wider application policies", true, false)]
    public async Task With_the_roots_of_the_system_the_key_usage_counts_too(string name, bool isStore, bool isAccepted)
    {
        using TrustCase trust = new(name);
        SslClientAuthenticationOptions tls = ServerTrust.CreateOptions(authorities: null);
        tls.CertificateChainPolicy = new ClientTls(trust.AuthorityFile).Read().CertificateChainPolicy;
        tls.RemoteCertificateValidationCallback = isStore ? S3Certificate.Verify : tls.RemoteCertificateValidationCallback;

        Assert.Equal(isAccepted, (await RequestAsync(trust, tls, "127.0.0.1")).IsAccepted);
    }

    [Theory]
    [InlineData("the root", true)]
    [InlineData("a certificate for mail with wider application policies", false)]
    public async Task The_key_usage_counts_for_a_collector_without_a_CA_file(string name, bool isAccepted)
    {
        using TrustCase trust = new(name);
        SslClientAuthenticationOptions tls = CollectorTls.Load(new CollectorFiles(null, null, null));
        tls.CertificateChainPolicy = new ClientTls(trust.AuthorityFile).Read().CertificateChainPolicy;

        Assert.Equal(isAccepted, (await RequestAsync(trust, tls, "127.0.0.1")).IsAccepted);
    }

    /// <summary>With its issuer in the file, .NET could fetch an OCSP response for the node's own certificate.</summary>
    [Fact]
    public async Task A_port_fetches_nothing_for_its_own_certificate()
    {
        using TrustCase trust = new("the root, and the intermediate is sent");
        PortTls port = Open(new TlsOptions { CertFile = trust.CertificateFile, KeyFile = trust.KeyFile });
        PortTls client = Open(new TlsOptions { Auto = true, SelfSignedYears = 1, TrustedCaFile = trust.AuthorityFile });
        await using SslStream outgoing = await ConnectAsync();
        await using SslStream incoming = new(new NetworkStream(await _listener.AcceptSocketAsync(), ownsSocket: true));
        Task<bool> served = SucceedsAsync(incoming.AuthenticateAsServerAsync(port.ForServer(null, comparesAddress: false)));
        bool isAccepted = await SucceedsAsync(outgoing.AuthenticateAsClientAsync(client.ForClient("127.0.0.1")));
        trust.AssertOutcome(isAccepted && await served, Log);
    }

    public void Dispose()
    {
        _listener.Dispose();
        _logs.Dispose();
    }

    private static async Task<bool> SucceedsAsync(Task handshake)
    {
        try
        {
            await handshake.Soon();
            return true;
        }
        catch (Exception error) when (error is AuthenticationException or IOException)
        {
            return false;
        }
    }

    private PortTls Open(TlsOptions options) => new(options, AuthorityKind.Clients, ["127.0.0.1"], TimeProvider.System, _logs);

    private async Task<SslStream> ConnectAsync()
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(_listener.LocalEndpoint);
        return new SslStream(new NetworkStream(socket, ownsSocket: true));
    }

    /// <summary>The request always fails, since the server sends no response.</summary>
    private async Task<(bool IsAccepted, Exception Error)> RequestAsync(TrustCase trust, SslClientAuthenticationOptions? tls, string host)
    {
        Task<bool> served = trust.ServeAsync(_listener);
        using HttpClient http = new(HttpHandlers.Create(tls)) { DefaultRequestHeaders = { Host = host } };
        using StringContent content = new("");
        Task<HttpResponseMessage> request = http.PostAsync($"https://{_listener.LocalEndpoint}/", content);
        bool isAccepted = await served.Soon();
        _listener.Stop();
        return (isAccepted, await Assert.ThrowsAsync<HttpRequestException>(() => request));
    }
}
