using System.Text;
using System.Text.Json;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Tests.Audit;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Runs;

/// <summary>Runs on a complete member: whole, or visibly unfinished.</summary>
public sealed class RunServiceTests
{
    /// <summary>With this flag, a step has about 15 small keys.</summary>
    internal const string SmallRequests = "--max-request-bytes=4096";

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_watcher_sees_the_rename_of_2000_keys_as_one_revision()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        RunBench bench = new(node);
        await bench.PutAsync(Keys("old/", 2000));
        BulkPlan plan = await bench.PlanCopyAsync("old/", "new/");
        await using IWatchSession watch = node.Get<IWatchService>().Open(CallContext.None);
        WatchCreateRequest all = new() { Key = AuthNode.Bytes("a"), RangeEnd = AuthNode.Bytes("z"), StartRevision = plan.Revision + 1 };
        await watch.SendAsync(new WatchRequest { CreateRequest = all }, CancellationToken.None);
        Assert.True((await watch.Responses.ReadAsync().AsTask().Soon()).Created);

        Assert.Equal(new StepForecast(1, StepLimit.None, null), bench.Service.Forecast(plan));
        await bench.RunAsync(plan);

        WatchResponse response = await watch.Responses.ReadAsync().AsTask().Soon();
        Assert.Equal(4000, response.Events.Count(change => change.Kv.ModRevision == plan.Revision + 1));
        Assert.Equal(Keys("new/", 2000), await bench.AllAsync());
    }

    [Fact]
    public async Task A_client_that_names_itself_like_a_run_keeps_the_limit_of_operations()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        CallContext caller = new() { Origin = new CallOrigin(ChangeSource.Grpc, "", RunMark.Create(RunKind.Import, 1).Word) };
        TxnRequest txn = new() { Success = { Keys("", 129).Select(key => new RequestOp { RequestPut = new PutRequest { Key = AuthNode.Bytes(key.Key) } }) } };
        Assert.Equal(EtcdErrors.TooManyOps, await TokenNode.ErrorOfAsync(node.Keys.TxnAsync(txn, caller)));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task What_is_called_one_revision_fits_into_one_request()
    {
        await using AuthNode node = await AuthNode.StartAsync("--max-request-bytes=60000");
        RunBench bench = new(node);
        Random random = new(1);
        int whole = 0;
        for (int round = 0; round < 12; round++)
        {
            string from = $"{round}{new string('f', random.Next(300))}/";
            await bench.PutAsync(Keys(from, 100).Select(key => (key.Key, new string('v', random.Next(200)))));
            BulkPlan plan = await bench.PlanCopyAsync(from, $"to{round}/");

            // The largest part that counts as one revision is the hard case.
            BulkPlan part = Enumerable.Range(2, 99).Select(count => plan.With([.. plan.Keys.Take(count)]))
                .Last(smaller => bench.Service.Forecast(smaller).Count == 1);
            whole += part.Keys.Count == 100 ? 1 : 0;
            Assert.Equal(1, (await bench.RunAsync(part)).Steps);
        }

        Assert.InRange(whole, 0, 10);
    }

    [Fact]
    public async Task Keys_that_changed_are_skipped_and_the_others_are_still_one_revision()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        RunBench bench = new(node);
        long lease = (await node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 600 }, CallContext.None)).ID;
        await bench.PutAsync(Keys("old/", 300));
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("old/leased"), Lease = lease }, CallContext.None);
        BulkPlan plan = await bench.PlanCopyAsync("old/", "new/");
        await bench.PutAsync(("old/00007", "changed"), ("new/00200", "taken"), ("old/later", "created"));
        await node.Leases.RevokeAsync(new LeaseRevokeRequest { ID = lease }, CallContext.None);

        BulkRunner run = await bench.RunAsync(plan);

        Assert.Equal((1, 298), (run.Steps, run.Progress.Done));
        Assert.Equal(["new/00007", "new/00200", "new/leased"], run.SkippedKeys.Select(Encoding.UTF8.GetString));
        Assert.Equal(["old/later"], run.NewKeys.Select(Encoding.UTF8.GetString));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("--snapshot-count=100000")]
    [InlineData("--snapshot-count=1")]
    public async Task A_run_that_was_cut_short_outlives_a_restart_and_is_finished_with_its_ticks(string checkpoints)
    {
        AuthNode first = await AuthNode.StartAsync(SmallRequests, checkpoints);
        RunBench bench = new(first);
        await bench.PutAsync(Keys("old/", 100));
        BulkPlan plan = (await bench.PlanCopyAsync("old/", "new/")).Choose(key => !key.Key.AsSpan().EndsWith("99"u8));
        BulkRunner cut = await bench.RunAsync(plan, steps: 2);

        await using AuthNode node = await first.RestartAsync(SmallRequests);
        bench = new RunBench(node);
        UnfinishedRun shown = Assert.Single(await bench.Service.ListAsync(bench.Call));
        Assert.Equal(($"{cut.Progress.Done} of 99 keys renamed from old/ to new/", false), (shown.Description, shown.IsRunning));
        await bench.PutAsync(("old/00090", "changed"));

        // The second attempt is cut short too.
        await bench.RunAsync(await bench.PlanFinishAsync(), steps: 1);
        BulkRunner rest = await bench.RunAsync(await bench.PlanFinishAsync());

        Assert.Empty(await bench.Service.ListAsync(bench.Call));
        Assert.Equal([("old/00090", "changed"), ("old/00099", "v99")], (await bench.AllAsync()).Where(pair => pair.Key[0] == 'o'));
        Assert.Equal(cut.Mark, rest.Mark);
        await bench.RunAsync(await bench.PlanUndoAsync(rest));
        Assert.Equal(Keys("old/", 100).Select(pair => pair.Key == "old/00090" ? (pair.Key, "changed") : pair), await bench.AllAsync());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("undone")]
    [InlineData("half undone")]
    [InlineData("dismissed")]
    [InlineData("finished")]
    public async Task A_finish_is_refused_if_its_run_has_ended_since_its_dry_run(string end)
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node);
        await bench.PutAsync(Keys("old/", 100));
        BulkRunner cut = await bench.RunAsync(await bench.PlanCopyAsync("old/", "new/"), steps: 3);
        BulkPlan rest = await bench.PlanFinishAsync();
        await (end switch
        {
            "undone" => bench.RunAsync(await bench.PlanUndoAsync(cut)),
            "half undone" => bench.RunAsync(await bench.PlanUndoAsync(cut), steps: 1),
            "dismissed" => bench.Service.DismissAsync(cut.Mark!, bench.Call),
            _ => bench.RunAsync(rest),
        });
        long revision = node.Runtime.State.Machine.Kv.CurrentRevision;

        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => bench.RunAsync(rest));

        Assert.Contains("finished, undone or dismissed meanwhile", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(revision, node.Runtime.State.Machine.Kv.CurrentRevision);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_import_asks_for_its_file_and_only_the_same_file_continues_it()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node);
        BulkRunner cut = await bench.RunAsync(await PlanImportAsync(bench, Keys("a/", 100)), steps: 1);
        Assert.Contains("Send the same file again", (await Assert.ThrowsAsync<EtcdException>(bench.PlanFinishAsync)).Message, StringComparison.Ordinal);

        await bench.RunAsync(await PlanImportAsync(bench, Keys("b/", 100)));
        Assert.Single(await bench.Service.ListAsync(bench.Call));
        Assert.Equal(cut.Mark, (await bench.RunAsync(await PlanImportAsync(bench, Keys("a/", 100)))).Mark);
        Assert.Empty(await bench.Service.ListAsync(bench.Call));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Only_its_user_and_root_see_a_run()
    {
        await using AuthNode node = await TokenNode.StartAsync(null, SmallRequests);
        RunBench alice = new(node, await node.LoginAsync("alice", "apw"));
        RunBench root = new(node, await node.LoginAsync("root", "rpw"));
        await alice.PutAsync(Keys("/app/", 100));
        BulkRunner hers = await alice.RunAsync(await alice.PlanCopyAsync("/app/", "/other/"), steps: 1);
        BulkRunner roots = await root.RunAsync(await root.PlanCopyAsync("/app/", "/secret/", removes: false), steps: 1);
        CallContext limited = (await node.CreateTokenAsync("alice", "/app/")).Caller();

        Assert.Equal([hers.Mark, roots.Mark], (await root.Service.ListAsync(root.Call)).Select(run => run.Mark));
        Assert.Equal([hers.Mark], (await alice.Service.ListAsync(alice.Call)).Select(run => run.Mark));
        Assert.Empty(await alice.Service.ListAsync(limited));
        await Assert.ThrowsAsync<EtcdException>(() => alice.Service.ListAsync(CallContext.None));
        await Assert.ThrowsAsync<EtcdException>(() => alice.Service.DismissAsync(roots.Mark!, alice.Call));
        await alice.Service.DismissAsync(hers.Mark!, alice.Call);
        Assert.Equal([roots.Mark], (await root.Service.ListAsync(root.Call)).Select(run => run.Mark));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Root_finishes_the_run_of_a_user_without_adding_keys_to_it()
    {
        await using AuthNode node = await TokenNode.StartAsync(null, SmallRequests);
        RunBench alice = new(node, await node.LoginAsync("alice", "apw"));
        RunBench root = new(node, await node.LoginAsync("root", "rpw"));
        await root.PutAsync([.. Keys("/app/", 100), ("/secret/a", "v")]);
        ReplaceAction everywhere = new() { Scope = RunIntents.Of(RunBench.Folder("")), Find = "v", Replacement = "w" };
        await alice.RunAsync(await alice.PlanAsync(new RunAction { Replace = everywhere }), steps: 1);

        await root.RunAsync(await root.PlanFinishAsync());

        Assert.Equal(Keys("/app/", 100).Select(pair => (pair.Key, pair.Value.Replace('v', 'w'))).Append(("/secret/a", "v")), await root.AllAsync());
    }

    [Fact]
    public async Task The_rest_of_a_replacement_does_not_report_its_own_writes_as_changed_since()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node);
        await bench.PutAsync([.. Keys("app/", 100), ("app/z", "v")]);
        ReplaceAction longer = new() { Scope = RunIntents.Of(RunBench.Folder("app/")), Find = "v", Replacement = "v2" };
        await bench.RunAsync(await bench.PlanAsync(new RunAction { Replace = longer }), steps: 1);
        await bench.PutAsync(("app/z", "very new"));

        BulkPlan rest = await bench.PlanFinishAsync();
        await bench.RunAsync(rest);

        Assert.Equal(1, rest.Count(PlannedChange.ChangedSince));
        Assert.Equal(
            Keys("app/", 100).Select(pair => (pair.Key, pair.Value.Replace("v", "v2", StringComparison.Ordinal))).Append(("app/z", "very new")),
            await bench.AllAsync());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_rest_of_a_replacement_of_whole_words_leaves_longer_words_and_is_unknown_to_earlier_releases()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node);
        await bench.PutAsync([.. Keys("app/", 100).Select(pair => (pair.Key, $"db db2 {pair.Value}"))]);
        ReplaceAction words = new() { Scope = RunIntents.Of(RunBench.Folder("app/")), Find = "db", Replacement = "pg", WholeWords = true };
        await bench.RunAsync(await bench.PlanAsync(new RunAction { ReplaceWords = words }), steps: 1);

        BulkPlan rest = await bench.PlanFinishAsync();
        await bench.RunAsync(rest);

        Assert.Null(rest.Action!.Replace);
        Assert.Equal(Keys("app/", 100).Select(pair => (pair.Key, $"pg db2 {pair.Value}")), await bench.AllAsync());
    }

    [Fact]
    public async Task The_rest_of_a_promotion_leaves_alone_what_was_deleted_since()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node);
        await bench.PutAsync([.. Keys("dev/", 90), ("dev/same", "1"), ("dev/x", "new"), ("dev/y", "new")]);
        await bench.PutAsync(("prod/same", "1"), ("prod/x", "old"), ("prod/y", "old"), ("prod/z", "old"));
        CopyOfKeys promotion = new() { Scope = RunIntents.Of(RunBench.Folder("dev/")), Target = AuthNode.Bytes("prod/"), Promotes = true };
        await bench.RunAsync(await bench.PlanAsync(new RunAction { Copy = promotion }), steps: 1);
        await bench.DeleteAsync("dev/same");
        await bench.DeleteAsync("dev/x");
        await bench.DeleteAsync("prod/y");

        BulkPlan rest = await bench.PlanFinishAsync();
        await bench.RunAsync(rest);

        Assert.Equal(2, rest.Count(PlannedChange.ChangedSince));
        Assert.Equal([.. Keys("prod/", 90), ("prod/same", "1"), ("prod/x", "old")], (await bench.AllAsync()).Where(pair => pair.Key[0] == 'p'));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("prod/a", "write prod/a")]
    [InlineData("secret/a", "read secret/a")]
    public async Task A_refused_import_is_audited_and_names_a_refused_key(string key, string words)
    {
        await using AuditedNode audited = await AuditedNode.StartAsync();
        await audited.Node.AddUserAsync("ann", "pw");
        await audited.Node.GrantAsync("ann", (Permission.Types.Type.Readwrite, "dev/", "dev0"), (Permission.Types.Type.Read, "prod/", "prod0"));
        await audited.Node.EnableAsync();
        RunBench ann = new(audited.Node, await audited.Node.LoginAsync("ann", "pw"));

        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(async () => await ann.RunAsync(await PlanImportAsync(ann, [("dev/a", "1"), (key, "1")])));

        Assert.Contains(words, refusal.Message, StringComparison.Ordinal);
        JsonElement line = (await audited.LinesAsync())[^1];
        Assert.Equal(("ann", "PermissionDenied"), (line.GetProperty("user").GetString(), line.GetProperty("result").GetString()));
        Assert.Contains(key, line.ToString(), StringComparison.Ordinal);
        Assert.Empty(await new RunBench(audited.Node, await audited.Node.LoginAsync("root", "rpw")).AllAsync());
    }

    /// <summary>Version 0.27.1081633 recorded the undo of a transaction with the folder that its page showed.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_undo_that_was_recorded_with_a_folder_is_finished()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node);
        await bench.PutAsync(Keys("a/", 100));
        await bench.RunAsync(await bench.PlanAsync(new RunRequest.UndoRevision(2)) with
        {
            Action = new RunAction { UndoChange = RunIntents.At("a/"u8, 2) },
        }, steps: 1);

        await bench.RunAsync(await bench.PlanFinishAsync());

        Assert.Empty(await bench.AllAsync());
    }

    internal static (string Key, string Value)[] Keys(string folder, int count) => [.. Enumerable.Range(0, count).Select(i => ($"{folder}{i:d5}", $"v{i}"))];

    private static async Task<BulkPlan> PlanImportAsync(RunBench bench, (string Key, string Value)[] pairs)
    {
        KeyFile file = new(1 << 20);
        foreach ((string key, string value) in pairs)
        {
            file.Add(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
        }

        return await bench.PlanAsync(new RunRequest.Import(file, new FolderChange([], []), Overwrites: false));
    }
}
