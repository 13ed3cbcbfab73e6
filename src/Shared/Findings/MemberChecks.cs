using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>Finds missing members, a missing leader, and differences between clocks or versions.</summary>
internal static class MemberChecks
{
    /// <summary>Leases, tokens and the times of changes depend on clocks. Smaller differences have no noticeable effect.</summary>
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromSeconds(1);

    /// <summary>Members that start at the same time need this long to reach each other. Until then, an unreachable member is not a problem.</summary>
    private static readonly TimeSpan StartupTime = TimeSpan.FromSeconds(10);

    public static IEnumerable<Finding> Of(ClusterView view)
    {
        bool hasJustStarted = view.FindServing() is { NeverSeen: false } serving && serving.ObservedAt - serving.StartedAt < StartupTime;
        MemberView[] voters = [.. view.Members.Where(member => !member.IsLearner)];
        MemberView[] missing = [.. view.Members.Where(member => !member.Reachable && !(hasJustStarted && member.NeverSeen))];
        DateTimeOffset now = view.Members.Select(member => member.ObservedAt).DefaultIfEmpty().Max();
        int missingVoters = missing.Count(member => !member.IsLearner);
        int quorum = (voters.Length / 2) + 1;
        if (voters.Length - missingVoters < quorum)
        {
            yield return NoQuorum(view, missing, now, voters.Length, quorum);
        }
        else if (!HasLeader(view))
        {
            yield return NoLeader(voters, quorum);
        }
        else
        {
            foreach (MemberView member in missing.Where(member => RefusalOfRelease(view, member) is null))
            {
                yield return MissingMember(view, member, now, quorum);
            }
        }

        foreach (Finding refusal in view.Members.Select(member => RefusalOfRelease(view, member)).OfType<Finding>())
        {
            yield return refusal;
        }

        foreach (Finding difference in FindDifferences([.. view.Members.Where(member => member.Reachable)]))
        {
            yield return difference;
        }
    }

    private static Finding? RefusalOfRelease(ClusterView view, MemberView member) =>
        MissingMemberSteps.OwnLinkTo(view, member) is not { IsReleaseTooOld: true } link ? null : new Finding(
            FindingLevel.Error,
            FindingCodes.MemberReleaseTooOld,
            $"{member.NameOrId()} runs a release that is too old",
            $"This node refuses {member.NameOrId()}: {link.Rejection}.",
            $"{MemberReleases.Step} It keeps its data.")
        {
            Subject = member.NameOrId(),
        };

    private static bool HasLeader(ClusterView view) =>
        view.Members.Any(member => member.Reachable && (member.Raft.Role == "leader" || (member.MemberId == view.ServingMemberId && member.Raft.LeaderId != 0)));

    /// <summary>Just after a start, members that were never seen are not missing yet. They do not respond either.</summary>
    private static Finding NoLeader(MemberView[] voters, int quorum)
    {
        const string Title = "No leader: writes wait";
        MemberView[] unreached = [.. voters.Where(member => !member.Reachable)];
        return voters.Length - unreached.Length < quorum
            ? new Finding(
                FindingLevel.Error,
                FindingCodes.NoLeader,
                Title,
                $"Writes need {quorum} of {voters.Length} voting members. "
                    + $"This node has just started, and has not reached {ClusterFindings.NamesOf(unreached)} yet.",
                "Members need a few seconds to connect and to elect a leader. Check that the other members are running.")
            : new Finding(
                FindingLevel.Error,
                FindingCodes.NoLeader,
                Title,
                "Enough members respond, but none of them is the leader.",
                "An election takes a few seconds. If it does not finish, read the other findings, "
                    + "because a member that has stopped serving does not vote. "
                    + "The Cluster page shows which members refuse to vote, and why.");
    }

    private static Finding NoQuorum(ClusterView view, MemberView[] missing, DateTimeOffset now, int voters, int quorum)
    {
        MissingMemberSteps steps = new(view, missing);
        return new Finding(
            FindingLevel.Error,
            FindingCodes.NoQuorum,
            "No quorum: writes wait",
            $"Writes need {quorum} of {voters} voting members, and this node cannot reach {DescribeMissing(missing, now)}.",
            steps.ForQuorum())
        {
            FirstStep = steps.First(),
            MembersToStart = steps.IdsToStart,
            HasRunningMembers = steps.HasRunningMembers,
        };
    }

    private static Finding MissingMember(ClusterView view, MemberView missing, DateTimeOffset now, int quorum)
    {
        MissingMemberSteps steps = new(view, [missing]);
        return new Finding(
            FindingLevel.Warning,
            FindingCodes.MemberUnreachable,
            $"{missing.NameOrId()} cannot be reached",
            $"This node cannot reach {DescribeMissing([missing], now)}. {DescribeOthers(new ClusterEvidence(view), quorum)}",
            steps.ForOne())
        {
            Subject = missing.NameOrId(),
            FirstStep = steps.First(),
            MembersToStart = steps.IdsToStart,
        };
    }

    /// <summary>Only voters that follow the leader count. A member that has diverged answers, but does not vote.</summary>
    private static string DescribeOthers(ClusterEvidence seen, int quorum)
    {
        if (seen.Leader is null)
        {
            return "Too few of the others are seen to follow a leader, so writes may wait.";
        }

        if (seen.Followers.Count(member => !member.IsLearner) > quorum)
        {
            return "The others form a quorum.";
        }

        MemberView[] apart = [.. seen.View.Members.Except(seen.Followers).Where(member => member is { Reachable: true, IsLearner: false })];
        return apart.Length == 0
            ? "The others form a quorum, but if one more voting member fails, writes stop."
            : $"Just enough voting members follow the leader, since {ClusterFindings.NamesOf(apart)} {(apart.Length == 1 ? "is" : "are")} "
                + "not seen to follow it. If one more fails, writes may stop.";
    }

    private static IEnumerable<Finding> FindDifferences(MemberView[] members)
    {
        MemberView[] differingClocks = [.. members.Where(member => member.ClockAhead.Duration() > MaxClockDifference)];
        if (differingClocks.Length > 0)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ClocksDiffer,
                "Clocks differ",
                $"Compared with this node: {string.Join(", ", differingClocks.Select(DescribeClock))}. "
                + "Token expiry and the times of changes and backups depend on these clocks.",
                "Synchronize the clocks of all members with the same NTP servers.");
        }

        string[] versions = [.. members.Select(member => member.Version).Where(version => version.Length > 0).Distinct().Order(StringComparer.Ordinal)];
        if (versions.Length > 1)
        {
            yield return new Finding(
                FindingLevel.Advice,
                FindingCodes.VersionsDiffer,
                "Members run different versions",
                string.Join("; ", members.Where(member => member.Version.Length > 0).GroupBy(member => member.Version).Select(group => $"{ClusterFindings.NamesOf(group)}: {group.Key}")) + ".",
                "If this is an upgrade, upgrade the other members to finish it.");
        }
    }

    private static string DescribeClock(MemberView member) =>
        $"{member.NameOrId()} is {Units.Seconds(member.ClockAhead.Duration())} {(member.ClockAhead > TimeSpan.Zero ? "ahead" : "behind")}";

    // An age is right in every time zone.
    private static string DescribeMissing(MemberView[] missing, DateTimeOffset now) => string.Join(", ", missing.Select(member =>
        member.NeverSeen
            ? $"{member.NameOrId()} (never seen)"
            : $"{member.NameOrId()} (last seen {Units.AgeInSentence(now - member.ObservedAt)} ago)"));
}
