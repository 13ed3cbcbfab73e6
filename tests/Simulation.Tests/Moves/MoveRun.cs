using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>Runs one variant through one plan.</summary>
internal sealed class MoveRun
{
    /// <summary>A run ends early when it has been steady for longer than any rule waits, and than the abandoned lease lasts.</summary>
    private const int SteadySeconds = 65;

    private readonly MoveWorld _world;
    private readonly Outcome _outcome;
    private readonly Dictionary<MemberLife, long> _seenEvents = [];
    private ClusterEvent? _openMove;
    private ulong _term;
    private bool _hasDeposed;

    private MoveRun(MovePlan plan, Variant variant, int seed)
    {
        _world = new MoveWorld(plan, variant, seed);
        _outcome = new Outcome(plan);
    }

    /// <param name="isHopeless">Ends the run when its result can no longer matter.</param>
    public static Outcome Of(MovePlan plan, Variant variant, int seed, Predicate<Outcome>? isHopeless = null) =>
        new MoveRun(plan, variant, seed).Run(isHopeless);

    private Outcome Run(Predicate<Outcome>? isHopeless)
    {
        _world.Found();
        new MoveClients(_world, _outcome).Start();
        while (_outcome.End < _world.Plan.End && !IsSteady() && isHopeless?.Invoke(_outcome) != true)
        {
            _world.RunFor(WorldSettings.Second);
            _outcome.End = _world.Second - Outcome.DeadlineSeconds;
            Observe();
            PinLeader();
        }

        _outcome.HasAbandonedLease = _world.Leader?.State.Leases.Exists(MoveClients.AbandonedLease) == true;
        foreach (SimulatedMember member in _world.Members.Values)
        {
            member.Life?.Release();
        }

        return _outcome;
    }

    private void Observe()
    {
        foreach (MemberLife life in _world.Members.Values.Select(member => member.Life).OfType<MemberLife>())
        {
            foreach (ClusterEvent item in life.Observation.Events.After(_seenEvents.GetValueOrDefault(life)))
            {
                _seenEvents[life] = item.Sequence;
                if (item.Kind is ClusterEventKind.Resigned or ClusterEventKind.SlowDiskHandover or ClusterEventKind.DistanceHandover)
                {
                    _outcome.HasTriedMove = true;
                    _openMove = item;
                }
            }
        }

        if (_world.Leader is { } leader && leader.Raft.HardState.Term > _term)
        {
            if (_openMove is { } move && (move.Kind == ClusterEventKind.Resigned || move.OtherMemberId == leader.MemberId))
            {
                _outcome.Moves.Add((_world.Second, $"{move.Kind}(n{move.MemberId})"));
            }

            _openMove = null;
            _term = leader.Raft.HardState.Term;
            _outcome.Leaders.Add((_world.Second, leader.MemberId));
        }
    }

    /// <summary>One leader has served every put since the faults, its latency does not grow, and it has no reason to move later.</summary>
    private bool IsSteady()
    {
        int from = _outcome.End - SteadySeconds;
        return from >= _world.Plan.FaultsEnd
            && _outcome.Leaders[^1].Second <= from
            && _outcome.FailedPuts(from, SteadySeconds) == 0
            && _world.Leader is { Runtime.Consensus.State.SlowLeader: null, Member.SyncDelayUs: MoveWorld.UsualSyncUs }
            && _outcome.MedianMs(_outcome.End - 10, 10) <= _outcome.MedianMs(_outcome.End - 40, 10) + 50;
    }

    /// <summary>Does what an operator could: deposes the leader once, since a transfer may wait behind its entries, and then asks for transfers.</summary>
    private void PinLeader()
    {
        ulong pinned = _world.Variant.PinnedLeader;
        int since = _world.Second - _world.Plan.FaultsEnd;
        if (pinned == 0 || since < 0 || since % 6 != 0 || _world.Leader is not { } leader || leader.MemberId == pinned)
        {
            return;
        }

        if (_hasDeposed)
        {
            MoveWorld.Post(leader, node => node.TransferLeader(pinned));
            return;
        }

        _hasDeposed = true;
        _world.DelayCampaignsExceptOf(pinned, ticks: 25);
        MoveWorld.Post(leader, node => leader.Runtime.Consensus.Resignation.Resign(node, TimeSpan.Zero));
    }
}
