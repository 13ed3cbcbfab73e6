using WebEtcd.Node.Consensus;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>An operator who adds a learner by hand, and in most runs starts it without --join on a host of its own.</summary>
internal sealed class ForeignLearner(JoinWorld world)
{
    public const string Name = "by-hand";
    public const ulong HostId = 20;

    private readonly SimulatedMember _host = world.AddMember(HostId, isFounder: false);
    private readonly MemberRecord _record = Founding.RecordOf(HostId, isLearner: true);
    private readonly bool _runs = world.Scheduler.Chance(70);
    private bool _wasAdded;

    public void Start() => world.Scheduler.Every(3 * WorldSettings.Second, Step);

    private bool Step()
    {
        if (world.Leader is not { } leader)
        {
            return true;
        }

        if (leader.State.Membership.Find(_record.Id) is null)
        {
            if (!_wasAdded && !world.IsCalm && world.Scheduler.Chance(50))
            {
                Propose(leader, new MembershipChange(MembershipChangeKind.Add, _record), ConfChangeType.AddLearnerNode);
            }
        }
        else if (!_wasAdded)
        {
            _wasAdded = true;
            world.Checks.Count("learners added by hand");
            StartNode(leader);
        }
        else if (world.IsCalm && world.Scenario.MaxLearners == 1)
        {
            // It takes the only place for a learner.
            Propose(leader, MembershipChange.OfId(MembershipChangeKind.Remove, _record.Id), ConfChangeType.RemoveNode);
        }

        return true;
    }

    private void StartNode(MemberLife leader)
    {
        if (_runs)
        {
            IEnumerable<MemberRecord> others = leader.State.Membership.Members.Where(member => member.Id != _record.Id);
            PeerAddress[] peers = [.. others.Select(member => new PeerAddress(member.Id, [new Uri(member.PeerUrls[0])]))];
            var identity = new NodeIdentity(leader.Runtime.Identity.ClusterId, _record.Id);
            world.StartNode(_host, new ClusterStart(identity, [], peers), world.Options);
        }
    }

    private void Propose(MemberLife leader, MembershipChange change, ConfChangeType type) => leader.Enter(() =>
    {
        world.Trace.Add("is asked by hand", leader.Member.Id, text: change.Kind.ToString());
        Proposal proposal = leader.Runtime.Consensus.Tracker.RegisterChange(change, type, CancellationToken.None);
        world.Checks.OnManualChange(proposal.Change!);
        leader.Runtime.Consensus.Inbox.Post(proposal);
    });
}
