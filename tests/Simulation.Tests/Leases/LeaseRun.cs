using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Lease;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Leases;

internal enum LeaseFault
{
    PauseAll,

    /// <summary>The leader pauses while it is needed for the quorum, so it stays in office.</summary>
    PauseNeededLeader,
    PauseLeader,
    CutLeader,
    HandOver,
    CrashLeader,
    CrashAll,
    HangDisks,
    SlowCommits,
    ApplyLag,

    /// <summary>A new leader commits nothing for a long time, as when the only other voter must catch up.</summary>
    LongCatchUp,
}

/// <summary>Runs one seed: clients hold leases through a series of long faults, with short calm times between them.</summary>
internal sealed class LeaseRun(LeaseWorld world)
{
    private const int FaultsPerRun = 6;

    private readonly LeaseGuarantees _guarantees = new(world);
    private readonly Scheduler _scheduler = world.Scheduler;

    /// <summary>Returns the numbers of renewals, of checkpoints, and of abandoned leases that were seen to end.</summary>
    /// <param name="faults">Null for all.</param>
    /// <exception cref="SimulationFailure">An invariant was violated.</exception>
    public static (int Renewals, int Checkpoints, int Ended) Run(int seed, LeaseTampering tampering, LeaseFault[]? faults = null, int? electionMs = null)
    {
        int founders = (seed % 6) switch { 4 => 1, 5 => 5, _ => 3 };
        using var world = new LeaseWorld(seed, founders, electionMs ?? (seed % 4 == 3 ? 500 : 1000), tampering);
        var run = new LeaseRun(world);
        try
        {
            run.Run(faults ?? Enum.GetValues<LeaseFault>());
        }
        catch (InvalidOperationException error)
        {
            throw new SimulationFailure(seed, world.Settings, run: null, error) { Data = { ["trace"] = world.Trace.Text() } };
        }

        int checkpoints = world.Committed.Sum(static entry => entry.Request.LeaseCheckpoint?.Checkpoints.Count(static one => one.RemainingTTL > 0) ?? 0);
        return (world.History.Renewals.Count, checkpoints, run._guarantees.Ended);
    }

    private void Run(LeaseFault[] faults)
    {
        var clients = new LeaseClients(world, _guarantees);
        clients.Start();
        _guarantees.Start();
        world.RunFor(3 * WorldSettings.Second);
        for (int i = 0; i < FaultsPerRun; i++)
        {
            LeaseFault fault = _scheduler.OneOf(faults);
            long durationUs = _scheduler.Random.NextInt64(world.ElectionUs / 2, (6 * world.ElectionUs) + (4 * WorldSettings.Second));
            world.Trace.Add("has a fault", world.Leader!.Member.Id, (ulong)durationUs, text: fault.ToString());
            _guarantees.OnFaultBegan();
            Cause(fault, durationUs);
            world.AwaitService();
            _guarantees.OnServesAgain();

            // Long enough for a renewal, and sometimes for a lease that meets no fault.
            world.RunFor(WorldSettings.Second + _scheduler.Random.NextInt64(_scheduler.OneOf([1, 1, 6]) * WorldSettings.Second));
        }

        clients.Stop();
        world.RunUntil(() => world.Members.Values.All(static member => member.Life!.State.Leases.Count == 0));
        _guarantees.CheckExpiries();
        world.AwaitFreeForwardingSlots();
    }

    private void Cause(LeaseFault fault, long durationUs)
    {
        SimulatedMember leader = world.Leader!.Member;
        SimulatedMember[] followers = world.Followers;
        switch (fault)
        {
            case LeaseFault.PauseAll:
                world.PauseFor(world.Running, durationUs);
                break;
            case LeaseFault.PauseNeededLeader:
                SimulatedMember[] down = followers[(followers.Length / 2)..];
                Crash(down);
                world.PauseFor([leader], durationUs);
                Start(down);
                break;
            case LeaseFault.PauseLeader:
                world.PauseFor([leader], durationUs);
                break;
            case LeaseFault.CutLeader:
                world.CutOff(leader);
                world.RunFor(durationUs);
                world.Network.Heal();
                break;
            case LeaseFault.HandOver:
                world.HandOver(followers.FirstOrDefault() ?? leader);
                world.RunFor(world.ElectionUs / 2);
                break;
            case LeaseFault.CrashLeader or LeaseFault.CrashAll:
                SimulatedMember[] victims = fault == LeaseFault.CrashAll ? world.Running : [leader];
                AwaitClearing(leader.Life!.State.Leases, durationUs);
                Crash(victims);
                world.RunFor(durationUs / 4);
                Start(victims);
                break;
            case LeaseFault.HangDisks:
                Array.ForEach(world.Running, member => member.StallUs = durationUs);
                world.AskPut(leader);
                world.RunFor(durationUs);
                break;
            case LeaseFault.SlowCommits:
                world.Faults.DropsAppends = true;
                world.RunFor(durationUs);
                world.Faults.DropsAppends = false;
                break;
            case LeaseFault.ApplyLag:
                world.LagFor(_scheduler.Around(_scheduler.OneOf([1, 1, 2, 8]) * world.ElectionUs / 2), durationUs);
                break;
            default:
                world.Faults.DropsAppends = true;
                Crash([leader]);
                Start([leader]);
                world.RunFor((2 * world.ElectionUs) + durationUs);
                world.Faults.DropsAppends = false;
                break;
        }
    }

    /// <summary>Other crashes seldom hit the moment in which only the leader knows that a clearing is committed.</summary>
    private void AwaitClearing(Lessor leases, long maxUs)
    {
        long endUs = world.NowUs + maxUs;
        long[] recorded = [];
        while (world.NowUs < endUs && !recorded.Any(id => leases.Exists(id) && !leases.HasCheckpoint(id, ulong.MaxValue)))
        {
            recorded = [.. leases.Records().Where(static lease => lease.RemainingTtlSeconds > 0).Select(static lease => lease.Id)];
            world.RunFor(20 * WorldSettings.Millisecond);
        }

        world.RunFor(10 * WorldSettings.Millisecond);
    }

    private void Crash(SimulatedMember[] members)
    {
        Array.ForEach(members, member => world.Crash(member, CrashStyle.LoseAll));
        world.RunUntil(() => members.All(static member => member.Life is null));
    }

    private void Start(SimulatedMember[] members) => Array.ForEach(members, world.Start);
}
