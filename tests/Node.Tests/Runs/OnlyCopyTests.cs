using System.Text;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Runs;

/// <summary>An undo never deletes the only copy of a value.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class OnlyCopyTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_copy_stays_if_its_old_key_was_written_again(bool isBeforeDryRun)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        RunBench bench = new(node);
        await bench.PutAsync(("svc/backup", "db1"), ("svc/host", "db1"), ("svc/port", "5432"));
        BulkRunner rename = await bench.RunAsync(await bench.PlanCopyAsync("svc/", "svc2/"));
        BulkPlan earlyPlan = await bench.PlanUndoAsync(rename);
        await bench.PutAsync(("svc/host", "localhost"));

        await bench.RunAsync(isBeforeDryRun ? await bench.PlanUndoAsync(rename) : earlyPlan);

        Assert.Equal([("svc/backup", "db1"), ("svc/host", "localhost"), ("svc/port", "5432"), ("svc2/host", "db1")], await bench.AllAsync());
    }

    [Fact]
    public async Task The_copy_stays_if_its_old_key_is_not_ticked()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        RunBench bench = new(node);
        await bench.PutAsync(("a/x", "1"), ("a/y", "2"));
        BulkPlan undo = await bench.PlanUndoAsync(await bench.RunAsync(await bench.PlanCopyAsync("a/", "b/")));
        await bench.RunAsync(undo.Choose(key => Encoding.UTF8.GetString(key.Key) != "a/x"));
        Assert.Equal([("a/y", "2"), ("b/x", "1")], await bench.AllAsync());
    }

    [Fact]
    public async Task A_copy_stays_if_its_source_was_deleted_afterwards()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        RunBench bench = new(node);
        await bench.PutAsync(("a/x", "1"), ("a/y", "2"));
        BulkRunner copy = await bench.RunAsync(await bench.PlanCopyAsync("a/", "b/", removes: false));
        await bench.DeleteAsync("a/x");
        await bench.RunAsync(await bench.PlanUndoAsync(copy));
        Assert.Equal([("a/y", "2"), ("b/x", "1")], await bench.AllAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_undo_of_a_promotion_keeps_a_new_key_only_if_its_source_is_gone(bool isSourceDeleted)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        RunBench bench = new(node);
        await bench.PutAsync(("stage/x/on", "true"), ("prod/banner", "true"), ("prod/y/on", "true"), ("other/banner", "true"));
        BulkRunner promotion = await bench.RunAsync(await bench.PlanAsync(new RunRequest.Promote(RunBench.Folder("stage/"), "prod/"u8.ToArray())));
        await bench.PutAsync(("prod/banner", "false"), ("prod/y/on", "false"));
        await bench.DeleteAsync(isSourceDeleted ? "stage/x/on" : "other/banner");

        await bench.RunAsync(await bench.PlanUndoAsync(promotion));

        Assert.Equal(isSourceDeleted, (await bench.AllAsync()).Contains(("prod/x/on", "true")));
    }

    [Fact]
    public async Task The_undo_of_a_transaction_keeps_a_value_that_it_has_moved_unless_its_row_is_ticked()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        RunBench bench = new(node);
        await bench.PutAsync(("a/x", "real"));
        RequestOp delete = new() { RequestDeleteRange = new DeleteRangeRequest { Key = AuthNode.Bytes("a/x") } };
        RequestOp put = new() { RequestPut = new PutRequest { Key = AuthNode.Bytes("b/y"), Value = AuthNode.Bytes("real") } };
        long revision = (await node.Keys.TxnAsync(new TxnRequest { Success = { delete, put } }, bench.Call)).Header.Revision;
        await bench.PutAsync(("a/x", "default"));
        BulkPlan undo = await bench.PlanAsync(new RunRequest.UndoRevision(revision));
        Assert.Equal((1, 0), (undo.Count(PlannedChange.OnlyCopy), undo.Writes.Count));
        Assert.Empty(undo.ChooseOffered(static _ => false).Writes);

        await bench.RunAsync(undo.ChooseOffered(static _ => true));
        Assert.Equal([("a/x", "default")], await bench.AllAsync());
    }

    [Fact]
    public async Task A_user_who_cannot_see_the_old_keys_does_not_delete_their_copies()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        RunBench root = new(node, await node.LoginAsync("root", "rpw"));
        await root.PutAsync(("/secret/x", "1"));
        BulkRunner rename = await root.RunAsync(await root.PlanCopyAsync("/secret/", "/app/"));
        BulkPlan undo = await new RunBench(node, await node.LoginAsync("alice", "apw")).PlanUndoAsync(rename);
        Assert.Equal(PlannedChange.OnlyCopy, Assert.Single(undo.Keys).Change);
    }

    /// <summary>Version 0.26.12290459 wrote flat transactions with a mark, and kept no record of the run.</summary>
    [Fact]
    public async Task A_run_of_an_earlier_release_is_undone()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        RunBench bench = new(node);
        await bench.PutAsync(("a/x", "1"), ("a/y", "1"));
        var mark = RunMark.Create(RunKind.Rename, 2);
        foreach (string name in new[] { "x", "y" })
        {
            RequestOp put = new() { RequestPut = new PutRequest { Key = AuthNode.Bytes("b/" + name), Value = AuthNode.Bytes("1") } };
            RequestOp delete = new() { RequestDeleteRange = new DeleteRangeRequest { Key = AuthNode.Bytes("a/" + name) } };
            await node.Keys.TxnAsync(new TxnRequest { Success = { put, delete } }, new CallContext { Origin = new CallOrigin(ChangeSource.Dashboard, "", mark.Word) });
        }

        await bench.PutAsync(("a/y", "default"));
        await bench.RunAsync(await bench.PlanAsync(new RunAction { UndoRun = mark.ToString() }));
        Assert.Equal([("a/x", "1"), ("a/y", "default"), ("b/y", "1")], await bench.AllAsync());
    }

    /// <summary>Others only create keys, so each value must exist at any time: after renames, undos and undos of undos, all cut short at random.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task No_sequence_of_undos_loses_a_value(int seed)
    {
        await using AuthNode node = await AuthNode.StartAsync(RunServiceTests.SmallRequests);
        RunBench bench = new(node);
        Random random = new(seed);
        List<string> values = [.. Enumerable.Range(0, 60).Select(i => $"v{i % 40}")];
        await bench.PutAsync(values.Select((value, i) => ($"a/{i:d2}", value)));
        BulkRunner last = await bench.RunAsync(await bench.PlanCopyAsync("a/", "b/"), steps: random.Next(2, 6));
        for (int round = 0; round < 8; round++)
        {
            await CreateSomeAsync();
            BulkPlan undo = await bench.PlanUndoAsync(last);
            await CreateSomeAsync();
            BulkRunner run = await bench.RunAsync(undo.Choose(_ => random.Next(20) > 0), steps: random.Next(1, 6));
            last = run.Progress.Done > 0 ? run : last;
            Assert.Empty(values.Except((await bench.AllAsync()).Select(pair => pair.Value)));
        }

        async Task CreateSomeAsync()
        {
            HashSet<string> existing = [.. (await bench.AllAsync()).Select(pair => pair.Key)];
            foreach (string key in Enumerable.Range(0, 4).Select(_ => $"{"ab"[random.Next(2)]}/{random.Next(60):d2}").Where(existing.Add))
            {
                values.Add($"default {values.Count}");
                await bench.PutAsync((key, values[^1]));
            }
        }
    }
}
