using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>Reports that this member does not have the cluster's state. It is only advice while that is a normal part of a first start.</summary>
internal sealed class CatchUpFindings(
    MemberOptions options, NodeIdentity identity, EtcdStateMachine machine, ConsensusState state, PeerViews peers, TimeProvider time) : IFindingSource
{
    /// <summary>The others need some seconds to connect to a member that has just started.</summary>
    public static readonly TimeSpan StartupTime = TimeSpan.FromSeconds(10);

    private readonly long _startedAt = time.GetTimestamp();

    public IEnumerable<Finding> FindProblems()
    {
        if (state.ClusterState.HasState)
        {
            yield break;
        }

        MemberRecord? own = machine.Membership.Find(identity.MemberId);
        string urls = string.Join(',', own?.PeerUrls ?? UrlText.Of(options.InitialAdvertisePeerUrls));
        bool hasLeader = state.LeaderId != 0;

        // A founder has its own row from the start, and may only be the first one. Any other member was added to a cluster that served.
        bool isLeftOut = !hasLeader && (own is null || machine.Membership.OthersThan(identity.MemberId).Any(peers.ReportsLeader));
        yield return new Finding(
            isLeftOut && time.GetElapsedTime(_startedAt) >= StartupTime ? FindingLevel.Warning : FindingLevel.Advice,
            FindingCodes.MemberWithoutState,
            $"{options.Name} has not caught up yet",
            $"{options.Name} has never had the cluster's state, so it serves no keys and no backups. "
                + (hasLeader ? "It knows the leader, which must send that state." : "It does not hear from a leader."),
            (hasLeader ? "Wait until it has caught up." : "Check that enough of the other members are running.")
                + $" The other members must be able to reach {urls}.")
        {
            Subject = options.Name,
        };
    }
}
