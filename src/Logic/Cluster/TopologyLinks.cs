using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Cluster;

/// <summary>Finds which members reach each other, from what both ends of each link report.</summary>
internal static class TopologyLinks
{
    /// <summary>The default heartbeat interval.</summary>
    private static readonly TimeSpan SlowRoundTrip = TimeSpan.FromMilliseconds(100);

    public static IEnumerable<TopologyLink> Between(ClusterView view, IReadOnlyList<TopologyNode> nodes, MemberView? leader)
    {
        MemberView[] members = [.. nodes.Select(node => view.Members.First(member => member.MemberId == node.MemberId))];
        for (int i = 0; i < nodes.Count; i++)
        {
            for (int j = i + 1; j < nodes.Count; j++)
            {
                // The leader is the first end, because heartbeats travel from there.
                bool isReversed = members[j].MemberId == leader?.MemberId;
                (int first, int second) = isReversed ? (j, i) : (i, j);
                (string state, string label) = Assess(members[first], members[second], members[first].MemberId == leader?.MemberId, view.ServingMemberId);
                var link = new TopologyLink(nodes[first], nodes[second], state, label);
                TimeSpan? slow = FindSlowRoundTrip(members[first], members[second]) ?? FindSlowRoundTrip(members[second], members[first]);
                yield return slow is { } roundTrip && link.Works ? link with { IsSlow = true, Label = Units.Latency(roundTrip) } : link;
            }
        }
    }

    /// <summary>The median keeps one late ping from marking a link. The latest ping ends the mark right after a repair.</summary>
    private static TimeSpan? FindSlowRoundTrip(MemberView member, MemberView other)
    {
        LinkView? link = member.Reachable ? member.Links.FirstOrDefault(item => item.MemberId == other.MemberId) : null;
        return link?.RoundTrip >= SlowRoundTrip && (link.MedianRoundTrip ?? link.RoundTrip) >= SlowRoundTrip ? link.RoundTrip : null;
    }

    private static (string State, string Label) Assess(MemberView first, MemberView second, bool isFromLeader, ulong serving)
    {
        bool? hearsSecond = LeaderContact.Hears(first, second.MemberId);
        bool? hearsFirst = LeaderContact.Hears(second, first.MemberId);
        ProgressView? progress = isFromLeader ? Replication.ProgressOf(first, second) : null;
        if (hearsSecond == false || hearsFirst == false)
        {
            // An unreachable member is marked itself.
            return ("broken", (hearsSecond, hearsFirst) switch
            {
                _ when !first.Reachable || !second.Reachable => "",
                (true, false) => $"{MemberNames.Of(first)} → {MemberNames.Of(second)} lost",
                (false, true) => $"{MemberNames.Of(second)} → {MemberNames.Of(first)} lost",
                _ => "no contact",
            });
        }

        // Neither end says anything about the link: both are unreachable, or report no links. The serving node knows only its own links.
        if (hearsSecond is null && hearsFirst is null && !(first.Reachable && second.Reachable))
        {
            return (first.MemberId == serving || second.MemberId == serving ? "broken" : "unknown", "");
        }

        return (isFromLeader, progress) switch
        {
            (false, _) => ("peer", ""),
            (_, { State: "replicate" }) => ("flows", progress.RoundTrip is { } roundTrip ? Units.Latency(roundTrip) : ""),
            _ => ("waits", ""),
        };
    }
}

/// <summary>Whether members receive messages from each other and from the leader.</summary>
internal static class LeaderContact
{
    /// <summary>Members send a message every second. After this time without one, a link counts as broken, even if the connection is open.</summary>
    private static readonly TimeSpan MessageTimeout = TimeSpan.FromSeconds(2.5);

    /// <summary>An election timeout is at least five times as long as the time between two heartbeats, so a third of it means that a heartbeat is missing.</summary>
    private const int TimeoutParts = 3;

    /// <summary>Whether a member received a message from another recently; null if it does not report that, or is unreachable.</summary>
    public static bool? Hears(MemberView member, ulong other)
    {
        LinkView? link = member.Reachable ? member.Links.FirstOrDefault(item => item.MemberId == other) : null;
        return link is null ? null : link.IsConnected && link.LastHeard is { } heard && member.ObservedAt - heard < MessageTimeout;
    }

    /// <summary>Finds a member that still receives messages from a member which the serving node cannot reach.</summary>
    public static MemberView? FindWitness(ClusterView view, MemberView unreachable) =>
        view.Members.FirstOrDefault(member => member.MemberId != view.ServingMemberId && Hears(member, unreachable.MemberId) == true);

    /// <summary>Whether heartbeats of the leader are missing at this member.</summary>
    public static bool IsLost(MemberView member) =>
        member.Raft is { Role: not "leader", ElectionTimeout: var timeout } && timeout > TimeSpan.Zero && member.Raft.LeaderSilence > timeout / TimeoutParts;

    /// <summary>Whether no other member receives heartbeats of this leader any more, although none has replaced it yet.</summary>
    public static bool IsSilent(ClusterView view, MemberView leader)
    {
        MemberView[] followers = [.. view.Members.Where(member => member is { Reachable: true, IsLearner: false } && member.MemberId != leader.MemberId)];
        return !leader.Reachable || (followers.Length > 0 && followers.All(IsLost));
    }
}
