using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Following;

/// <summary>A copy of the real etcd keeps the promises of docs/migrating.md.</summary>
public sealed class MigrationTests
{
    private const string RootUser = $"--follow-user={RootClient.Login}";

    public static TheoryData<int> Seeds => [.. SeedRange.Of("WEBETCD_MIGRATION_SEEDS", count: 3)];

    /// <summary>Every fifth seed uses etcd 3.4, if it is there.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Random_events_at_the_source_never_hurt(int seed)
    {
        ServerProgram? old = seed % 5 == 0 ? Migration.Etcd34 : null;
        await using var pair = new Migration(old ?? ServerProgram.Etcd());
        await new MigrationRun(seed, pair, canRestore: old is null).RunAsync();
    }

    [Fact]
    public async Task A_key_that_is_put_on_the_source_after_the_takeover_stays_a_warning_and_the_end_of_a_lease_does_not()
    {
        const string Late = "source-has-late-keys";
        await using Migration pair = await StartAsync(ServerProgram.Etcd());
        using HttpClient http = new() { BaseAddress = new Uri(pair.CopyUrl) };
        async Task<bool> HasAsync(string path, string text) =>
            (await http.GetStringAsync(new Uri(path, UriKind.Relative))).Contains(text, StringComparison.Ordinal);
        await pair.Source.PutAsync("early", "1", await pair.Source.GrantAsync(3600));
        await pair.TakeOverEventuallyAsync("--fence=false");
        Assert.True(await HasAsync("/ui/follow", "tag--warn\">accepts writes"));

        await pair.Source.CallAsync("KV/DeleteRange", new DeleteRangeRequest { Key = RootClient.Bytes("early") }, DeleteRangeResponse.Parser);
        await Eventually.TrueAsync("the finding about changes", () => HasAsync("/api/v1/findings", "source-still-changes"));
        await Eventually.TrueAsync("the end of that finding", () => HasAsync("/ui/follow", "tag--warn\">accepts writes"));
        Assert.False(await HasAsync("/api/v1/findings", Late));

        await pair.Source.PutAsync("late", "1");
        await Eventually.TrueAsync("the finding about the key", () => HasAsync("/api/v1/findings", Late));
        AlarmRequest full = new() { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = 1, Alarm = AlarmType.Nospace };
        await pair.Source.CallAsync("Maintenance/Alarm", full, AlarmResponse.Parser);
        await Eventually.TrueAsync("the source's alarm", () => HasAsync("/ui/follow", "alarm, refuses writes"));
        await pair.KillSourceAsync();
        await Eventually.TrueAsync("the source's silence", () => HasAsync("/ui/follow", "no recent answer"));
        Assert.True(await HasAsync("/ui/follow", "The source has writes that this cluster lacks."));
    }

    [Fact]
    public async Task A_deletion_on_the_source_after_the_takeover_stays_a_warning_through_a_restart()
    {
        await using Migration pair = await StartAsync(ServerProgram.Etcd());
        using HttpClient http = new() { BaseAddress = new Uri(pair.CopyUrl) };
        async Task<bool> WarnsAsync() =>
            (await http.GetStringAsync(new Uri("/api/v1/findings", UriKind.Relative))).Contains("source-has-late-keys", StringComparison.Ordinal);
        await pair.Source.PutAsync("early", "1");
        await pair.TakeOverEventuallyAsync("--fence=false");

        await pair.Source.CallAsync("KV/DeleteRange", new DeleteRangeRequest { Key = RootClient.Bytes("early") }, DeleteRangeResponse.Parser);
        await Eventually.TrueAsync("the finding", WarnsAsync);

        // The write follows the entry that stores the finding.
        await pair.Copy.PutAsync("own", "1");
        await pair.KillSourceAsync();
        await pair.RestartCopyAsync();
        await Eventually.TrueAsync("the finding after the restart", WarnsAsync);
    }

    [Fact]
    public async Task A_source_that_refuses_the_login_is_named_as_such()
    {
        await using Migration pair = await StartAsync(ServerProgram.Etcd(), RootUser);
        await pair.Source.AddRootAsync();
        await pair.Source.EnableAuthenticationAsync();
        await Eventually.TrueAsync("the source's users", async () => await pair.Copy.SignInAsync("root", RootClient.Password) is not null);
        await pair.Source.ChangePasswordAsync("root", "another");

        await Eventually.TrueAsync("the refusal", async () =>
        {
            CommandRun run = await pair.TakeOverAsync("--fence", "--dry-run");
            Assert.DoesNotContain("--without-source", run.Output, StringComparison.Ordinal);
            return run.ExitCode != 0 && run.Output.Contains("--follow-user", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task A_lease_lives_while_it_is_renewed_at_either_cluster_and_survives_the_way_back()
    {
        await using Migration pair = await StartAsync(ServerProgram.Etcd(), "--follow-forward-writes");

        // Long enough for a busy machine to renew the lease in time.
        var ttl = TimeSpan.FromSeconds(15);
        await using HeldLock held = await HeldLock.TakeAsync(pair.Source, pair.SourceUrl, ttl);
        await pair.TakeOverEventuallyAsync("--fence");

        // Each wait is longer than the lease lives without a renewal.
        await Task.Delay(ttl * 1.2, TestContext.Current.CancellationToken);
        held.MoveTo(pair.CopyUrl);
        await Task.Delay(ttl * 1.2, TestContext.Current.CancellationToken);
        Assert.True((await pair.Copy.ListAsync(HeldLock.Key)).Count == 1, "a lease that was renewed all along has expired at the new cluster");
        CommandRun back = await pair.TakeOverAsync("--unfence");
        Assert.True(back.ExitCode == 0, back.Output);
        await pair.Source.PutAsync("k", "the source accepts writes again");

        Assert.True(await pair.Source.RemainingSecondsAsync(held.Lease) >= 0, "the way back has ended the lease");
    }

    [Fact]
    public async Task A_lock_is_freed_when_its_holder_at_the_old_cluster_stops()
    {
        await using Migration pair = await StartAsync(ServerProgram.Etcd());
        await using HeldLock held = await HeldLock.TakeAsync(pair.Source, pair.SourceUrl);
        await pair.TakeOverEventuallyAsync("--fence");

        await held.StopRenewingAsync();

        await Eventually.TrueAsync("the end of the lease", async () => (await pair.Copy.ListAsync(HeldLock.Key)).Count == 0);
    }

    [Fact]
    public async Task A_copy_without_a_user_closes_when_the_source_enables_authentication()
    {
        await using Migration pair = await StartAsync(ServerProgram.Etcd(), "--follow-read-only");
        CommandRun refused = await pair.TakeOverAsync("--fence");
        Assert.True(refused.ExitCode == 1 && refused.Output.Contains("--follow-read-only", StringComparison.Ordinal), refused.Output);

        await pair.Source.AddRootAsync();
        await pair.Source.EnableAuthenticationAsync();
        await Eventually.TrueAsync("a closed copy", pair.Copy.IsClosedAsync);

        await pair.Source.PutAsync("k", "later");
        await pair.StartCopyAsync(RootUser);
        Assert.True(await pair.Copy.IsClosedAsync());
    }

    [Fact]
    public async Task A_role_that_is_added_after_the_fence_never_reaches_the_new_cluster()
    {
        await using Migration pair = await StartAsync(ServerProgram.Etcd());
        pair.Link.Slow(TimeSpan.FromMilliseconds(20));

        Task<CommandRun> takeOver = pair.TakeOverAsync("--fence");
        await Eventually.TrueAsync("the fence", async () => !(await pair.Source.TryPutAsync("k", "1")).IsOk);
        await pair.Source.CallAsync("Auth/RoleAdd", new AuthRoleAddRequest { Name = "late" }, AuthRoleAddResponse.Parser);

        CommandRun run = await takeOver;
        if (run.ExitCode == 0)
        {
            // The takeover had made its last check before the role was added.
            Assert.Empty((await pair.Copy.CallAsync("Auth/RoleList", new AuthRoleListRequest(), AuthRoleListResponse.Parser)).Roles);
            return;
        }

        Assert.Contains("Users or roles", run.Output, StringComparison.Ordinal);
        await pair.Source.PutAsync("k", "the source accepts writes again");
    }

    [Fact]
    public async Task Lower_limits_than_the_source_has_fail_the_dry_run_and_a_lost_source_fails_readyz()
    {
        await using Migration pair = await StartAsync(ServerProgram.Etcd(), "--max-txn-ops=64", "--max-request-bytes=100000", "--follow-forward-writes");

        CommandRun run = await pair.TakeOverAsync("--fence", "--dry-run");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("--max-txn-ops", run.Output, StringComparison.Ordinal);
        Assert.Contains("--max-request-bytes", run.Output, StringComparison.Ordinal);
        await Eventually.TrueAsync("a ready copy", pair.IsCopyReadyAsync);
        await pair.KillSourceAsync();
        Assert.False(await pair.IsCopyReadyAsync());
    }

    [Fact]
    public async Task Passwords_and_enabled_authentication_of_etcd_3_4_arrive_while_it_is_followed()
    {
        Assert.SkipWhen(Migration.Etcd34 is null, $"etcd 3.4 is missing: set {Migration.Etcd34Variable} to its folder");
        await using var pair = new Migration(Migration.Etcd34!);
        await pair.StartSourceAsync();
        await pair.Source.AddRootAsync();
        await pair.Source.AddUserAsync("app", "first");
        await pair.Source.PutAsync("k", "1");
        await pair.StartCopyAsync(RootUser);

        await pair.Source.EnableAuthenticationAsync();
        await Eventually.TrueAsync("a closed copy", pair.Copy.IsClosedAsync);
        await pair.Source.ChangePasswordAsync("app", "second");

        await Eventually.TrueAsync("the end of the old password", async () => await pair.Copy.SignInAsync("app", "first") is null);
        Assert.NotNull(await pair.Copy.SignInAsync("app", "second"));
    }

    private static async Task<Migration> StartAsync(ServerProgram source, params string[] copyFlags)
    {
        var pair = new Migration(source);
        try
        {
            await pair.StartSourceAsync();
            await pair.Source.PutAsync("k", "first");
            await pair.StartCopyAsync(copyFlags);
            await pair.WaitUntilFollowingAsync();
            return pair;
        }
        catch
        {
            await pair.DisposeAsync();
            throw;
        }
    }
}
