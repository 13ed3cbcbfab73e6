using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Cluster;

/// <summary>The state of the cluster in words.</summary>
/// <param name="Statement">The state in one sentence.</param>
/// <param name="Remark">A second sentence, with its cause or what it means for clients; empty for none.</param>
/// <param name="TolerableFailures">Voters that can still fail before the quorum is lost; negative when it is lost.</param>
public sealed record ClusterSummary(
    ClusterHealth Health, string Word, string Statement, string Remark,
    MemberView? Leader, MemberView? Serving, int Voters, int ReachableVoters, int TolerableFailures)
{
    /// <summary>Many components of every open page ask about the same view.</summary>
    private static volatile Computed? _last;

    public string Sentence => Remark.Length == 0 ? Statement : $"{Statement} {Remark}";

    /// <param name="playground">Knows of a damaged node also after the removal of its member; null outside a playground.</param>
    public static ClusterSummary Of(ClusterView view, PlaygroundView? playground = null)
    {
        if (_last is not { } last || !ReferenceEquals(last.View, view) || !ReferenceEquals(last.Playground, playground))
        {
            _last = last = new Computed(view, playground, Compute(view, playground));
        }

        return last.Summary;
    }

    private static ClusterSummary Compute(ClusterView view, PlaygroundView? playground)
    {
        MemberView? serving = view.FindServing();
        MemberView? leader = view.FindLeader();
        int voters = view.Members.Count(member => !member.IsLearner);
        int reachable = view.Members.Count(member => !member.IsLearner && member.Reachable);
        int tolerableFailures = reachable - (voters / 2 + 1);
        (ClusterHealth health, string word, string statement, string remark) =
            Assess(view, playground, leader, voters, reachable, tolerableFailures);
        return new ClusterSummary(health, word, statement, remark, leader, serving, voters, reachable, tolerableFailures);
    }

    /// <summary>An error means that requests fail or wait, so the cluster is not called healthy beside one.</summary>
    public ClusterSummary With(IEnumerable<Finding> findings) =>
        Health == ClusterHealth.Healthy && findings.FirstOrDefault(finding => finding.Level == FindingLevel.Error) is { } error
            ? this with { Health = ClusterHealth.Degraded, Word = "Degraded", Statement = $"{error.Title}.", Remark = "" }
            : this;

    private sealed record Computed(ClusterView View, PlaygroundView? Playground, ClusterSummary Summary);

    private static (ClusterHealth Health, string Word, string Statement, string Remark) Assess(
        ClusterView view, PlaygroundView? playground, MemberView? leader, int voters, int reachable, int tolerableFailures)
    {
        if (voters == 0)
        {
            return (ClusterHealth.Unavailable, "Starting", "This node is still joining its cluster.", "");
        }

        string reachableText = $"{reachable} of {Units.Plural(voters, "voting member", "voting members")} reachable";
        if (tolerableFailures < 0)
        {
            string awaited = Units.Plural(-tolerableFailures, "more returns", "more return");
            return (ClusterHealth.Unavailable, "No quorum", $"{reachableText}: writes wait until {awaited}.", "");
        }

        if (HangChecks.Of(view).FirstOrDefault(finding => finding.Level == FindingLevel.Error) is { } hang)
        {
            ClusterHealth health = leader is null ? ClusterHealth.Unavailable : ClusterHealth.Degraded;
            return (health, "Disks hang", $"{reachableText}, but too few disks answer: writes may wait.", $"{hang.Title}.");
        }

        if (leader is null)
        {
            return (ClusterHealth.Unavailable, "No leader", $"{reachableText}, but no leader: an election is in progress.", "");
        }

        // No other trouble may hide that the next failure stops the cluster.
        string spare = DescribeTolerableFailures(tolerableFailures);
        string WithWarning(string remark) => reachable < voters && tolerableFailures == 0 ? $"{remark} {spare}".TrimStart() : remark;
        if (view.Alarms.Count > 0)
        {
            string alarms = Units.Plural(view.Alarms.Count, "alarm is", "alarms are");
            return (ClusterHealth.Degraded, "Alarm", $"{reachableText}, and {alarms} active.", WithWarning(""));
        }

        if (FindDamaged(view, playground) is [_, ..] damaged)
        {
            return (ClusterHealth.Degraded, "Damage", $"{reachableText}.", WithWarning($"The data of {MemberNames.Join(damaged)} is damaged."));
        }

        if (ClusterFindings.SlowWrites(view) is { } slow)
        {
            return (ClusterHealth.Degraded, "Slow writes", $"{reachableText}.", WithWarning($"{slow.Title}."));
        }

        if (QuorumState.FindDoubt(view) is { } doubt)
        {
            return (ClusterHealth.Degraded, "Degraded", $"{reachableText}, but {doubt}.", "");
        }

        if (reachable < voters)
        {
            return (ClusterHealth.Degraded, "Degraded", $"{reachableText}.", spare);
        }

        // A member that is replaced has no vote from its removal until its promotion.
        int size = view.FindServing()?.ClusterSize ?? 0;
        if (voters < size)
        {
            return (ClusterHealth.Degraded, "Degraded", $"{reachableText}, but the cluster should have {size}.", spare);
        }

        return view.Members.Count == 1
            ? (ClusterHealth.Healthy, "Healthy", "Single member: if this node fails, the cluster stops.", "")
            : (ClusterHealth.Healthy, "Healthy", $"{reachableText}.", spare);
    }

    /// <summary>The last view of a member that is away counts too, since damage often stops the process.</summary>
    private static string[] FindDamaged(ClusterView view, PlaygroundView? playground) =>
    [
        .. view.Members.Where(member => member.Storage.Damage.Length > 0).Select(MemberNames.Of)
            .Union(JoinProgress.Waiting(view).Where(process => process.IsDamaged).Select(process => process.Name))
            .Union(playground?.Nodes.Where(node => node.Healing is not null).Select(node => node.Name) ?? []),
    ];

    private static string DescribeTolerableFailures(int tolerableFailures) =>
        tolerableFailures == 0 ? "You cannot lose another member: writes would stop." : $"You can lose {Units.Plural(tolerableFailures, "member", "members")}.";
}

public enum ClusterHealth
{
    Healthy,
    Degraded,
    Unavailable,
}
