using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Elections;

/// <summary>
/// Groups events into elections. An election lasts until there is a leader and the other members follow it. While the others have a leader, the events of a
/// member that is cut off or comes back are a group of their own.
/// </summary>
internal static class ElectionReader
{
    /// <summary>Events within this time after an election still belong to it, because followers find a new leader within a heartbeat or two.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(2);

    /// <summary>Two rounds belong to the same election when at most this many election timeouts lie between them.</summary>
    private const int MaxTimeoutsBetweenRounds = 4;

    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(10);

    /// <param name="events">Election events, oldest first.</param>
    /// <param name="currentLeader">ID of the current leader; 0 without a leader.</param>
    public static IReadOnlyList<Election> Read(IReadOnlyList<ClusterEvent> events, IReadOnlyList<LeaderTerm> terms, ulong currentLeader, DateTimeOffset now)
    {
        List<List<ClusterEvent>> groups = [];
        foreach (ClusterEvent item in events.Where(IsElectionStep))
        {
            if (groups.Count == 0 || !(BelongsToGroup(groups[^1], item) || IsStillCampaigning(groups[^1], item, events, terms)))
            {
                groups.Add([]);
            }

            groups[^1].Add(item);
        }

        return [.. groups.Select((group, i) => ElectionOf(group, terms, i == groups.Count - 1, currentLeader, now))];
    }

    private static bool IsElectionStep(ClusterEvent item) => item.Kind is >= ClusterEventKind.CampaignStarted and <= ClusterEventKind.TransferAborted
        or ClusterEventKind.SlowDiskHandover or ClusterEventKind.DistanceHandover or ClusterEventKind.Resigned;

    private static bool BelongsToGroup(List<ClusterEvent> group, ClusterEvent item)
    {
        ClusterEvent? elected = group.FindLast(other => other.Kind == ClusterEventKind.LeaderElected);
        bool isSettled = elected is not null && !group.Any(other => other.Kind == ClusterEventKind.CampaignStarted && other.Term > elected.Term);
        TimeSpan pause = item.At - group[^1].At;
        if (isSettled)
        {
            // A campaign for a later term starts another election, however soon.
            return item.Term <= elected!.Term && item.At - elected.At <= SettlingTime;
        }

        TimeSpan electionTimeout = group.Max(other => other.Duration);
        bool isRetry = item is { Kind: ClusterEventKind.CampaignStarted, OtherMemberId: 0 } && group.Exists(other => other.MemberId == item.MemberId && other.Epoch == item.Epoch);
        return isRetry || pause <= (electionTimeout * MaxTimeoutsBetweenRounds > MinPause ? electionTimeout * MaxTimeoutsBetweenRounds : MinPause);
    }

    /// <summary>
    /// Whether there has been no leader since the group began, and one of its candidates still runs. A candidate reports its repeated
    /// rounds more and more rarely, so a pause in its events does not end the election.
    /// </summary>
    private static bool IsStillCampaigning(
        List<ClusterEvent> group, ClusterEvent item, IReadOnlyList<ClusterEvent> events, IReadOnlyList<LeaderTerm> terms)
    {
        bool StillRuns(ClusterEvent start) => !events.Any(other =>
            other.Kind is ClusterEventKind.NodeStopping or ClusterEventKind.NodeStarted
            && other.MemberId == start.MemberId && other.At >= start.At && other.At <= item.At);
        return !group.Exists(other => other.Kind == ClusterEventKind.LeaderElected)
            && terms.LastOrDefault(term => term.From < item.At)?.Until <= group[^1].At
            && group.Exists(other => other.Kind == ClusterEventKind.CampaignStarted && StillRuns(other));
    }

    private static Election ElectionOf(List<ClusterEvent> group, IReadOnlyList<LeaderTerm> terms, bool isLast, ulong currentLeader, DateTimeOffset now)
    {
        VoteRoundReader reader = new();
        group.ForEach(reader.Add);
        ClusterEvent? elected = group.Where(item => item.Kind == ClusterEventKind.LeaderElected).MaxBy(item => item.Term);
        LeaderTerm? after = elected is null ? null : terms.FirstOrDefault(term => term.Term == elected.Term);

        // A member can also report a leader that was elected long before. That is no new election.
        bool isNew = after is not null && after.From >= group[0].At && after.From <= group[^1].At;
        LeaderTerm? before = terms.LastOrDefault(term => after is null ? term.From <= group[0].At : isNew ? term.Term < after.Term : term.Term <= after.Term);
        if (isNew)
        {
            return new Election(ElectionOutcome.Elected, group, reader.Rounds, before, after, GapOf(before, after!.From));
        }

        bool isOpen = isLast && currentLeader == 0;

        // A member that was frozen answers requests of an election that is long decided. That is no new attempt.
        bool IsLateAnswer(VoteRound round) => round.Start is null && before?.Term >= round.Term;
        ElectionOutcome outcome = isOpen ? ElectionOutcome.Open : !reader.Rounds.All(IsLateAnswer) ? ElectionOutcome.Refused : ElectionOutcome.Joined;
        return new Election(outcome, group, reader.Rounds, before, null, isOpen ? GapOf(before, now) : null);
    }

    private static TimeSpan? GapOf(LeaderTerm? before, DateTimeOffset until) => before?.Until is { } end && end < until ? until - end : null;
}

/// <summary>
/// Puts vote requests and answers of all members together into rounds. Add events oldest first. When the events of a candidate are missing, its round is made from the
/// answers of the others.
/// </summary>
internal sealed class VoteRoundReader
{
    private readonly List<VoteRound> _rounds = [];

    /// <summary>The rounds, in the order in which they began.</summary>
    public IReadOnlyList<VoteRound> Rounds => _rounds;

    public void Add(ClusterEvent item)
    {
        switch (item.Kind)
        {
            case ClusterEventKind.CampaignStarted:
                StartRound(item);
                break;
            case ClusterEventKind.CampaignEnded:
                FindLatest(item.MemberId, item.Term, item.IsPreVote)?.End(RoundOutcome.Lost, item);
                break;
            case ClusterEventKind.VoteAsked:
                RoundOf(item.MemberId, item).Change(item.OtherMemberId, request => request with { AskedAt = item.At });
                break;
            case ClusterEventKind.VoteGranted:
                RoundOf(item.OtherMemberId, item).Change(item.MemberId, request => request with { Answer = item, Outcome = VoteOutcome.Granted });
                break;
            case ClusterEventKind.VoteRefused:
                RoundOf(item.OtherMemberId, item).Change(item.MemberId, request => request with { Answer = item, Outcome = VoteOutcome.Refused });
                break;
            case ClusterEventKind.GrantReceived:
                RoundOf(item.MemberId, item).Change(item.OtherMemberId, request => request with { ReceivedAt = item.At, Outcome = VoteOutcome.Granted });
                break;
            case ClusterEventKind.RefusalReceived:
                RoundOf(item.MemberId, item).Change(item.OtherMemberId, request => request with { ReceivedAt = item.At, Outcome = VoteOutcome.Refused });
                break;
            case ClusterEventKind.LeaderElected:
                FindLatest(item.OtherMemberId, item.Term, isPreVote: false)?.End(RoundOutcome.Won);
                break;
        }
    }

    private void StartRound(ClusterEvent item)
    {
        // A new round ends the last round of the candidate. The last round was won if the new one asks for votes after pre-votes of the same term. Otherwise it
        // timed out.
        foreach (VoteRound earlier in _rounds.Where(round => round.Candidate == item.MemberId && round.Outcome == RoundOutcome.Open))
        {
            bool isNextPhase = earlier.IsPreVote && !item.IsPreVote && earlier.Term == item.Term;
            earlier.End(isNextPhase ? RoundOutcome.Won : RoundOutcome.TimedOut);
        }

        // When clocks differ, answers may be sorted before the request: then the round exists already.
        VoteRound? existing = FindLatest(item.MemberId, item.Term, item.IsPreVote);
        VoteRound round = existing is { Start: null } ? existing : AddRound(item.MemberId, item);
        round.Start = item;
    }

    private VoteRound RoundOf(ulong candidate, ClusterEvent item) => FindLatest(candidate, item.Term, item.IsPreVote) ?? AddRound(candidate, item);

    private VoteRound? FindLatest(ulong candidate, ulong term, bool isPreVote) =>
        _rounds.FindLast(round => round.Candidate == candidate && round.Term == term && round.IsPreVote == isPreVote);

    private VoteRound AddRound(ulong candidate, ClusterEvent item)
    {
        VoteRound round = new(candidate, item.Term, item.IsPreVote);
        _rounds.Add(round);
        return round;
    }
}
