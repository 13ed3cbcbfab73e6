using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Playground;

/// <summary>The cluster of a playground as it is. Its parent process reaches every node, also when the serving node is cut off.</summary>
internal static class PlaygroundCluster
{
    /// <param name="seen">The view of the serving node.</param>
    public static ClusterView Of(ClusterView seen, PlaygroundView playground)
    {
        IEnumerable<MemberView> reported = playground.Nodes.Select(node => node.Member).OfType<MemberView>();
        MemberView[] members =
        [
            .. seen.Members.UnionBy(reported, member => member.MemberId)
                .Where(member => !playground.RemovedIds.Contains(member.MemberId))
                .Select(member => TrueStateOf(member, NodeOf(playground, member)))
                .OrderBy(member => member.Name, StringComparer.Ordinal),
        ];
        IReadOnlyList<ClusterEvent> events = playground.Events.Count == 0
            ? seen.RecentEvents
            : [.. seen.RecentEvents.UnionBy(playground.Events, item => (item.MemberId, item.Epoch, item.Sequence)).Order(EventOrder.Instance)];
        return seen with { Members = members, RecentEvents = events, Tenures = TenuresOf(seen, playground) };
    }

    /// <summary>Keeps only the largest group of one member and those that it has working links with; the leader's group wins a tie. Others count as unreachable.</summary>
    public static ClusterView InContact(ClusterView cluster, PlaygroundView playground)
    {
        ulong? leader = cluster.FindLeader()?.MemberId;
        MemberView[] running = [.. cluster.Members.Where(member => member.Reachable)];
        MemberView? center = running.OrderByDescending(member => Math.Min(VotesAround(member), Needed())).ThenByDescending(member => member.MemberId == leader).FirstOrDefault();
        return cluster with { Members = [.. cluster.Members.Select(member => center is null || AreLinked(center, member) ? member : member with { Reachable = false })] };

        int Needed() => (cluster.Members.Count(member => !member.IsLearner) / 2) + 1;

        int VotesAround(MemberView member) => member.IsLearner ? 0 : running.Count(other => !other.IsLearner && AreLinked(member, other));

        bool AreLinked(MemberView first, MemberView second) => !playground.IsCut(NumberOf(first), NumberOf(second)) && !playground.IsCut(NumberOf(second), NumberOf(first));

        int NumberOf(MemberView member) => NodeOf(playground, member)?.Number ?? 0;
    }

    /// <summary>Adds the nodes that have no member in the view, so that a damaged node keeps its place in the drawing until it has joined again.</summary>
    public static ClusterView WithReturning(ClusterView cluster, PlaygroundView playground)
    {
        MemberView[] returning = [.. playground.Nodes
            .Where(node => node.MemberId != 0 && cluster.Members.All(member => member.Name != node.Name && member.MemberId != node.MemberId))
            .Select(node => new MemberView { MemberId = node.MemberId, Name = node.Name, Reachable = false })];

        // Such a node also waits to join, and would be drawn twice.
        IEnumerable<MemberView> members = cluster.Members.Select(member =>
            member with { Waiting = [.. member.Waiting.Where(process => returning.All(node => node.Name != process.Name))] });
        return cluster with { Members = [.. members.Concat(returning).OrderBy(member => member.Name, StringComparer.Ordinal)] };
    }

    public static bool IsCut(this PlaygroundView playground, int from, int to) => playground.Cuts.Contains(new PlaygroundCut(from, to));

    public static bool IsSlow(this PlaygroundView playground, int one, int other) => playground.SlowLinks.Any(link => link.Connects(one, other));

    /// <summary>The serving node and the playground learn of a change at different times, so a tenure may lack its member. It then needs a name.</summary>
    private static MemberTenure[] TenuresOf(ClusterView seen, PlaygroundView playground)
    {
        ClusterView newest = playground.Tenures.Count > 0 ? seen with { Tenures = playground.Tenures } : seen;
        return [.. newest.AllTenures().Select(tenure => tenure.Name.Length > 0 ? tenure : tenure with { Name = NameOf(tenure.MemberId) })];

        string NameOf(ulong id) => playground.Nodes.FirstOrDefault(node => node.MemberId == id)?.Name
            ?? seen.Members.FirstOrDefault(member => member.MemberId == id)?.Name
            ?? "";
    }

    /// <summary>A member has no name before its first start.</summary>
    private static PlaygroundNodeView? NodeOf(PlaygroundView playground, MemberView member) =>
        playground.Nodes.FirstOrDefault(node => node.MemberId == member.MemberId || node.Name == member.Name);

    private static MemberView TrueStateOf(MemberView seen, PlaygroundNodeView? node) => node switch
    {
        null => seen,
        { State: not PlaygroundNodeState.Running } => seen with { Name = node.Name, Reachable = false },
        { Member: { } own } when own.MemberId == seen.MemberId && (!seen.Reachable || own.ObservedAt > seen.ObservedAt) => own with { Name = node.Name, Reachable = true },
        _ => seen with { Name = node.Name },
    };
}
