using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Cli;

/// <summary>The lines of a <see cref="PlanText"/> about data that is, or may be, at another address than the one that it has recorded.</summary>
internal static class MovedDataText
{
    public static IEnumerable<string> DescribeMoves(RecoveryPlan plan)
    {
        foreach (DataCopy copy in plan.Facts.Copies)
        {
            MemberState state = copy.State;
            if (copy.Kind == CopyKind.Directory && state is { IsMisplaced: true, RecordedOwn: { } writer } && writer.Name != copy.Name)
            {
                yield return $"{copy.DataDirectory} has the data of {Describe(writer)}, a member of another cluster. "
                    + $"This plan assumes that {copy.Name}, the only missing member, was started with that directory.";
            }

            // A lone survivor has no quorum at its old address either.
            bool hasPeers = plan.Facts.Copies.Count(other => other.State.ClusterId == state.ClusterId) > 1;
            bool isReached = plan.Facts.Copies.Any(
                other => !ReferenceEquals(other, copy) && other.State.Members.Any(row => row.Id == state.MemberId && row.Answers));
            bool mayHaveMoved = state is { AdvertisedPeerUrls.Count: > 0, HasRecordedPeerUrls: false, RecordedOwn: not null }
                && (state.HasNewPeerUrls || !isReached);
            if (mayHaveMoved && state is { IsMisplaced: false, Joins: false, LeaderId: 0 } && hasPeers && !plan.IsHarmless)
            {
                yield return $"{copy.Name} advertises {string.Join(',', state.AdvertisedPeerUrls)}, but its cluster has recorded "
                    + $"{string.Join(',', state.RecordedOwn!.PeerUrls)}. If you can make it reachable there, do that first, "
                    + "and repeat this command.";
            }
        }
    }

    public static IEnumerable<string> ListUnread(RecoveryFacts facts) => facts.UnreadMembers.Select(unread =>
        $"{Describe(unread.Member)}: a data set of cluster {unread.ClusterId:x} lists this member, whose data was not read. "
            + "If that data still exists, pass a copy of its directory as --data-dir.");

    public static IEnumerable<string> WarnOfRecordedUrls(RecoveryPlan plan)
    {
        // With another URL, the rest of a half-finished restore would be another cluster.
        string[] names =
        [
            .. plan.Options.Where(option => option.Remedy != Remedy.FinishRestore)
                .SelectMany(option => option.Steps)
                .Where(step => step.Kind is StepKind.Add or StepKind.Restore && step.Command.Contains("://", StringComparison.Ordinal))
                .SelectMany(step => step.Members)
                .Except(plan.Facts.Copies.Where(copy => copy.Kind == CopyKind.Member).Select(copy => copy.Name)),
        ];
        return names.Length == 0
            ? []
            : [$"The steps use the last known peer URLs of {string.Join(", ", names)}. If a member has a new address, substitute it."];
    }

    public static IEnumerable<string> WarnOfUnasked(RecoveryOption option) => option.Unasked.Count == 0
        ? []
        :
        [
            $"The cluster that wrote this data also had {string.Join(", ", option.Unasked.Select(Describe))}, which may have newer data.",
            "That data was not read, and the steps do not use it. If it still exists, first repeat this command with a copy of "
                + "each data directory as --data-dir.",
        ];

    /// <summary>A member of this installation may have the same name.</summary>
    private static string Describe(KnownMember member) => $"{member.Name} ({string.Join(',', member.PeerUrls)})";
}
