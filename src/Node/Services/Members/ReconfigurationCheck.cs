using WebEtcd.Node.Options;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Node.Services.Members;

/// <summary>
/// etcd's strict checks of a membership change before it is proposed: rejects changes that would lose the quorum, as far as this member can see. Switched off
/// by --strict-reconfig-check=false.
/// </summary>
internal sealed class ReconfigurationCheck(
    EtcdStateMachine stateMachine, IPeerTransport peers, NodeIdentity identity, TimeProvider time, ClusterOptions options)
{
    // A member counts as healthy after it has been connected for this long.
    private static readonly TimeSpan MinConnectedTime = TimeSpan.FromSeconds(5);

    /// <summary>Returns the reason to reject a new member; null if it may be added.</summary>
    public EtcdError? CheckAdd(bool isLearner)
    {
        List<MemberRecord> voters = Voters();
        if (!options.StrictReconfigCheck || IsAloneAndStarted(voters))
        {
            return null;
        }

        if (isLearner)
        {
            // etcd's rule. Scripts rely on it: they repeat the call until all members are healthy.
            return voters.TrueForAll(IsConnected) ? null : EtcdErrors.Unhealthy;
        }

        // The new member counts as a voter that has not started.
        int quorum = Quorum(voters.Count + 1);
        return voters.Count(voter => voter.IsStarted) < quorum ? EtcdErrors.MemberNotEnoughStarted
            : voters.Count(IsConnected) < quorum ? EtcdErrors.Unhealthy
            : null;
    }

    /// <summary>Returns the reason to reject the promotion of a learner; null if it may be promoted.</summary>
    public EtcdError? CheckPromote(MemberRecord learner)
    {
        List<MemberRecord> voters = Voters();
        int startedVoters = voters.Count(voter => voter.IsStarted) + (learner.IsStarted ? 1 : 0);
        return options.StrictReconfigCheck && startedVoters < Quorum(voters.Count + 1) ? EtcdErrors.MemberNotEnoughStarted : null;
    }

    /// <summary>Returns the reason to reject the removal of a member; null if it may be removed.</summary>
    public EtcdError? CheckRemove(MemberRecord member)
    {
        if (!options.StrictReconfigCheck || member.IsLearner)
        {
            return null;
        }

        List<MemberRecord> remainingVoters = Voters().FindAll(voter => voter.Id != member.Id);
        if (remainingVoters.Count(voter => voter.IsStarted) < Quorum(remainingVoters.Count))
        {
            return EtcdErrors.MemberNotEnoughStarted;
        }

        // Removing a member that is disconnected does not reduce the number of healthy members.
        bool isConnected = member.Id == identity.MemberId || FindLink(member) is { IsConnected: true };
        return isConnected && remainingVoters.Count(IsConnected) < Quorum(remainingVoters.Count) ? EtcdErrors.Unhealthy : null;
    }

    private static int Quorum(int voters) => (voters / 2) + 1;

    private static bool IsAloneAndStarted(List<MemberRecord> voters) => voters is [{ IsStarted: true }];

    private List<MemberRecord> Voters() => [.. stateMachine.Membership.Members.Where(member => !member.IsLearner)];

    /// <summary>A connection seems to begin in the future if the clock was set back since.</summary>
    private bool IsConnected(MemberRecord member) => member.Id == identity.MemberId
        || (FindLink(member) is { IsConnected: true } link && (time.GetUtcNow() - link.Since).Duration() >= MinConnectedTime);

    private PeerLinkView? FindLink(MemberRecord member) => peers.Links.FirstOrDefault(link => link.MemberId == member.Id);
}
