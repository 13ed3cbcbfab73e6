using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using Kind = WebEtcd.Shared.Protos.Join.JoinStanding.Types.Kind;

namespace WebEtcd.Node.Joining;

/// <summary>Shows the work of --join in the member's view and in its findings.</summary>
internal sealed class JoinStatus(MembershipKeeper keeper, MembershipStore membership) : IFindingSource
{
    public MemberView AddTo(MemberView view)
    {
        IReadOnlyList<MemberRecord> members = membership.Members;
        return view with
        {
            ClusterSize = keeper.SizeWith(members),
            JoinsByItself = membership.Find(view.MemberId) is { IsLearner: true } own && JoinRows.HasJoinedByItself(own),
            Waiting = [.. keeper.Waiting(members).Select(process => new WaitingView
            {
                Name = process.Name,
                PeerUrl = process.PeerUrls[0],
                Reason = process.Reason?.Cause ?? "",
                ReplacesMemberId = process.Kind switch
                {
                    Kind.Empty => MembershipRules.FindPredecessor(members, process)?.Id ?? 0,
                    Kind.Damaged => process.MemberId,
                    _ => 0,
                },
                IsDamaged = process.Kind == Kind.Damaged,
            })],
        };
    }

    /// <inheritdoc />
    public IEnumerable<Finding> FindProblems()
    {
        IReadOnlyList<JoinStanding> waiting = keeper.Waiting(membership.Members);
        foreach (JoinStanding process in waiting)
        {
            string title = process.Kind == Kind.Damaged ? $"{process.Name} has damaged data and waits" : $"{process.Name} waits to join";
            FindingCode code = process.Kind == Kind.Damaged ? FindingCodes.RepairWaits : FindingCodes.JoinWaits;
            yield return FindingOf(code, process.Reason ?? JoinReasons.Asking, title) with { Subject = process.Name };
        }

        foreach (DamageCase running in keeper.Repairs.Cases.Where(known => waiting.All(process => process.MemberId != known.MemberId)))
        {
            JoinReason reason = RepairReasons.WithDamage(running.Damage, running.Reason ?? RepairReasons.Reporting);
            yield return FindingOf(FindingCodes.RepairWaits, reason, $"{running.Name} is not replaced yet") with { Subject = running.Name };
        }

        foreach (Repair repair in keeper.Repairs.Recent.DistinctBy(repair => repair.Name))
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.MemberRepaired,
                $"{repair.Name} was replaced because of damage",
                $"Its data was damaged: {repair.Damage}. {DamageChecks.DiskWarning}",
                $"Check the disk of {repair.Name}. The member sets its old data aside in the member.removed-{repair.MemberId:x} folder. "
                    + "Keep that folder until the member is a voter again, and 'webetcd doctor' reports that all members had the same "
                    + "hash. This finding clears a day after the replacement.")
            {
                Subject = repair.Name,
            };
        }

        if (keeper.SizeReason is { } size)
        {
            yield return FindingOf(FindingCodes.ClusterSizeDiffers, size, "The members and --cluster-size differ");
        }

        if (keeper.OtherCluster is { } other)
        {
            yield return FindingOf(FindingCodes.JoinOtherCluster, other, "--join leads to another cluster");
        }
    }

    private static Finding FindingOf(FindingCode code, JoinReason reason, string title) =>
        new(reason.IsProgress ? FindingLevel.Advice : FindingLevel.Warning, code, title, reason.Cause, reason.NextStep);
}
