using System.Globalization;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>What an endpoint says about its cluster. IDs are hexadecimal.</summary>
/// <param name="Member">The name of the member that answers.</param>
/// <param name="Leader">The name of the leader; null without a leader or a quorum.</param>
/// <param name="Members">Empty if the endpoint's release does not list them.</param>
public sealed record EndpointReport(string Address, string ClusterId, string Member, string? Leader, long Term, IReadOnlyList<ReportedMember> Members)
{
    /// <summary>Whether the process has not started as a member.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>Whether the processes of most members are known.</summary>
    internal bool HearsQuorum => Members.Count(member => member.Process is not null) > Members.Count / 2;
}

/// <param name="Process">The <see cref="MemberView.ProcessId"/> that answers the endpoint as this member; null if none does, or it has none.</param>
public sealed record ReportedMember(string Id, string Name, string? Process)
{
    public static ReportedMember Of(MemberView member, ClusterEvidence seen)
    {
        ArgumentNullException.ThrowIfNull(member);
        ArgumentNullException.ThrowIfNull(seen);
        bool isKnown = member.ProcessId != 0 && seen.Reports(member.MemberId);
        return new(Hex(member.MemberId), member.NameOrId(), isKnown ? Hex(member.ProcessId) : null);
    }

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}

/// <summary>
/// Judges whether endpoints form one cluster. Separate clusters can have the same names and IDs, if they were founded with the same flags
/// or copied. So the proof is that the endpoints hear from the same processes, whose IDs are random.
/// </summary>
public static class EndpointCheck
{
    public const string Name = "endpoints";

    public const string NextStep =
        $"If they are meant to be one cluster, run {RecoverySteps.Doctor} with these endpoints to get a recovery plan.";

    /// <param name="reports">Of the endpoints that have answered, asked at the same time.</param>
    /// <param name="silent">The addresses of the other endpoints.</param>
    public static Check Of(IReadOnlyList<EndpointReport> reports, IReadOnlyList<string> silent)
    {
        ArgumentNullException.ThrowIfNull(reports);
        ArgumentNullException.ThrowIfNull(silent);
        if (FindSplit(reports) is { } split)
        {
            return new Check(Name, CheckResult.Bad, $"The endpoints belong to different clusters ({split})");
        }

        return FindDoubt(reports, silent) is { } doubt
            ? new Check(Name, CheckResult.Unknown, $"The endpoints may not be one cluster: {doubt}")
            : new Check(Name, CheckResult.Good, $"The {reports.Count} endpoints were one cluster, with the same members and leader", TimeSpan.Zero);
    }

    private static string? FindSplit(IReadOnlyList<EndpointReport> reports)
    {
        EndpointReport[] led = [.. reports.Where(report => report.Leader is not null)];
        bool isApart = led.Any(one => led.Any(other => AreApart(one, other)));
        return Differences(reports.Where(report => report.ClusterId.Length > 0), report => report.ClusterId)
            ?? (isApart ? Differences(led, report => $"leader {report.Leader} with the members {NamesOf(report)}") : null)
            ?? FindTwins(reports)
            ?? (isApart ? "each has a quorum of its own" : null);
    }

    /// <summary>Two quorums of one cluster have a member in common, and a term has one leader. Other differences may come from a delay.</summary>
    private static bool AreApart(EndpointReport one, EndpointReport other) =>
        (one.HearsQuorum && other.HearsQuorum && !HearTheSame(one, other))
        || (one.Term == other.Term && one.Leader != other.Leader)
        || (one.Members.All(member => member.Name != other.Member) && other.Members.All(member => member.Name != one.Member));

    private static bool HearTheSame(EndpointReport one, EndpointReport other) =>
        one.Members.Any(member => member.Process is not null && other.Members.Any(heard => heard.Process == member.Process));

    private static string? FindTwins(IReadOnlyList<EndpointReport> reports) => reports
        .SelectMany(report => report.Members.Where(member => member.Process is not null), (report, member) => (report.Address, Member: member))
        .GroupBy(heard => heard.Member.Id)
        .Select(same => same.GroupBy(heard => heard.Member.Process).ToArray())
        .Where(processes => processes.Length > 1)
        .Select(processes => $"{processes.Length} processes run as member {processes[0].First().Member.Id}: "
            + string.Join("; ", processes.Select(process => $"one at {string.Join(", ", process.Select(heard => heard.Address))}")))
        .FirstOrDefault();

    private static string? FindDoubt(IReadOnlyList<EndpointReport> reports, IReadOnlyList<string> silent)
    {
        if (silent.Count > 0 || reports.Count == 0)
        {
            return $"{string.Join(", ", silent)} did not answer";
        }

        if (reports.FirstOrDefault(report => report.IsWaiting) is { } waiting)
        {
            return $"{waiting.Member} is waiting to join or to be replaced";
        }

        if (reports.FirstOrDefault(report => report.Members.All(member => member.Process is null)) is { } old)
        {
            return $"{old.Member} does not report enough to verify this";
        }

        if (reports.FirstOrDefault(report => report.Leader is null) is { } leaderless)
        {
            return $"{leaderless.Member} has no leader";
        }

        if (Differences(reports, report => $"leader {report.Leader} in term {report.Term}") is { } leaders)
        {
            return $"they name different leaders ({leaders})";
        }

        if (reports.DistinctBy(report => string.Join(',', report.Members.Select(member => member.Id).Order(StringComparer.Ordinal))).Count() > 1)
        {
            return "they list different members";
        }

        return reports.FirstOrDefault(report => !HearTheSame(reports[0], report)) is { } apart
            ? $"{reports[0].Member} and {apart.Member} are not in contact with any common member"
            : null;
    }

    private static string NamesOf(EndpointReport report) => string.Join(", ", report.Members.Select(member => member.Name));

    /// <summary>Lists the addresses of each value; null if all reports have the same one.</summary>
    private static string? Differences(IEnumerable<EndpointReport> reports, Func<EndpointReport, string> valueOf)
    {
        string[] groups = [.. reports.GroupBy(valueOf, report => report.Address).Select(group => $"{group.Key}: {string.Join(", ", group)}")];
        return groups.Length > 1 ? string.Join("; ", groups) : null;
    }
}
