using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Formatting;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>
/// Describes an election: who asked for votes and why, the answers, the result, and its effect on clients. Uses the sentences that the members recorded with their events,
/// which the log has too.
/// </summary>
/// <param name="voters">Number of voting members.</param>
public sealed class ElectionStory(Func<ulong, string> nameOf, int voters)
{
    private int QuorumSize => voters / 2 + 1;

    public string Title(Election election) => election.Outcome switch
    {
        ElectionOutcome.Elected => $"{nameOf(election.After!.Leader)} became leader in term {election.After.Term}",
        ElectionOutcome.Open => "No leader",
        ElectionOutcome.Refused => $"{JoinNames(election.Rounds.Select(round => round.Candidate).Distinct())} asked for votes without success",
        _ => $"{JoinNames(election.Events.Select(item => item.MemberId).Distinct())} joined term {election.Term}",
    };

    public IReadOnlyList<StoryLine> Of(Election election)
    {
        List<StoryLine> lines = [];
        lines.AddRange(election.Events.Where(item => item.Kind is ClusterEventKind.SteppedDown or ClusterEventKind.SlowDiskHandover or ClusterEventKind.TransferStarted or ClusterEventKind.TransferAborted).Select(LineOf));
        AddRounds(election, lines);
        if (election.Outcome == ElectionOutcome.Joined)
        {
            lines.AddRange(election.Events.Where(item => item.Kind == ClusterEventKind.LeaderElected).Select(LineOf));
        }

        if (DescribeEnd(election) is { } ending)
        {
            lines.Add(ending);
        }

        // An old leader may step down after the next one has won.
        return [.. lines.OrderBy(line => line.At)];
    }

    private void AddRounds(Election election, List<StoryLine> lines)
    {
        List<VoteRound> rounds = [.. election.Rounds];
        for (int i = 0; i < rounds.Count; i++)
        {
            VoteRound round = rounds[i];
            int repeats = CountRepeats(rounds, i);
            lines.Add(new StoryLine(StartOf(round, election), Describe(round)));
            if (repeats > 0)
            {
                VoteRound last = rounds[i + repeats];
                lines.Add(new StoryLine(StartOf(last, election), $"{nameOf(round.Candidate)} tries again{(repeats == 1 ? "" : $" at least {repeats} times")}, with the same result."));
                i += repeats;
            }
        }
    }

    private static DateTimeOffset StartOf(VoteRound round, Election election) =>
        round.StartedAt ?? round.Requests.Min(request => request.AskedAt ?? request.Answer?.At ?? request.ReceivedAt) ?? election.From;

    /// <summary>Counts the following rounds with the same result, because a member that is cut off asks again and again.</summary>
    private static int CountRepeats(List<VoteRound> rounds, int first)
    {
        VoteRound firstRound = rounds[first];
        return rounds.Skip(first + 1).TakeWhile(round =>
            round.Candidate == firstRound.Candidate && round.IsPreVote && firstRound.IsPreVote && round.Term == firstRound.Term
            && round.Outcome != RoundOutcome.Won && firstRound.Outcome != RoundOutcome.Won && round.Granted == firstRound.Granted).Count();
    }

    private static StoryLine LineOf(ClusterEvent item) => new(item.At, item.Text + ".");

    private string Describe(VoteRound round)
    {
        List<string> sentences =
        [
            round.Start?.Text ?? $"{nameOf(round.Candidate)} asks for {(round.IsPreVote ? "pre-votes for" : "votes in")} term {round.Term}; only the answers are recorded",
            .. round.Requests.Where(request => request.Outcome == VoteOutcome.Refused).Select(request => request.Answer?.Text ?? $"{nameOf(request.Voter)} refuses"),
        ];
        Add("Granted by", VoteOutcome.Granted);
        Add("No answer from", VoteOutcome.Unanswered);
        if (round.Outcome == RoundOutcome.TimedOut)
        {
            sentences.Add(round.Granted + 1 < QuorumSize ? $"With its own, it has {round.Granted + 1} of the {QuorumSize} votes it needs" : "The answers come too late");
        }
        else if (round.GivenUp is { } end)
        {
            sentences.Add(end.Text);
        }

        return string.Join(". ", sentences) + ".";

        void Add(string words, VoteOutcome outcome)
        {
            if (JoinNames(round.Requests.Where(request => request.Outcome == outcome).Select(request => request.Voter)) is { Length: > 0 } members)
            {
                sentences.Add($"{words} {members}");
            }
        }
    }

    private StoryLine? DescribeEnd(Election election) => election.Outcome switch
    {
        ElectionOutcome.Elected => new StoryLine(election.After!.From, DescribeWin(election)),
        ElectionOutcome.Refused when election.Before is { } leader => new StoryLine(election.Until, $"{nameOf(leader.Leader)} stayed leader in term {leader.Term}: clients were not affected."),
        ElectionOutcome.Open when election.Gap is { } gap => new StoryLine(election.Until, $"There has been no leader for {Units.Span(gap)}: writes wait."),
        ElectionOutcome.Open => new StoryLine(election.Until, "There is no leader: writes wait."),
        _ => null,
    };

    private string DescribeWin(Election election)
    {
        LeaderTerm term = election.After!;
        TimeSpan duration = term.From - election.Zero;
        string after = election.Rounds.Any(round => round.StartedAt is not null) && duration >= TimeSpan.Zero ? $", {Units.Span(duration)} after the first vote request" : "";
        string won = $"{nameOf(term.Leader)} became leader in term {term.Term}{after}.";
        return election.Gap is { } gap ? $"{won} There was no leader for {Units.Span(gap)}: writes waited that long." : won;
    }

    private string JoinNames(IEnumerable<ulong> members) => MemberNames.Join(members.Select(nameOf));
}

/// <summary>A sentence of an <see cref="ElectionStory"/>.</summary>
/// <param name="At">When the described event began.</param>
public sealed record StoryLine(DateTimeOffset At, string Text);
