using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>Successive rounds of pre-votes that fail and show nothing new. A member without a quorum starts one at each timeout.</summary>
/// <param name="First">Index of the first step.</param>
/// <param name="Count">Number of steps.</param>
/// <param name="Starts">The event that starts each round.</param>
internal sealed record RepeatedPreVotes(int First, int Count, IReadOnlyList<ClusterEvent> Starts)
{
    /// <summary>Finds the series of at least two such rounds.</summary>
    /// <param name="steps">The events of each step of an election.</param>
    public static List<RepeatedPreVotes> FindIn(List<List<ClusterEvent>> steps)
    {
        List<RepeatedPreVotes> series = [];
        HashSet<Gist> seen = [];
        for (int first = 0, count; first < steps.Count; first += count)
        {
            ClusterEvent? start = IsPreVote(steps[first]) ? steps[first].Find(IsStart) : null;
            count = start is null ? 1 : 1 + steps.Skip(first + 1).TakeWhile(step => IsPreVote(step) && !step.Exists(IsStart)).Count();
            int known = seen.Count;
            seen.UnionWith(steps.GetRange(first, count).SelectMany(step => step).Select(Gist.Of));
            if (start is null || seen.Count > known || LeadsToCampaign(start, steps.Skip(first + 1)))
            {
                continue;
            }

            if (series is [.., { } last] && last.First + last.Count == first)
            {
                series[^1] = new RepeatedPreVotes(last.First, last.Count + count, [.. last.Starts, start]);
            }
            else
            {
                series.Add(new RepeatedPreVotes(first, count, [start]));
            }
        }

        return series.FindAll(repeated => repeated.Starts.Count > 1);
    }

    /// <summary>Members report only some of their repetitions, so the number of rounds is not known.</summary>
    public string Describe(Func<ulong, string> nameOf)
    {
        string[] names = [.. Starts.Select(start => start.MemberId).Distinct().Select(nameOf).Order(StringComparer.Ordinal)];
        string length = Units.Span(Starts[^1].At - Starts[0].At);
        return $"{MemberNames.Join(names)} {(names.Length == 1 ? "keeps" : "keep")} asking for pre-votes without success, "
            + $"for at least {length}";
    }

    private static bool IsPreVote(List<ClusterEvent> step) => step.TrueForAll(item => item.IsPreVote);

    private static bool IsStart(ClusterEvent item) => item.Kind == ClusterEventKind.CampaignStarted;

    private static bool LeadsToCampaign(ClusterEvent start, IEnumerable<List<ClusterEvent>> later) =>
        later.SelectMany(step => step).FirstOrDefault(item => IsStart(item) && item.MemberId == start.MemberId) is { IsPreVote: false };

    /// <summary>An event without its time. Only the first start of a member names the lost leader, so that name is left out.</summary>
    private readonly record struct Gist(
        ulong Member, ClusterEventKind Kind, bool IsPreVote, ulong Term, ulong Other, ClusterEventReason Reason)
    {
        public static Gist Of(ClusterEvent item) =>
            new(item.MemberId, item.Kind, item.IsPreVote, item.Term, IsStart(item) ? 0 : item.OtherMemberId, item.Reason);
    }
}
