using System.Text.Json;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>What a member has answered to <c>doctor</c>.</summary>
/// <param name="Findings">The body of <c>/api/v1/findings</c>.</param>
internal sealed record DoctorAnswer(Uri Endpoint, JsonElement Findings)
{
    /// <summary>The body of <c>/api/v1/cluster</c>; null if the member did not give it.</summary>
    public JsonElement? Cluster { get; init; }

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
                return new EndpointReport(Address, clusterId, Member, Leader: null, Term: 0, Members: []);
            }

            string? leader = cluster.GetProperty("quorum").GetBoolean() ? TextOf(cluster, "leader") : null;
            long term = cluster.GetProperty("term").GetInt64();
            return new EndpointReport(Address, clusterId, Member, leader, term, [.. members.EnumerateArray().Select(MemberOf)]);
        }
    }

    private static ReportedMember MemberOf(JsonElement member) =>
        new(TextOf(member, "id") ?? "", TextOf(member, "name") ?? "", TextOf(member, "process"));

    private static Check CheckOf(JsonElement check) => new(
        TextOf(check, "name") ?? "",
        TextOf(check, "result") switch { "good" => CheckResult.Good, "bad" => CheckResult.Bad, _ => CheckResult.Unknown },
        TextOf(check, "fact") ?? "",
        check.TryGetProperty("age_seconds", out JsonElement age) ? TimeSpan.FromSeconds(age.GetDouble()) : null);

    private static string? TextOf(JsonElement body, string name) =>
        body.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}

/// <summary>The last lines of <c>doctor</c>: what was checked, and what could not be.</summary>
internal static class DoctorSummary
{
    /// <param name="endpoints">Whether the endpoints are one cluster; null if only one was named.</param>
    public static async Task PrintAsync(IReadOnlyList<DoctorAnswer> answers, Check? endpoints, TextWriter output)
    {
        IEnumerable<Check> ofMembers = answers.SelectMany(answer => answer.Checks ?? [], (answer, check) => (answer.Member, Check: check))
            .GroupBy(pair => pair.Check.Name)
            .Select(WorstOf);

        // What one of several clusters has found good says nothing about the cluster that was meant.
        bool isSplit = endpoints?.Result == CheckResult.Bad;
        Check[] checks = [.. endpoints is null ? [] : new[] { endpoints }, .. isSplit ? [] : ofMembers.Concat(FindGaps(answers))];
        if (checks.Length > 0)
        {
            await output.WriteLineAsync();
            await output.WriteLineAsync("Checks:");
        }

        foreach (Check check in checks.DistinctBy(check => check.Fact).OrderBy(check => check.Result))
        {
            await output.WriteLineAsync($"  {check.ResultWord + ":",-11}{check.Sentence}");
        }

        if (isSplit)
        {
            await output.WriteLineAsync($"    What to do: {EndpointCheck.NextStep}");
        }
    }

    private static Check WorstOf(IEnumerable<(string Member, Check Check)> same)
    {
        (string member, Check worst) = same.MaxBy(pair => (pair.Check.Result, pair.Check.Age));
        return same.All(pair => pair.Check.Result == worst.Result) ? worst : worst with { Fact = $"{worst.Fact} (says {member})" };
    }

    private static IEnumerable<Check> FindGaps(IReadOnlyList<DoctorAnswer> answers)
    {
        string[] old = [.. answers.Where(answer => answer.Checks is null).Select(answer => answer.Member).Distinct()];
        if (old.Length > 0)
        {
            yield return new Check("releases", CheckResult.Unknown, $"The release of {string.Join(", ", old)} does not say what it has checked");
        }

        string[] unasked =
        [
            .. answers.SelectMany(answer => answer.Report.Members).Select(member => member.Name).Except(answers.Select(answer => answer.Member)),
        ];
        if (unasked.Length > 0)
        {
            string names = string.Join(", ", unasked);
            yield return new Check(
                "asked", CheckResult.Unknown, $"No endpoint answered as {names}. Some findings are known only to the member itself");
        }
    }
}
