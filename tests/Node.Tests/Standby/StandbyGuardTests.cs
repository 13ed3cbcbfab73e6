using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>An assembled standby that has never reached its source, so its log does not say yet that it is one.</summary>
public sealed class StandbyGuardTests
{
    private readonly string _follow = $"--follow=http://127.0.0.1:{LoopbackPorts.Free()}";

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task It_refuses_writes_without_a_log_entry_and_shows_no_empty_store()
    {
        await using AuthNode node = await AuthNode.StartAsync(_follow);
        string source = node.Get<IFollowSource>().Name;
        ulong index = node.Runtime.State.Machine.AppliedIndex;

        // The services refuse all calls before the first copy, so this write goes past them.
        var put = new InternalRaftRequest { Put = new PutRequest { Key = AuthNode.Bytes("k") } };
        EtcdError? refusal = await RpcMatrixTests.ErrorOfAsync(() => node.Get<Proposer>().ProposeAsync<PutResponse>(put, CallContext.None).AsTask());

        Assert.Equal(EtcdErrors.FollowsAnotherCluster(source), refusal);
        Assert.Equal(EtcdErrors.StillCopying(source), await RpcMatrixTests.ErrorOfAsync(() => ReadAsync(node)));
        Assert.Equal(index, node.Runtime.State.Machine.AppliedIndex);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Reads_need_the_source_but_health_and_downloads_only_if_writes_are_forwarded(bool forwardsWrites)
    {
        await using AuthNode node = await AuthNode.StartAsync(_follow, $"--follow-forward-writes={forwardsWrites}");
        node.Get<AnnouncementWait>().MarkAnnounced();
        await BeginFollowingAsync(node, evidence: "");
        KeyReadBarrier reads = node.Get<KeyReadBarrier>();

        EtcdError?[] errors = await Task.WhenAll(
            RpcMatrixTests.ErrorOfAsync(() => reads.WaitAsync(new CallContext { IsFromPage = true }).AsTask()),
            RpcMatrixTests.ErrorOfAsync(() => node.Get<INodeHealth>().LinearizableReadAsync(CancellationToken.None).AsTask()));

        Assert.All(errors, error => Assert.Equal(forwardsWrites ? StatusCode.Unavailable : null, error?.Code));
        EtcdError? refusal = await RpcMatrixTests.ErrorOfAsync(() => ReadAsync(node));
        Assert.Equal(StatusCode.Unavailable, refusal?.Code);
        Assert.Contains("A serializable read", refusal!.Message, StringComparison.Ordinal);
        await node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("k"), Serializable = true }, CallContext.None);
        await reads.WaitAsync(new CallContext { AcceptsLocalState = true });
        await reads.WaitAsync(new CallContext { IsReplication = true }.WithoutLocalState());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("", false)]
    [InlineData("its revision has fallen", true)]
    public async Task It_forwards_no_write_to_a_source_with_another_history(string evidence, bool isRefused)
    {
        await using AuthNode node = await AuthNode.StartAsync(_follow, "--follow-forward-writes");
        await BeginFollowingAsync(node, evidence);

        // A write that is forwarded fails too, because nothing listens at the source's address.
        EtcdError? error = await node.PutAsync("k", CallContext.None);

        Assert.NotNull(error);
        Assert.Equal(isRefused, error.Message.Contains("has a different history", StringComparison.Ordinal));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_cluster_that_had_keys_before_it_got_the_flag_keeps_its_serializable_reads_and_backups()
    {
        AuthNode first = await AuthNode.StartAsync();
        await first.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("k") }, CallContext.None);

        await using AuthNode node = await first.RestartAsync(_follow);

        Assert.Single((await node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("k"), Serializable = true }, CallContext.None)).Kvs);
        Assert.NotEmpty(await node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), CallContext.None).ToListAsync());
        Assert.Contains("has not begun to replicate", (await RpcMatrixTests.ErrorOfAsync(() => ReadAsync(node)))?.Message, StringComparison.Ordinal);
    }

    private static async Task BeginFollowingAsync(AuthNode node, string evidence)
    {
        var tables = new FollowTables { Phase = FollowTables.Types.Phase.Following, OtherHistory = evidence };
        var change = new InternalRaftRequest { Follow = new FollowRequest { Phase = new PhaseChange { New = tables } } };
        await node.Get<Proposer>().ProposeAsNodeAsync<FollowResponse>(change, CancellationToken.None);
    }

    private static Task<RangeResponse> ReadAsync(AuthNode node) =>
        node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("k") }, CallContext.None).AsTask();
}
