using System.Net;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tls;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Secrets;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>The call of --join between processes whose peer ports demand certificates. The certificates name node.example and 127.0.0.1.</summary>
public sealed class JoinTlsTests : IDisposable
{
    private static readonly PeerTransportOptions s_transport = new() { Release = "test", DialTimeout = Patience.Long, SilenceLimit = Patience.Long };

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-join-tls-");
    private readonly MadeCertificate _authority = MadeCertificate.Create("members", null, new CertificateTraits { IsAuthority = true });
    private readonly MadeCertificate _stranger = MadeCertificate.Create("strangers", null, new CertificateTraits { IsAuthority = true });

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("", "https://node.example")]
    [InlineData("caller of another authority", "https://node.example")]
    [InlineData("callee of another authority", "https://node.example")]
    [InlineData("name that the certificate lacks", "https://all.example")]
    [InlineData("caller without TLS", "http://node.example")]
    public async Task A_standing_passes_only_between_accepted_certificates(string fault, string host)
    {
        int port = LoopbackPorts.Free();
        var own = new JoinStanding { Name = "n1" };
        int calls = 0;
        var handler = new NonMemberHandler(_ =>
        {
            Interlocked.Increment(ref calls);
            return new JoinStanding { Name = "n2" }.ToByteArray();
        });
        TlsPeerStreams calleeStreams = StreamsOf("callee", fault == "callee of another authority" ? _stranger : _authority);
        await using var callee = new PeerTransport(default, s_transport, handler, calleeStreams, TimeProvider.System, NullLogger.Instance);
        callee.Start(PeerListener.Open([new Uri($"https://127.0.0.1:{port}")]));
        TlsPeerStreams callerStreams = StreamsOf("caller", fault == "caller of another authority" ? _stranger : _authority);
        var network = new JoinNetwork(new PeerClient(s_transport, callerStreams));

        Task<JoinStanding> asking = network.AskAsync(new Uri($"{host}:{port}"), IPAddress.Loopback, own, TestContext.Current.CancellationToken);

        if (fault.Length == 0)
        {
            Assert.Equal("n2", (await asking).Name);
            return;
        }

        // Any other code would count as the answer of a member without --join.
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<EtcdException>(() => asking)).Error.Code);
        Assert.Equal(0, calls);
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private TlsPeerStreams StreamsOf(string name, MadeCertificate issuer)
    {
        var certificate = MadeCertificate.Create(name, issuer, new CertificateTraits());
        var options = new TlsOptions
        {
            CertFile = Write($"{name}.pem", certificate.Pem),
            KeyFile = Write($"{name}.key", certificate.KeyPem),
            TrustedCaFile = Write($"{name}-trusts.pem", _authority.Pem),
            ClientCertAuth = true,
        };
        return new TlsPeerStreams(new PortTls(options, AuthorityKind.Members, [], TimeProvider.System, NullLogger.Instance), listensWithTls: true);
    }

    private string Write(string name, string text)
    {
        string path = Path.Combine(_directory.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}
