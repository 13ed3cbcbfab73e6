using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>Why a finding is over.</summary>
public enum FindingEnd
{
    /// <summary>Its cause was seen to be gone.</summary>
    Solved,

    /// <summary>The member or process that it was about is not in the cluster.</summary>
    NoMember,

    /// <summary>It lasts, but only as advice.</summary>
    Advice,

    /// <summary>It is no longer found, but no observation can prove that its cause is gone.</summary>
    NotSeen,

    /// <summary>Another member leads, and does the work that had failed.</summary>
    HandedOver,
}

/// <summary>Decides whether a warning or error that is no longer found is over. Its mere absence proves nothing.</summary>
public static class FindingEnds
{
    /// <summary>Returns null if the view does not show that the finding is over.</summary>
    /// <param name="subject">The member of the subject, when the finding was last found; null if there was none.</param>
    /// <param name="present">All findings now, including advice.</param>
    public static FindingEnd? Of(Finding finding, MemberView? subject, ClusterEvidence seen, IReadOnlyList<Finding> present)
    {
        ArgumentNullException.ThrowIfNull(finding);
        ArgumentNullException.ThrowIfNull(seen);
        if (present.Any(other => other.Key == finding.Key))
        {
            return FindingEnd.Advice;
        }

        if (seen.Serving is null || present.Any(other => Hides(other, finding)))
        {
            return null;
        }

        if (finding.Code.IsLeadersOnly && seen.Leader?.MemberId != seen.Serving.MemberId)
        {
            return seen.Leader is null ? null : FindingEnd.HandedOver;
        }

        // A copy that follows another cluster writes to its disks, but never has writes of clients to measure.
        if (finding.Code == FindingCodes.WritesSlow && seen.IsCurrent && ClusterChecks.AreOnlyDisksSeenFast(seen))
        {
            return FindingEnd.NotSeen;
        }

        if (finding.Code.Scope != FindingScope.Member)
        {
            return IsClusterSeenSound(finding.Code, seen) ? EndOf(finding.Code) : null;
        }

        MemberView? member = subject is null
            ? FindSubject(finding, seen.View)
            : seen.View.Members.FirstOrDefault(other => other.MemberId == subject.MemberId);
        if (member is null)
        {
            return seen.IsCurrent ? FindingEnd.NoMember : null;
        }

        // A member that restarts forgets the failure, and may have the same receiver.
        if (finding.Code == FindingCodes.NotificationFailed && seen.Reports(member.MemberId) && member.NotifiedAt is null)
        {
            return FindingEnd.NotSeen;
        }

        return seen.Reports(member.MemberId) && IsMemberSeenSound(finding.Code, member, subject, seen) ? EndOf(finding.Code) : null;
    }

    /// <summary>Names need not be unique. Then a finding is about the member that does not answer.</summary>
    internal static MemberView? FindSubject(Finding finding, ClusterView view) => view.Members
        .Where(member => member.NameOrId() == finding.Subject
            || MemberText.IsId(finding.Subject, member.MemberId)
            || (finding.Subject.Length > 0 && string.Join(',', member.PeerUrls) == finding.Subject))
        .MinBy(member => member.Reachable);

    private static FindingEnd EndOf(FindingCode code) => code.EndsWithoutProof ? FindingEnd.NotSeen : FindingEnd.Solved;

    private static bool Hides(Finding other, Finding finding) =>
        finding.Code.HiddenBy.Contains(other.Code.Name)
        && (other.Subject.Length == 0 || finding.Subject.Length == 0 || other.Subject == finding.Subject);

    private static bool IsClusterSeenSound(FindingCode code, ClusterEvidence seen) => code.Scope switch
    {
        FindingScope.ThisMember => true,
        _ when code == FindingCodes.ConnectionBroken => seen.AllReport && !seen.BrokenLinks.Any(),
        FindingScope.AllMembers => seen.AllReport,
        _ when code == FindingCodes.WritesSlow => seen.IsCurrent && ClusterChecks.AreWritesSeenFast(seen),

        // Disarming the alarm mends no store.
        _ when code == FindingCodes.StoresDiffer || code == FindingCodes.HistoriesDiffer => seen.IsCurrent && ClusterChecks.AreStoresSeenEqual(seen),
        _ => seen.IsCurrent,
    };

    private static bool IsMemberSeenSound(FindingCode code, MemberView member, MemberView? before, ClusterEvidence seen) => code switch
    {
        _ when code == FindingCodes.DiskSlow => DiskSpeed.IsSeenFast(member),

        // A new leader begins to count snapshots at zero.
        _ when code == FindingCodes.SnapshotsRepeat => seen.Followers.Contains(member),

        // A member that gains may lose again, so it must have caught up.
        _ when code == FindingCodes.MemberBehind => seen.Followers.Contains(member) && !seen.View.Lags.ContainsKey(member.MemberId),
        _ when code == FindingCodes.StoreUncompared => seen.Serving!.Comparison.Equal.Any(equal => equal.MemberId == member.MemberId),

        // A member that restarts may not know of its damage until it reads the file again.
        _ when code == FindingCodes.DataDamaged || code == FindingCodes.DataUnverified =>
            member.Storage.VerifiedAt is { } verifiedAt && (before is null || verifiedAt > before.ObservedAt),
        _ => true,
    };
}
