using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Lease;
using WebEtcd.Storage;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Services;

public sealed class LeaseListingTests
{
    [Fact]
    public async Task A_search_tells_nothing_about_keys_that_the_caller_may_not_read()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        foreach ((long lease, string key) in new[] { (1L, "/app/a"), (2L, "/secret/b") })
        {
            await node.Leases.GrantAsync(new LeaseGrantRequest { ID = lease, TTL = 600 }, root);
            Assert.Null(await node.PutAsync(key, root, lease));
        }

        CallContext alice = await node.LoginAsync("alice", "apw");
        Assert.Equal([1], (await node.Leases.ListAsync(Search("/app/"), alice)).Ids);
        Assert.Equal([2], (await node.Leases.ListAsync(Search("/secret/"), root)).Ids);
        foreach (LeaseQuery query in new[] { Search("/secret/"), Search("/none/"), Search("/"), Search(""), Search("/app/") with { IdPrefix = "2" } })
        {
            Assert.Equal(EtcdErrors.PermissionDenied, await TokenNode.ErrorOfAsync(node.Leases.ListAsync(query, alice)));
        }

        static LeaseQuery Search(string prefix) => new(null, 9) { KeyPrefix = AuthNode.Bytes(prefix) };
    }

    [Theory]
    [InlineData("leads", LeaseSort.Soonest, "2 1")]
    [InlineData("has stepped down", LeaseSort.Id, "1 2")]
    [InlineData("has an earlier release", LeaseSort.Id, "1 2")]
    public async Task A_follower_gets_the_order_from_the_leader_or_says_that_it_has_none(string leader, LeaseSort sort, string ids)
    {
        (Lessor ofLeader, Lessor ofFollower) = (TestState.CreateLessor(1), TestState.CreateLessor(1));
        if (leader == "leads")
        {
            ofLeader.Promote(extendMs: 0, nowMs: 0);
        }

        foreach (Lessor lessor in new[] { ofLeader, ofFollower })
        {
            Assert.Null(lessor.Grant(1, 60, nowMs: 50_000, out _));
            Assert.Null(lessor.Grant(2, 90, nowMs: 0, out _));
        }

        await using var links = new FakeLinks
        {
            Answer = (_, _, request) => leader == "has an earlier release"
                ? throw new EtcdException(StatusCode.Unimplemented, "unknown method")
                : LeaseListing.Answer(ofLeader, request),
        };
        var calls = new LeaderCalls(links, TestParts.State(leaderId: 2), new MonotonicClock(TimeProvider.System), new NodeIdentity(5, 1));
        var query = new LeaseQuery(null, 9) { Sort = LeaseSort.Soonest };
        LeasePage page = await LeaseListing.ListAsync(ofFollower, calls, query, new Foundation.SteppedTime(), TestContext.Current.CancellationToken);
        Assert.Equal((sort, ids), (page.Sort, string.Join(' ', page.Ids)));
    }
}
