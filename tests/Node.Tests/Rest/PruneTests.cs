using System.Text.Json;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Tests.Security;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>An import that makes a folder equal to its file, and a restore from the history.</summary>
public sealed class PruneTests(SyncHost host) : IClassFixture<SyncHost>
{
    private const string Prune = "POST import//app?overwrite&prune";

    [Fact]
    public async Task A_prune_is_one_revision_with_a_note_that_spares_leases_and_neighbours_and_can_be_undone()
    {
        await host.ResetAsync("/app=0", "/app/changed=1", "/app/old/gone=1", "/app/same=1", "/apple/a=1");
        await host.PutLeasedAsync("/app/worker", "up");
        string before = await host.AllAsync();
        const string File = """{"changed":"2","new":"2","same":"1"}""";
        string[] actions = ["/app/changed update", "/app/new create", "/app/old/gone delete", "/app/worker leased"];

        SyncAnswer plan = await host.SendAsync(Prune + "&dryRun", File);
        Assert.Equal(actions, plan.Keys);
        Assert.Contains("""delete","diff":["-1"]},{"key":"/app/worker","action":"leased"}""", plan.Text, StringComparison.Ordinal);
        Assert.Equal(("True", before), (plan["differs"], await host.AllAsync()));

        SyncAnswer applied = await host.SendAsync($"{Prune}&unchangedSince={plan["revision"]}", File, header: "Etcd-Note:commit 1a2b");
        Assert.Equal(actions, applied.Keys);
        Assert.Equal(("3", applied["firstRevision"], null), (applied["written"], applied["lastRevision"], applied["differs"]));
        Assert.Equal("/app=0 /app/changed=2 /app/new=2 /app/same=1 /app/worker=up /apple/a=1", await host.AllAsync());
        Assert.Contains("commit 1a2b", (await host.SendAsync("GET changes?key=/app/old/gone&limit=1")).Text, StringComparison.Ordinal);
        Assert.Equal("False", (await host.SendAsync(Prune + "&dryRun", File))["differs"]);

        await host.SendAsync($"POST runs/{applied.Headers["Etcd-Run"]}/undo");
        Assert.Equal(before, await host.AllAsync());
    }

    [Theory]
    [InlineData("POST import?overwrite&prune", """{"/app/a":"1"}""", "400 no_key", "needs a folder")]
    [InlineData("POST import//app?prune", """{"a":"1"}""", "400 bad_parameter", "needs 'overwrite'")]
    [InlineData("POST import//app?overwrite&prune=", """{"a":"1"}""", "400 bad_parameter", "prune=true")]
    [InlineData(Prune, "{}", "400 bad_file", "no keys")]
    [InlineData(Prune, """{"/staging":{"a":"2"}}""", "400 not_possible", "create /app/staging/a and delete /app/a. ")]
    [InlineData(Prune + "&dryRun", """{"/staging":{"a":"2"}}""", "400 not_possible", "add 'from=/staging/'")]
    [InlineData(Prune, """{"c":"2"}""", "400 not_possible", "'from=FOLDER'. If all keys are really to be replaced, add 'replaceAll'.")]
    public async Task A_doubtful_prune_is_refused(string call, string file, string error, string cause)
    {
        await host.ResetAsync("/app/a=1", "/app/b=1");

        SyncAnswer answer = await host.SendAsync(call, file);

        Assert.Equal((error, "/app/a=1 /app/b=1"), (answer.Error, await host.AllAsync()));
        Assert.Contains(cause, answer["detail"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Names_line_up_if_one_key_exists_or_nothing_would_be_deleted()
    {
        await host.ResetAsync();
        await host.PutLeasedAsync("/app/worker", "up");
        Assert.Equal("2", (await host.SendAsync(Prune, """{"a":"1","b":"1"}"""))["written"]);

        await host.SendAsync(Prune + "&from=/staging", """{"/staging":{"a":"2","c":"2"}}""");

        Assert.Equal("/app/a=2 /app/c=2 /app/worker=up", await host.AllAsync());
    }

    [Fact]
    public async Task A_prune_needs_to_read_the_whole_folder_and_a_reader_sees_drift()
    {
        await host.ResetAsync("/app/sub/a.json={}", "/app/sub/b=1", "/app/top=1");
        string reader = (await host.Node.CreateTokenAsync("alice", "/app/sub/", isReadOnly: true, name: "reader")).Secret;
        const string Sub = "POST import//app/sub?overwrite&prune";

        SyncAnswer whole = await host.SendAsync(Prune + "&dryRun", """{"sub/b":"1"}""", reader);
        Assert.Equal("403 permission_denied", whole.Error);
        Assert.StartsWith("Your roles do not let you read every key that starts with /app/.", whole["detail"], StringComparison.Ordinal);

        Assert.Equal("False", (await host.SendAsync(Sub + "&dryRun", """{"a.json":"{}","b":"1"}""", reader))["differs"]);
        SyncAnswer changed = await host.SendAsync(Sub + "&dryRun", """{"a.json":"{","b":"1"}""", reader);
        Assert.Equal(("True", "/app/sub/a.json forbidden wouldBe:update breaks:json"), (changed["differs"], Assert.Single(changed.Keys)));
        Assert.Equal("True", (await host.SendAsync(Sub + "&dryRun", """{"b":"1"}""", reader))["differs"]);
        Assert.Equal("400 not_possible", (await host.SendAsync(Sub + "&dryRun", """{"c":"1"}""", reader)).Error);
        Assert.Equal(403, (await host.SendAsync(Sub, """{"b":"1"}""", reader)).Status);
    }

    [Fact]
    public async Task A_masked_key_does_not_reveal_that_it_equals_the_file()
    {
        await host.ResetAsync("/app/a=1");
        BulkPlanner planner = new(host.Bench, new KeyRules(WriteRights.All, IsMasked: static _ => true));

        BulkPlan plan = await planner.ImportAsync(KeyFiles.Read("", "/app/a: 1"u8.ToArray()), new FolderChange([], []), overwrites: true, host.Root);

        Assert.Equal(PlannedChange.Forbidden, Assert.Single(plan.Keys).Change);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_largest_file_prunes_a_larger_folder_and_only_a_prune_ends_an_unfinished_one()
    {
        await host.ResetAsync("/app/0=old", "/app/extra=1");
        string file = JsonSerializer.Serialize(Enumerable.Range(0, 10_000).ToDictionary(static i => $"{i}", static _ => new string('v', 200)));
        host.Bench.StepsLeft = 1;
        Assert.NotEqual(200, (await host.SendAsync(Prune, file)).Status);
        host.Bench.StepsLeft = int.MaxValue;

        Assert.Equal(200, (await host.SendAsync("POST import//app?overwrite", file)).Status);
        Assert.NotEqual("[]", (await host.SendAsync("GET runs"))["runs"]);

        Assert.Equal(["/app/extra delete"], (await host.SendAsync(Prune, file)).Keys);
        Assert.Equal("[]", (await host.SendAsync("GET runs"))["runs"]);
    }

    [Fact]
    public async Task A_folder_goes_back_to_a_revision_with_the_rights_of_the_caller_and_leased_keys_stay()
    {
        long target = await host.ResetAsync("/app/changed=1", "/app/gone=1", "/app/taken=1", "/apple/a=1");
        await host.Bench.DeleteAsync("/app/gone");
        await host.PutLeasedAsync("/app/taken", "up");
        await host.PutLeasedAsync("/app/worker", "up");
        long now = await host.PutAsync("/app/changed=2", "/app/new=2", "/apple/a=2");
        string? alice = (await host.Node.LoginAsync("alice", "apw")).Token;
        string[] actions = ["/app/changed update", "/app/gone create", "/app/new delete", "/app/taken leased", "/app/worker leased"];

        SyncAnswer plan = await host.SendAsync($"POST restore//app?revision={target}&dryRun", token: alice);
        Assert.Equal(actions, plan.Keys);
        Assert.Equal(($"{now}", $"{target}", null), (plan["revision"], plan["restoredRevision"], plan["backupRevision"]));
        Assert.Equal(403, (await host.SendAsync($"POST restore//apple?revision={target}", token: alice)).Status);
        Assert.Equal(412, (await host.SendAsync($"POST restore//app?revision={target}&unchangedSince={now - 1}", token: alice)).Status);

        SyncAnswer restored = await host.SendAsync($"POST restore//app?revision={target}&unchangedSince={now}", token: alice);
        Assert.Equal(($"{now}", "3"), (restored["revision"], restored["written"]));
        Assert.Equal("/app/changed=1 /app/gone=1 /app/taken=up /app/worker=up /apple/a=2", await host.AllAsync());
    }

    [Fact]
    public async Task A_restore_that_was_cut_short_can_be_sent_again_and_then_writes_nothing()
    {
        long target = await host.ResetAsync("/app/a=1", "/app/b=1");
        long planned = await host.PutAsync("/app/a=2", "/app/b=2");
        await host.PutAsync("/app/a=1");
        string restore = $"POST restore//app?revision={target}&unchangedSince={planned}";

        Assert.Equal(["/app/b update"], (await host.SendAsync(restore)).Keys);
        Assert.Empty((await host.SendAsync(restore)).Keys);
        Assert.Equal("/app/a=1 /app/b=1", await host.AllAsync());
    }

    [Fact]
    public async Task A_restore_gives_an_equal_value_its_lease_back()
    {
        await host.ResetAsync();
        await host.PutLeasedAsync("/app/worker", "up");
        long target = await host.PutAsync("/other=1");
        await host.PutAsync("/app/worker=up");

        Assert.Equal(["/app/worker update"], (await host.SendAsync($"POST restore//app?revision={target}")).Keys);
    }

    [Fact]
    public async Task A_restore_takes_a_time()
    {
        long now = await host.ResetAsync("/app/a=1");

        SyncAnswer answer = await host.SendAsync($"POST restore//app?dryRun&revision={DateTime.UtcNow.AddSeconds(1):yyyy-MM-ddTHH:mm:ss}");

        Assert.Equal($"{now}", answer["restoredRevision"]);
    }

    [Fact]
    public async Task A_doubtful_restore_is_refused()
    {
        long empty = await host.ResetAsync("/apple/a=1");
        long target = await host.PutAsync("/app/a=1");
        await host.PutAsync("/app/a=2");

        Assert.Equal("400 bad_parameter", (await host.SendAsync("POST restore//app?revision=")).Error);
        Assert.Equal("400 bad_parameter", (await host.SendAsync($"POST restore//app?revision={target}&backup=a.db")).Error);
        Assert.Equal("400 bad_body", (await host.SendAsync($"POST restore//app?revision={target}", "a backup")).Error);
        Assert.Equal("400 no_key", (await host.SendAsync($"POST restore?revision={target}")).Error);
        Assert.Equal("400 future_revision", (await host.SendAsync($"POST restore//app?revision={target + 2}")).Error);
        Assert.Equal("404 not_found", (await host.SendAsync($"POST restore//app?revision={empty}")).Error);
        await host.CompactAsync();
        Assert.Contains("or a backup", (await host.SendAsync($"POST restore//app?revision={target}"))["detail"], StringComparison.Ordinal);
        Assert.Equal("/app/a=2 /apple/a=1 /z=compacted", await host.AllAsync());
    }
}
