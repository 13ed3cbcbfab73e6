using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Protos.Tables;

namespace WebEtcd.Node.Joining;

/// <summary>
/// When empty processes may found a cluster. Founding is a two-phase commit: the process with the lowest directory id offers a plan, each
/// other founder promises it on disk, and the coordinator founds when all have promised. A directory promises one plan at a time, so two
/// overlapping attempts cannot both succeed.
/// </summary>
internal static class FoundingRules
{
    /// <summary>Returns why the processes of a survey cannot found a cluster; null if all declared members have answered, empty and in agreement.</summary>
    public static JoinReason? FindObstacle(JoinSettings settings, JoinStanding own, JoinSurvey survey)
    {
        if (survey.Urls.FirstOrDefault(url => url.HasMemberWithoutJoin) is { } withoutJoin)
        {
            return JoinReasons.MemberWithoutJoin(withoutJoin.Url);
        }

        if (survey.Answers.FirstOrDefault(answer => answer.Token != own.Token) is { } stranger)
        {
            return JoinReasons.OtherToken(stranger);
        }

        if (survey.Answers.FirstOrDefault(answer => answer.Kind != JoinStanding.Types.Kind.Empty) is { } withData)
        {
            return JoinReasons.HasOldData(withData);
        }

        if (!settings.MayFound)
        {
            return JoinReasons.MayNotFound;
        }

        UrlAnswers[] silent = [.. survey.Urls.Where(url => url.Silence is not null)];
        return silent.Length > 0 ? JoinReasons.Silent(silent) : FindDisagreement(own, survey);
    }

    /// <summary>Writes into the note of an empty process the highest size that a member has declared to it, or has had in voters.</summary>
    /// <param name="members">At least one.</param>
    public static void RememberMembers(JoinNote note, IEnumerable<JoinStanding> members) =>
        note.Size = Math.Max(note.Size, members.Max(member => Math.Max(member.Size, member.Members.Count(row => !row.IsLearner))));

    /// <summary>A lower size than that of a known cluster may leave out the members with its data. The founders would then serve an empty store.</summary>
    public static JoinReason? FindLoweredSize(JoinSettings settings, JoinNote note) =>
        note.Size > settings.Size ? JoinReasons.LoweredSize(note.Size, settings.Size) : null;

    /// <summary>The founders of a survey without an obstacle. The first one coordinates.</summary>
    public static MemberRow[] FoundersOf(JoinStanding own, JoinSurvey survey) => [.. ProcessesOf(own, survey).Select(JoinRows.RowOf)];

    public static bool HaveAllPromised(JoinPlan offer, JoinSurvey survey) => offer.Members.Skip(1).All(
        founder => survey.Answers.Any(answer => answer.DirectoryId == founder.DirectoryId && answer.Promise == offer.ClusterId));

    /// <summary>Whether a promise no longer binds.</summary>
    /// <param name="survey">Must have begun after the promise was made.</param>
    /// <param name="areAllEmpty">Whether the survey has no obstacle.</param>
    public static bool IsReleased(JoinPlan promise, JoinSurvey survey, bool areAllEmpty)
    {
        MemberRow coordinator = promise.Members[0];
        JoinStanding[] answers = [.. survey.Answers.Where(answer => answer.DirectoryId == coordinator.DirectoryId)];
        if (answers.Length > 0)
        {
            // A coordinator never returns to a plan that it has dropped.
            return answers.All(answer => answer.ClusterId != promise.ClusterId && answer.Offer?.ClusterId != promise.ClusterId);
        }

        // The coordinator has lost its directory. If it had founded the cluster, it was the only member, so no write was acknowledged.
        return areAllEmpty && survey.Answers.Any(answer => answer.Name == coordinator.Name);
    }

    private static JoinReason? FindDisagreement(JoinStanding own, JoinSurvey survey)
    {
        JoinStanding[] processes = ProcessesOf(own, survey);
        if (processes.FirstOrDefault(process => process.Size != own.Size) is { } other)
        {
            return JoinReasons.OtherSize(other, own.Size);
        }

        if (processes.GroupBy(process => process.Name).FirstOrDefault(name => name.Count() > 1) is { } twins)
        {
            return JoinReasons.SameName(twins.Key);
        }

        if (processes.FirstOrDefault(process => survey.FindAtOwnUrl(process) is null) is { } misplaced)
        {
            return JoinReasons.NotAtOwnUrl(misplaced, survey);
        }

        IEnumerable<string> names = processes.Select(process => process.Name).Order(StringComparer.Ordinal);
        return processes.Length == own.Size ? null : JoinReasons.OtherCount(names, processes.Length, own.Size);
    }

    /// <summary>One standing for each directory id, ordered by that id. A process that has several URLs answers several times.</summary>
    private static JoinStanding[] ProcessesOf(JoinStanding own, JoinSurvey survey) =>
        [.. survey.Answers.Prepend(own).DistinctBy(process => process.DirectoryId).OrderBy(process => process.DirectoryId)];
}
