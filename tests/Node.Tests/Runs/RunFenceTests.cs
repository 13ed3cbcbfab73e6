using WebEtcd.Logic.Runs;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.StateMachine;
using WebEtcd.Testing;
using static WebEtcd.Node.Tests.Runs.RunServiceTests;

namespace WebEtcd.Node.Tests.Runs;

/// <summary>
/// A step of a run is held after all checks of its member, as if that were frozen. Another member then acts on the run.
/// </summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class RunFenceTests
{
    /// <summary>By this clock, the last entry of every run is old.</summary>
    private static readonly TimeProvider Later = new LaterTime();

    private readonly TaskCompletionSource _isHeld = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Stands still, so that the held member sends no heartbeat.</summary>
    private readonly SteppedTime _time = new();

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task A_step_that_arrives_after_an_undo_writes_nothing(bool removes, bool isContinued)
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench frozen = new(node, time: _time);
        RunBench other = new(node, time: Later, memberId: 7);
        await frozen.PutAsync(Keys("old/", 100));
        BulkPlan plan = await frozen.PlanCopyAsync("old/", "new/", removes);
        if (isContinued)
        {
            await frozen.RunAsync(plan, steps: 1);
            plan = await frozen.PlanFinishAsync();
        }

        BulkRunner run = await HoldAsync(frozen, plan, step: isContinued ? 1 : 3);
        await other.RunAsync(await other.PlanUndoAsync(run));
        await ReleaseAsync(run);

        Assert.Contains("another action has undone", run.Failure?.Message, StringComparison.Ordinal);
        Assert.Equal(Keys("old/", 100), await other.AllAsync());
        Assert.Empty(await other.Service.ListAsync(other.Call));
    }

    [Fact]
    public async Task A_step_that_arrives_after_a_finish_has_begun_leaves_keys_and_count_alone()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench frozen = new(node, time: _time);
        RunBench other = new(node, time: Later, memberId: 7);
        await frozen.PutAsync(Keys("old/", 100));
        BulkRunner run = await HoldAsync(frozen, await frozen.PlanCopyAsync("old/", "new/"), step: 2);

        BulkRunner rest = await other.RunAsync(await other.PlanFinishAsync(), steps: 2);
        await ReleaseAsync(run);

        Assert.Equal(1, run.Steps);
        Assert.Equal(run.Progress.Done + rest.Progress.Done, Assert.Single(await other.Service.ListAsync(other.Call)).Record.Done);
    }

    [Fact]
    public async Task Writes_of_others_to_the_keys_of_its_fence_do_not_stop_a_run()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node, time: _time);
        await bench.PutAsync(Keys("old/", 100));
        BulkRunner run = await HoldAsync(bench, await bench.PlanCopyAsync("old/", "new/"), step: 2);
        await bench.PutAsync(Keys("new/", 60));
        await bench.PutAsync(("old/00000", "again"));
        int done = run.Progress.Done;

        await ReleaseAsync(run);

        Assert.Equal((null, done + 40, 60 - done), (run.Failure, run.Progress.Done, run.Progress.Skipped));
        Assert.Empty(await bench.Service.ListAsync(bench.Call));
    }

    [Fact]
    public async Task A_program_that_takes_the_written_keys_in_their_order_neither_holds_a_run_back_nor_opens_its_fence()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench frozen = new(node, time: _time);
        RunBench other = new(node, time: Later, memberId: 7);
        await frozen.PutAsync(Keys("old/", 100));
        BulkRunner run = await HoldAsync(frozen, await frozen.PlanCopyAsync("old/", "new/", removes: false), step: 2);
        int taken = 0;
        BulkRunner? undo = null;
        frozen.BeforeStep = _ => run.Steps == 1 ? TakeAsync() : UndoAsync();
        Task TakeAsync() => other.DeleteAsync($"new/{taken++:D5}");
        async Task UndoAsync() => undo ??= await other.RunAsync(await other.PlanUndoAsync(run));

        await TakeAsync();
        await ReleaseAsync(run);

        Assert.Equal((3, 2), (taken, run.Steps));
        Assert.Contains("another action has undone", run.Failure?.Message, StringComparison.Ordinal);
        Assert.Equal(Keys("old/", 100), await other.AllAsync());
    }

    [Fact]
    public async Task A_run_whose_step_waits_sends_heartbeats_and_is_neither_undone_nor_finished()
    {
        await using AuthNode node = await TokenNode.StartAsync(null, SmallRequests);
        RunBench root = new(node, await node.LoginAsync("root", "rpw"), _time);
        RunBench rootElsewhere = new(node, root.Call, memberId: 7);
        RunBench alice = new(node, await node.LoginAsync("alice", "apw"), memberId: 7);
        await root.PutAsync(Keys("/app/", 100));
        BulkRunner run = await HoldAsync(root, await root.PlanCopyAsync("/app/", "/other/"), step: 2);
        RunRecord Record() => Assert.Single(node.Get<EtcdStateMachine>().Runs.All);
        RunRecord before = Record();

        await Patience.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            return Record().TimeMs > before.TimeMs;
        });

        Assert.Equal((before.Done, before.Intent), (Record().Done, Record().Intent));
        await AssertRefusedAsync("still being written", rootElsewhere.PlanFinishAsync);

        // alice does not see the run, but may write its keys.
        await AssertRefusedAsync("still being written", async () => await alice.RunAsync(await alice.PlanUndoAsync(run)));
        await ReleaseAsync(run);
        Assert.Equal(Keys("/other/", 100), await root.AllAsync());
        Assert.Empty(await root.Service.ListAsync(root.Call));
    }

    [Fact]
    public async Task An_undo_that_was_planned_while_its_run_went_on_is_refused()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node, time: _time);
        await bench.PutAsync(Keys("old/", 100));
        BulkRunner run = await HoldAsync(bench, await bench.PlanCopyAsync("old/", "new/"), step: 2);
        BulkPlan undo = await bench.PlanUndoAsync(run);
        await ReleaseAsync(run);

        await AssertRefusedAsync("has written more keys", () => bench.RunAsync(undo));
    }

    [Fact]
    public async Task An_undo_says_so_if_its_run_has_written_between_its_start_and_its_first_step()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench frozen = new(node, time: _time);
        RunBench other = new(node, time: Later, memberId: 7);
        await frozen.PutAsync(Keys("old/", 100));
        BulkRunner run = await HoldAsync(frozen, await frozen.PlanCopyAsync("old/", "new/"), step: 2);
        other.BeforeStep = _ => ReleaseAsync(run);

        BulkRunner undo = await other.Service.RunAsync(await other.PlanUndoAsync(run), other.Call);

        Assert.Contains("Undo it once more", undo.Failure?.Message, StringComparison.Ordinal);
        await other.RunAsync(await other.PlanUndoAsync(run));
        Assert.Equal(Keys("old/", 100), await other.AllAsync());
    }

    [Fact]
    public async Task A_value_that_leaves_no_room_for_the_fence_is_written()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node);
        string folder = new string('f', 300) + "/";
        await bench.PutAsync(("a/1", new string('v', 3000)));
        await bench.PutAsync(("a/2", new string('v', 3000)));
        BulkPlan plan = await bench.PlanCopyAsync("a/", folder, removes: false);
        Assert.Equal(2, (await bench.RunAsync(plan)).Progress.Done);
    }

    [Fact]
    public async Task A_replacement_that_was_cut_short_is_not_to_be_repeated()
    {
        await using AuthNode node = await AuthNode.StartAsync(SmallRequests);
        RunBench bench = new(node);
        await bench.PutAsync(Keys("app/", 100));
        ReplaceAction longer = new() { Scope = RunIntents.Of(RunBench.Folder("app/")), Find = "v", Replacement = "v2" };

        BulkRunner run = await bench.RunAsync(await bench.PlanAsync(new RunAction { Replace = longer }), steps: 1);

        Assert.Equal("Server stopped. Repeating it could replace text twice, so finish this bulk operation or undo it.", run.FailureText);
    }

    private static async Task AssertRefusedAsync(string words, Func<Task> action) =>
        Assert.Contains(words, (await Assert.ThrowsAsync<EtcdException>(action)).Message, StringComparison.Ordinal);

    private async Task<BulkRunner> HoldAsync(RunBench bench, BulkPlan plan, int step)
    {
        int steps = 0;
        bench.BeforeStep = _ => ++steps == step && _isHeld.TrySetResult() ? _release.Task : Task.CompletedTask;
        BulkRunner run = await bench.Service.StartAsync(plan, bench.Call);
        await _isHeld.Task.Soon();
        return run;
    }

    private Task ReleaseAsync(BulkRunner run)
    {
        _release.TrySetResult();
        return run.Ended.Soon();
    }

    private sealed class LaterTime : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddMinutes(1);
    }
}
