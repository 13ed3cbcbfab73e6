using System.Net;
using System.Net.Sockets;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>A test of TLS flags. Its node also has a client URL without TLS, at which the test waits for it and adds a member.</summary>
public abstract class TlsFlagTest : FlagTest
{
    private readonly TcpListener _otherMember = new(IPAddress.Loopback, 0);

    private protected TlsFlagTest()
    {
        Authority = new TestAuthority(Files.Root);
        Stranger = new TestAuthority(Files.Root, "stranger");
        Own = Authority.Issue("own");
    }

    private protected TestAuthority Authority { get; }

    /// <summary>A CA that no node trusts.</summary>
    private protected TestAuthority Stranger { get; }

    /// <summary>A certificate for the node.</summary>
    private protected TestCertificate Own { get; }

    private protected int ClientPort { get; } = LoopbackPorts.Free();

    private protected int MetricsPort { get; } = LoopbackPorts.Free();

    /// <summary>The places that the flags of the client port govern.</summary>
    private protected TlsPlace[] ClientPlaces =>
    [
        TlsPlace.OfPort("the client port", ClientPort, Probes.IsServedHttpAsync),
        TlsPlace.OfPort("the metrics port", MetricsPort, Probes.IsServedHttpAsync),
    ];

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _otherMember.Dispose();
        Authority.Dispose();
        Stranger.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static TlsPlace PeerPortOf(ClusterMember node) => TlsPlace.OfPort("the peer port", node.Ports.Peer, Probes.IsGreetedAsync);

    private protected Task<ClusterMember> StartWithClientTlsAsync(params string[] flags) => StartAsync(forClients: true, forPeers: false, flags);

    private protected Task<ClusterMember> StartWithPeerTlsAsync(params string[] flags) => StartAsync(forClients: false, forPeers: true, flags);

    private protected Task<ClusterMember> StartWithTlsAsync(params string[] flags) => StartAsync(forClients: true, forPeers: true, flags);

    /// <summary>Adds a learner whose peer port belongs to the test.</summary>
    private protected async Task<TlsPlace> AddOtherMemberAsync(ClusterMember node)
    {
        _otherMember.Start();
        Assert.Equal(2, (await node.Client.MemberAddLearnerAsync($"https://{_otherMember.LocalEndpoint}")).Value.Members.Count);
        return TlsPlace.OfListener("the connection to another member", _otherMember);
    }

    private async Task<ClusterMember> StartAsync(bool forClients, bool forPeers, string[] flags)
    {
        ServerCluster cluster = Prepare(size: 1, flags);
        ClusterMember node = cluster.Members[0];
        if (forClients)
        {
            node.OwnFlags =
            [
                $"--listen-client-urls={node.Ports.ClientUrl},https://127.0.0.1:{ClientPort}",
                $"--listen-metrics-urls=https://127.0.0.1:{MetricsPort}",
            ];
        }

        if (forPeers)
        {
            node.ListenPeerUrl = node.AdvertisedPeerUrl = $"https://127.0.0.1:{node.Ports.Peer}";
        }

        cluster.Launch(node);
        await node.WaitHealthyAsync();
        return node;
    }
}
