using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>A lease must not end early when the cluster loses its leader.</summary>
public sealed class LeaseExpiryTests
{
    private const long LeaseId = 7;
    private const long TtlSeconds = 10;
    private const long TtlUs = TtlSeconds * WorldSettings.Second;
    private const long MarginUs = 100 * WorldSettings.Millisecond;

    private readonly SimulatedWorld _world = new(1, WorldSettings.Quiet(founders: 3), new Tampering());

    [Fact]
    public void A_new_leader_adds_an_election_timeout_to_each_lease()
    {
        _world.Stop(GrantOnLeader().Member);
        _world.RunUntil(() => _world.Leader is not null);
        MemberLife next = _world.Leader!;

        _world.RunFor(TtlUs + (_world.Settings.ElectionMs * WorldSettings.Millisecond) - MarginUs);
        Assert.True(next.State.Leases.Exists(LeaseId));

        _world.RunFor(WorldSettings.Second);
        Assert.False(next.State.Leases.Exists(LeaseId));
    }

    [Fact]
    public void A_leader_that_is_cut_off_proposes_no_revocation()
    {
        MemberLife leader = GrantOnLeader();
        _world.RunFor(TtlUs - MarginUs);
        Assert.True(leader.State.Leases.Exists(LeaseId));
        ulong lastIndex = leader.Runtime.Consensus.Log.LastIndex;
        foreach (ulong other in _world.Members.Keys)
        {
            _world.Network.Cut(leader.MemberId, other);
            _world.Network.Cut(other, leader.MemberId);
        }

        // The lease expires, and the member looks for expired leases, before it notices that it has no quorum.
        _world.RunFor(7 * MarginUs);
        Assert.True(leader.IsLeader);
        _world.RunUntil(() => !leader.IsLeader);

        Assert.Equal(lastIndex, leader.Runtime.Consensus.Log.LastIndex);
    }

    private MemberLife GrantOnLeader()
    {
        _world.Found();
        _world.RunUntil(() => _world.Leader is not null);
        MemberLife leader = _world.Leader!;
        Writer.Ask(_world, 1, leader.Member, new LeaseGrantRequest { ID = LeaseId, TTL = TtlSeconds }, static _ => { });
        _world.RunUntil(() => _world.Members.Values.All(member => member.Life!.State.Leases.Exists(LeaseId)));
        return leader;
    }
}
