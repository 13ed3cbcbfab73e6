using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>
/// Runs one seed. Clients send requests to a new cluster while faults occur. Then all faults end, and within a time limit the cluster must elect a leader and
/// replicate a write to all members. Finally all answers and watch events are checked.
/// </summary>
internal sealed class SimulationRun
{
    private const long PatienceUs = 60 * WorldSettings.Second;
    private const long DrainUs = 3 * WorldSettings.Second;
    private readonly RequestMaker _requests;
    private readonly List<Writer> _writers = [];
    private readonly List<WatchClient> _watchers = [];
    private readonly List<LeaseHolder> _holders = [];
    private readonly Administrator _administrator;
    private readonly Nemesis _nemesis;

    private SimulationRun(int seed, WorldSettings settings, Tampering tampering)
    {
        World = new SimulatedWorld(seed, settings, tampering);
        _requests = new RequestMaker(World.Scheduler, settings.Keys);
        _administrator = new Administrator(World);
        _nemesis = new Nemesis(World);
    }

    public SimulatedWorld World { get; }

    /// <summary>Simulated time until the cluster had recovered from all faults.</summary>
    public long RecoveryUs { get; private set; }

    /// <exception cref="SimulationFailure">An invariant was violated.</exception>
    public static SimulationRun Run(int seed, Tampering? tampering = null) => Run(seed, WorldSettings.Draw(seed), tampering);

    /// <inheritdoc cref="Run(int, Tampering?)"/>
    public static SimulationRun Run(int seed, WorldSettings settings, Tampering? tampering = null)
    {
        SimulationRun? run = null;
        try
        {
            run = new SimulationRun(seed, settings, tampering ?? new Tampering());
            run.Run();
            return run;
        }
#pragma warning disable CA1031 // Every exception is reported as a failure of the seed.
        catch (Exception error)
#pragma warning restore CA1031
        {
            throw new SimulationFailure(seed, settings, run, error);
        }
        finally
        {
            // These failures are intended, so they must not appear in the log of the test run.
            Environment.ExitCode = 0;
            run?.Release();
        }
    }

    private void Run()
    {
        World.Found();
        StartClients();
        _nemesis.Start();
        World.RunFor(World.Settings.FaultsUs);
        _nemesis.End();
        _administrator.IsStopped = true;
        if (World.Tampering.IsJudgedFromOutside)
        {
            World.RunFor(DrainUs);
            Judge(isWell: false);
            return;
        }

        bool isWell = TryRecover();
        if (isWell && World.Settings.EndsInPowerLoss)
        {
            LosePower();
            isWell = TryRecover();
        }

        if (isWell)
        {
            Drain();
        }

        Judge(isWell);
        if (isWell)
        {
            World.AwaitFreeForwardingSlots();
        }
    }

    private void StartClients()
    {
        WorldSettings settings = World.Settings;
        int number = 0;
        for (int i = 0; i < settings.Writers; i++)
        {
            _writers.Add(new Writer(World, _requests, ++number));
        }

        for (int i = 0; i < settings.Watchers; i++)
        {
            _watchers.Add(new WatchClient(World, ++number));
        }

        for (int i = 0; i < settings.LeaseHolders; i++)
        {
            _holders.Add(new LeaseHolder(World, _requests, ++number));
        }

        _writers.ForEach(writer => writer.Start());
        _watchers.ForEach(watcher => watcher.Start());
        _holders.ForEach(holder => holder.Start());
        if (settings.CrowdEveryUs > 0)
        {
            new Crowd(World, _requests, ++number).RunWhile(() => !_nemesis.IsOver);
        }

        if (settings.ChangesMembers)
        {
            _administrator.Start();
        }
    }

    /// <summary>Runs until a write is answered and has reached all members. Returns false when too few voters are left for that.</summary>
    private bool TryRecover()
    {
        long began = World.Scheduler.NowUs;
        long end = began + PatienceUs;
        Call? probe = null;
        bool isOver = true;
        while (!(probe is { Outcome: Outcome.Answered } && IsLevel()))
        {
            if (isOver && probe is not { Outcome: Outcome.Answered } && World.Leader is { } leader)
            {
                isOver = false;
                probe = Writer.Ask(World, 0, leader.Member, _requests.Put(), _ => isOver = true);
            }

            if (!World.Scheduler.RunNext(end))
            {
                if (IsOutOfVoters())
                {
                    World.Events.OutOfVoters++;
                    return false;
                }

                throw new InvalidOperationException($"after all faults the cluster does not recover: {string.Join("; ", World.Members.Values)}");
            }
        }

        RecoveryUs = Math.Max(RecoveryUs, World.Scheduler.NowUs - began);
        return true;
    }

    /// <summary>True when no configuration that a member knows has a majority of members that can still run.</summary>
    private bool IsOutOfVoters() => World.Members.Values.Where(member => member is { CanRun: true, Life: not null }).All(member =>
    {
        ConfState conf = member.Life!.Conf;
        return IsWithoutMajority(conf.Voters);
    });

    private bool IsWithoutMajority(IReadOnlyList<ulong> voters) =>
        voters.Count > 0 && 2 * voters.Count(id => World.Members.TryGetValue(id, out SimulatedMember? member) && member.CanRun) <= voters.Count;

    /// <summary>True when all members of the leader's applied configuration have applied everything that the leader has committed.</summary>
    private bool IsLevel()
    {
        if (World.Leader is not { } leader)
        {
            return false;
        }

        ulong committed = leader.Raft.HardState.Commit;
        return leader.State.Membership.Members.All(member =>
            !World.Members.TryGetValue(member.Id, out SimulatedMember? one) || !one.CanRun || (one.Life is { } life && life.State.AppliedIndex + 20 >= committed));
    }

    private void LosePower()
    {
        foreach (SimulatedMember member in World.Members.Values)
        {
            World.Crash(member, CrashStyle.LoseAll);
        }

        // An operator would start these members again.
        World.RunFor(2 * WorldSettings.Second);
    }

    /// <summary>Stops the clients: open requests end, leases expire, watches catch up.</summary>
    private void Drain()
    {
        _writers.ForEach(writer => writer.Stop());
        _holders.ForEach(holder => holder.Stop());
        _watchers.ForEach(watcher => watcher.IsCalm = true);
        World.RunFor(DrainUs);
        long end = World.Scheduler.NowUs + PatienceUs;
        while (!IsDrained())
        {
            if (!World.Scheduler.RunNext(end))
            {
                throw new InvalidOperationException($"after all requests the members still differ, or leases do not expire: {string.Join("; ", World.Members.Values)}");
            }
        }

        World.RunFor(WorldSettings.Second);
    }

    private bool IsDrained() => World.Leader is { } leader
        && IsLevel()
        && leader.State.AppliedIndex == leader.Raft.HardState.Commit
        && leader.State.Leases.Records().All(lease => lease.TtlSeconds > 100)
        && Current().All(life => life.State.AppliedIndex == leader.State.AppliedIndex && !IsSyncing(life));

    /// <summary>A sync that stalls can outlast the faults, and silence its member later.</summary>
    private bool IsSyncing(MemberLife life) => life.Flusher.SyncEndsUs > World.Scheduler.NowUs;

    /// <summary>The lives of the members in the leader's configuration.</summary>
    private IEnumerable<MemberLife> Current() => World.Leader!.State.Membership.Members
        .Select(member => World.Members.GetValueOrDefault(member.Id)?.Life).OfType<MemberLife>();

    /// <param name="isWell">The cluster has recovered, and all members have the same entries.</param>
    private void Judge(bool isWell)
    {
        IReadOnlyList<CommittedRequest> requests = CommittedRequest.Of(World.Overseer.Committed.Entries);
        long minTtl = ((3 * World.Settings.ElectionMs / 2) + 999) / 1000;
        (string? violation, ModelHistory model) = HistoryChecker.Check(World.History, requests, minTtl);
        violation ??= LeaseChecker.Check(World.History, requests);
        violation ??= isWell ? FinalState.Check(Current(), model) : null;
        var watches = new WatchChecker(model);
        violation ??= World.History.Watches.Select(record => watches.Check(record, mustBeLevel: isWell && IsServedByMember(record))).FirstOrDefault(found => found is not null);
        World.Events.LeasesExpired = World.History.Expiries.Count;
        if (violation is not null)
        {
            throw new InvalidOperationException(violation);
        }
    }

    /// <summary>False if the last member of a watch was removed while its disk stalled: it does not know that yet, and gets no more entries.</summary>
    private bool IsServedByMember(WatchRecord record) =>
        record.Segments is [.., { } last] && World.Leader!.State.Membership.Members.Any(member => member.Id == last.Member);

    private void Release()
    {
        foreach (SimulatedMember member in World.Members.Values)
        {
            if (member.Life is { } life)
            {
                member.Disk.Restart(0, CrashStyle.LoseAll);
                life.Release();
            }
        }
    }
}
