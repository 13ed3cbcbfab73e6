namespace WebEtcd.Raft;

/// <summary>One round of requests for votes or pre-votes, and its answers (rule 11).</summary>
internal sealed class Ballot(ulong term, bool isPreVote)
{
    private readonly SortedList<ulong, bool> _answers = [];

    /// <summary>The term that the candidate wants to lead.</summary>
    public ulong Term => term;

    public bool IsPreVote => isPreVote;

    public RaftRole Role => isPreVote ? RaftRole.PreCandidate : RaftRole.Candidate;

    public MessageType RequestType => isPreVote ? MessageType.PreVote : MessageType.Vote;

    public MessageType ResponseType => VoteRules.ResponseTo(RequestType);

    public void Record(ulong member, bool isGranted) => _answers.TryAdd(member, isGranted);

    public bool IsWon(Roster roster) => Count(roster, isGranted: true) >= roster.Majority;

    public bool IsLost(Roster roster) => roster.Voters.Length - Count(roster, isGranted: false) < roster.Majority;

    public Dictionary<ulong, bool> CopyAnswers() => new(_answers);

    private int Count(Roster roster, bool isGranted) =>
        _answers.Count(answer => answer.Value == isGranted && roster.IsVoter(answer.Key));
}
