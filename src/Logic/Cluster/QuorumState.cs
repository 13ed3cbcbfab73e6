using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Cluster;

/// <summary>The votes of a cluster, now or after a planned change.</summary>
public sealed record QuorumState(IReadOnlyList<QuorumVote> Votes)
{
    public int Voters => Votes.Count(vote => !vote.IsLearner);

    public int Available => Votes.Count(vote => vote is { IsLearner: false, IsReachable: true });

    /// <summary>Number of votes that a quorum needs.</summary>
    public int Needed => Voters / 2 + 1;

    /// <summary>Voters that can still fail; negative without a quorum.</summary>
    public int TolerableFailures => Available - Needed;

    public string Sentence
    {
        get
        {
            string quorumText = $"Quorum is {Needed} of {Voters}.";
            return TolerableFailures switch
            {
                < 0 => $"{quorumText} Only {Available} of them can be reached: writes wait until {Units.Plural(-TolerableFailures, "more member returns", "more members return")}.",
                0 when Voters == 1 => $"{quorumText} If this member fails, the cluster stops.",
                0 => $"{quorumText} You cannot lose another member: writes would stop.",
                _ => $"{quorumText} You can lose {Units.Plural(TolerableFailures, "member", "members")}.",
            };
        }
    }

    public static QuorumState Of(ClusterView view) =>
        new([.. view.Members.Select(member => new QuorumVote(member.MemberId, MemberNames.Of(member), member.IsLearner, member.Reachable))]);

    public QuorumState With(QuorumVote vote) => new([.. Votes, vote]);

    public QuorumState Without(ulong id) => new([.. Votes.Where(vote => vote.MemberId != id)]);

    public QuorumState Promoted(ulong id) => new([.. Votes.Select(vote => vote.MemberId == id ? vote with { IsLearner = false } : vote)]);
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
