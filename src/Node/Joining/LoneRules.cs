using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Joining;

/// <summary>What a member with data does at its start, if its settings name a cluster of several members.</summary>
internal enum LoneVerdict
{
    /// <summary>It has or had other members, or its settings name none.</summary>
    Resume,

    /// <summary>Its data is set aside, and the process starts like an empty one.</summary>
    GiveWay,

    /// <summary>It would give way, but one rename cannot move its data. It does not start, since clients would write to it.</summary>
    Refuse,

    /// <summary>It has been written to. It resumes, and reports that it is alone.</summary>
    StayAlone,

    /// <summary>A restore has made it the only member. It resumes, and reports that it is alone.</summary>
    StayRestored,
}

/// <summary>
/// Decides whether a node that has founded a cluster by itself, as after the installation of the package, gives way to the cluster that its
/// settings name now. Without this rule, each configured machine would go on as a cluster of its own. Only proof lets a node give way.
/// </summary>
internal static class LoneRules
{
    /// <param name="configuredSize">The number of members that --initial-cluster or --cluster-size names.</param>
    public static LoneVerdict Decide(JoinSettings settings, int configuredSize, LoneMember own)
    {
        if (configuredSize <= 1 || settings.ForcesCluster || own.HasHadOthers)
        {
            return LoneVerdict.Resume;
        }

        if (own.IsRestored)
        {
            // With --join the others join it, and the findings of --join say so.
            return settings.RunsWithJoin ? LoneVerdict.Resume : LoneVerdict.StayRestored;
        }

        if (!own.IsOnlyFounder)
        {
            return LoneVerdict.Resume;
        }

        return own.IsWritten ? LoneVerdict.StayAlone : settings.CanSetDataAside ? LoneVerdict.GiveWay : LoneVerdict.Refuse;
    }

    /// <summary>Null if there is nothing to report.</summary>
    public static JoinReason? Explain(LoneVerdict verdict, JoinSettings settings, int configuredSize)
    {
        string alone = $"This member runs as a single-member cluster, although its settings name {configuredSize} members.";
        string toDrop = $"If the others have the data to keep, stop this member, {RestartReasons.ToJoin(settings)}.";
        string toKeep = "If no other member has data that you need, "
            + (settings.RunsWithJoin ? "" : "give all members --join and --cluster-size instead of --initial-cluster. Then ")
            + $"stop each of the others, {RecoverySteps.MoveData()}, and start it again.";
        return verdict switch
        {
            LoneVerdict.Refuse => Of(
                $"{alone} It was never written to, but its data is behind a symbolic link or on several volumes, "
                    + "so it cannot be set aside automatically.",
                $"To join the others, {RecoverySteps.MoveData(settings.DataDirectory)}, and restart."),
            LoneVerdict.StayAlone when settings.RunsWithJoin => Of(
                $"{alone} It has accepted writes, so it keeps its data. "
                    + "Members without data can join it, but a member with other data cannot.",
                $"{RecoverySteps.CompareWithOthers} {toKeep} {toDrop}"),
            LoneVerdict.StayAlone => Of(
                $"{alone} It has accepted writes, so it keeps its data. "
                    + "The other members have different keys, and do not receive its writes.",
                $"{RecoverySteps.CompareWithOthers} {toKeep} {toDrop}"),
            LoneVerdict.StayRestored => Of(
                $"{alone} It was restored as the only member, so the others do not receive its writes.",
                $"{RecoverySteps.CompareWithOthers} {toKeep} If it should remain the only member, remove the others from --initial-cluster."),
            _ => null,
        };
    }

    private static JoinReason Of(string cause, string nextStep) => new() { Cause = cause, NextStep = nextStep };
}

/// <summary>Reports a member that has stayed alone, until it has another member.</summary>
internal sealed class LoneFindings(JoinReason? reason, MembershipStore membership) : IFindingSource
{
    private const string Title = "This member is alone, although its settings name others";

    public IEnumerable<Finding> FindProblems()
    {
        if (reason is not null && membership.Members.Count == 1)
        {
            yield return new Finding(FindingLevel.Warning, FindingCodes.MemberAlone, Title, reason.Cause, reason.NextStep);
        }
    }
}
