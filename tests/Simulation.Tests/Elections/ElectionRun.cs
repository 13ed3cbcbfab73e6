using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Elections;

/// <summary>A cluster with random causes of elections, and a record of the true state of each member. One member serves the page; it is never killed.</summary>
internal sealed class ElectionRun
{
    private const int Faults = 4;

    private readonly SimulatedWorld _world;
    private readonly Scheduler _scheduler;
    private readonly SimulatedMember _serving;
    private readonly Dictionary<ulong, List<TrueState>> _states = [];

    public ElectionRun(int seed)
    {
        _world = new SimulatedWorld(seed, WorldSettings.Quiet(founders: seed % 4 == 0 ? 5 : 3, comparesDisks: true), new Tampering());
        _scheduler = _world.Scheduler;
        _serving = AnyMember();

        // Members do not measure a difference of a few milliseconds. They subtract a larger one, with a small error.
        long maxOffsetUs = (seed % 3) switch { 0 => 0, 1 => 2 * WorldSettings.Millisecond, _ => 3 * WorldSettings.Second };
        ClockErrorUs = maxOffsetUs == 0 ? 0 : 12 * WorldSettings.Millisecond;
        foreach (SimulatedMember member in _world.Members.Values)
        {
            member.Time.WallOffsetUs = _scheduler.Random.NextInt64(-maxOffsetUs, maxOffsetUs + 1);
            _states[member.Id] = [];
        }

        _world.Started = life => life.Runtime.Events.Add(ClusterEventKind.NodeStarted, "started");
    }

    /// <summary>The largest error of a time on the page.</summary>
    public long ClockErrorUs { get; }

    public long NowUs => _scheduler.NowUs;

    /// <summary>The time on the clock of the serving member.</summary>
    public DateTimeOffset Now => _serving.Time.GetUtcNow();

    public ClusterView View => _serving.Life!.Observation.View();

    /// <summary>What has happened, for the message of a failure.</summary>
    public List<string> Story { get; } = [];

    /// <summary>The states of a member, oldest first.</summary>
    public IReadOnlyList<TrueState> StatesOf(ulong member) => _states[member];

    /// <summary>Converts a time of the page to simulated time.</summary>
    public double TimeOf(DateTimeOffset moment) => NowUs + (moment - Now).TotalMicroseconds;

    /// <param name="look">Called while each fault lasts, and after it.</param>
    public void Run(Action look)
    {
        _world.Found();
        RunFor(5 * WorldSettings.Second);
        for (int fault = 0; fault < Faults; fault++)
        {
            Disturb();
            if (_scheduler.Chance(35))
            {
                // A second fault, in the middle of the election or long after it.
                RunFor(_scheduler.Random.NextInt64(_scheduler.Chance(50) ? 2 * WorldSettings.Second : 12 * WorldSettings.Second));
                Disturb();
            }

            RunFor(_scheduler.Random.NextInt64(WorldSettings.Second, 14 * WorldSettings.Second));
            if (!_serving.IsPaused)
            {
                look();
            }

            Repair();
            RunFor(_scheduler.Random.NextInt64(4 * WorldSettings.Second, 13 * WorldSettings.Second));
            look();
        }
    }

    private void Disturb()
    {
        MemberLife? leader = _world.Leader;
        SimulatedMember target = leader is not null && _scheduler.Chance(70) ? leader.Member : AnyMember();
        string fault = _scheduler.OneOf(["kill", "kill", "cut", "cut", "pause", "transfer"]);
        if (fault == "kill" && target != _serving)
        {
            _world.Crash(target, CrashStyle.KeepAll);
        }
        else if (fault == "pause" && target.Life is not null)
        {
            target.Pause();
        }
        else if (fault == "transfer" && leader is not null)
        {
            target = AnyMember();
            leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(node => node.TransferLeader(target.Id)));
        }
        else
        {
            fault = "cut";
            foreach (ulong other in _world.Members.Keys.Where(id => id != target.Id))
            {
                _world.Network.Cut(target.Id, other);
                _world.Network.Cut(other, target.Id);
            }
        }

        Story.Add($"{NowUs} us: {fault} {target.Id}");
    }

    private void Repair()
    {
        Story.Add($"{NowUs} us: repair");
        _world.Network.Heal();
        foreach (SimulatedMember member in _world.Members.Values)
        {
            member.Resume();
            _world.Start(member);
        }
    }

    private SimulatedMember AnyMember() => _scheduler.OneOf([.. _world.Members.Values]);

    private void RunFor(long durationUs)
    {
        long endUs = NowUs + durationUs;
        do
        {
            Record();
        }
        while (_scheduler.RunNext(endUs));
    }

    private void Record()
    {
        foreach (SimulatedMember member in _world.Members.Values)
        {
            bool isSilent = !member.IsUp || (member != _serving && (_serving.IsPaused || _world.Network.IsCut(member.Id, _serving.Id)));
            TrueState state = member.Life is { Raft: var raft } life
                ? new TrueState(NameOf(raft.SoftState.Role), raft.HardState.Term, raft.SoftState.Leader, isSilent, life.Runtime.Events.Epoch)
                : new TrueState("down", 0, 0, isSilent, 0);
            List<TrueState> states = _states[member.Id];
            if (states.Count == 0 || states[^1] with { FromUs = 0, Sequence = 0 } != state)
            {
                states.Add(state with { FromUs = NowUs, Sequence = member.Life?.Observation.Events.LastSequence ?? 0 });
            }
        }
    }

    private static string NameOf(RaftRole role) => role == RaftRole.PreCandidate ? "pre-candidate" : role.ToString().ToLowerInvariant();
}

/// <summary>The state of a member, read from its Raft.</summary>
/// <param name="IsSilent">The serving member gets no answer from it.</param>
/// <param name="Epoch">The epoch of its events; 0 while it is down.</param>
internal sealed record TrueState(string Role, ulong Term, ulong Leader, bool IsSilent, long Epoch)
{
    public long FromUs { get; init; }

    /// <summary>Its last event when the state began.</summary>
    public long Sequence { get; init; }
}
