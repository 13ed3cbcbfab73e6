using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tls;
using WebEtcd.Peers;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Secrets;
using WebEtcd.Testing;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Tls;

/// <summary>Handshakes of nodes with --tls-secret-file.</summary>
public sealed class SecretPortTests : IDisposable
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UtcNow;
    private static readonly DateTimeOffset s_end = s_now.AddDays(1000);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-secret-");
    private readonly ClusterSecret _secret = ClusterSecret.Create(s_now, s_end);
    private readonly MadeCertificate _company = MadeCertificate.Create("company", null, new CertificateTraits { IsAuthority = true });
    private readonly List<IDisposable> _owned = [];

    [Fact]
    public async Task Members_accept_each_other_by_any_name()
    {
        Link link = await ConnectAsync(Start(_secret), Start(_secret), "behind-nat.example");
        Assert.True(await link.IsOpenAsync());
    }

    [Fact]
    public async Task Another_secret_is_refused_and_both_sides_log_why()
    {
        var other = ClusterSecret.Create(s_now, s_end);
        TestNode caller = Start(other), callee = Start(_secret);

        IOException error = await Assert.ThrowsAsync<PeerCertificateException>(() => ConnectAsync(caller, callee));

        Assert.Contains($"another secret file ({_secret.Id}) than this node's ({other.Id})", error.Message, StringComparison.Ordinal);
        Assert.Contains($"another secret file ({_secret.Id})", caller.Log, StringComparison.Ordinal);

        // The caller ends the handshake before it shows its certificate, so the other side learns the reason when it calls.
        await Assert.ThrowsAsync<PeerCertificateException>(() => ConnectAsync(callee, caller));
        Assert.Contains($"another secret file ({other.Id})", callee.Log, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("user", "peer", "it is a certificate for the client port, not a member's")]
    [InlineData("server", "peer", "it is a certificate for the client port, not a member's")]
    [InlineData("none", "peer", "it shows none")]
    [InlineData("company", "peer", "it does not come from --tls-secret-file; its issuer is CN=company")]
    [InlineData("forged member", "peer", "is rejected")]
    [InlineData("member", "peer", null)]
    [InlineData("member", "client", "it is a member's, not a user's")]
    [InlineData("server", "client", "it is not meant for clients")]
    [InlineData("company", "client", "it does not come from --tls-secret-file")]
    [InlineData("forged user", "client", "is rejected")]
    [InlineData("user", "client", null)]
    [InlineData("none", "client", null)]
    [InlineData("none", "client --client-cert-auth", "it shows none")]
    [InlineData("user", "client --client-cert-auth", null)]
    [InlineData("user", "client --trusted-ca-file=COMPANY", null)]
    [InlineData("company", "client --trusted-ca-file=COMPANY", null)]
    [InlineData("user", "client --cert-file=OWN --key-file=KEY", null)]
    [InlineData("user", "peer --peer-trusted-ca-file=PUBLIC", "not a member's")]
    [InlineData("user", "client --trusted-ca-file=PUBLIC", null)]
    [InlineData("respelled user", "peer --peer-trusted-ca-file=PUBLIC", "no trusted CA has issued it")]
    public async Task A_port_accepts_only_its_own_kind(string shown, string port, string? reason)
    {
        string[] words = port.Split(' ');
        TestNode node = Start(_secret, words[1..]);

        bool isAccepted = await AcceptsAsync(words[0] == "peer" ? node.Tls.Peer! : node.Tls.Client!, CertificateOf(shown));

        Assert.True(isAccepted == reason is null, node.Log);
        Assert.Contains(reason ?? "", node.Log, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("--peer-cert-file=OWN --peer-key-file=KEY --peer-trusted-ca-file=COMPANY", "+--peer-cert-file=OWN --peer-key-file=KEY --peer-trusted-ca-file=COMPANY")]
    [InlineData("+--peer-cert-file=OWN --peer-key-file=KEY --peer-trusted-ca-file=COMPANY --peer-cert-allowed-cn=own", "+--peer-trusted-ca-file=COMPANY")]
    [InlineData("+--peer-trusted-ca-file=COMPANY", "+")]
    [InlineData("--peer-auto-tls", "+--peer-auto-tls")]
    [InlineData("+--peer-auto-tls", "+")]
    public async Task Members_in_neighbouring_rounds_of_a_move_accept_each_other(string before, string after)
    {
        TestNode StartWith(string flags) => Start(flags[0] == '+' ? _secret : null, flags.TrimStart('+').Split(' ', StringSplitOptions.RemoveEmptyEntries));
        TestNode one = StartWith(before), other = StartWith(after);

        Assert.True(await (await ConnectAsync(one, other)).IsOpenAsync());
        Assert.True(await (await ConnectAsync(other, one)).IsOpenAsync());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_rotation_keeps_the_connections_of_members_and_closes_those_of_the_old_file()
    {
        TestNode one = Start(_secret), other = Start(_secret), removed = Start(_secret);
        Link kept = await ConnectAsync(one, other);
        Link[] ended = [await ConnectAsync(removed, one), await ConnectAsync(one, removed)];
        ClusterSecret trusting = _secret.After(RotationStep.Trust, s_now, s_end)!;
        ClusterSecret switched = trusting.After(RotationStep.Switch, s_now, s_end)!;

        foreach (ClusterSecret step in new[] { trusting, switched })
        {
            one.Give(step);
            other.Give(step);
        }

        using var patience = new CancellationTokenSource(Patience.Long);
        while ((one.Tls.ViewSecret().OldConnections, other.Tls.ViewSecret().OldConnections) != (ended.Length, 0))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), patience.Token);
        }

        Assert.True(await ended[0].IsOpenAsync());
        one.Give(switched.After(RotationStep.Finish, s_now, s_end)!);
        other.Give(switched.After(RotationStep.Finish, s_now, s_end)!);

        Assert.True(await kept.IsOpenAsync());
        await AwaitEndAsync(ended[0].Outgoing);
        await AwaitEndAsync(ended[1].Incoming);
        await Assert.ThrowsAsync<PeerCertificateException>(() => ConnectAsync(removed, one));
        await Assert.ThrowsAsync<PeerCertificateException>(() => ConnectAsync(one, removed));
        Assert.Contains("generation 1 of the secret file, which a rotation has ended", one.Log, StringComparison.Ordinal);
        Assert.Contains("generation 2 of the secret file, which this node lacks", removed.Log, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("user")]
    [InlineData("respelled user")]
    public async Task An_old_copy_of_the_public_file_does_not_keep_an_ended_generation(string shown)
    {
        TestNode node = Start(_secret, "--trusted-ca-file=PUBLIC", "--client-cert-auth");
        node.Give(Enum.GetValues<RotationStep>().Aggregate(_secret, (secret, step) => secret.After(step, s_now, s_end)!));

        Assert.False(await AcceptsAsync(node.Tls.Client!, CertificateOf(shown)));
        Assert.DoesNotContain(node.Tls.Certificates, watched => watched.Subject == _secret.Signing.Clients.Certificate.Subject);
    }

    [Fact]
    public void A_name_that_browsers_lack_is_a_finding_with_the_command()
    {
        string[] flags = ["--advertise-client-urls=https://n1:2379", "--tls-extra-names=192.0.2.9"];
        IEnumerable<Finding> FindingsWith(params string[] names) => new CertificateFindings(
            Start(_secret with { Notes = _secret.Notes with { BrowserNames = BrowserNames.Parse(names) } }, flags).Tls, TimeProvider.System).FindProblems();

        Assert.Empty(FindingsWith());
        Assert.Empty(FindingsWith("n1", "192.0.2.0/24"));
        Assert.Contains("tls browser 'n1,n2,192.0.2.9'", Assert.Single(FindingsWith("n1", "n2")).NextStep, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_check_that_fails_does_not_end_the_checks()
    {
        TestNode node = Start(_secret);
        X509Certificate2 user = CertificateOf("user")!.TargetCertificate;
        AuthorityName ended = _secret.Signing.Clients.Name with { Generation = 9 };
        for (int i = 0; i < 2; i++)
        {
            var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            void CloseAndFail()
            {
                closed.SetResult();
                throw new InvalidOperationException("planted");
            }

            node.Tls.Client!.Connections.Add(user, new Issuers(ended, ended), null, new ConnectionControl(CloseAndFail, () => false));
            await closed.Task.Soon();
        }

        Assert.Contains("could not be compared with the files", node.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_file_leaves_the_last_content_in_force()
    {
        TestNode one = Start(_secret), other = Start(_secret);
        Link link = await ConnectAsync(one, other);
        await File.WriteAllTextAsync(one.File, _secret.ToPem()[..900]);
        one.Tls.CheckConnections();

        Assert.True(await link.IsOpenAsync());
        Assert.True(await (await ConnectAsync(other, one)).IsOpenAsync());
        Assert.Contains("the previous content stays in use", one.Log, StringComparison.Ordinal);
    }

    [Fact]
    public void A_certificate_is_renewed_after_half_its_life_and_after_a_jump_of_the_clock()
    {
        var clock = new FakeTimeProvider(s_now);
        var file = new SecretFile(Write(_secret.ToPem()), new CapturedLogs());
        var issued = new IssuedCertificate(file, AuthorityKind.Clients, ["n1"], TimeSpan.FromHours(48), clock);
        X509Certificate2 last = issued.Current.TargetCertificate;
        foreach ((int hours, bool isRenewed) in new[] { (23, false), (1, true), (23, false), (5000, true), (-4000, true), (1, false) })
        {
            clock.AdjustTime(clock.GetUtcNow().AddHours(hours));
            X509Certificate2 current = issued.Current.TargetCertificate;
            Assert.Equal(isRenewed, current.SerialNumber != last.SerialNumber);
            Assert.InRange(clock.GetUtcNow(), new DateTimeOffset(current.NotBefore).AddHours(23), new DateTimeOffset(current.NotAfter).AddHours(-23));
            last = current;
        }
    }

    [Fact]
    public void A_certificate_names_the_hosts_of_the_URLs_and_the_extra_names()
    {
        TestNode node = Start(_secret, "--advertise-client-urls=https://n1.example:2379,https://[fd00::1]:2379", "--tls-extra-names=*.lb.example, 192.0.2.9");
        X509Certificate2 served = node.Tls.Client!.ForServer(null, comparesAddress: false).ServerCertificateContext!.TargetCertificate;

        string[] hosts = ["n1.example", "fd00::1", "a.lb.example", "192.0.2.9", "localhost", "127.0.0.1", "::1"];
        Assert.All(hosts, host => Assert.True(served.MatchesHostname(host), host));
        Assert.False(served.MatchesHostname("0.0.0.0"));
    }

    [Fact]
    public void A_wildcard_certificate_counts_for_the_name_by_which_the_member_was_called()
    {
        const string Host = "m2.members.test";
        var member = IPAddress.Parse("192.0.2.7");
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("*.members.test");
        using ECDsa key = Authority.CreateKey();
        var request = new CertificateRequest("CN=m2", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        var signer = X509SignatureGenerator.CreateForECDsa((ECDsa)_company.Key);
        using X509Certificate2 wildcard = request.Create(_company.Certificate.SubjectName, signer, s_now.AddDays(-1), s_now.AddDays(1), [1]);
        var validator = new CertificateValidator(new TlsOptions { TrustedCaFile = Write(_company.Pem) }, new CapturedLogs())
        {
            ReverseLookup = _ => ["192-0-2-7.clients.test"],
            Lookup = host => host == Host ? [member] : [],
        };

        Assert.NotNull(validator.FindClientProblem(wildcard, null, member));
        Assert.Null(validator.FindServerProblem(wildcard, null, Host));
        Assert.Null(validator.FindClientProblem(wildcard, null, member));
        Assert.NotNull(validator.FindClientProblem(wildcard, null, IPAddress.Parse("192.0.2.8")));
    }

    public void Dispose()
    {
        _owned.ForEach(one => one.Dispose());
        _directory.Delete(recursive: true);
    }

    private SslStreamCertificateContext? CertificateOf(string kind)
    {
        ECDsa key = Authority.CreateKey();
        SecretGeneration real = _secret.Signing;
        if (kind == "company")
        {
            var made = MadeCertificate.Create("root", _company, new CertificateTraits());
            return PemFiles.ParseWithKey(made.Pem, made.KeyPem);
        }

        X509Certificate2? certificate = kind switch
        {
            "user" => real.Clients.IssueForUser(key, "root", s_now, s_end),
            "server" => real.Clients.IssueForNode(key, ["n1"], s_now, s_end),
            "member" => real.Members.IssueForNode(key, ["n1"], s_now, s_end),
            "respelled user" => Respell(real.Clients.IssueForUser(key, "root", s_now, s_end), real.Clients),
            "forged user" => (real.Clients with { Key = key }).IssueForUser(key, "root", s_now, s_end),
            "forged member" => (real.Members with { Key = key }).IssueForNode(key, ["n1"], s_now, s_end),
            _ => null,
        };
        return certificate is null ? null : PemFiles.CreateContext(certificate.CopyWithPrivateKey(key), []);
    }

    /// <summary>Signs a certificate again, with its issuer in capitals. By RFC 5280 that is the same name.</summary>
    private static X509Certificate2 Respell(X509Certificate2 certificate, Authority authority)
    {
        var request = new CertificateRequest(certificate.SubjectName, certificate.PublicKey, HashAlgorithmName.SHA256);
        var issuer = new X500DistinguishedName(certificate.Issuer.ToUpperInvariant());
        return request.Create(issuer, X509SignatureGenerator.CreateForECDsa(authority.Key), s_now.AddDays(-1), s_end, [1]);
    }

    private async Task<bool> AcceptsAsync(PortTls port, SslStreamCertificateContext? certificate)
    {
        TcpListener listener = Listen();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        await using var outgoing = new SslStream(client.GetStream());
        await using var incoming = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
        Task connecting = outgoing.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ClientCertificateContext = certificate,
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
            AllowTlsResume = false,
        });
        Exception? refusal = await Record.ExceptionAsync(() => incoming.AuthenticateAsServerAsync(port.ForServer(null, comparesAddress: false)).Soon());
        await Task.WhenAny(connecting);
        Assert.True(refusal is null or AuthenticationException, refusal?.ToString());
        return refusal is null;
    }

    /// <exception cref="IOException">A side has refused the other one.</exception>
    private async Task<Link> ConnectAsync(TestNode caller, TestNode callee, string host = "127.0.0.1")
    {
        TcpListener listener = Listen();
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        _owned.Add(socket);
        await socket.ConnectAsync(listener.LocalEndpoint);
        Socket accepted = await listener.AcceptSocketAsync();
        _owned.Add(accepted);
        Task<Stream> outgoing = Task.Run(() => caller.Streams.OpenClient(socket, new Uri($"https://{host}:2380")));
        Task<Stream> incoming = Task.Run(() => callee.Streams.OpenServer(accepted));
        await Task.WhenAll(outgoing, incoming).ContinueWith(_ => { }, TaskScheduler.Default).Soon();
        _ = AnswerRepeatedHandshakesAsync(listener, callee);
        return new Link(await outgoing, await incoming);
    }

    private static async Task AwaitEndAsync(Stream stream)
    {
        Exception? error = await Record.ExceptionAsync(() => stream.ReadExactlyAsync(new byte[1]).AsTask().Soon());
        Assert.IsType<IOException>(error, exactMatch: false);
    }

    private static async Task AnswerRepeatedHandshakesAsync(TcpListener listener, TestNode callee)
    {
        while (true)
        {
            using Socket socket = await listener.AcceptSocketAsync();
            await Task.WhenAny(Task.Run(() => callee.Streams.OpenServer(socket).ReadByte()));
        }
    }

    private TcpListener Listen()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _owned.Add(listener);
        return listener;
    }

    /// <param name="flags">COMPANY, OWN, KEY and PUBLIC stand for files.</param>
    private TestNode Start(ClusterSecret? secret, params string[] flags)
    {
        var own = MadeCertificate.Create("own", _company, new CertificateTraits());
        string file = secret is null ? "" : Write(secret.ToPem());
        IEnumerable<string> arguments = flags.Select(flag => flag.Split('=') switch
        {
            [var name, "COMPANY"] => $"{name}={Write(_company.Pem)}",
            [var name, "OWN"] => $"{name}={Write(own.Pem)}",
            [var name, "KEY"] => $"{name}={Write(own.KeyPem)}",
            [var name, "PUBLIC"] => $"{name}={Write(_secret.PublicPem)}",
            _ => flag,
        });
        NodeOptionsResult parsed = NodeOptionsParser.Parse(
            [$"--tls-secret-file={file}", "--listen-peer-urls=https://127.0.0.1:2380", .. arguments], new Dictionary<string, string?>());
        Assert.Empty(parsed.Errors);
        var logs = new CapturedLogs();
        ILoggerFactory loggers = LoggerFactory.Create(builder => builder.AddProvider(logs));
        var tls = NodeTls.Open(parsed.Options!, TimeProvider.System, loggers);
        _owned.AddRange([tls, loggers]);
        return new TestNode(tls, file, logs);
    }

    private string Write(string text)
    {
        string path = Path.Combine(_directory.FullName, Guid.NewGuid().ToString("N"));
        File.WriteAllText(path, text);
        return path;
    }

    private sealed record TestNode(NodeTls Tls, string File, CapturedLogs Logs)
    {
        public TlsPeerStreams Streams => new(Tls.Peer!, listensWithTls: true);

        public string Log => string.Join('\n', Logs.Lines.Select(line => line.Text));

        public void Give(ClusterSecret secret)
        {
            System.IO.File.WriteAllText(File, secret.ToPem());
            Tls.CheckConnections();
        }
    }

    private sealed record Link(Stream Outgoing, Stream Incoming)
    {
        public async Task<bool> IsOpenAsync()
        {
            await Outgoing.WriteAsync("x"u8.ToArray());
            return await Incoming.ReadAsync(new byte[1]).AsTask().Soon() == 1;
        }
    }
}
