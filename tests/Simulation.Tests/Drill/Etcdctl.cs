using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The operator's commands to a cluster that has a leader. Each is repeated until the leader shows its effect.</summary>
internal sealed class Etcdctl(DrillWorld world, DrillSteps steps)
{
    private const int MaxAttempts = 30;

    public void Disarm() => Repeat("alarm disarm", leader =>
    {
        if (leader.State.Alarms.Get(AlarmType.None) is not [var alarm, ..])
        {
            return null;
        }

        var disarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberID, Alarm = alarm.Alarm };
        return leader.Runtime.Consensus.Tracker.Register(new InternalRaftRequest { Alarm = disarm }, CancellationToken.None);
    });

    /// <summary>Removes the member that has the URL of a pod, if there is one.</summary>
    public void Remove(Pod pod) => Repeat("member remove", leader => FindMember(leader, pod) is { } member
        ? Change(leader, MembershipChange.OfId(MembershipChangeKind.Remove, member.Id), ConfChangeType.RemoveNode)
        : null);

    /// <summary>Sends the removal of a pod's member to that member, and does not wait.</summary>
    public static void BeginRemoval(Pod pod)
    {
        MemberLife life = pod.Host.Life!;
        Proposal removal = Change(life, MembershipChange.OfId(MembershipChangeKind.Remove, life.MemberId), ConfChangeType.RemoveNode);
        life.Enter(() => life.Runtime.Consensus.Inbox.Post(removal));
    }

    /// <summary>Gives a member the URL of a pod.</summary>
    public void Update(ulong id, Pod pod)
    {
        var moved = new MemberRecord(id, "", [HostAddresses.UrlOf(pod.HostName)], [], IsLearner: false);
        Repeat("member update", leader => FindMember(leader, pod)?.Id == id
            ? null
            : Change(leader, new MembershipChange(MembershipChangeKind.Update, moved), ConfChangeType.UpdateNode));
    }

    /// <summary>Starts an empty pod as a new member. Without --join, it is added first.</summary>
    public void Add(Pod pod)
    {
        if (world.RunsWithJoin)
        {
            steps.Start(pod);
            return;
        }

        AddMember(pod, isLearner: false);
        steps.Start(pod);
        if (!steps.WaitUntil(() => world.Leader is { } leader && FindMember(leader, pod) is { IsStarted: true }, seconds: 60))
        {
            DrillChecks.Fail($"{pod.Name} was added, and does not start");
        }
    }

    public void AddMember(Pod pod, bool isLearner)
    {
        var added = new MemberRecord(
            (ulong)steps.Random.NextInt64(1, long.MaxValue), "", [HostAddresses.UrlOf(pod.HostName)], [], isLearner);
        ConfChangeType type = isLearner ? ConfChangeType.AddLearnerNode : ConfChangeType.AddNode;
        Repeat("member add", leader =>
        {
            pod.AddedTo = [.. world.Production.Where(member => FindMember(leader, member) is not null)];
            return pod.AddedTo.Contains(pod) ? null : Change(leader, new MembershipChange(MembershipChangeKind.Add, added), type);
        });
    }

    /// <summary>A real leader refuses the promotion until the learner has caught up.</summary>
    public void Promote(Pod pod)
    {
        if (!steps.WaitUntil(() => world.Leader is { } leader && FindMember(leader, pod) is { IsStarted: true }, seconds: 20))
        {
            throw new NoEffectException("member promote");
        }

        Repeat("member promote", leader => FindMember(leader, pod) is { IsLearner: true } learner
            ? Change(leader, MembershipChange.OfId(MembershipChangeKind.Promote, learner.Id), ConfChangeType.AddNode)
            : null);
    }

    public static MemberRecord? FindMember(MemberLife leader, Pod pod) =>
        leader.State.Membership.Members.FirstOrDefault(member => member.PeerUrls.Contains(HostAddresses.UrlOf(pod.HostName)));

    private static Proposal Change(MemberLife leader, MembershipChange change, ConfChangeType type) =>
        leader.Runtime.Consensus.Tracker.RegisterChange(change, type, CancellationToken.None);

    /// <param name="next">Returns the request that is still needed; null if the command has had its effect.</param>
    private void Repeat(string command, Func<MemberLife, Proposal?> next)
    {
        world.Trace.Add("runs etcdctl", 0, text: command);
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (world.Leader is { } leader && leader.State.AppliedTerm == leader.Raft.HardState.Term)
            {
                if (next(leader) is not { } proposal)
                {
                    return;
                }

                leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(proposal));
            }

            steps.Wait(1);
        }

        throw new NoEffectException(command);
    }
}

/// <summary>Fails the seed, unless the operator has skipped a step that the command needs.</summary>
internal sealed class NoEffectException(string command) : InvalidOperationException($"'etcdctl {command}' has no effect");
