using Google.Protobuf;
using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Reassurance;

/// <summary>A member gets heartbeats and answers calls, but no entries reach it.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class MemberBehindTests
{
    private readonly LostEntries _link = new();
    private readonly WatchedWorld _world;
    private readonly Witness _witness = new();

    /// <summary>Planted bug: the lag is not measured.</summary>
    private readonly Witness _blind = new() { See = view => view with { Lags = new Dictionary<ulong, MemberLag>() } };

    public MemberBehindTests() => _world = new WatchedWorld(seed: 1, founders: 3, _link);

    [Fact]
    public void Each_member_names_it_under_any_leader_and_reassures_only_when_it_has_caught_up()
    {
        Array.ForEach([.. _world.Members.Values], _world.Start);
        Pass(15);
        SimulatedMember first = _world.Leader!.Member;
        _link.To = _world.Running.First(life => !life.IsLeader).MemberId;
        Pass(30);
        AssertNamedByAll();

        _world.Crash(first, CrashStyle.KeepAll);
        Pass(45);
        _world.Start(first);
        Pass(30);
        AssertNamedByAll();
        Assert.DoesNotContain("Solved member-behind", _witness.Made.Keys);

        _link.To = 0;
        Pass(40);
        Array.ForEach([.. _world.Running], _witness.LookAtCalm);
        Assert.Empty(_witness.False);
        Assert.Equal(3, _witness.Made["Solved member-behind"]);
        Assert.Superset(new HashSet<string> { "leader", "can lose" }, _blind.False.Keys.ToHashSet());
    }

    private void AssertNamedByAll() => Assert.All(_world.Running, life =>
    {
        ClusterView view = life.Observation.View();
        Assert.Equal($"n{_link.To}", Assert.Single(ClusterFindings.Of(view), finding => finding.Code == FindingCodes.MemberBehind).Subject);
        Assert.Equal($"3 of 3 voting members reachable, but n{_link.To} is behind the leader.", ClusterSummary.Of(view).Sentence);
    });

    private void Pass(int seconds)
    {
        for (int i = 0; i < seconds; i++)
        {
            if (_world.Leader is { } leader)
            {
                var put = new InternalRaftRequest { Put = new PutRequest { Key = ByteString.CopyFromUtf8("key") } };
                leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(leader.Runtime.Consensus.Tracker.Register(put, CancellationToken.None)));
            }

            _world.PassSecond();
            foreach (MemberLife life in _world.Running)
            {
                ClusterView view = life.Observation.View();
                _witness.Look(_world, life, view);
                _blind.Look(_world, life, view);
            }
        }
    }
}
