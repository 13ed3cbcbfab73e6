using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Loads;

namespace WebEtcd.SystemTests.Faults;

/// <summary>Compacts the history continuously while clients write and watch, and a leader dies.</summary>
public sealed class CompactionTests : ClusterTest
{
    private const int Writes = 250;

    [Fact]
    public async Task Compaction_under_load_affects_no_client()
    {
        int seed = Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff);
        ServerCluster cluster = await StartAsync();
        await using var run = FaultRun.Start(cluster, new TrafficOptions { Clients = 12 }, seed, isCompacted: true);
        await using var compactor = new Compactor(run);
        await run.History.AcknowledgedAsync(Writes);
        ClusterMember leader = await cluster.LeaderAsync();
        await leader.KillAsync();
        await run.History.AcknowledgedAsync(Writes);
        await cluster.RestartAsync(leader);
        await run.History.AcknowledgedAsync(Writes);
        await Eventually.TrueAsync("more than 3 compactions", () => Task.FromResult(compactor.Count > 3));
        await compactor.DisposeAsync();
        await run.CheckAsync();
        Tell($"{compactor.Count} compactions, seed {seed}: {run.Summary}");
    }
}

/// <summary>Compacts the history continuously, up to the revision that all watchers have received: beyond it, a watch could be canceled.</summary>
internal sealed class Compactor : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private readonly CancellationTokenSource _stop = new();
    private readonly FaultRun _run;
    private readonly Task _running;

    public Compactor(FaultRun run)
    {
        _run = run;
        _running = Task.Run(RunAsync);
    }

    /// <summary>The number of acknowledged compactions.</summary>
    public int Count { get; private set; }

    public async ValueTask DisposeAsync()
    {
        if (!_running.IsCompleted)
        {
            await _stop.CancelAsync();
            await _running;
            _stop.Dispose();
        }
    }

    private async Task RunAsync()
    {
        for (int i = 0; !_stop.IsCancellationRequested; i++)
        {
            long revision = _run.Watchers.Min(watcher => watcher.Seen);
            IReadOnlyList<ClusterMember> running = _run.Cluster.Running;
            if (revision > 1 && running.Count > 0)
            {
                Answer<CompactionResponse> answer = await running[i % running.Count].Client.CompactAsync(new CompactionRequest { Revision = revision }, Timeout);
                Count += answer.IsOk ? 1 : 0;
            }
            await Task.WhenAny(Task.Delay(Interval, _stop.Token));
        }
    }
}
