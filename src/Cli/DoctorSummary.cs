using System.Text.Json;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>What a member has answered to <c>doctor</c>.</summary>
/// <param name="Findings">The body of <c>/api/v1/findings</c>.</param>
internal sealed record DoctorAnswer(Uri Endpoint, JsonElement Findings)
{
    /// <summary>The body of <c>/api/v1/cluster</c>; null if the member did not give it.</summary>
    public JsonElement? Cluster { get; init; }

    /// <summary>Whether the process has not started as a member. It then has one finding, and no checks.</summary>
    public bool IsWaiting { get; init; }

    public IEnumerable<JsonElement> FindingBodies => Findings.GetProperty("findings").EnumerateArray();

    public bool IsHealthy => FindingBodies.All(finding => TextOf(finding, "level") == "advice");

    /// <summary>What a disaster would lose now; null without a continuous backup.</summary>
    public string? BackupLoss => TextOf(Findings, "continuous_backup");

    public string Address => UrlText.Of(Endpoint);

    public string Member => TextOf(Findings, "member") ?? Address;

    /// <summary>Null for a release that has no checks.</summary>
    public IEnumerable<Check>? Checks => Findings.TryGetProperty("checks", out JsonElement checks) ? checks.EnumerateArray().Select(CheckOf) : null;

    public EndpointReport Report
    {
        get
        {
            string clusterId = TextOf(Findings, "cluster_id") ?? "";
            if (Cluster is not { } cluster || !cluster.TryGetProperty("members", out JsonElement members))
            {
                return new EndpointReport(Address, clusterId, Member, Leader: null, Term: 0, Members: []) { IsWaiting = IsWaiting };
            }

            string? leader = cluster.GetProperty("quorum").GetBoolean() ? TextOf(cluster, "leader") : null;
            long term = cluster.GetProperty("term").GetInt64();
            return new EndpointReport(Address, clusterId, Member, leader, term, [.. members.EnumerateArray().Select(MemberOf)]);
        }
    }

    public static string? TextOf(JsonElement body, string name) =>
        body.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    private static ReportedMember MemberOf(JsonElement member) =>
        new(TextOf(member, "id") ?? "", TextOf(member, "name") ?? "", TextOf(member, "process"));

    private static Check CheckOf(JsonElement check) => new(
        TextOf(check, "name") ?? "",
        TextOf(check, "result") switch { "good" => CheckResult.Good, "bad" => CheckResult.Bad, _ => CheckResult.Unknown },
        TextOf(check, "fact") ?? "",
        check.TryGetProperty("age_seconds", out JsonElement age) ? TimeSpan.FromSeconds(age.GetDouble()) : null);
}

/// <summary>The lines of <c>doctor</c> that sum up all members: the backup, what was checked, and what could not be.</summary>
internal static class DoctorSummary
{
    /// <summary>One line if the members agree. Otherwise each line names the members that say so.</summary>
    public static IEnumerable<string> BackupLinesOf(IEnumerable<DoctorAnswer> answers)
    {
        ILookup<string, string> members = answers
            .Where(answer => answer.BackupLoss is not null)
            .ToLookup(answer => answer.BackupLoss!, answer => answer.Member);
        return members.Select(loss => $"  Continuous backup: {loss.Key}{(members.Count > 1 ? $" (says {string.Join(", ", loss)})" : "")}");
    }

    /// <param name="endpoints">Whether the endpoints are one cluster; null if only one was named.</param>
    /// <param name="plan">The plan on the screen, which then is the only advice; null for none.</param>
    public static IEnumerable<string> LinesOf(IReadOnlyList<DoctorAnswer> answers, Check? endpoints, RecoveryPlan? plan)
    {
        IEnumerable<Check> ofMembers = answers.SelectMany(answer => answer.Checks ?? [], (answer, check) => (answer.Member, Check: check))
            .GroupBy(pair => pair.Check.Name)
            .Select(WorstOf)
            .DistinctBy(pair => pair.Check.Fact)
            .Select(pair => pair.Member is null ? pair.Check : pair.Check with { Fact = $"{pair.Check.Fact} (says {pair.Member})" });

        // What one of several clusters has found good says nothing about the cluster that was meant.
        bool isSplit = endpoints?.Result == CheckResult.Bad;
        Check[] checks = [.. endpoints is null ? [] : new[] { endpoints }, .. isSplit ? [] : ofMembers];

        // Beside something bad, most checks cannot run, and their reasons would bury it.
        Check[] unknown = Array.FindAll(checks, check => check.Result == CheckResult.Unknown);
        if (unknown.Length > 1 && Array.Exists(checks, check => check.Result == CheckResult.Bad))
        {
            string names = string.Join(", ", unknown.Select(check => check.Name));
            checks = [.. checks.Except(unknown), new Check("others", CheckResult.Unknown, $"These could not be checked: {names}")];
        }

        string[] lines =
        [
            .. checks.Concat(isSplit ? [] : FindGaps(answers, plan))
                .OrderBy(check => check.Result)
                .Select(check => $"  {check.ResultWord + ":",-11}{check.Sentence}"),
            .. isSplit && plan is null ? [$"    What to do: {EndpointCheck.NextStep}"] : Array.Empty<string>(),
        ];
        return lines.Length == 0 ? [] : ["", "Checks:", .. lines];
    }

    /// <summary>The member is null if all agree.</summary>
    private static (string? Member, Check Check) WorstOf(IEnumerable<(string Member, Check Check)> same)
    {
        (string member, Check worst) = same.MaxBy(pair => (pair.Check.Result, pair.Check.Age));
        return (same.All(pair => pair.Check.Result == worst.Result) ? null : member, worst);
    }

    private static IEnumerable<Check> FindGaps(IReadOnlyList<DoctorAnswer> answers, RecoveryPlan? plan)
    {
        string[] waiting = [.. answers.Where(answer => answer.IsWaiting).Select(answer => answer.Member).Distinct()];
        if (waiting.Length > 0)
        {
            yield return new Check("waiting", CheckResult.Unknown,
                $"A process that is waiting to join or to be replaced runs no checks: {string.Join(", ", waiting)}");
        }

        string[] unread =
            [.. answers.Where(answer => answer is { Checks: null, IsWaiting: false }).Select(answer => answer.Member).Distinct()];
        if (unread.Length > 0)
        {
            yield return new Check("unread", CheckResult.Unknown, $"The checks of {string.Join(", ", unread)} could not be read");
        }

        // A member that has never started is listed by its ID, and only the plan knows which waiting process it is.
        IEnumerable<string> waitingIds = (plan?.Facts.Absent ?? [])
            .Where(absent => waiting.Contains(absent.Member.Name))
            .Select(absent => $"{absent.Member.Id:x}");
        string[] unasked =
        [
            .. answers.SelectMany(answer => answer.Report.Members)
                .Select(member => member.Name)
                .Except(answers.Select(answer => answer.Member).Concat(waitingIds)),
        ];
        if (unasked.Length > 0)
        {
            string names = string.Join(", ", unasked);
            yield return new Check(
                "asked", CheckResult.Unknown, $"No endpoint answered as {names}. Some findings are known only to the member itself");
        }
    }
}
