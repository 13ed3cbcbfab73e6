using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Joining;

/// <summary>Shows the work of --join in the member's view and in its findings.</summary>
internal sealed class JoinStatus(MembershipKeeper keeper, MembershipStore membership) : IFindingSource
{
    public MemberView AddTo(MemberView view)
    {
        IReadOnlyList<MemberRecord> members = membership.Members;
        return view with
        {
            ClusterSize = keeper.Settings.Size,
            JoinsByItself = membership.Find(view.MemberId) is { IsLearner: true } own && JoinRows.HasJoinedByItself(own),
            Waiting = [.. keeper.Waiting(members).Select(process => new WaitingView
            {
                Name = process.Name,
                PeerUrl = process.PeerUrls[0],
                Reason = process.Reason?.Cause ?? "",
                ReplacesMemberId = process.Kind == JoinStanding.Types.Kind.Empty ? MembershipRules.FindPredecessor(members, process)?.Id ?? 0 : 0,
            })],
        };
    }

    /// <inheritdoc />
    public IEnumerable<Finding> FindProblems()
    {
        foreach (JoinStanding process in keeper.Waiting(membership.Members))
        {
            yield return FindingOf(process.Reason ?? JoinReasons.Asking, $"{process.Name} waits to join");
        }

        if (keeper.SizeReason is { } size)
        {
            yield return FindingOf(size, "The members and --cluster-size differ");
        }

        if (keeper.OtherCluster is { } other)
        {
            yield return FindingOf(other, "--join leads to another cluster");
        }
    }

    private static Finding FindingOf(JoinReason reason, string title) =>
        new(reason.IsProgress ? FindingLevel.Advice : FindingLevel.Warning, FindingTopic.Members, title, reason.Cause, reason.NextStep);
}
