using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using static WebEtcd.Node.Tests.Security.TokenNode;

namespace WebEtcd.Node.Tests.Security;

/// <summary>What a token with a folder or a read-only mark may do, even if its user is root.</summary>
public sealed class TokenLimitTests
{
    private static readonly EtcdError Denied = EtcdErrors.PermissionDenied;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("alice")]
    [InlineData("root")]
    public async Task A_folder_ends_at_its_slash(string user)
    {
        await using AuthNode node = await StartAsync();
        CallContext caller = (await node.CreateTokenAsync(user, "/app/prod")).Caller();
        Assert.Null(await node.PutAsync("/app/prod/a", caller));
        Assert.Null(await node.GetAsync("/app/prod/", caller, "/app/prod0"));

        ulong index = node.Runtime.State.Machine.AppliedIndex;
        foreach (string key in new[] { "/app/prod", "/app/production", "/app/prod0", "/other/a", "\0" })
        {
            Assert.Equal((key, Denied, Denied), (key, await node.PutAsync(key, caller), await node.GetAsync(key, caller)));
        }

        foreach ((string key, string end) in new[] { ("/app/prod/", "\0"), ("/app/prod/", "/app/prod00"), ("/app/prod", "/app/prod0"), ("\0", "\0") })
        {
            var deletion = new DeleteRangeRequest { Key = AuthNode.Bytes(key), RangeEnd = AuthNode.Bytes(end) };
            Assert.Equal(Denied, await node.GetAsync(key, caller, end));
            Assert.Equal(Denied, await ErrorOfAsync(node.Keys.DeleteRangeAsync(deletion, caller)));
        }

        // An earlier release would carry out these requests if they were in the log.
        Assert.Equal(index, node.Runtime.State.Machine.AppliedIndex);
    }

    [Fact]
    public async Task A_token_never_allows_more_than_its_user_may_do_now()
    {
        await using AuthNode node = await StartAsync();
        CallContext elsewhere = (await node.CreateTokenAsync("alice", "/secret/", name: "elsewhere")).Caller();
        CallContext all = (await node.CreateTokenAsync("alice")).Caller();
        Assert.Equal(Denied, await node.GetAsync("/secret/a", elsewhere));
        Assert.Equal(Denied, await node.PutAsync("/secret/a", all));
        Assert.Null(await node.PutAsync("/app/a", all));
        await node.Auth.UserRevokeRoleAsync(new AuthUserRevokeRoleRequest { Name = "alice", Role = "alice" }, await node.LoginAsync("root", "rpw"));
        Assert.Equal(Denied, await node.PutAsync("/app/a", all));
    }

    [Fact]
    public async Task A_read_only_token_changes_no_key_and_no_lease()
    {
        await using AuthNode node = await StartAsync();
        await node.Leases.GrantAsync(new LeaseGrantRequest { ID = 7, TTL = 600 }, await node.LoginAsync("root", "rpw"));
        CallContext caller = (await node.CreateTokenAsync("root", isReadOnly: true)).Caller();
        var write = new TxnRequest { Failure = { new RequestOp { RequestPut = new PutRequest { Key = AuthNode.Bytes("k") } } } };

        Assert.Null(await node.GetAsync("\0", caller, "\0"));
        Assert.Equal(Denied, await node.PutAsync("k", caller));
        Assert.Equal(Denied, await ErrorOfAsync(node.Keys.TxnAsync(write, caller)));
        Assert.Equal(Denied, await ErrorOfAsync(node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 60 }, caller)));
        Assert.Equal(Denied, await ErrorOfAsync(node.Leases.KeepAliveAsync(new LeaseKeepAliveRequest { ID = 7 }, caller)));
        Assert.Equal(Denied, await ErrorOfAsync(node.Leases.RevokeAsync(new LeaseRevokeRequest { ID = 7 }, caller)));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("/app/", false)]
    [InlineData("", true)]
    public async Task A_limited_token_of_root_administers_nothing(string folder, bool isReadOnly)
    {
        await using AuthNode node = await StartAsync();
        CreatedToken token = await node.CreateTokenAsync("root", folder, isReadOnly);
        CallContext caller = token.Caller();
        ICredentialService credentials = node.Credentials();
        Func<Task>[] calls =
        [
            () => node.AddUserAsync("bob", "bpw", caller),
            async () => await node.Auth.UserGetAsync(new AuthUserGetRequest { Name = "root" }, caller),
            async () => await node.Auth.UserChangePasswordAsync(new AuthUserChangePasswordRequest { Name = "root", Password = "x" }, caller),
            async () => await node.Auth.DisableAsync(new AuthDisableRequest(), caller),
            async () => await credentials.ListTokensAsync(caller),
            async () => await credentials.CreateTokenAsync(new NewToken("wider"), caller),
            async () => await credentials.RevokeTokenAsync(new TokenRevocation(token.Token.Id), caller),
            async () => await credentials.ChangeOwnPasswordAsync(new PasswordChange("rpw", "x"), caller),
            async () => await node.Keys.CompactAsync(new CompactionRequest { Revision = 1 }, caller),
            async () => await node.Get<IClusterService>().MemberRemoveAsync(new MemberRemoveRequest { ID = 1 }, caller),
            async () => await node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), caller).FirstAsync(),
            async () => await node.Get<INodeSettingsService>().ReadAsync(caller),
        ];
        foreach (Func<Task> call in calls)
        {
            Assert.EndsWith("permission denied", (await RpcMatrixTests.ErrorOfAsync(call))?.Message, StringComparison.Ordinal);
        }

        Assert.False(await node.Get<ICallerService>().IsRootAsync(caller));
        await node.AddUserAsync("bob", "bpw", (await node.CreateTokenAsync("root", name: "unlimited")).Caller());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Leases_locks_watches_and_pages_show_nothing_outside_the_folder()
    {
        await using AuthNode node = await StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        await node.Leases.GrantAsync(new LeaseGrantRequest { ID = 7, TTL = 600 }, root);
        await node.PutAsync("/other/7", root, lease: 7);
        await node.PutAsync("/app/a", root);
        CallContext caller = (await node.CreateTokenAsync("root", "/app/")).Caller();

        Assert.Equal(Denied, await ErrorOfAsync(node.Leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = 7, Keys = true }, caller)));
        Assert.Equal(Denied, await ErrorOfAsync(node.Leases.ListAsync(new LeaseQuery(null, 1), caller)));
        Assert.Equal(Denied, await ErrorOfAsync(node.Leases.LeasesAsync(new LeaseLeasesRequest(), caller)));
        Assert.Equal(Denied, await ErrorOfAsync(node.Leases.RevokeAsync(new LeaseRevokeRequest { ID = 7 }, caller)));
        Assert.Equal(Denied, await node.PutAsync("/app/b", caller, lease: 7));
        var election = new LeaderRequest { Name = AuthNode.Bytes("/other") };
        Assert.Equal(Denied.Message, (await ErrorOfAsync(node.Get<IElectionService>().LeaderAsync(election, caller)))?.Message);
        Assert.Empty((await node.Get<IQueueBrowserService>().ListAsync(new QueueQuery(default, null, 10, 10), caller)).Queues);
        Assert.Null(await ErrorOfAsync(node.Get<ILockService>().LockAsync(new LockRequest { Name = AuthNode.Bytes("/app/lock") }, caller)));

        ChangeListPage changes = await node.Get<IChangeLogService>().ListAsync(new ChangesQuery(default, 10), caller);
        Assert.Equal(2, changes.Changes.Count);
        Assert.All(changes.Changes, change => Assert.True(change.Key.Span.StartsWith("/app/"u8)));

        AccessOverview overview = await node.Get<IAccessService>().OverviewAsync(caller);
        Permission permission = Assert.Single(Assert.Single(overview.Roles).Permissions);
        Assert.Equal(("root", "/app/", "/app0"), (Assert.Single(overview.Users).Name, permission.Key.ToStringUtf8(), permission.RangeEnd.ToStringUtf8()));
        Assert.False((await node.Get<IAccessService>().ExplainAsync(new AccessQuery("root", "/other/7"u8.ToArray(), default), caller)).MayRead);

        await using IWatchSession session = node.Get<IWatchService>().Open(caller);
        var everything = new WatchCreateRequest { Key = AuthNode.Bytes("/app/"), RangeEnd = AuthNode.Bytes("\0") };
        await session.SendAsync(new WatchRequest { CreateRequest = everything }, TestContext.Current.CancellationToken);
        Assert.True((await session.Responses.ReadAsync(TestContext.Current.CancellationToken)).Canceled);
    }
}
