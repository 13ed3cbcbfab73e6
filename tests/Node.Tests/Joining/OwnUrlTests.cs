using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Storage;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>A member with a derived peer URL starts when that URL is seen to reach it. Ports of the loopback address stand for machines.</summary>
public sealed class OwnUrlTests
{
    private const ulong Cluster = 77;

    private readonly Uri _first = FreeUrl();
    private readonly Uri _second = FreeUrl();
    private readonly Uri _closed = FreeUrl();

    [Theory]
    [InlineData(true, 0, 0, "Start")]
    [InlineData(false, 0, 0, "Wait")]
    [InlineData(false, Cluster, 2, "Wait")]
    [InlineData(false, 78, 1, "Wait")]
    [InlineData(true, Cluster, 2, "Start")]
    [InlineData(false, Cluster, 1, "Refuse")]
    [InlineData(true, Cluster, 1, "Refuse")]
    public void Only_proof_starts_or_refuses_a_member(bool isReached, ulong cluster, ulong answerer, string expected)
    {
        NodeIdentity[] answerers = answerer == 0 ? [] : [new NodeIdentity(cluster, answerer)];

        Assert.Equal(expected, OwnUrlRules.Decide(new NodeIdentity(Cluster, 1), isReached, answerers).ToString());
    }

    [Theory]
    [InlineData("127.0.1.1", "192.0.2.1", true)]
    [InlineData("127.0.0.1", "127.0.0.1", false)]
    [InlineData("192.0.2.2", "192.0.2.1", false)]
    public void A_loopback_address_proves_a_url_only_in_a_cluster_on_one_machine(string own, string other, bool isPrivate) =>
        Assert.Equal(isPrivate, OwnUrlRules.IsPrivateName([IPAddress.Parse(own)], [IPAddress.Parse(other)]));

    [Fact]
    public async Task A_member_that_reaches_itself_needs_no_other()
    {
        await using OwnUrlProbe probe = Open(1, listen: _first, own: _first, other: _closed);

        await WaitForStartAsync(probe);
    }

    [Fact]
    public async Task A_copied_name_waits_although_the_others_reach_its_machine()
    {
        // The third machine takes itself for member 1, and the others dial it as member 3.
        await using OwnUrlProbe misnamed = Open(1, listen: _first, own: _closed, other: _second);
        await using OwnUrlProbe other = Open(2, listen: _second, own: _closed, other: _first, otherId: 3);

        await other.StepAsync();
        (OwnUrlVerdict verdict, JoinReason? reason) = await misnamed.StepAsync();

        Assert.Equal(OwnUrlVerdict.Wait, verdict);
        Assert.Contains("correct --name", reason!.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Members_that_cannot_reach_their_own_urls_prove_them_to_each_other()
    {
        await using OwnUrlProbe first = Open(1, listen: _first, own: _closed, other: _second);
        await using OwnUrlProbe second = Open(2, listen: _second, own: _closed, other: _first);

        Assert.Equal(OwnUrlVerdict.Wait, (await first.StepAsync()).Verdict);
        await WaitForStartAsync(second);
    }

    [Fact]
    public async Task The_hello_of_a_running_member_is_proof()
    {
        await using OwnUrlProbe probe = Open(1, listen: _first, own: _closed, other: _closed);
        await using PeerTransport running = new(
            new PeerIdentity(Cluster, 2),
            new PeerTransportOptions(),
            new NonMemberHandler(null),
            new PlainPeerStreams(),
            TimeProvider.System,
            NullLogger.Instance);
        running.Start(PeerListener.Open([_second]));
        running.SetPeers([new PeerAddress(1, [_first])]);

        await WaitForStartAsync(probe);
    }

    private static Uri FreeUrl() => new($"http://127.0.0.1:{LoopbackPorts.Free()}");

    private static OwnUrlProbe Open(ulong id, Uri listen, Uri own, Uri other, ulong otherId = 0)
    {
        var member = new MemberOptions { Name = $"n{id}", ListenPeerUrls = [listen], InitialAdvertisePeerUrls = [own] };
        var start = new ClusterStart(new NodeIdentity(Cluster, id), [], [new PeerAddress(otherId > 0 ? otherId : 3 - id, [other])]);
        var probe = new OwnUrlProbe(member, start, new PlainPeerStreams(), TimeProvider.System);
        probe.Listen();
        return probe;
    }

    private static async Task WaitForStartAsync(OwnUrlProbe probe)
    {
        using var patience = new CancellationTokenSource(Patience.Long);
        while ((await probe.StepAsync()).Verdict != OwnUrlVerdict.Start)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), patience.Token);
        }
    }
}
