using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Cluster;

/// <summary>The way of a process with --join into the cluster: it waits, replaces its former member, catches up and is promoted.</summary>
internal static class JoinProgress
{
    /// <summary>How long a promotion is named beside the member.</summary>
    private static readonly TimeSpan NewsTime = TimeSpan.FromSeconds(30);

    /// <summary>The processes that wait, by name. The leader's report comes first, since the leader decides why they wait.</summary>
    public static IReadOnlyList<WaitingView> Waiting(ClusterView view) =>
    [
        .. view.Members
            .Where(member => member.Reachable)
            .OrderByDescending(member => member.Raft.Role == "leader")
            .SelectMany(member => member.Waiting)
            .DistinctBy(process => (process.Name, process.PeerUrl))
            .Where(process => !view.Members.Any(member => member.Reachable && member.PeerUrls.Contains(process.PeerUrl)))
            .OrderBy(process => process.Name, StringComparer.Ordinal),
    ];

    /// <summary>The waiting processes that have no place among the members.</summary>
    public static IReadOnlyList<WaitingView> Newcomers(ClusterView view) =>
        [.. Waiting(view).Where(process => !view.Members.Any(member => Replaces(process, member)))];

    /// <summary>The process that waits to take the place of a member which has lost its data; null if no process does.</summary>
    public static WaitingView? SuccessorOf(ClusterView view, MemberView member) =>
        member.Reachable ? null : Waiting(view).FirstOrDefault(process => Replaces(process, member));

    /// <summary>The word in place of the member's role; null if the role says all.</summary>
    public static string? WordOf(ClusterView view, MemberView member) => member switch
    {
        { Reachable: true, IsLearner: true, JoinsByItself: true } => "joins",
        _ when SuccessorOf(view, member) is { } process => process.IsDamaged ? "waits" : "lost its data",
        _ => null,
    };

    /// <summary>What is wrong with a member's data, or why the process with its name waits; otherwise null.</summary>
    public static string? ReasonOf(ClusterView view, MemberView member) => SuccessorOf(view, member)?.Reason
        ?? (member.Storage.Damage.Length > 0 ? $"Its data is damaged: {member.Storage.Damage.TrimEnd('.')}." : null);

    /// <summary>A member that catches up applies old changes again, so only a change counts that its reporter has also made as the leader.</summary>
    public static bool WasJustPromoted(ClusterView view, MemberView member, DateTimeOffset now)
    {
        if (member is not { Reachable: true, IsLearner: false, ClusterSize: > 0 })
        {
            return false;
        }

        ClusterEvent[] news = [.. view.RecentEvents.Where(item => item.OtherMemberId == member.MemberId && (now - item.At).Duration() < NewsTime)];
        return news.Any(step => step.Kind == ClusterEventKind.JoinStep
            && step.MemberId != member.MemberId
            && news.Any(change => change.Kind == ClusterEventKind.MemberAdded && change.MemberId == step.MemberId));
    }

    /// <summary>The sizes that the running members declare, in words; null without --join.</summary>
    public static string? DescribeSize(ClusterView view)
    {
        int[] sizes =
        [
            .. view.Members
                .Where(member => member is { Reachable: true, ClusterSize: > 0 })
                .Select(member => member.ClusterSize)
                .Distinct()
                .Order(),
        ];
        return sizes.Length == 0 ? null : $"declared {(sizes.Length == 1 ? "size" : "sizes")} {string.Join(" and ", sizes)}";
    }

    private static bool Replaces(WaitingView process, MemberView member) => !member.Reachable && process.ReplacesMemberId == member.MemberId;
}
