using System.Text.Json;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Tests.Runs;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>The options of bulk operations for leases and empty folders, and what their answers show.</summary>
public sealed class RunAnswerTests(SyncHost host) : IClassFixture<SyncHost>
{
    private const string Prune = "POST import//app?overwrite&prune";

    [Fact]
    public async Task A_prune_removes_the_lease_of_a_key_of_its_file_only_on_request_and_never_that_of_a_lock()
    {
        await host.ResetAsync("/app/a=1");
        await host.PutLeasedAsync("/app/level", "info");
        string held = await host.LockAsync("/app/jobs");
        string file = JsonSerializer.Serialize(new Dictionary<string, string> { ["a"] = "1", ["level"] = "info", [held[5..]] = "" });
        string[] actions = [$"{held} leased lock:True", "/app/level update hasLease:True"];

        Assert.Empty((await host.SendAsync("POST import//app?overwrite&dryRun", file)).Keys);
        Assert.Equal(actions, (await host.SendAsync(Prune + "&dryRun", file)).Keys);
        SyncAnswer refused = await host.SendAsync(Prune, file);
        Assert.Equal("409 has_lease", refused.Error);
        Assert.Equal(actions, refused.Keys);
        Assert.EndsWith("leased=remove to write them without their leases. The key of a lock or an election is never written.", refused["detail"]);

        SyncAnswer written = await host.SendAsync(Prune + "&leased=remove", file);
        Assert.Equal(("1", null), (written["written"], written["partial"]));
        Assert.Equal("True", (await host.SendAsync(Prune + "&dryRun", file))["differs"]);
        Assert.Equal("False", (await host.SendAsync(Prune + "&dryRun", """{"a":"1","level":"info"}"""))["differs"]);
    }

    [Fact]
    public async Task A_reader_sees_what_would_be_done_also_for_an_equal_value_with_a_lease()
    {
        long earlier = await host.ResetAsync("/app/a={");
        await host.PutAsync("/app/a={}", "/app/gone=1");
        await host.PutLeasedAsync("/app/level", "info");
        string reader = (await host.Node.CreateTokenAsync("alice", "/app/", isReadOnly: true, name: "reader")).Secret;

        SyncAnswer plan = await host.SendAsync(Prune + "&dryRun", """{"a":"{}","level":"info","new":"1"}""", reader);
        Assert.Equal(
            ["/app/gone forbidden wouldBe:delete", "/app/level forbidden wouldBe:update hasLease:True", "/app/new forbidden wouldBe:create"],
            plan.Keys);
        Assert.Equal(("True", "True"), (plan["differs"], plan["partial"]));
        Assert.Contains("""delete","diff":["-1"]""", plan.Text);
        Assert.Equal(["/app/gone forbidden wouldBe:keep"], (await host.SendAsync("POST import//app?dryRun", """{"gone":"2"}""", reader)).Keys);
        Assert.Equal(
            ["/app/a forbidden wouldBe:update breaks:json", "/app/gone forbidden wouldBe:delete", "/app/level leased"],
            (await host.SendAsync($"POST restore//app?revision={earlier}&dryRun", token: reader)).Keys);
    }

    [Theory]
    [InlineData("POST import//app?overwrite&dryRun", """{"a":"new"}""")]
    [InlineData("POST replace//app?dryRun", """{"find":"old","with":"new"}""")]
    public async Task A_dry_run_marks_a_key_that_keeps_its_lease(string call, string body)
    {
        await host.ResetAsync();
        await host.PutLeasedAsync("/app/a", "old");
        Assert.Equal(["/app/a update hasLease:True"], (await host.SendAsync(call, body)).Keys);
    }

    [Theory]
    [InlineData("leased=remove")]
    [InlineData("replaceAll")]
    [InlineData("prune&leased=keep")]
    public async Task An_option_of_a_prune_is_refused_elsewhere(string option) =>
        Assert.Equal("400 bad_parameter", (await host.SendAsync($"POST import//app?overwrite&{option}", """{"a":"1"}""")).Error);

    [Fact]
    public async Task ReplaceAll_allows_a_prune_of_all_keys_and_a_restore_of_none()
    {
        long empty = await host.ResetAsync("/other=1");
        byte[] backup = await host.BackUpAsync();
        await host.PutAsync("/app/a=1");
        await host.SendAsync(Prune + "&replaceAll", """{"b":"2"}""");
        Assert.Equal("/app/b=2 /other=1", await host.AllAsync());

        foreach ((string restore, byte[]? body) in new[] { ($"POST restore//app?revision={empty}&", null), ("POST restore//app?", backup) })
        {
            await host.PutAsync("/app/b=2");
            SyncAnswer refused = await host.SendBytesAsync(restore + "dryRun", body);
            Assert.Equal("404 not_found", refused.Error);
            Assert.EndsWith("add 'replaceAll'.", refused["detail"]);
            Assert.Equal(["/app/b delete"], (await host.SendBytesAsync(restore + "replaceAll", body)).Keys);
            Assert.Equal("/other=1", await host.AllAsync());
        }
    }

    [Theory]
    [InlineData("/app/b", "412 changed")]
    [InlineData("/app/d", "412 changed")]
    [InlineData("/app/c", "200 ")]
    public async Task A_key_that_was_created_and_deleted_since_counts_as_changed(string key, string result)
    {
        await host.ResetAsync("/app/a=1", "/app/b=1");
        await host.Bench.DeleteAsync("/app/b");
        long planned = await host.PutAsync();
        await host.PutAsync($"{key}=1");
        await host.Bench.DeleteAsync(key);
        await host.Node.Keys.CompactAsync(new CompactionRequest { Revision = planned }, host.Root);

        Assert.Equal(result, (await host.SendAsync($"{Prune}&unchangedSince={planned}", """{"a":"1","b":"1","d":"1"}""")).Error);
    }

    [Fact]
    public async Task An_export_leaves_out_locks_and_counts_them()
    {
        await host.ResetAsync();
        await host.PutLeasedAsync("/app/worker", "up");
        Assert.DoesNotContain("Etcd-Omitted-Locks", (await host.SendAsync("GET export//app")).Headers.Keys);
        await host.LockAsync("/app/jobs");

        SyncAnswer export = await host.SendAsync("GET export//app");

        Assert.Equal("1", export.Headers["Etcd-Omitted-Locks"]);
        Assert.Equal((true, false), (export.Text.Contains("worker"), export.Text.Contains("jobs")));
        Assert.Equal(200, (await host.SendAsync("GET export//app/jobs")).Status);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_copy_leaves_locks_and_existing_keys_and_only_a_move_is_then_partial(bool removes, bool keepsLeases)
    {
        foreach (bool hasLock in new[] { true, false })
        {
            await host.ResetAsync("/app/a=1", "/app/b=1");
            string left = hasLock ? await host.LockAsync("/app/jobs") : "/app/b";
            await host.PutAsync(hasLock ? [] : ["/to/b=2"]);
            BulkPlan plan = await host.Bench.PlanAsync(
                new RunRequest.Copy(RunBench.Folder("/app/"), "/to/"u8.ToArray(), new CopyOptions(removes, Overwrites: false, keepsLeases)));

            BulkRunner run = await host.Bench.RunAsync(plan);

            Assert.Equal<RunVerdict>(removes ? new RunVerdict.Partial(Left: 1, Skipped: 0) : new RunVerdict.Complete(), RunVerdict.Of(plan, run));
            Assert.Contains(left, await host.AllAsync());
            Assert.DoesNotContain("/to/jobs", await host.AllAsync());
        }
    }

    [Fact]
    public async Task A_restore_does_not_make_a_lock_of_a_key_that_has_lost_its_lease()
    {
        await host.ResetAsync();
        string held = await host.LockAsync("/app/jobs");
        long earlier = await host.PutAsync();
        await host.PutAsync($"{held}=plain");
        SyncAnswer restored = await host.SendAsync($"POST restore//app?revision={earlier}");
        Assert.Equal(($"{held} lockReleased", "True"), (Assert.Single(restored.Keys), restored["partial"]));
    }

    [Fact]
    public async Task A_value_that_cannot_come_back_or_be_replaced_makes_the_answer_partial()
    {
        await host.ResetAsync("/app/a={\"old\":1}");
        await host.PutLeasedAsync("/app/worker", "up");
        long earlier = await host.PutAsync();
        await host.Node.ExpireLeasesAsync();
        SyncAnswer restored = await host.SendAsync($"POST restore//app?revision={earlier}");
        Assert.Equal(("/app/worker leaseEnded", "True", null), (Assert.Single(restored.Keys), restored["partial"], restored["run"]));

        const string Breaking = """{"find":"\"old","with":""}""";
        Assert.Null((await host.SendAsync("POST replace//app?invalid=keep", Breaking))["partial"]);
        await host.SendBytesAsync("PUT keys//app/binary", [.. "\"old"u8, 0xff, 0]);
        SyncAnswer replaced = await host.SendAsync("POST replace//app?invalid=keep", Breaking);
        Assert.Equal(("1", "True"), (replaced["binary"], replaced["partial"]));
    }

    [Fact]
    public async Task Changes_and_undos_show_their_lines_without_secrets()
    {
        await host.ResetAsync("/app/a=1", "/app/password=hunter2-old");
        string run = (await host.SendAsync("POST import//app?overwrite", """{"a":"2","password":"hunter2-new"}"""))["run"]!;

        Assert.Contains($"\"run\":\"{run}\"}}", (await host.SendAsync("GET changes//app/a?limit=1")).Text);
        foreach (string call in new[] { "GET changes//app/?prefix&limit=2&diff", $"POST runs/{run}/undo?dryRun" })
        {
            string hidden = (await host.SendAsync(call)).Text;
            Assert.Matches("""\["-1","\+2"]|\["-2","\+1"]""", hidden);
            Assert.DoesNotContain("hunter2", hidden);
            Assert.Contains("hunter2-old", (await host.SendAsync(call + "&secrets")).Text);
        }

        Assert.Equal("400 bad_parameter", (await host.SendAsync("GET changes?follow&diff")).Error);
        await host.CompactAsync();
        Assert.DoesNotContain("\"diff\"", (await host.SendAsync("GET changes//app/a?diff")).Text);
    }

    [Fact]
    public async Task A_replacement_that_alters_a_secret_and_its_name_does_not_reveal_it_in_changes_or_its_undo()
    {
        await host.ResetAsync("""/app/a={"password":"hunter2-sword"}""");
        string run = (await host.SendAsync("POST replace//app", """{"find":"sword","with":"x"}"""))["run"]!;
        Assert.DoesNotContain("hunter2", (await host.SendAsync("GET changes//app/a?limit=1&diff")).Text);
        Assert.DoesNotContain("hunter2", (await host.SendAsync($"POST runs/{run}/undo?dryRun")).Text);
        Assert.Contains("hunter2-x", (await host.SendAsync($"POST runs/{run}/undo?dryRun&secrets")).Text);
    }

    [Fact]
    public async Task The_undo_of_a_move_hides_the_secret_under_both_names()
    {
        await host.ResetAsync("/app/password-1=hunter2");
        var secrets = KeyScope.Of("/app/password-"u8.ToArray());
        BulkPlan move = await host.Bench.PlanAsync(new RunRequest.Copy(secrets, "/to/"u8.ToArray(), new CopyOptions(true, false, false)));
        string undo = $"POST runs/{(await host.Bench.RunAsync(move)).Mark}/undo?dryRun";

        SyncAnswer hidden = await host.SendAsync(undo);
        Assert.Equal(["/app/password-1 create", "/to/1 delete"], hidden.Keys);
        Assert.DoesNotContain("hunter2", hidden.Text);
        Assert.Contains("-hunter2", (await host.SendAsync(undo + "&secrets")).Text);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_finish_of_a_move_hides_the_secret_of_a_source_and_reports_a_new_key()
    {
        await host.ResetAsync($"/app/password-1={new string('x', 800_000)}");
        await host.PutAsync($"/app/password-2={new string('x', 800_000)}", "/app/password-3=hunter2");
        var secrets = KeyScope.Of("/app/password-"u8.ToArray());
        BulkPlan move = await host.Bench.PlanAsync(new RunRequest.Copy(secrets, "/to/"u8.ToArray(), new CopyOptions(true, false, false)));
        string finish = $"POST runs/{(await host.Bench.RunAsync(move, steps: 2)).Mark}/finish";

        Assert.DoesNotContain("hunter2", (await host.SendAsync(finish + "?dryRun")).Text);
        Assert.Contains("hunter2", (await host.SendAsync(finish + "?dryRun&secrets")).Text);
        host.Bench.BeforeStep = _ => host.PutAsync("/app/password-4=late");
        Assert.Equal("1 key was created meanwhile, and stays.", (await host.SendAsync(finish))["hint"]);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_lines_of_an_answer_end_at_their_limit()
    {
        long earlier = await host.ResetAsync("/app/keep=1");
        string value = string.Join('\n', Enumerable.Range(0, 200).Select(static line => $"{line}".PadRight(150, '.')));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => host.PutAsync($"/app/{i}={value}")));

        foreach ((string call, string list) in new[] { ($"POST restore//app?revision={earlier}&dryRun", "keys"), ("GET changes?diff", "changes") })
        {
            JsonElement rows = (await host.SendAsync(call)).Json.GetProperty(list);
            Assert.Equal((true, false), (rows[0].TryGetProperty("diff", out _), rows[99].TryGetProperty("diff", out _)));
        }
    }
}
