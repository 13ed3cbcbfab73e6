using System.Net;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.SystemTests.Tls;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The TLS flags of the peer port, and of the connections to other members.</summary>
public sealed class PeerTlsFlagTests : TlsFlagTest
{
    private static readonly IPAddress OtherAddress = IPAddress.Parse("127.0.0.2");

    private string[] OwnFiles => [$"--peer-cert-file={Own.CertFile}", $"--peer-key-file={Own.KeyFile}", $"--peer-trusted-ca-file={Authority.File}"];

    [Fact]
    public async Task Both_directions_show_the_certificate_and_accept_only_unrevoked_ones_of_the_CA_for_their_address()
    {
        TestCertificate revoked = Authority.Issue("revoked");
        ClusterMember node = await StartWithPeerTlsAsync([.. OwnFiles, $"--peer-crl-file={Authority.Revoke("crl.pem", revoked)}"]);

        await PeerPortOf(node).AssertRefusesAsync(new TlsOffer());
        foreach (TlsPlace place in (TlsPlace[])[PeerPortOf(node), await AddOtherMemberAsync(node)])
        {
            using X509Certificate2 shown = await place.AssertAcceptsAsync(new TlsOffer(Authority.IssueForAddress("member", IPAddress.Loopback)));
            Assert.Equal("CN=own", shown.Subject);
            await place.AssertRefusesAsync(new TlsOffer(Stranger.Issue("foreign")));
            await place.AssertRefusesAsync(new TlsOffer(revoked));
            await place.AssertRefusesAsync(new TlsOffer(Authority.IssueForAddress("elsewhere", OtherAddress)));
        }
    }

    [Fact]
    public async Task The_port_can_accept_a_certificate_for_another_address()
    {
        ClusterMember node = await StartWithPeerTlsAsync([.. OwnFiles, "--peer-skip-client-san-verification"]);

        await PeerPortOf(node).AssertAcceptsAsync(new TlsOffer(Authority.IssueForAddress("elsewhere", OtherAddress)));
    }

    [Fact]
    public async Task A_list_of_names_replaces_the_comparison_with_the_address()
    {
        ClusterMember node = await StartWithPeerTlsAsync([.. OwnFiles, "--peer-cert-allowed-cn=elsewhere"]);

        await PeerPortOf(node).AssertAcceptsAsync(new TlsOffer(Authority.IssueForAddress("elsewhere", OtherAddress)));
    }

    [Theory]
    [InlineData("--peer-cert-allowed-cn=listed")]
    [InlineData("--peer-cert-allowed-hostname=listed.test")]
    public async Task The_port_accepts_only_listed_names(string flag)
    {
        TlsPlace port = PeerPortOf(await StartWithPeerTlsAsync([.. OwnFiles, flag]));

        await port.AssertAcceptsAsync(new TlsOffer(Authority.Issue("listed", hostName: "listed.test")));
        await port.AssertRefusesAsync(new TlsOffer(Authority.Issue("other", hostName: "other.test")));
    }

    [Fact]
    public async Task Connections_to_other_members_show_a_certificate_of_their_own()
    {
        TestCertificate outgoing = Authority.Issue("outgoing");
        ClusterMember node = await StartWithPeerTlsAsync(
            [.. OwnFiles, $"--peer-client-cert-file={outgoing.CertFile}", $"--peer-client-key-file={outgoing.KeyFile}"]);
        var offer = new TlsOffer(Authority.Issue("member"));

        using X509Certificate2 atPort = await PeerPortOf(node).AssertAcceptsAsync(offer);
        using X509Certificate2 atOther = await (await AddOtherMemberAsync(node)).AssertAcceptsAsync(offer);

        Assert.Equal(("CN=own", "CN=outgoing"), (atPort.Subject, atOther.Subject));
    }

    /// <summary>One CA signs all certificates. Each further member is added as a learner, and promoted.</summary>
    [Fact]
    public async Task A_cluster_grows_to_three_members_with_the_certificates_and_flags_of_kubeadm()
    {
        ServerCluster cluster = Prepare(size: 0);
        using var authority = new KubeadmAuthority(Files.Root);
        TlsOffer apiServer = new(authority.IssueForClient("kube-apiserver-etcd-client"));
        ClusterMember first = AddPlace(cluster);
        await LaunchAsKubeadmAsync(cluster, authority, first, "new");
        using var client = new EtcdClient(ClientUrlOf(first), apiServer.ForClient());
        for (int size = 2; size <= 3; size++)
        {
            ClusterMember added = AddPlace(cluster);

            // A request can time out and still take effect, so the list of members decides.
            async Task<Member?> FindAsync() =>
                (await client.MemberListAsync()).Response?.Members.SingleOrDefault(member => member.PeerURLs.Contains(added.AdvertisedPeerUrl));
            Member learner = await Eventually.GetAsync($"{added.Name} as a learner", async () =>
            {
                await client.MemberAddLearnerAsync(added.AdvertisedPeerUrl);
                return await FindAsync();
            });
            await LaunchAsKubeadmAsync(cluster, authority, added, "existing");
            await Eventually.TrueAsync($"{added.Name} as a voter", async () =>
            {
                await client.MemberPromoteAsync(learner.ID);
                return await FindAsync() is { IsLearner: false };
            });
        }

        await Eventually.TrueAsync("a put", async () => (await client.PutAsync(Requests.Put("/registry/a", "value"), Deadline)).IsOk);
        await first.KillAsync();

        foreach (ClusterMember member in cluster.Running)
        {
            using var atMember = new EtcdClient(ClientUrlOf(member), apiServer.ForClient());
            RangeResponse range = await Eventually.GetAsync(
                $"a read at {member.Name}", async () => (await atMember.RangeAsync(Requests.Get("/registry/a"), Deadline)).Response);
            Assert.Equal("value", Assert.Single(range.Kvs).Value.ToStringUtf8());
            await PeerPortOf(member).AssertRefusesAsync(new TlsOffer(Stranger.Issue("foreign")));
        }
    }

    private static string ClientUrlOf(ClusterMember member) => $"https://127.0.0.1:{member.Ports.Client}";

    private static ClusterMember AddPlace(ServerCluster cluster)
    {
        ClusterMember member = cluster.AddPlace($"n{cluster.Members.Count + 1}");
        member.ListenPeerUrl = member.AdvertisedPeerUrl = $"https://127.0.0.1:{member.Ports.Peer}";
        return member;
    }

    private static async Task LaunchAsKubeadmAsync(ServerCluster cluster, KubeadmAuthority authority, ClusterMember member, string state)
    {
        TestCertificate server = authority.IssueForMember(member.Name, "server");
        TestCertificate peer = authority.IssueForMember(member.Name, "peer");
        string probes = $"http://127.0.0.1:{LoopbackPorts.Free()}";
        string[] flags =
        [
            $"--listen-client-urls={ClientUrlOf(member)}", $"--advertise-client-urls={ClientUrlOf(member)}", $"--listen-metrics-urls={probes}",
            $"--cert-file={server.CertFile}", $"--key-file={server.KeyFile}", $"--trusted-ca-file={authority.File}", "--client-cert-auth=true",
            $"--peer-cert-file={peer.CertFile}", $"--peer-key-file={peer.KeyFile}", $"--peer-trusted-ca-file={authority.File}",
            "--peer-client-cert-auth=true", "--snapshot-count=10000", "--watch-progress-notify-interval=5s",
            "--feature-gates=InitialCorruptCheck=true",
        ];
        member.Launch(cluster.InitialCluster, state, flags);
        await Eventually.TrueAsync($"{member.Name} is alive", async () => (await member.AwaitAnswerAsync($"{probes}/livez")).IsOk);
    }
}
