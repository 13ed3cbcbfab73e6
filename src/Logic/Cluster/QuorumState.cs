using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Cluster;

/// <summary>The votes of a cluster, now or after a planned change.</summary>
/// <param name="Doubt">Why a reachable voter may not count; null if all are seen to work together.</param>
public sealed record QuorumState(IReadOnlyList<QuorumVote> Votes, string? Doubt)
{
    public int Voters => Votes.Count(vote => !vote.IsLearner);

    public int Available => Votes.Count(vote => vote is { IsLearner: false, IsReachable: true });

    /// <summary>Number of votes that a quorum needs.</summary>
    public int Needed => Voters / 2 + 1;

    /// <summary>Voters that can still fail; negative without a quorum.</summary>
    public int TolerableFailures => Available - Needed;

    public string Rule => $"Quorum is {Needed} of {Voters}.";

    public string Sentence
    {
        get
        {
            string quorumText = Rule;
            return TolerableFailures switch
            {
                < 0 => $"{quorumText} Only {Available} of them can be reached: writes wait until {Units.Plural(-TolerableFailures, "more member returns", "more members return")}.",
                0 when Voters == 1 => $"{quorumText} If this member fails, the cluster stops.",
                0 => $"{quorumText} You cannot lose another member: writes would stop.",
                _ when Doubt is not null => $"{quorumText} Writes may stop if a member fails, because {Doubt}.",
                _ => $"{quorumText} You can lose {Units.Plural(TolerableFailures, "member", "members")}.",
            };
        }
    }

    /// <param name="without">A member that is about to be removed.</param>
    public static QuorumState Of(ClusterView view, ulong? without = null)
    {
        IEnumerable<QuorumVote> votes = view.Members.Where(member => member.MemberId != without)
            .Select(member => new QuorumVote(member.MemberId, MemberNames.Of(member), member.IsLearner, member.Reachable));
        return new([.. votes], FindDoubt(view, without));
    }

    public QuorumState With(QuorumVote vote) => this with { Votes = [.. Votes, vote] };

    public QuorumState Promoted(ulong id) =>
        this with { Votes = [.. Votes.Select(vote => vote.MemberId == id ? vote with { IsLearner = false } : vote)] };

    /// <summary>A voter that answers this node can stand in for a lost one only if it follows the leader, and reaches the other voters.</summary>
    internal static string? FindDoubt(ClusterView view, ulong? without = null)
    {
        var seen = new ClusterEvidence(view);
        if (seen.Leader is null)
        {
            return view.FindLeader() is { } leader ? $"no quorum has confirmed that {MemberNames.Of(leader)} leads" : "there is no leader";
        }

        bool Counts(MemberView member) => member is { IsLearner: false, Reachable: true } && member.MemberId != without;
        if (view.Members.Except(seen.Followers).FirstOrDefault(Counts) is { } apart)
        {
            string state = apart.Raft.IsSilencedByDisk ? "waits for its disk"
                : view.Lags.GetValueOrDefault(apart.MemberId) is { IsFar: true } ? "is behind the leader"
                : "is not seen to follow the leader";
            return $"{MemberNames.Of(apart)} {state}";
        }

        return seen.BrokenLinks.Where(broken => Counts(broken.From) && Counts(broken.To))
            .Select(broken => $"{MemberNames.Of(broken.From)} cannot reach {MemberNames.Of(broken.To)}")
            .FirstOrDefault();
    }
}

/// <summary>One member in a <see cref="QuorumState"/>.</summary>
/// <param name="IsReachable">Whether the member can be reached; false for a member that is about to be added, because it must be started first.</param>
/// <param name="IsNew">Whether the planned change adds the member.</param>
public sealed record QuorumVote(ulong MemberId, string Name, bool IsLearner, bool IsReachable, bool IsNew = false)
{
    /// <summary>For style classes: one of new, learner, there, lost.</summary>
    public string Kind => this switch
    {
        { IsNew: true } => "new",
        { IsLearner: true } => "learner",
        { IsReachable: true } => "there",
        _ => "lost",
    };

    public string Word => this switch
    {
        { IsNew: true, IsLearner: true } => "not started, no vote",
        { IsNew: true } => "not started, votes",
        { IsLearner: true, IsReachable: true } => "learner, no vote",
        { IsLearner: true } => "learner, unreachable",
        { IsReachable: true } => "votes",
        _ => "unreachable",
    };
}
