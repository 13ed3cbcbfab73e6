using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Elections;

public sealed class ElectionHistoryTests
{
    [Fact]
    public void A_killed_leader_leaves_a_gap_from_its_last_message_to_the_next_leader()
    {
        ElectionHistory history = Of(new ElectionScript().Founding().KillOfLeader(60_000), leader: 2, term: 2);
        Assert.Equal([(1UL, 1UL), (2UL, 2UL)], history.LeaderTerms.Select(term => (term.Term, term.Leader)));
        Assert.Equal(Views.Start.AddMilliseconds(58_800), history.LeaderTerms[0].Until);
        Assert.Null(history.LeaderTerms[1].Until);

        Election election = history.Elections[^1];
        Assert.Equal((ElectionOutcome.Elected, 2UL), (election.Outcome, election.Term));
        Assert.Equal(TimeSpan.FromMilliseconds(1238), election.Gap);
        Assert.Equal([true, false], election.Rounds.Select(round => round.IsPreVote));
        Assert.All(election.Rounds, round => Assert.Equal(RoundOutcome.Won, round.Outcome));
        Assert.Equal([(1UL, VoteOutcome.Unanswered), (3UL, VoteOutcome.Granted)], election.Rounds[1].Requests.Select(request => (request.Voter, request.Outcome)));
    }

    /// <summary>Member 3 leads from 1 s on, and member 1 last hears it at 5 s. Member 2 is frozen from before the election.</summary>
    [Theory]
    [InlineData(7000, 6800, 5000)]
    [InlineData(7000, 7000, 5000)]
    [InlineData(6000, 6000, 5000)]
    [InlineData(7000, 9000, 9000)]
    public void Old_messages_that_a_frozen_member_reads_do_not_prolong_a_leader(int thawedMs, int lastReadMs, int endMs)
    {
        long sequence = 0;
        ClusterEvent Event(ulong member, int ms, ClusterEventKind kind, ulong term, ulong other) =>
            new(++sequence, member, Views.Start.AddMilliseconds(ms), term, kind, other, "") { Epoch = 1 };
        ClusterEvent Follows(ulong member, int ms, ulong term, ulong leader) => Event(member, ms, ClusterEventKind.LeaderElected, term, leader);
        ClusterEvent TimesOut(ulong member, int heardMs) => Event(member, heardMs + 1400, ClusterEventKind.CampaignStarted, 5, 3) with
        {
            Reason = ClusterEventReason.ElectionTimeout,
            Duration = TimeSpan.FromMilliseconds(1400),
        };

        ElectionHistory history = ElectionHistoryReader.Read(
            Led(2, 5),
            [
                Follows(3, 1000, 4, 3), Follows(1, 1001, 4, 3), TimesOut(1, 5000),
                Follows(2, thawedMs, 4, 3), TimesOut(2, lastReadMs), Follows(2, lastReadMs + 1410, 5, 2),
            ],
            Views.Start.AddSeconds(95));
        Assert.Equal(Views.Start.AddMilliseconds(endMs), history.LeaderTerms[0].Until);
    }

    [Fact]
    public void A_stopped_member_is_down_until_its_next_start()
    {
        ClusterEvent Event(long sequence, int second, ClusterEventKind kind, long epoch = 1, ulong other = 0) => new(sequence, 1, Views.Start.AddSeconds(second), 2, kind, other, "") { Epoch = epoch };
        ElectionHistory history = ElectionHistoryReader.Read(
            Led(2, 2),
            [
                Event(1, 0, ClusterEventKind.NodeStarted), Event(2, 1, ClusterEventKind.LeaderElected, other: 2), Event(3, 10, ClusterEventKind.NodeStopping),
                Event(4, 10, ClusterEventKind.PeerUnreachable, other: 2), Event(5, 11, ClusterEventKind.LeaderLost, other: 2),
                Event(1, 3600, ClusterEventKind.NodeStarted, epoch: 2), Event(2, 3601, ClusterEventKind.LeaderElected, epoch: 2, other: 2),
            ],
            Views.Start.AddHours(2));
        Assert.Equal(["follower", "follower", "down", "follower", "follower"], history.Members[0].Spans.Select(span => span.Role));
        Assert.Equal((Views.Start.AddSeconds(10), Views.Start.AddSeconds(3600)), (history.Members[0].Spans[2].From, history.Members[0].Spans[2].Until));
    }

    [Fact]
    public void A_cluster_that_was_stopped_as_a_whole_had_no_leader_meanwhile()
    {
        // Member 1 serves the page. It stopped first, so it did not receive the stop of the leader.
        ClusterEvent Event(ulong member, long sequence, int second, ClusterEventKind kind, ulong term, ulong other = 0, long epoch = 1) =>
            new(sequence, member, Views.Start.AddSeconds(second), term, kind, other, "") { Epoch = epoch };
        ElectionHistory history = ElectionHistoryReader.Read(
            Led(1, 3),
            [
                Event(2, 1, 0, ClusterEventKind.NodeStarted, 2), Event(2, 2, 1, ClusterEventKind.LeaderElected, 2, 2), Event(1, 1, 8, ClusterEventKind.VoteGranted, 3, 2),
                Event(1, 2, 10, ClusterEventKind.NodeStopping, 2), Event(1, 1, 3600, ClusterEventKind.NodeStarted, 2, epoch: 2), Event(2, 1, 3601, ClusterEventKind.NodeStarted, 2, epoch: 2),
                Event(1, 2, 3602, ClusterEventKind.CampaignStarted, 3, epoch: 2), Event(1, 3, 3603, ClusterEventKind.LeaderElected, 3, 1, epoch: 2),
            ],
            Views.Start.AddHours(2));
        Assert.Equal(Views.Start.AddSeconds(10), history.LeaderTerms[0].Until);
        Assert.Contains(history.Members[1].Spans, span => span.Role == "down" && span.From == Views.Start.AddSeconds(10) && span.Until == Views.Start.AddSeconds(3601));
        Assert.Equal((Views.Start.AddSeconds(3602), TimeSpan.FromSeconds(3593)), (history.Elections[^1].From, history.Elections[^1].Gap));
    }

    [Fact]
    public void A_split_vote_is_one_election_with_the_term_that_nobody_won()
    {
        ElectionHistory history = Of(new ElectionScript().Founding().SplitVote(60_000), leader: 3, term: 3);
        Election election = history.Elections[^1];
        Assert.Equal(2, history.Elections.Count);
        Assert.Equal((ElectionOutcome.Elected, 3UL, 3UL), (election.Outcome, election.Term, election.After!.Leader));
        Assert.Equal(6, election.Rounds.Count);
        VoteRound[] lost = [.. election.Rounds.Where(round => round is { Term: 2, IsPreVote: false })];
        Assert.Equal([(2UL, RoundOutcome.Lost), (3UL, RoundOutcome.TimedOut)], lost.Select(round => (round.Candidate, round.Outcome)));
        Assert.All(lost, round => Assert.Contains(round.Requests, request => request.Answer?.Reason == ClusterEventReason.VotedForOther));
        Assert.Equal(2559, Math.Round(election.Gap!.Value.TotalMilliseconds));
    }

    [Fact]
    public void A_member_that_is_refused_changes_nothing_for_the_others()
    {
        ElectionHistory history = Of(new ElectionScript().Founding().FailedPreVote(60_000), leader: 1, term: 1);
        Election election = history.Elections[^1];
        Assert.Equal(ElectionOutcome.Refused, election.Outcome);
        Assert.Null(election.Gap);
        Assert.Null(election.After);
        Assert.Null(Assert.Single(history.LeaderTerms).Until);
        Assert.All(election.Rounds, round => Assert.Equal(ClusterEventReason.HearsLeader, round.Requests.Single(request => request.Voter == 2).Answer?.Reason));
    }

    [Fact]
    public void A_transfer_has_a_gap_of_milliseconds()
    {
        ElectionHistory history = Of(new ElectionScript().Founding().Transfer(60_000), leader: 3, term: 2);
        Election election = history.Elections[^1];
        Assert.Equal(ClusterEventReason.Transfer, Assert.Single(election.Rounds).Start?.Reason);
        Assert.Equal(1.1, election.Gap!.Value.TotalMilliseconds, precision: 3);
    }

    [Fact]
    public void Without_the_events_of_the_candidate_rounds_are_made_from_answers()
    {
        ElectionScript script = new ElectionScript().Founding().KillOfLeader(60_000);
        ElectionHistory history = Of(script, leader: 2, term: 2, item => item.MemberId != 2 || item.At < Views.Start.AddSeconds(30));
        Election election = history.Elections[^1];
        Assert.Equal((ElectionOutcome.Elected, 2UL), (election.Outcome, election.After!.Leader));
        VoteRound round = election.Rounds.Single(item => !item.IsPreVote);
        Assert.Equal((2UL, RoundOutcome.Won), (round.Candidate, round.Outcome));
        Assert.Null(round.StartedAt);
        Assert.Equal(1, round.Granted);
        Assert.Null(election.Gap);
    }

    [Fact]
    public void Without_events_each_member_has_a_timeline_and_there_is_no_election()
    {
        ElectionHistory history = ElectionHistoryReader.Read(Views.Cluster(3), [], Views.Start);
        Assert.Empty(history.Elections);
        Assert.Equal(["leader", "follower", "follower"], history.Members.Select(member => Assert.Single(member.Spans).Role));
    }

    [Fact]
    public void Without_a_new_leader_the_election_is_open()
    {
        ElectionScript script = new ElectionScript().Founding().At(60_000).TimesOut(3, 2, 1, 1200, 1, 2);
        ClusterView view = Views.Cluster(3) with { ServingMemberId = 3 };
        view = view.With(1, Gone).With(2, Gone).With(3, member => member with { Raft = member.Raft with { Role = "pre-candidate", LeaderId = 0 } });
        ElectionHistory history = ElectionHistoryReader.Read(view, script.Events, Views.Start.AddSeconds(70));
        Assert.Equal(ElectionOutcome.Open, history.Elections[^1].Outcome);
        Assert.Equal(TimeSpan.FromMilliseconds(11_200), history.Elections[^1].Gap);

        static MemberView Gone(MemberView member) => member with { Reachable = false, ObservedAt = Views.Start.AddSeconds(59) };
    }

    [Fact]
    public void A_member_that_comes_back_is_a_group_of_its_own()
    {
        ElectionScript script = new ElectionScript().Founding().KillOfLeader(60_000).At(90_000).Started(1).At(90_400).Enters(1, 2, 2).Follows(1, 2, 2);
        ElectionHistory history = Of(script, leader: 2, term: 2);
        Assert.Equal([ElectionOutcome.Elected, ElectionOutcome.Elected, ElectionOutcome.Joined], history.Elections.Select(election => election.Outcome));
    }

    [Fact]
    public void A_follower_that_was_cut_off_earlier_does_not_end_the_term()
    {
        ElectionScript script = new ElectionScript().Founding()
            .At(30_000).TimesOut(3, 2, 1, 1300, 1, 2)
            .KillOfLeader(60_000);
        ElectionHistory history = Of(script, leader: 2, term: 2);
        Assert.Equal(Views.Start.AddMilliseconds(58_800), history.LeaderTerms[0].Until);
    }

    [Fact]
    public void A_stop_that_is_estimated_too_early_does_not_end_the_term()
    {
        List<ClusterEvent> events = [.. new ElectionScript().Founding().KillOfLeader(60_000).Events];
        events.Add(events.First(item => item.MemberId == 1) with { At = Views.Start.AddSeconds(52), Sequence = 1000, Kind = ClusterEventKind.NodeStopping });
        ElectionHistory history = ElectionHistoryReader.Read(Led(2, 2), events.OrderBy(item => item.At), Views.Start.AddSeconds(90));
        Assert.Equal(TimeSpan.FromMilliseconds(1238), history.Elections[^1].Gap);
    }

    [Fact]
    public void Differences_of_clocks_are_subtracted()
    {
        IEnumerable<ClusterEvent> events = new ElectionScript().Founding().KillOfLeader(60_000).Events
            .Select(item => item.MemberId == 3 ? item with { At = item.At.AddSeconds(7) } : item);
        ClusterView view = Led(2, 2).With(3, member => member with { ClockAhead = TimeSpan.FromSeconds(7) });
        ElectionHistory history = ElectionHistoryReader.Read(view, events, Views.Start.AddSeconds(90));
        Assert.Equal([2, 2], history.Elections.Select(election => election.Rounds.Count));
        Assert.Equal(TimeSpan.FromMilliseconds(1238), history.Elections[^1].Gap);
    }

    [Fact]
    public void Timelines_have_the_role_of_each_member()
    {
        ElectionHistory history = Of(new ElectionScript().Founding().KillOfLeader(60_000), leader: 2, term: 2, dead: 1);
        Assert.Equal(["follower", "pre-candidate", "candidate", "leader", "unheard"], Roles(history.Members[0]));
        Assert.Equal(["down", "follower", "pre-candidate", "candidate", "leader"], Roles(history.Members[1]));
        Assert.Equal(["down", "follower"], Roles(history.Members[2]));
        Assert.All(history.Members, member => Assert.All(member.Spans.Zip(member.Spans.Skip(1)), pair => Assert.Equal(pair.First.Until, pair.Second.From)));
        Assert.Equal(Views.Start.AddMilliseconds(58_800), history.Members[0].Spans.First(span => span.Role == "unheard").From);

        static string[] Roles(MemberTimeline member) => [.. member.Spans.Select(span => span.Role).Where((role, i) => i == 0 || role != member.Spans[i - 1].Role)];
    }

    [Fact]
    public void A_disconnected_leader_keeps_its_role_until_it_steps_down()
    {
        ElectionScript script = new ElectionScript().Founding().KillOfLeader(60_000).At(61_500).StepsDown(1, 1, ClusterEventReason.QuorumLost);
        ElectionHistory history = Of(script, leader: 2, term: 2);
        RoleSpan leading = history.Members[0].Spans.Last(span => span.Role == "leader");
        Assert.Equal((Views.Start.AddMilliseconds(60_038), Views.Start.AddMilliseconds(61_500), true), (leading.From, leading.Until, leading.IsDeposed));
        Assert.Equal(TimeSpan.FromMilliseconds(1238), history.Elections.Single(election => election.Term == 2).Gap);
    }

    [Fact]
    public void A_follower_that_was_cut_off_does_not_make_a_gap_before_a_transfer()
    {
        ElectionScript script = new ElectionScript().Founding().FailedPreVote(20_000).Transfer(60_000);
        Assert.Equal(1.1, Of(script, leader: 3, term: 2).Elections[^1].Gap!.Value.TotalMilliseconds, precision: 3);
    }

    [Fact]
    public void A_leader_whose_election_is_evicted_stays_leader()
    {
        ElectionHistory history = Of(new ElectionScript().At(60_000).Misses(2, 3), leader: 2, term: 2);
        Assert.Equal("leader", Assert.Single(history.Members[1].Spans).Role);
    }

    private static ElectionHistory Of(ElectionScript script, ulong leader, ulong term, Func<ClusterEvent, bool>? known = null, ulong dead = 0)
    {
        ClusterView view = Led(leader, term);
        if (dead != 0)
        {
            view = view.With(dead, member => member with { Reachable = false, ObservedAt = Views.Start.AddMilliseconds(58_900) });
        }

        return ElectionHistoryReader.Read(view, script.Events.Where(item => known?.Invoke(item) ?? true).Reverse(), Views.Start.AddSeconds(95));
    }

    private static ClusterView Led(ulong leader, ulong term)
    {
        ClusterView view = Views.Cluster(3, Views.Start.AddSeconds(95));
        return view with
        {
            Members = [.. view.Members.Select(member => member with
            {
                Raft = member.Raft with { Role = member.MemberId == leader ? "leader" : "follower", LeaderId = leader, Term = term },
            })],
        };
    }
}
