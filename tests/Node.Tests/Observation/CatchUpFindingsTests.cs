using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Security.EmptyNodes;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Observation;

public sealed class CatchUpFindingsTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_member_that_its_cluster_does_not_reach_gets_a_warning_after_the_time_for_a_start()
    {
        await using EmptyNodeLab lab = await EmptyNodeLab.StartAsync();
        ListeningNode[] nodes = await Task.WhenAll(lab.StartAsync(EmptyKind.Founder), lab.StartAsync(EmptyKind.Added));
        await Patience.UntilAsync(() => nodes[0].Get<IClusterObserver>().Current.Members.Any(member => member.Raft.LeaderId != 0));

        foreach (ListeningNode node in nodes)
        {
            ManualTime time = new();
            CatchUpFindings source = ActivatorUtilities.CreateInstance<CatchUpFindings>(node.Services, time);
            time.Advance(CatchUpFindings.StartupTime - TimeSpan.FromMilliseconds(1));
            Assert.Equal(FindingLevel.Advice, Assert.Single(source.FindProblems()).Level);
            time.Advance(TimeSpan.FromMilliseconds(1));
            Assert.Equal(FindingLevel.Warning, Assert.Single(source.FindProblems()).Level);

            Finding shown = Assert.Single(FindingsOf(node));
            string peerUrl = node.Get<Node.Options.MemberOptions>().InitialAdvertisePeerUrls[0].OriginalString;
            Assert.EndsWith($"reach {peerUrl}.", shown.NextStep, StringComparison.Ordinal);
        }

        lab.Release();
        await Patience.UntilAsync(() => !nodes.SelectMany(FindingsOf).Any());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_first_founder_gets_only_advice_however_long_it_waits()
    {
        string other = EmptyNodeLab.UrlOf(WebEtcd.Testing.Network.LoopbackPorts.Free());
        await using var node = Security.AuthNode.Launch(
            Directory.CreateTempSubdirectory("webetcd-first-").FullName, ["--name=n1", $"--initial-cluster=n1=http://localhost:2380,n2={other}"]);
        await Patience.UntilAsync(() => node.Runtime.State.Machine.Membership.Members.Count == 2);
        ManualTime time = new();
        CatchUpFindings source = ActivatorUtilities.CreateInstance<CatchUpFindings>(node.Get<IServiceProvider>(), time);

        time.Advance(TimeSpan.FromDays(1));

        Assert.Equal(FindingLevel.Advice, Assert.Single(source.FindProblems()).Level);
    }

    private static IEnumerable<Finding> FindingsOf(ListeningNode node) => ClusterFindings
        .Of(node.Get<IClusterObserver>().Current, node.Get<IFindingSource>())
        .Where(finding => finding.Code == FindingCodes.MemberWithoutState);
}
