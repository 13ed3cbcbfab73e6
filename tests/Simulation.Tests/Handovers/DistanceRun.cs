using WebEtcd.Node.Leadership;
using WebEtcd.Node.Services.Members;
using WebEtcd.Raft;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Handovers;

/// <summary>A cluster with a writing client whose hosts stand at sites, under <see cref="HandoverCheck"/> and the invariants of Raft.</summary>
internal sealed class DistanceRun
{
    /// <summary>Seconds in which a distant leader must have gone: a window of pings, the time for which it must be distant, and an election.</summary>
    public const int Patience = 50;

    private const long FarUs = 200 * WorldSettings.Millisecond;
    private const long QueueUs = 150 * WorldSettings.Millisecond;

    private readonly Dictionary<ulong, int> _sites = [];

    public DistanceRun(
        int voters, int seed = 1, HandoverRules? rules = null, ResignationRules? resignationRules = null, bool preVote = true)
    {
        var settings = WorldSettings.Quiet(voters, comparesDisks: true, noticesLostLinks: true, preVote: preVote);
        World = new SimulatedWorld(seed, settings, new Tampering())
        {
            HandoverRules = rules ?? new HandoverRules(isOn: true),
            ResignationRules = resignationRules ?? new ResignationRules(isOn: true),
        };
        World.Distances.RoundTripUs = (from, to) => _sites.GetValueOrDefault(from) == _sites.GetValueOrDefault(to) ? 0 : FarUs;
        Check = new HandoverCheck(World);
        Resignations = new ResignationCheck(World);
        World.Found();
        World.RunUntil(() => World.Leader is not null);
        new Writer(World, new RequestMaker(World.Scheduler, settings.Keys), 1).Start();
    }

    public SimulatedWorld World { get; }

    public HandoverCheck Check { get; }

    public ResignationCheck Resignations { get; }

    public SimulatedMember Leader
    {
        get
        {
            World.RunUntil(() => World.Leader is not null);
            return World.Leader!.Member;
        }
    }

    public SimulatedMember[] Followers => [.. World.Members.Values.Except([Leader]).Where(member => member.IsFounder)];

    /// <summary>The findings about the leader that a page of this member shows.</summary>
    public static Finding[] FindingsAt(SimulatedMember member) =>
    [
        .. ClusterFindings.Of(member.Life!.Observation.View())
            .Where(finding => finding.Code == FindingCodes.LeaderDistant || finding.Code == FindingCodes.LeaderPingsLate),
    ];

    public void Pass(int seconds) => World.RunFor(seconds * WorldSettings.Second);

    /// <summary>Hosts begin at site 0. Different sites are 200 ms apart.</summary>
    public void Place(int site, params SimulatedMember[] members) => Array.ForEach(members, member => _sites[member.Id] = site);

    /// <summary>Lets the appends from and to these hosts wait, and no others.</summary>
    public void Throttle(int seconds, params SimulatedMember[] members) => World.Distances.BacklogUs = (from, to) =>
        Array.Exists(members, member => member.Id == from || member.Id == to) ? seconds * WorldSettings.Second : 0;

    /// <summary>Delays the pings from and to whichever member leads, from five seconds after its election on.</summary>
    /// <param name="fillsRouter">If false, every seventh ping of a link finds the queue empty.</param>
    public void Flood(bool fillsRouter)
    {
        Dictionary<(ulong, ulong), int> counts = [];
        (MemberLife? Life, long SinceUs) leader = default;
        Check.AreAllPingsLate = fillsRouter;
        World.Distances.QueueUs = (from, to) =>
        {
            leader = World.Leader == leader.Life ? leader : (World.Leader, World.Scheduler.NowUs);
            int count = counts[(from, to)] = counts.GetValueOrDefault((from, to)) + 1;
            bool isLoaded = leader.Life?.Member.Id is { } host && (host == from || host == to)
                && World.Scheduler.NowUs - leader.SinceUs >= 5 * WorldSettings.Second;
            return isLoaded && (fillsRouter || count % 7 != 0) ? QueueUs : 0;
        };
    }

    /// <summary>As <c>etcdctl move-leader</c> does.</summary>
    public void MoveLeader(SimulatedMember target)
    {
        MemberLife leader = Leader.Life!;
        leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(node => node.TransferLeader(target.Id)));
        Pass(3);
    }

    /// <summary>Stops a member in order, with the handover of a leader that stops, and starts it again.</summary>
    public void Restart(SimulatedMember member)
    {
        MemberLife life = member.Life!;
        var transfer = new LeadershipTransfer(
            life.State, life.Runtime.Consensus.Inbox, life.Runtime.Consensus.State, life.Port, life.Runtime.Clock, life.Runtime.Identity, timeoutMs: 3000);
        Task? handover = null;
        life.Enter(() => life.Threads.Run(() => handover = life.Observation.Handover.HandOverBeforeStopAsync(transfer)));
        World.RunUntil(() => handover is { IsCompleted: true });
        World.Stop(member);
        Pass(1);
        World.Start(member);
        Pass(4);
    }

    public SimulatedMember AddLearner(int site)
    {
        ulong id = (ulong)World.Members.Count + 1;
        Pass(2);
        MemberLife leader = Leader.Life!;
        var change = new MembershipChange(MembershipChangeKind.Add, Founding.RecordOf(id, isLearner: true));
        leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(
            leader.Runtime.Consensus.Tracker.RegisterChange(change, ConfChangeType.AddLearnerNode, CancellationToken.None)));
        World.RunUntil(() => leader.State.Membership.Find(id) is not null);
        World.Founding.Join(id, leader.State.Membership.Members.Select(member => member.Id));
        SimulatedMember learner = World.AddMember(id, isFounder: false);
        Place(site, learner);
        World.Start(learner);
        return learner;
    }

    /// <summary>After a quiet time, a leader that is distant must be named by a finding.</summary>
    public void RequireNearOrNamed()
    {
        Pass(Patience);
        if (Check.IsDistant(Leader.Life!))
        {
            World.RunUntil(() => World.Leader is { } leader
                && (!Check.IsDistant(leader) || FindingsAt(leader.Member).Any(finding => finding.Code == FindingCodes.LeaderDistant)));
        }
    }

    /// <summary>Moves hosts and leadership, slows disks, throttles and cuts links and ends processes, in an order that the seed draws.</summary>
    public void PlayEpisodes(int count)
    {
        Scheduler scheduler = World.Scheduler;
        SimulatedMember Any() => scheduler.Chance(50) ? Leader : scheduler.OneOf([.. World.Members.Values]);
        Action[] plays =
        [
            () => Place(scheduler.Random.Next(1, 3), Leader),
            () => Place(0, [.. World.Members.Values]),
            () => Place(scheduler.Random.Next(3), Any()),
            () => MoveLeader(scheduler.OneOf(Followers)),
            () => Restart(Any()),
            () => World.Crash(Any(), CrashStyle.Shuffle),
            () => World.Network.Cut(Any().Id, Any().Id),
            () => Any().SyncDelayUs = 80 * WorldSettings.Millisecond,
            () => Flood(fillsRouter: false),
            () => Throttle(6, Leader),
            () => Throttle(6, scheduler.Chance(50) ? [Any()] : [.. World.Members.Values]),
        ];
        for (int i = 0; i < count; i++)
        {
            scheduler.OneOf(plays)();
            Pass(scheduler.Random.Next(2, Patience));
            World.Network.Heal();
            foreach (SimulatedMember member in World.Members.Values)
            {
                member.SyncDelayUs = scheduler.Chance(50) ? 0 : member.SyncDelayUs;
                World.Start(member);
            }

            if (i == count - 1 || scheduler.Chance(50))
            {
                Throttle(0);
            }
        }
    }
}
