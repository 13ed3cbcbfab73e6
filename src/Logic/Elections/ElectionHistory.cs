using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Elections;

/// <summary>
/// The history on the page Cluster: the roles of all members over time, the terms of leaders, and all elections. Immutable;
/// <see cref="ElectionHistoryReader"/> makes it from the events of all members.
/// </summary>
/// <param name="Members">The timelines of all members of the recorded time, in the order of their places.</param>
/// <param name="LeaderTerms">Terms that had a leader, oldest first.</param>
/// <param name="Elections">All recorded elections, oldest first.</param>
public sealed record ElectionHistory(
    DateTimeOffset From, DateTimeOffset Now, IReadOnlyList<MemberTimeline> Members, IReadOnlyList<LeaderTerm> LeaderTerms, IReadOnlyList<Election> Elections)
{
    internal IReadOnlyList<MemberPeriod> Periods { get; init; } = [];

    /// <summary>Changes whenever the replay or the diagram of an election would. Events of a member that was cut off arrive late.</summary>
    public int VersionOf(Election election)
    {
        HashCode hash = default;
        hash.Add((election.Events.Count, election.From, election.Until, election.Outcome, election.Cause, election.Members.Count));
        hash.Add((election.Cuts.Count, election.Cuts.Count(cut => cut.Until is null)));
        DateTimeOffset from = election.LastLeaderMessageAt is { } last && last < election.From ? last : election.From;
        foreach (MemberTimeline member in Members)
        {
            hash.Add(member.Name);
            foreach (RoleSpan span in member.Spans.Where(span => span.Until >= from && span.From <= election.Until))
            {
                hash.Add((span.Role, span.Term, span.Leader, span.IsDeposed));
            }
        }

        return hash.ToHashCode();
    }
}

/// <summary>The roles of one member over time.</summary>
/// <param name="Spans">The periods, oldest first and without gaps between them.</param>
public sealed record MemberTimeline(ulong Member, string Name, IReadOnlyList<RoleSpan> Spans)
{
    public bool IsRemoved { get; init; }

    public RoleSpan? At(DateTimeOffset moment) => Spans.LastOrDefault(span => span.From <= moment);
}

/// <summary>A period in which a member had one role.</summary>
/// <param name="Role">One of leader, follower, pre-candidate, candidate, learner, down, unheard (unreachable), unknown, absent (no member).</param>
/// <param name="Term">The term of the member; 0 if it is unknown.</param>
/// <param name="Leader">The leader that the member followed; 0 for none.</param>
public sealed record RoleSpan(DateTimeOffset From, DateTimeOffset Until, string Role, ulong Term, ulong Leader)
{
    /// <summary>The member still considers itself leader, although a later term has a leader.</summary>
    public bool IsDeposed { get; init; }
}

/// <summary>A term that had a leader.</summary>
/// <param name="From">When the leader reported its election. If it did not, when its first follower reported it.</param>
/// <param name="Until">When the leader stepped down or stopped, or when the candidates that replaced it last received a message from it. Null while it leads.</param>
public sealed record LeaderTerm(ulong Term, ulong Leader, DateTimeOffset From, DateTimeOffset? Until);

/// <summary>A group of events: from the loss of a leader until the next one is elected, or of a single member that campaigned without success or came back.</summary>
/// <param name="Events">The events of the election, oldest first.</param>
/// <param name="Before">The previous leader; null when unknown.</param>
/// <param name="After">The leader that was elected; null for none.</param>
/// <param name="Gap">Time without a leader; null when unknown, or when there was a leader all the time.</param>
public sealed record Election(
    ElectionOutcome Outcome, IReadOnlyList<ClusterEvent> Events, IReadOnlyList<VoteRound> Rounds, LeaderTerm? Before, LeaderTerm? After, TimeSpan? Gap)
{
    /// <summary>The term that identifies the election in addresses: the term of the new leader, or without one, the highest term of the events.</summary>
    public ulong Term { get; } = After?.Term ?? Events.Max(item => item.Term);

    /// <summary>Why the previous leader has ended; unknown unless a leader was or is to be elected.</summary>
    public ElectionCause Cause { get; init; }

    /// <summary>The cause as a clause, such as "the process of n1 ended"; empty if it is unknown.</summary>
    public string CauseText { get; init; } = "";

    /// <summary>The previous leader, also if its own election is no longer recorded; 0 if it is unknown.</summary>
    public ulong FormerLeader { get; init; } = Before?.Leader ?? 0;

    /// <summary>The links of the previous leader that are proven to have been cut.</summary>
    public IReadOnlyList<CutLink> Cuts { get; init; } = [];

    /// <summary>The members of that time, and any others that have events in the election, in the order of their places.</summary>
    public IReadOnlyList<ElectionMember> Members { get; init; } = [];

    /// <summary>The members that had a vote at that time.</summary>
    public IReadOnlyList<ulong> VoterIds { get; init; } = [];

    public int Voters => VoterIds.Count;

    public DateTimeOffset From => Events[0].At;

    public DateTimeOffset Until => Events[^1].At;

    /// <summary>The start of relative times: the first vote request, or without one, the first event.</summary>
    public DateTimeOffset Zero => Rounds.FirstOrDefault(round => round.StartedAt is not null)?.StartedAt ?? From;

    /// <summary>The time that pages give: when the leader was elected, or without one, <see cref="Zero"/>.</summary>
    public DateTimeOffset At => After?.From ?? Zero;

    /// <summary>The <see cref="Gap"/>, or for a handover the time from its start, because a leader accepts no writes while it hands over.</summary>
    public TimeSpan? WriteWait =>
        Events.LastOrDefault(item => item.Kind is ClusterEventKind.TransferStarted or ClusterEventKind.TransferAborted && item.At <= At)
            is { Kind: ClusterEventKind.TransferStarted } start && !(Gap > At - start.At)
            ? At - start.At
            : Gap;

    /// <summary>From the winner's last pre-vote to its election, without the earlier rounds that found no quorum; null if unknown.</summary>
    public TimeSpan? VotingTime
    {
        get
        {
            VoteRound[] winners = [.. Rounds.Where(round => round.Candidate == After?.Leader && round.Term == After.Term)];
            VoteRound? vote = winners.LastOrDefault();
            VoteRound? preVote = winners.LastOrDefault(round => round is { IsPreVote: true, Outcome: RoundOutcome.Won });

            // A candidate records only some of its repeated rounds. One that began more than its election timeout ago is not the one that won.
            VoteRound? first = vote?.StartedAt - preVote?.StartedAt <= preVote?.Start?.Duration ? preVote : vote;
            return first?.StartedAt < At ? At - first.StartedAt : null;
        }
    }

    /// <summary>When the first candidate last received a message from the leader; null when no election timeout started the election.</summary>
    public DateTimeOffset? LastLeaderMessageAt =>
        Rounds.FirstOrDefault(round => round.Start is { Reason: ClusterEventReason.ElectionTimeout, OtherMemberId: not 0 })?.Start is { } first
            ? first.At - first.Duration
            : null;
}

/// <summary>A member as it was at the time of an election.</summary>
public sealed record ElectionMember(ulong Id, string Name, bool IsLearner);

/// <summary>Why there was an election.</summary>
public enum ElectionCause
{
    /// <summary>The events that would tell are missing.</summary>
    Unknown,

    /// <summary>The members have started, and no earlier leader is recorded.</summary>
    Start,

    /// <summary>The leader was stopped or restarted, or its host refused connections.</summary>
    ProcessEnded,

    /// <summary>No messages came from the leader: it was cut off or frozen, or its host was gone.</summary>
    Silence,

    Handover,

    /// <summary>The leader handed over because its disk was slow, or it was silent during one long sync.</summary>
    SlowDisk,

    LeaderRemoved,

    /// <summary>The leader stepped down because too few members answered.</summary>
    QuorumLost,

    /// <summary>The leader handed over because another voter was much nearer to a quorum.</summary>
    Distance,

    /// <summary>The leader stepped down because it did not commit in time.</summary>
    Resigned,
}

/// <summary>How an election ended.</summary>
public enum ElectionOutcome
{
    /// <summary>A new term has a leader.</summary>
    Elected,

    /// <summary>A member asked for votes, and the leader stayed leader.</summary>
    Refused,

    /// <summary>A member joined the leader or the term that the other members already had.</summary>
    Joined,

    /// <summary>There is no leader yet.</summary>
    Open,
}

/// <summary>One round of vote requests or pre-vote requests, from one candidate to the other members.</summary>
public sealed class VoteRound(ulong candidate, ulong term, bool isPreVote)
{
    private readonly SortedDictionary<ulong, VoteRequest> _requests = [];

    public ulong Candidate { get; } = candidate;

    public ulong Term { get; } = term;

    public bool IsPreVote { get; } = isPreVote;

    /// <summary>The event with which the candidate reported the start; null when only answers are recorded.</summary>
    public ClusterEvent? Start { get; set; }

    public DateTimeOffset? StartedAt => Start?.At;

    /// <summary>The event with which the candidate reported that it gave up; null for none.</summary>
    public ClusterEvent? GivenUp { get; private set; }

    public RoundOutcome Outcome { get; private set; }

    /// <summary>The vote requests of the round, in the order of the voters' IDs.</summary>
    public IReadOnlyCollection<VoteRequest> Requests => _requests.Values;

    public int Granted => _requests.Values.Count(request => request.Outcome == VoteOutcome.Granted);

    /// <summary>Sets the outcome. Further calls have no effect.</summary>
    public void End(RoundOutcome outcome, ClusterEvent? givenUp = null)
    {
        if (Outcome == RoundOutcome.Open)
        {
            (Outcome, GivenUp) = (outcome, givenUp);
        }
    }

    public void Change(ulong voter, Func<VoteRequest, VoteRequest> change) => _requests[voter] = change(_requests.GetValueOrDefault(voter) ?? new VoteRequest(voter));
}

/// <summary>How a round of vote requests ended.</summary>
public enum RoundOutcome
{
    /// <summary>The round is not over, or its end is not recorded.</summary>
    Open,
    Won,
    Lost,

    /// <summary>The candidate had no majority in time and tried again.</summary>
    TimedOut,
}

/// <summary>One vote request, from what the candidate and the voter report.</summary>
public sealed record VoteRequest(ulong Voter)
{
    /// <summary>When the candidate sent the request; null if that event is not recorded.</summary>
    public DateTimeOffset? AskedAt { get; init; }

    /// <summary>The event with which the voter reported its answer; null if it did not answer, or if that event is not recorded.</summary>
    public ClusterEvent? Answer { get; init; }

    /// <summary>When the candidate received the answer; null if it received none, or if that event is not recorded.</summary>
    public DateTimeOffset? ReceivedAt { get; init; }

    public VoteOutcome Outcome { get; init; }
}

/// <summary>The answer of a voter.</summary>
public enum VoteOutcome
{
    Unanswered,
    Granted,
    Refused,
}
