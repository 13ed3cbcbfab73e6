using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Simulation.Tests.Clients;

/// <summary>
/// Changes the membership: adds learners, promotes them when they have caught up, removes members (also the leader), and replaces a member whose disk is
/// lost. Like a careful operator, it never starts a change that needs the vote of a member that will not return.
/// </summary>
internal sealed class Administrator(SimulatedWorld world)
{
    private readonly Scheduler _scheduler = world.Scheduler;
    private ulong _lastId = (ulong)world.Settings.Founders;

    public bool IsStopped { get; set; }

    public void Start() => _scheduler.Every(800 * WorldSettings.Millisecond, Turn);

    private bool Turn()
    {
        if (world.Leader is { } leader && leader.BusyUntilUs <= _scheduler.NowUs)
        {
            StartNewMembers(leader);
            if (!IsStopped && !world.Members.Values.Any(static member => member is { IsWiped: true, CanRun: true }))
            {
                leader.Enter(() => ChangeSomething(leader));
            }
        }

        return true;
    }

    /// <summary>Starts a process for every added member, also when the answer to the change was lost.</summary>
    private void StartNewMembers(MemberLife leader)
    {
        IReadOnlyList<MemberRecord> members = leader.State.Membership.Members;
        foreach (MemberRecord added in members.Where(member => !world.Members.ContainsKey(member.Id)))
        {
            world.Founding.Join(added.Id, members.Select(member => member.Id));
            world.Start(world.AddMember(added.Id, isFounder: false));
            world.Events.MembersAdded++;
        }
    }

    private void ChangeSomething(MemberLife leader)
    {
        IReadOnlyList<MemberRecord> members = leader.State.Membership.Members;
        List<MemberRecord> voters = [.. members.Where(member => !member.IsLearner)];
        MemberRecord? learner = members.FirstOrDefault(member => member.IsLearner);
        if (members.FirstOrDefault(member => IsLost(member.Id)) is { } lost)
        {
            Remove(leader, lost.Id);
        }
        else if (learner is not null)
        {
            if (world.Settings.PromotionPercent == 100 || _scheduler.Chance(world.Settings.PromotionPercent))
            {
                leader.Threads.Run(() => PromoteAsync(leader, learner.Id));
            }
        }
        else if (voters.Count < 3 || (voters.Count < world.Settings.MostVoters && _scheduler.Chance(50)))
        {
            ulong id = ++_lastId;
            Propose(leader, ConfChangeType.AddLearnerNode, new MembershipChange(MembershipChangeKind.Add, Founding.RecordOf(id, isLearner: true)));
        }
        else if (voters.Count > 3 && _scheduler.Chance(40) && voters.TrueForAll(voter => world.Members[voter.Id].CanRun))
        {
            LoseDisk(_scheduler.OneOf(voters).Id);
        }
        else if (voters.Count > 2 && voters.TrueForAll(voter => world.Members[voter.Id].CanRun))
        {
            Remove(leader, _scheduler.OneOf(voters).Id);
        }
    }

    private bool IsLost(ulong id) => world.Members.TryGetValue(id, out SimulatedMember? member) && member.IsLost;

    private void LoseDisk(ulong id)
    {
        SimulatedMember member = world.Members[id];
        world.Trace.Add("loses its disk", id);
        world.Crash(member, Testing.Disk.CrashStyle.LoseAll);
        if (member.Life is null)
        {
            member.IsLost = true;
            world.Events.MembersReplaced++;
        }
    }

    private async void PromoteAsync(MemberLife leader, ulong id)
    {
        try
        {
            if (!await leader.Services.Learners.IsReadyAsync(id, CancellationToken.None))
            {
                return;
            }
        }
        catch (EtcdException)
        {
            // The member is no longer the leader.
            return;
        }

        world.Events.MembersPromoted++;
        Propose(leader, ConfChangeType.AddNode, MembershipChange.OfId(MembershipChangeKind.Promote, id));
    }

    private void Remove(MemberLife leader, ulong id)
    {
        world.Events.MembersRemoved++;
        Propose(leader, ConfChangeType.RemoveNode, MembershipChange.OfId(MembershipChangeKind.Remove, id));
    }

    private void Propose(MemberLife leader, ConfChangeType type, MembershipChange change)
    {
        world.Trace.Add("changes members", leader.Member.Id, change.Member.Id, (ulong)type, change.Kind.ToString());
        Proposal proposal;
        try
        {
            proposal = leader.Runtime.Consensus.Tracker.RegisterChange(change, type, CancellationToken.None);
        }
        catch (EtcdException)
        {
            return;
        }

        leader.Runtime.Consensus.Inbox.Post(proposal);
    }
}
