using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security.Endings;

/// <summary>
/// The table of endings. Each <see cref="Ending"/> is a row, and each theory a column. Once all members have applied an ending, the access
/// works nowhere. A request that is sent after the acknowledgement changes no key, user, role, member or limit.
/// </summary>
public sealed class EndingTests(EndingClusters clusters) : IClassFixture<EndingClusters>
{
    public static TheoryData<Ending> Endings => [.. Enum.GetValues<Ending>()];

    /// <summary>A standby copies no named token, so a revocation has nothing to end there.</summary>
    public static TheoryData<Ending> StandbyEndings => [.. Enum.GetValues<Ending>().Where(ending => ending != Ending.RevokedNamedToken)];

    private AuthCluster Main => clusters.Main;

    private AuthCluster Standby => clusters.Standby;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Endings))]
    public async Task A_request_in_flight_on_the_applying_member_revives_nothing(Ending ending)
    {
        (Access access, CallContext login) = await SignInAsync(ending, Main);
        AuthNode leader = Main.Leader;
        ApplyPause[] followers = await clusters.HoldFollowersAsync(Main);
        ApplyPause applying = new(leader);
        Task ended;
        Task<EtcdError?> inFlight;
        try
        {
            // A sign-out has no entry, so another one stops the apply thread.
            ended = ending == Ending.SignOut ? clusters.ChangeOtherRoleAsync() : access.EndAsync(leader, clusters.Root, login);
            await applying.Reached;
            await (ending == Ending.SignOut ? access.EndAsync(leader, clusters.Root, login).Soon() : Task.CompletedTask);

            // The lookup of a simple token ends while the followers still have it. An unknown named token waits for the apply thread.
            inFlight = UseAsync(leader, login);
            await (ending == Ending.RevokedNamedToken ? Task.CompletedTask : inFlight.Soon());
            applying.Dispose();
            await ended.Soon();
        }
        finally
        {
            Release([applying, .. followers]);
        }

        Assert.Equal(access.Refusal, await inFlight.Soon());
        await RequireEndedAsync(access, login, Main);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Endings))]
    public async Task A_lagging_member_changes_nothing_for_access_that_has_ended(Ending ending)
    {
        (Access access, CallContext login) = await SignInAsync(ending, Main);
        ApplyPause[] followers = await clusters.HoldFollowersAsync(Main);
        Dictionary<string, Task<EtcdError?>> changes;
        try
        {
            // The login has expired on the leader, so a sign-out must find it on the lagging members.
            Main.Leader.Runtime.Tokens.Remove(TokenFingerprint.OfToken(login.Token!));
            await access.EndAsync(Main.Leader, clusters.Root, login).Soon();
            changes = clusters.BeginChanges(Main.Followers[0], login);
        }
        finally
        {
            Release(followers);
        }

        await RequireRefusedAsync(access, changes);
        await RequireEndedAsync(access, login, Main);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Endings))]
    public async Task An_ending_holds_on_a_member_that_gets_a_snapshot(Ending ending)
    {
        (Access access, CallContext login) = await SignInAsync(ending, Main);
        AuthNode follower = Main.Followers[0];

        await Main.SendBySnapshotAsync(follower, async () =>
        {
            // A sign-out waits for each member, and travels outside of the log.
            await access.EndAsync(ending == Ending.SignOut ? Main.Followers[1] : Main.Leader, clusters.Root, login).Soon();
            await (ending == Ending.SignOut ? clusters.ChangeOtherRoleAsync() : Task.CompletedTask);
        });

        await RequireEndedAsync(access, login, Main);
        Assert.Null(await UseAsync(follower, clusters.Root));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(StandbyEndings))]
    public async Task An_ending_holds_on_a_standby_that_copies_it(Ending ending)
    {
        (Access access, CallContext login) = await SignInAsync(ending, Standby);
        AuthNode lagging = Standby.Followers[0];
        ApplyPause[] followers = await clusters.HoldFollowersAsync(Standby);
        ApplyPause applying = new(Standby.Leader);
        Dictionary<string, Task<EtcdError?>> changes = [];
        try
        {
            await access.EndAsync(ending == Ending.SignOut ? Standby.Leader : Main.Leader, clusters.Root, login).Soon();
            Task copied = clusters.CopyUsersAsync();
            await applying.Reached;
            changes["in flight"] = UseAsync(Standby.Leader, login);
            await changes["in flight"].Soon();
            applying.Dispose();
            await copied;

            IFollowService follow = lagging.Get<IFollowService>();
            var options = new TakeOverOptions(IsDryRun: false, FencesSource: false, AcceptsLostSource: true);
            changes["take over"] = TokenNode.ErrorOfAsync(follow.TakeOverAsync(options, login).FirstAsync());
            changes["return"] = RpcMatrixTests.ErrorOfAsync(() => follow.ReturnToSourceAsync(login));
            var member = new MemberAddRequest { PeerURLs = { EndingClusters.NewPeerUrl() }, IsLearner = true };
            changes["add a member"] = TokenNode.ErrorOfAsync(lagging.Get<IClusterService>().MemberAddAsync(member, login));
        }
        finally
        {
            Release([applying, .. followers]);
        }

        await RequireRefusedAsync(access, changes);
        await Standby.CatchUpAsync();
        foreach (AuthNode member in Standby.Members)
        {
            Assert.Equal(access.Refusal, await UseAsync(member, login));
        }
    }

    [Fact]
    public async Task A_valid_named_token_of_the_source_does_not_work_on_a_standby()
    {
        (Access access, CallContext login) = await SignInAsync(Ending.RevokedNamedToken, Main);

        await clusters.CopyUsersAsync();
        await Standby.CatchUpAsync();

        foreach (AuthNode member in Standby.Members)
        {
            Assert.Equal(access.Refusal, await UseAsync(member, login));
        }
    }

    [Fact]
    public async Task A_lagging_member_serves_valid_access_and_waits_only_for_changes_of_access()
    {
        (_, CallContext login) = await SignInAsync(Ending.PasswordChange, Main);
        AuthNode lagging = Main.Followers[0];
        ApplyPause[] followers = await clusters.HoldFollowersAsync(Main);
        Task<EtcdError?> change;
        try
        {
            Main.Leader.Runtime.Tokens.Remove(TokenFingerprint.OfToken(login.Token!));
            Assert.Null(await UseAsync(Main.Leader, login).Soon());

            var read = new RangeRequest { Key = AuthNode.Bytes("k"), Serializable = true };
            await lagging.Keys.RangeAsync(read, login).AsTask().Soon();
            await lagging.Get<IMaintenanceService>().StatusAsync(new(), login).AsTask().Soon();
            await lagging.Get<IMaintenanceService>().HashKvAsync(new() { Revision = 1 }, login).AsTask().Soon();
            await lagging.Get<IClusterService>().MemberListAsync(new(), login).AsTask().Soon();
            change = TokenNode.ErrorOfAsync(lagging.Auth.RoleAddAsync(new() { Name = Access.NewName() }, login));
        }
        finally
        {
            Release(followers);
        }

        Assert.Null(await change.Soon());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(Ending.DeletionAndRecreation, false, false)]
    [InlineData(Ending.DeletionAndRecreation, false, true)]
    [InlineData(Ending.PasswordChange, false, false)]
    [InlineData(Ending.PasswordChange, false, true)]
    [InlineData(Ending.PasswordChange, true, false)]
    [InlineData(Ending.PasswordChange, true, true)]
    public async Task A_watch_ends_with_its_login_in_a_snapshot_and_on_a_standby(Ending ending, bool hasOtherChange, bool isStandby)
    {
        AuthCluster cluster = isStandby ? Standby : Main;
        (Access access, CallContext login) = await SignInAsync(ending, cluster);
        AuthNode member = cluster.Followers[0];
        await using IWatchSession byLogin = await WatchAsync(member, login);
        await using IWatchSession byCertificate = await WatchAsync(member, new CallContext { CertificateUser = access.User });

        async Task ChangeAsync()
        {
            await access.EndAsync(Main.Leader, clusters.Root, login);
            await (hasOtherChange ? clusters.ChangeOtherRoleAsync() : Task.CompletedTask);
            await (isStandby ? clusters.CopyUsersAsync() : Task.CompletedTask);
        }

        await (isStandby ? ChangeAsync() : Main.SendBySnapshotAsync(member, ChangeAsync));
        await cluster.CatchUpAsync();

        Assert.Equal(EtcdErrors.InvalidAuthToken, await FindEndAsync(byLogin));
        Assert.Null(await FindEndAsync(byCertificate));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_watch_by_named_token_outlasts_a_snapshot_with_a_new_password()
    {
        (Access access, CallContext login) = await SignInAsync(Ending.RevokedNamedToken, Main);
        await using IWatchSession watch = await WatchAsync(Main.Followers[0], login);

        await Main.SendBySnapshotAsync(Main.Followers[0], async () =>
        {
            await Main.Leader.Auth.UserChangePasswordAsync(new() { Name = access.User, Password = "second" }, clusters.Root);
            await clusters.ChangeOtherRoleAsync();
        });

        Assert.Null(await FindEndAsync(watch));
    }

    private static void Release(ApplyPause[] pauses) => Array.ForEach(pauses, pause => pause.Dispose());

    /// <summary>Needs the role root, and no apply thread.</summary>
    private static Task<EtcdError?> UseAsync(AuthNode member, CallContext login) =>
        TokenNode.ErrorOfAsync(member.Get<IMaintenanceService>().HashKvAsync(new HashKVRequest { Revision = 1 }, login));

    private static async Task RequireRefusedAsync(Access access, Dictionary<string, Task<EtcdError?>> changes)
    {
        await Task.WhenAll(changes.Values).Soon();
        Assert.Empty(changes.Where(change => change.Value.Result != access.Refusal)
            .Select(change => $"{change.Key}: {change.Value.Result?.Message ?? "carried out"}").ToList());
    }

    private static async Task<IWatchSession> WatchAsync(AuthNode member, CallContext caller)
    {
        IWatchSession session = member.Get<IWatchService>().Open(caller);
        await session.SendAsync(new WatchRequest { CreateRequest = new() { Key = AuthNode.Bytes("k") } }, CancellationToken.None);
        Assert.False((await session.Responses.ReadAsync().AsTask().Soon()).Canceled);
        return session;
    }

    /// <summary>Returns null if the stream still has its watcher, which it proves by confirming the cancellation.</summary>
    private static Task<EtcdError?> FindEndAsync(IWatchSession session) => RpcMatrixTests.ErrorOfAsync(async () =>
    {
        await session.SendAsync(new WatchRequest { CancelRequest = new() { WatchId = 0 } }, CancellationToken.None);
        Assert.True(await session.Responses.WaitToReadAsync().AsTask().Soon());
        Assert.Equal("", (await session.Responses.ReadAsync()).CancelReason);
    });

    /// <summary>Returns a login that works on each member.</summary>
    private async Task<(Access Access, CallContext Login)> SignInAsync(Ending ending, AuthCluster cluster)
    {
        Access access = await Access.CreateAsync(ending, Main.Leader, clusters.Root).Soon();
        await (cluster == Standby ? clusters.CopyUsersAsync() : Task.CompletedTask);
        CallContext login = await access.SignInAsync(cluster.Leader);
        await cluster.CatchUpAsync();
        foreach (AuthNode member in cluster.Members)
        {
            Assert.Null(await UseAsync(member, login));
        }

        return (access, login);
    }

    private async Task RequireEndedAsync(Access access, CallContext login, AuthCluster cluster)
    {
        await cluster.CatchUpAsync();
        foreach (AuthNode member in cluster.Members)
        {
            Dictionary<string, Task<EtcdError?>> requests = clusters.BeginChanges(member, login);
            requests["read"] = member.GetAsync("k", login);
            await RequireRefusedAsync(access, requests);
        }
    }
}
