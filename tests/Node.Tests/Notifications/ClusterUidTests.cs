using WebEtcd.Node.Notifications;
using WebEtcd.Node.Services;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Membership;
using WebEtcd.Shared.Protos.Tables;

namespace WebEtcd.Node.Tests.Notifications;

public sealed class ClusterUidTests
{
    /// <summary>Nothing is sent, because these members run no background jobs.</summary>
    private const string Receiver = "--notify-url=http://127.0.0.1:1/hook";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clusters_with_the_same_flags_have_different_UIDs()
    {
        await using AuthNode one = await AuthNode.StartAsync(Receiver, "--cluster-name=production");
        await using AuthNode other = await AuthNode.StartAsync(Receiver, "--cluster-name=production");
        Assert.Equal(one.Runtime.Headers.ClusterId, other.Runtime.Headers.ClusterId);
        Assert.NotEqual(await StoreAsync(one), await StoreAsync(other));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_last_proposed_UID_counts_and_only_a_forced_start_replaces_it()
    {
        AuthNode node = await AuthNode.StartAsync(Receiver);
        try
        {
            string first = node.Get<ClusterUidKeeper>().Current;
            Assert.Equal(first, await StoreAsync(node));

            // As from a member that has been removed since. An announcement without a UID changes nothing.
            foreach (ulong uid in new ulong[] { 0xc1, 0 })
            {
                var announcement = new ClusterMemberAttrSetRequest { MemberID = node.Runtime.Headers.MemberId, ClusterUid = uid };
                await node.Get<Proposer>().ProposeAsNodeAsync<EmptyResponse>(new() { ClusterMemberAttrSet = announcement }, Cancellation);
            }

            Assert.Equal(0xc1ul, StateTables.Parser.ParseFrom(node.Runtime.State.Machine.DescribeTables()).ClusterUid);
            node = await node.RestartAsync(Receiver);
            Assert.Equal("00000000000000c1", await StoreAsync(node));

            node = await node.RestartAsync("--force-new-cluster");
            string forced = await StoreAsync(node);
            Assert.DoesNotContain(forced, new[] { first, "00000000000000c1" });
            node = await node.RestartAsync(Receiver);
            Assert.Equal(forced, await StoreAsync(node));
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    private static async Task<string> StoreAsync(AuthNode node)
    {
        ClusterUidKeeper keeper = node.Get<ClusterUidKeeper>();
        await keeper.StoreAsync(Cancellation);
        return keeper.Current;
    }
}
