using System.Globalization;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>Derives findings about the health of a cluster from its view.</summary>
public static class ClusterFindings
{
    /// <summary>Returns all findings, the worst first. An empty list proves nothing: <see cref="ClusterChecks"/> says what was checked.</summary>
    /// <param name="own">Findings that only the serving node can make; null for none.</param>
    public static IReadOnlyList<Finding> Of(ClusterView view, IFindingSource? own = null)
    {
        // A member that was added lists no members until it hears from a leader.
        if (view.Members.Count == 0)
        {
            return [.. own?.FindProblems().Where(finding => finding.Code == FindingCodes.MemberWithoutState) ?? []];
        }

        Finding[] findings =
        [
            .. HangChecks.Of(view),
            .. MemberChecks.Of(view),
            .. ConnectionChecks.Of(view),
            .. SnapshotChecks.Of(view),
            .. CommitChecks.Of(view),
            .. LagChecks.Of(view),
            .. MemberListChecks.Of(view),
            .. LabelChecks.Of(view),
            .. NotificationChecks.Of(view),
            .. WriteChecks.Of(view),
            .. LeaderChecks.Of(view),
            .. StorageChecks.Of(view),
            .. DamageChecks.Of(view),
            .. SecretRotation.FindingsOf(view),
        ];
        IEnumerable<Finding> all = own is null ? findings : findings.Select(own.Explain).Concat(own.FindProblems());
        string? ownName = view.FindServing()?.NameOrId();
        return
        [
            .. all.Select(finding => finding.Code.Scope == FindingScope.ThisMember ? finding with { Subject = ownName ?? finding.Subject } : finding)
                .DistinctBy(finding => (finding.Key, finding.Title))
                .OrderByDescending(finding => finding.Level),
        ];
    }

    /// <summary>Finds the cause of slow writes; null if writes are fast, or if there is no leader.</summary>
    public static Finding? SlowWrites(ClusterView view) => WriteChecks.SlowWrites(view);

    /// <summary>Returns how long the disk syncs of a member take now, if its disk is slow; otherwise null.</summary>
    public static TimeSpan? SlowDiskLatency(MemberView member) => DiskSpeed.IsSlow(member) ? DiskSpeed.LatencyOf(member) : null;

    internal static string NamesOf(IEnumerable<MemberView> members) => string.Join(", ", members.Select(member => member.NameOrId()));
}

/// <summary>A problem of the cluster, or advice, for the operator.</summary>
/// <param name="Title">The problem in a few words.</param>
/// <param name="Cause">The cause, with the members and numbers that show it.</param>
/// <param name="NextStep">What to do about it.</param>
public sealed record Finding(FindingLevel Level, FindingCode Code, string Title, string Cause, string NextStep)
{
    /// <summary>The name of the member that the finding is about; empty for a finding about the cluster.</summary>
    public string Subject { get; init; } = "";

    /// <summary>One short action, which pages show before they unfold <see cref="NextStep"/>; null to show that text at once.</summary>
    public string? FirstStep { get; init; }

    public FindingKey Key => new(Code, Subject);

    public FindingTopic Topic => Code.Topic;

    /// <summary>The leadership transfer that would solve the problem at once; null if a transfer would not help.</summary>
    public LeaderMove? LeaderMove { get; init; }

    /// <summary>The load that may cause the problem. <see cref="IFindingSource.Explain"/> then sets <see cref="Names"/>.</summary>
    public Blame Blames { get; init; }

    /// <summary>For the NOSPACE alarm, what the members report as short. <see cref="IFindingSource.Explain"/> adds the memory.</summary>
    public SpaceShortage Shortage { get; init; }

    /// <summary>Sentences that name the keys and clients behind the problem; null for none. Only for callers with the role root.</summary>
    public string? Names { get; init; }

    /// <summary>True if it is notified without the usual wait, because it never ends by chance and may be mended within seconds.</summary>
    public bool IsNotifiedAtOnce { get; init; }

    /// <summary>The folders that the finding is about; empty for a finding about the cluster. Pages show the finding to the users of these folders.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Folders { get; init; } = [];

    /// <summary>The members that <see cref="NextStep"/> asks to start. <see cref="IFindingSource.Explain"/> adds what prevents their start.</summary>
    public IReadOnlyList<ulong> MembersToStart { get; init; } = [];

    /// <summary>True if <see cref="NextStep"/> says why members that run cannot be reached. A guess of a page must not replace it.</summary>
    public bool HasRunningMembers { get; init; }

    /// <summary>True if a page has found that the other members work without this one. It then offers to continue on one of them.</summary>
    public bool IsCutOff { get; init; }

    /// <summary>The finding for a reader who may see all keys and clients.</summary>
    public Finding WithNames() => Names is null ? this : this with { Cause = $"{Cause} {Names}", Names = null };

    /// <summary>The finding for users other than root, without the backup location and its errors.</summary>
    public Finding ForAll() => Code.Checks.Contains(CheckNames.Backups)
        ? this with
        {
            Cause = "Only users with the root role can see the details of backups.",
            NextStep = "Repeat the request as a user with the root role. With 'webetcd doctor', pass that user as --user.",
        }
        : this;
}

/// <summary>The kind of load that may cause a problem.</summary>
public enum Blame
{
    None,

    /// <summary>The clients that write most at the moment.</summary>
    Writers,

    /// <summary>The clients and keys that have added most bytes lately.</summary>
    Growth,
}

/// <summary>Severity of a finding. Higher is worse.</summary>
public enum FindingLevel
{
    /// <summary>There is no problem, but a change would improve the cluster.</summary>
    Advice,

    /// <summary>All requests succeed, but requests may fail after one more failure.</summary>
    Warning,

    /// <summary>Requests fail or wait.</summary>
    Error,
}

/// <summary>The area of a finding. Pages link a finding to the page about its area.</summary>
public enum FindingTopic
{
    Members,
    Election,
    Storage,
    Settings,

    /// <summary>The cluster that this cluster follows.</summary>
    Following,

    /// <summary>Writes are slow.</summary>
    Writes,

    /// <summary>Clients, keys or folders that write much, and limits of folders.</summary>
    Load,
}

/// <summary>
/// Findings that only the node itself can make, for example about its certificates. Called often, on any thread, so it must use only data that is in memory.
/// </summary>
public interface IFindingSource
{
    IEnumerable<Finding> FindProblems();

    /// <summary>Adds what this node knows about the cause to a finding of the cluster.</summary>
    Finding Explain(Finding finding) => finding;
}

/// <summary>A transfer of leadership that solves the problem of a slow leader.</summary>
/// <param name="MemberId">The member that should become leader.</param>
/// <param name="Command">The command line for the transfer.</param>
public sealed record LeaderMove(ulong MemberId, string Name, string Command)
{
    internal static LeaderMove Of(MemberView leader, MemberView next)
    {
        // Only the leader accepts this command.
        string endpoint = leader.ClientUrls.Count > 0 ? $"--endpoints={leader.ClientUrls[0]} " : "";
        return new LeaderMove(next.MemberId, next.NameOrId(), string.Create(CultureInfo.InvariantCulture, $"etcdctl {endpoint}move-leader {next.MemberId:x}"));
    }
}
