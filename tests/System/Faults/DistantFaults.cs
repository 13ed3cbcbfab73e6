using System.Diagnostics;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Loads;
using WebEtcd.SystemTests.Upgrades;

namespace WebEtcd.SystemTests.Faults;

/// <summary>
/// Partitions and pauses of three members whose links have a delay, so that read requests and their answers are under way at each fault.
/// Readers stay at each member, also while it is cut off: only there could a read be stale.
/// </summary>
internal sealed class DistantFaults(FaultRun run, Random random)
{
    private const int Writes = 15;

    /// <summary>No link is five times as long as another one, so no leader hands over because of its distance.</summary>
    private const int MinDelayMs = 10;

    private const int MaxDelayMs = 40;

    private ServerCluster Cluster => run.Cluster;

    /// <summary>Makes each fault once, and checks the history. Returns a summary.</summary>
    /// <param name="leader">Leads at the beginning of each fault; null for any member.</param>
    public static async Task<string> CheckAsync(ServerCluster cluster, int seed, ClusterMember? leader = null)
    {
        var traffic = new TrafficOptions { Clients = 6, ReadersPerMember = 3, Rest = TimeSpan.FromMilliseconds(20) };
        await using var run = FaultRun.Start(cluster, traffic, seed);
        await new DistantFaults(run, new Random(seed)).MakeEachAsync(leader);
        await run.CheckAsync();
        return $"seed {seed}: {run.Summary}";
    }

    private async Task MakeEachAsync(ClusterMember? chosenLeader)
    {
        Func<ClusterMember, ClusterMember, Task>[] faults =
        [
            (leader, _) => CutAsync(() => run.Network.Isolate(leader.Name), deposed: leader),
            (_, follower) => CutAsync(() => run.Network.Isolate(follower.Name)),
            (leader, follower) => CutAsync(() => run.Network.CutOneWay(leader.Name, follower.Name)),
            (leader, follower) => CutAsync(() => run.Network.CutOneWay(follower.Name, leader.Name)),
            (leader, _) => PauseAsync(leader),
            (_, follower) => PauseAsync(follower),
            (_, follower) => Cluster.LeadAsync(follower),
        ];
        random.Shuffle(faults);
        foreach (Func<ClusterMember, ClusterMember, Task> fault in faults)
        {
            ChooseDelays();
            if (chosenLeader is not null)
            {
                await Cluster.LeadAsync(chosenLeader);
            }
            await ServeAsync();
            ClusterMember leader = await Cluster.LeaderAsync();
            ClusterMember[] followers = [.. Cluster.Members.Where(member => member != leader)];
            await fault(leader, followers[random.Next(followers.Length)]);
            await ServeAsync();
        }
    }

    private void ChooseDelays()
    {
        foreach (ClusterMember from in Cluster.Members)
        {
            foreach (ClusterMember to in Cluster.Members.Where(member => member != from))
            {
                run.Network[from.Name, to.Name].Delay = TimeSpan.FromMilliseconds(random.Next(MinDelayMs, MaxDelayMs + 1));
            }
        }
    }

    /// <summary>Waits for some writes, and until each member has answered a new linearizable read.</summary>
    private async Task ServeAsync()
    {
        long since = Stopwatch.GetTimestamp();
        await run.History.AcknowledgedAsync(Writes);
        await Eventually.TrueAsync("a linearizable read at each member", () => Task.FromResult(CountMembersWithRead(since) == Cluster.Members.Count));
    }

    private int CountMembersWithRead(long since) => run.History.Operations
        .Where(operation => operation is { Outcome: Outcome.Ok, Request: RangeRequest { Serializable: false } } && operation.Call > since)
        .DistinctBy(operation => operation.Member)
        .Count();

    private async Task CutAsync(Action cut, ClusterMember? deposed = null)
    {
        cut();
        await Cluster.LeaderAsync(but: deposed);
        await run.History.AcknowledgedAsync(Writes);
        run.Network.EndCuts();
    }

    private async Task PauseAsync(ClusterMember member)
    {
        await member.PauseAsync();
        await Cluster.LeaderAsync(but: member);
        await run.History.AcknowledgedAsync(Writes);
        await member.ResumeAsync();
    }
}
