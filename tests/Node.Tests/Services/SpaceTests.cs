using Google.Protobuf;
using WebEtcd.Node.Services;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

/// <summary>Alarms, the quota warning and defragmentation, with and without authentication.</summary>
public sealed class SpaceTests
{
    private const int QuotaBytes = 100_000;

    [Fact]
    public async Task A_full_store_raises_the_alarm_with_authentication()
    {
        await using AuthNode node = await StartAsync();
        await node.EnableAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        EtcdException full = await Assert.ThrowsAsync<EtcdException>(async () =>
        {
            for (int i = 0; i <= 20; i++)
            {
                await PutAsync(node, i, 9_000, root);
            }
        });
        Assert.Equal(EtcdErrors.NoSpace, full.Error);
        await Patience.UntilAsync(() => node.Runtime.State.Machine.Alarms.Get(AlarmType.None).Count > 0);
        AlarmMember alarm = node.Runtime.State.Machine.Alarms.Get(AlarmType.None).Single();
        Assert.Equal((AlarmType.Nospace, node.Runtime.Identity.MemberId), (alarm.Alarm, alarm.MemberID));
        AlarmRequest disarm = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Nospace, MemberID = alarm.MemberID };
        Assert.Equal(EtcdErrors.UserEmpty, (await Assert.ThrowsAsync<EtcdException>(() => Upkeep(node).AlarmAsync(disarm, CallContext.None).AsTask())).Error);
        Assert.Single((await Upkeep(node).AlarmAsync(disarm, root)).Alarms);
        await Patience.UntilAsync(() => Told(node, ClusterEventKind.AlarmDisarmed).Count == 1);
        Assert.Equal($"Alarm NOSPACE of member {alarm.MemberID:x} was raised: writes that need space are refused", Assert.Single(Told(node, ClusterEventKind.AlarmRaised)).Text);
    }

    [Fact]
    public async Task The_leader_reports_an_alarm_without_a_member()
    {
        await using AuthNode node = await StartAsync();
        await Upkeep(node).AlarmAsync(new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt, MemberID = 0xabc }, CallContext.None);
        await Patience.UntilAsync(() => Told(node, ClusterEventKind.AlarmRaised).Count == 1);
        Assert.Equal(0xabcUL, Told(node, ClusterEventKind.AlarmRaised)[0].OtherMemberId);
    }

    [Theory]
    [InlineData(true, ClusterEventReason.Requested)]
    [InlineData(false, ClusterEventReason.ElectionTimeout)]
    public async Task A_single_member_campaigns_at_once_unless_configured_otherwise(bool advances, ClusterEventReason reason)
    {
        // A short election timeout could end before the first campaign is requested.
        string[] flags = advances
            ? ["--initial-election-tick-advance=true"]
            : ["--initial-election-tick-advance=false", "--heartbeat-interval=10", "--election-timeout=50"];
        await using AuthNode node = await AuthNode.StartAsync(flags);
        Assert.Equal(reason, Told(node, ClusterEventKind.CampaignStarted)[0].Reason);
    }

    [Fact]
    public async Task Proposals_of_the_node_are_allowed_with_authentication()
    {
        await using AuthNode node = await StartAsync();
        await node.EnableAsync();
        Proposer proposer = node.Get<Proposer>();
        var checkpoint = new LeaseCheckpointRequest { Checkpoints = { new LeaseCheckpoint { ID = 7, RemainingTTL = 3 } } };
        CallContext root = await node.LoginAsync("root", "rpw");
        await node.Leases.GrantAsync(new LeaseGrantRequest { ID = 7, TTL = 1000 }, root);
        await proposer.ProposeAsNodeAsync<LeaseCheckpointResponse>(new InternalRaftRequest { LeaseCheckpoint = checkpoint }, CancellationToken.None);
        Assert.Equal(3, node.Runtime.State.Machine.Leases.Records().Single().RemainingTtlSeconds);
        var corrupt = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = 5, Alarm = AlarmType.Corrupt };
        await proposer.ProposeAsNodeAsync<AlarmResponse>(new InternalRaftRequest { Alarm = corrupt }, CancellationToken.None);
        Assert.Equal(EtcdErrors.Corrupt, (await Assert.ThrowsAsync<EtcdException>(() => PutAsync(node, 1, 1, root))).Error);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_store_near_its_quota_warns_once_until_it_shrinks()
    {
        await using AuthNode node = await StartAsync();
        await PutAsync(node, 1, 76_000);
        Assert.Empty(Warnings(node));
        await PutAsync(node, 2, 5_000);
        await Patience.UntilAsync(() => Warnings(node).Count > 0); // said behind the answer
        ClusterEvent warning = Assert.Single(Warnings(node));
        Assert.Contains("81 % of its quota", warning.Text, StringComparison.Ordinal);
        await PutAsync(node, 3, 100);
        Assert.Single(Warnings(node));
        Assert.Empty(node.Runtime.State.Machine.Alarms.Get(AlarmType.None));

        await DeleteAsync(node, 2);
        await PutAsync(node, 4, 5_000);
        Assert.Single(Warnings(node)); // it was never clearly below

        await DeleteAsync(node, 1);
        await PutAsync(node, 5, 78_000);
        await Patience.UntilAsync(() => Warnings(node).Count == 2);
    }

    [Fact]
    public async Task Defragmentation_reports_the_freed_bytes()
    {
        await using AuthNode node = await StartAsync();
        await PutAsync(node, 1, 10_000);
        await Upkeep(node).DefragmentAsync(new DefragmentRequest(), CallContext.None);
        ClusterEvent done = Assert.Single(node.Runtime.Events.Ring.After(0), item => item.Kind == ClusterEventKind.Defragmented);
        Assert.Matches(@"^Defragmentation freed \S+\s\w+; the store now has \S+\s\w+, with [0-9.]+\s[KM]iB in use$", done.Text);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task For_a_page_the_revision_of_a_compaction_has_the_hash_that_revision_0_had(bool isFromPage)
    {
        await using AuthNode node = await StartAsync();
        CallContext call = new() { IsFromPage = isFromPage };
        await PutAsync(node, 1, 10);
        await PutAsync(node, 1, 20);
        await node.Keys.CompactAsync(new CompactionRequest { Revision = 3, Physical = true }, CallContext.None);
        HashKVResponse latest = await Upkeep(node).HashKvAsync(new HashKVRequest(), call);
        await PutAsync(node, 2, 10);

        HashKVResponse exact = await Upkeep(node).HashKvAsync(new HashKVRequest { Revision = latest.HashRevision }, call);
        Assert.Equal(isFromPage, exact.Hash == latest.Hash);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Defragmentation_deletes_the_values_that_a_compaction_has_left_behind_many_live_ones()
    {
        const int Keys = 80;
        await using AuthNode node = await AuthNode.StartAsync();
        for (int key = 1; key <= Keys; key++)
        {
            await PutAsync(node, key, 1_000_000);
        }

        await DeleteAsync(node, Keys);
        StatusResponse compacted = await Upkeep(node).StatusAsync(new StatusRequest(), CallContext.None);
        Assert.Equal(-1, node.Runtime.State.Machine.Kv.PurgedCompactRevision);

        await Upkeep(node).DefragmentAsync(new DefragmentRequest(), CallContext.None).AsTask().Soon();
        StatusResponse defragmented = await Upkeep(node).StatusAsync(new StatusRequest(), CallContext.None);
        Assert.Equal(node.Runtime.State.Machine.Kv.CompactedRevision, node.Runtime.State.Machine.Kv.PurgedCompactRevision);
        Assert.Equal(compacted.DbSizeInUse, defragmented.DbSizeInUse);
    }

    private static Task<AuthNode> StartAsync() => AuthNode.StartAsync($"--quota-backend-bytes={QuotaBytes}");

    private static IMaintenanceService Upkeep(AuthNode node) => node.Get<IMaintenanceService>();

    private static async Task PutAsync(AuthNode node, int key, int bytes, CallContext? caller = null) =>
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes($"key{key}"), Value = ByteString.CopyFrom(new byte[bytes]) }, caller ?? CallContext.None);

    /// <summary>Deletes a key and its history, then writes once to trigger the check of the quota.</summary>
    private static async Task DeleteAsync(AuthNode node, int key)
    {
        DeleteRangeResponse deleted = await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes($"key{key}") }, CallContext.None);
        await node.Keys.CompactAsync(new CompactionRequest { Revision = deleted.Header.Revision, Physical = true }, CallContext.None);
        await PutAsync(node, 0, 1);
    }

    private static List<ClusterEvent> Warnings(AuthNode node) => Told(node, ClusterEventKind.QuotaNearlyFull);

    private static List<ClusterEvent> Told(AuthNode node, ClusterEventKind kind) => [.. node.Runtime.Events.Ring.After(0).Where(item => item.Kind == kind)];
}
