using System.Diagnostics;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Loads;

namespace WebEtcd.SystemTests.Upgrades;

/// <summary>
/// A cluster can stay half upgraded. Clients read, write and watch while members of a released version and of this one lead in turn, and return so late that
/// the other version sends them a snapshot. <c>WEBETCD_UPGRADE_SECONDS</c> sets the length.
/// </summary>
public sealed class MixedTrafficTests : ClusterTest
{
    private const int Writes = 100;
    private const int MissedWrites = 300;

    /// <summary>The pause of each client between two calls. It limits the history of a long run, which must fit into memory, and the load on the machine.</summary>
    private static TimeSpan RestFor(TimeSpan length) => TimeSpan.FromMilliseconds(length > TimeSpan.FromMinutes(1) ? 120 : 20);

    [Fact]
    public async Task Members_of_both_versions_serve_clients_of_all_kinds()
    {
        var length = TimeSpan.FromSeconds(Setting("WEBETCD_UPGRADE_SECONDS", 10));
        int seed = Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff);
        ServerCluster cluster = await StartAsync(new ClusterOptions
        {
            Program = ServerProgram.Released(),
            Flags = ["--snapshot-count=100", "--experimental-snapshot-catchup-entries=20"],
        });
        await using var run = FaultRun.Start(cluster, new TrafficOptions { Rest = RestFor(length) }, seed);
        await cluster.UpgradeAsync(cluster.Members[0]);
        int rounds = 0;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < length || rounds < cluster.Members.Count; rounds++)
        {
            // In turn, each member is away while each other one leads.
            await cluster.LeadAsync(cluster.Members[rounds % cluster.Members.Count]);
            await run.History.AcknowledgedAsync(Writes);
            ClusterMember away = cluster.Members[(rounds + 1 + (rounds / cluster.Members.Count % 2)) % cluster.Members.Count];
            await away.TerminateAsync();
            await run.History.AcknowledgedAsync(MissedWrites);
            await cluster.RestartAsync(away);
        }

        await run.CheckAsync();
        Tell($"seed {seed}: {rounds} changes of leader; {run.Summary}");
    }
}
