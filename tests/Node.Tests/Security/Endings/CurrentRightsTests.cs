using WebEtcd.Node.Services;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Security.Endings;

/// <summary>The check of current rights on a member that has lost its leader. That member still commits, so a missing check shows.</summary>
public sealed class CurrentRightsTests
{
    public static TheoryData<string> Changes => ["role", "limit", "member", "named token", "own password"];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Changes))]
    public async Task A_page_changes_nothing_without_a_leader(string change)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        var page = new CallContext { Token = (await node.LoginAsync("root", "rpw")).Token, IsFromPage = true, AcceptsLocalState = true };

        node.LoseLeader();
        Assert.Equal(EtcdErrors.NoLeader, await ChangeAsync(node, change, page));
        node.RegainLeader();
        Assert.Null(await ChangeAsync(node, change, page));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("role")]
    [InlineData("limit")]
    [InlineData("member")]
    public async Task Without_authentication_a_page_proposes_without_a_leader(string change)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        node.LoseLeader();
        Assert.Null(await ChangeAsync(node, change, new CallContext { IsFromPage = true, AcceptsLocalState = true }));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Refusals_that_need_no_quorum_keep_their_errors()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = await node.LoginAsync("alice", "apw");
        IClusterService cluster = node.Get<IClusterService>();

        // A change of members is refused after a wait, which MemberChangeCheckTests lets run out.
        Assert.Equal(EtcdErrors.PermissionDenied, await ChangeAsync(node, "member", alice));
        Assert.Equal(EtcdErrors.MemberBadUrls, await TokenNode.ErrorOfAsync(cluster.MemberAddAsync(new(), root)));
        Assert.Equal(EtcdErrors.MemberNotFound, await TokenNode.ErrorOfAsync(cluster.MemberRemoveAsync(new() { ID = 1 }, root)));
        Assert.Equal(EtcdErrors.MemberNotFound, await TokenNode.ErrorOfAsync(cluster.MemberPromoteAsync(new() { ID = 1 }, root)));
        var update = new MemberUpdateRequest { ID = 1, PeerURLs = { EndingClusters.NewPeerUrl() } };
        Assert.Equal(EtcdErrors.MemberNotFound, await TokenNode.ErrorOfAsync(cluster.MemberUpdateAsync(update, root)));

        // From now on, each wait for the leader fails with this error.
        node.Runtime.Consensus.Reads.Close(EtcdErrors.Timeout);
        Assert.Equal(EtcdErrors.Timeout, await ChangeAsync(node, "role", root));
        Assert.Equal(EtcdErrors.Timeout, await ChangeAsync(node, "member", root));
        Assert.Equal(EtcdErrors.PermissionDenied, await ChangeAsync(node, "role", alice));

        // Keys, alarms and the node's own proposals gain no wait.
        Assert.Null(await node.PutAsync("k", root));
        await node.Get<IMaintenanceService>().AlarmAsync(new() { Action = AlarmRequest.Types.AlarmAction.Deactivate }, root);
        var own = new InternalRaftRequest { AuthRoleAdd = new() { Name = "own" } };
        await node.Get<Proposer>().ProposeAsNodeAsync<AuthRoleAddResponse>(own, CancellationToken.None);

        node.Runtime.Consensus.State.IsDiverged = true;
        Assert.Equal(EtcdErrors.Corrupt, await ChangeAsync(node, "role", root));
    }

    private static Task<EtcdError?> ChangeAsync(AuthNode node, string change, CallContext caller) => change switch
    {
        "role" => TokenNode.ErrorOfAsync(node.Auth.RoleAddAsync(new() { Name = "new" }, caller)),
        "limit" => TokenNode.ErrorOfAsync(node.Get<ILimitService>().SetAsync(EndingClusters.Limit, caller)),
        "member" => TokenNode.ErrorOfAsync(
            node.Get<IClusterService>().MemberAddAsync(new() { PeerURLs = { EndingClusters.NewPeerUrl() }, IsLearner = true }, caller)),
        "named token" => TokenNode.ErrorOfAsync(node.Credentials().CreateTokenAsync(new NewToken("ci"), caller)),
        _ => TokenNode.ErrorOfAsync(node.Credentials().ChangeOwnPasswordAsync(new PasswordChange("rpw", "new"), caller)),
    };
}
