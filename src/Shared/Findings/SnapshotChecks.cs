using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>Reports a member that gets snapshot after snapshot. Every member has the leader's view, so the receiver reports it too.</summary>
internal static class SnapshotChecks
{
    /// <summary>A second snapshot is common, because writes go on during the first.</summary>
    private const int MinSnapshots = 3;

    public static IEnumerable<Finding> Of(ClusterView view)
    {
        // A receiver of a snapshot confirms no leader, and the quorum may need that receiver.
        if (new ClusterEvidence(view).Claimant is not { } leader)
        {
            yield break;
        }

        foreach (LinkView link in leader.Links.Where(Repeats))
        {
            if (view.Members.FirstOrDefault(member => member.MemberId == link.MemberId) is { } receiver)
            {
                yield return Of(leader.NameOrId(), receiver.NameOrId(), link);
            }
        }
    }

    public static bool Repeats(LinkView link) => link.SnapshotsInARow >= MinSnapshots;

    private static Finding Of(string leader, string name, LinkView link)
    {
        (string cause, string step) = link.SnapshotFailure.Length > 0
            ? ($"The last one failed: {link.SnapshotFailure.TrimEnd('.')}.",
                $"Read the log of {name}, and check its disk space and memory limit.")
            : ("A member gets a snapshot when it needs entries that the leader has dropped.",
                $"Slow down the writes until {name} has caught up. Or let the leader keep more entries: raise --snapshot-catchup-entries, "
                    + $"and its memory limit if it has one. Also check the disk of {name} and the network.");
        return new Finding(
            FindingLevel.Warning,
            FindingCodes.SnapshotsRepeat,
            $"{name} gets snapshot after snapshot",
            $"{leader} has sent it {link.SnapshotsInARow} snapshots in a row. {cause}",
            step)
        {
            Subject = name,
        };
    }
}
