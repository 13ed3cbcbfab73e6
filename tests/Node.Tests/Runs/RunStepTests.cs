using System.Text.Json;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Tests.Audit;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using static WebEtcd.Node.Tests.Runs.RunServiceTests;

namespace WebEtcd.Node.Tests.Runs;

/// <summary>The steps of a run fit the watchers, the rates and the audit log that they meet.</summary>
public sealed class RunStepTests
{
    private const int GrpcMessageBytes = 4 * 1024 * 1024;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("shorten")]
    [InlineData("delete")]
    public async Task A_watcher_with_previous_values_gets_no_response_above_4_MiB(string action)
    {
        await using AuthNode node = await AuthNode.StartAsync("--max-request-bytes=10485760");
        RunBench bench = new(node);
        await bench.PutAsync(Keys("app/", 1500).Select(pair => (pair.Key, new string('v', 3000))));
        await bench.PutAsync(Keys("short/", 1500));
        BulkPlan plan = action == "shorten"
            ? await bench.PlanCopyAsync("short/", "app/", removes: false)
            : await bench.PlanAsync(new RunAction { Delete = RunIntents.Of(RunBench.Folder("app/")) });
        StepForecast forecast = bench.Service.Forecast(plan);
        Assert.Equal((3, StepLimit.Events), (forecast.Count, forecast.Limit));

        // The largest part that counts as one revision is the hard case.
        int count = Enumerable.Range(1250, 250).Last(count => bench.Service.Forecast(plan.With([.. plan.Keys.Take(count)])).Count == 1);
        await using IWatchSession watch = node.Get<IWatchService>().Open(CallContext.None);
        WatchCreateRequest all = new() { Key = AuthNode.Bytes("a"), RangeEnd = AuthNode.Bytes("z"), PrevKv = true };
        await watch.SendAsync(new WatchRequest { CreateRequest = all }, CancellationToken.None);
        Assert.True((await watch.Responses.ReadAsync().AsTask().Soon()).Created);
        await bench.RunAsync(plan.With([.. plan.Keys.Take(count)]));

        WatchResponse response = await watch.Responses.ReadAsync().AsTask().Soon();
        Assert.Equal(count, response.Events.Count(change => change.PrevKv.Value.Length == 3000));
        Assert.InRange(response.CalculateSize(), GrpcMessageBytes * 0.95, GrpcMessageBytes);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_limit_that_is_set_during_a_run_sizes_its_next_steps()
    {
        await using AuthNode node = await AuthNode.StartAsync("--max-request-bytes=150000");
        RunBench bench = new(node);
        await bench.PutAsync(Keys("old/", 1500));
        List<int> steps = [];
        bench.BeforeStep = async step =>
        {
            steps.Add(step.Success.Count);
            if (steps.Count == 2)
            {
                await node.Get<ILimitService>().SetAsync(new FolderLimit("new/"u8.ToArray(), 0, 600, ReportsOnly: false), CallContext.None);
            }
        };

        BulkRunner run = await bench.RunAsync(await bench.PlanCopyAsync("old/", "new/"));

        Assert.Equal([500, 500, 300, 200], steps);
        Assert.Equal(3, run.Revisions.Last - run.Revisions.First);
    }

    [Fact]
    public async Task The_audit_log_names_every_key_that_a_run_writes_or_deletes()
    {
        await using AuditedNode audited = await AuditedNode.StartAsync();
        RunBench bench = new(audited.Node);
        await bench.PutAsync(Keys("old/", 251));
        BulkPlan plan = await bench.PlanCopyAsync("old/", "new/");
        await bench.PutAsync(("old/00250", "changed"));

        BulkRunner run = await bench.RunAsync(plan);

        JsonElement[] all = await audited.LinesAsync();
        JsonElement[] lines = [.. all.Where(line => line.GetProperty("revision").GetInt64() == run.Revisions.Last)];
        IEnumerable<string?> puts = lines.SelectMany(line => line.GetProperty("ops").EnumerateArray())
            .Where(op => op.GetProperty("op").GetString() == "put")
            .Select(op => op.GetProperty("key").GetString());
        Assert.Equal(Keys("new/", 250).Select(pair => pair.Key), puts);
        Assert.Equal(
            Keys("old/", 250).Select(pair => pair.Key),
            lines.SelectMany(line => line.GetProperty("deleted").EnumerateArray()).Select(key => key.GetString()));
    }
}
