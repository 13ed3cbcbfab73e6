using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Elections;

public sealed class ElectionStoryTests
{
    [Fact]
    public void The_ending_says_what_clients_noticed()
    {
        Assert.Equal("Writes waited for 1.2 s.", Story().Ending(Last(new ElectionScript().Founding().KillOfLeader(60_000), 2)));
        Assert.Equal(
            "infra0 stayed leader in term 1. infra2 had lost contact with it, so requests there waited or failed.",
            Story().Ending(Last(new ElectionScript().Founding().FailedPreVote(60_000), 1)));
        Assert.Equal("Writes wait until a member has 2 of 3 votes.", Story().Ending(Last(new ElectionScript().Founding().At(60_000).TimesOut(3, 2, 1, 1200, 1, 2), 0)));
    }

    [Fact]
    public void A_split_vote_and_a_refusal_have_their_reasons()
    {
        Assert.Contains("infra2 does not vote for infra1 in term 2: it has already voted for infra2", Tell(new ElectionScript().Founding().SplitVote(60_000), 3));
        Assert.Contains("infra1 would not vote for infra2 in term 2: infra0 is still its leader", Tell(new ElectionScript().Founding().FailedPreVote(60_000), 1));
    }

    [Fact]
    public void A_transfer_names_both_leaders()
    {
        string[] story = Tell(new ElectionScript().Founding().Transfer(60_000), 3);
        Assert.Equal("infra0 starts to transfer leadership to infra2", story[0]);
        Assert.Contains("infra2 asks for votes in term 2: infra0 transfers leadership to it", story);
    }

    [Fact]
    public void Missing_events_are_not_invented()
    {
        string[] story = Tell(new ElectionScript().Founding().KillOfLeader(60_000), 2, item => item.MemberId != 2 || item.At < Views.Start.AddSeconds(30));
        Assert.NotEmpty(story);
        Assert.All(story, sentence => Assert.Matches("^infra2[ :]", sentence));
    }

    [Theory]
    [InlineData(ClusterEventReason.QuorumLost, "infra0 steps down as leader of term 1: no contact with a quorum for an election timeout")]
    [InlineData(ClusterEventReason.Removed, "infra0 steps down as leader of term 1: it is no longer a voting member")]
    public void A_leader_that_steps_down_says_why(ClusterEventReason reason, string expected)
    {
        Assert.Contains(expected, Tell(new ElectionScript().Founding().At(60_000).StepsDown(1, 1, reason), 0));
    }

    [Fact]
    public void The_title_says_how_it_ended()
    {
        ElectionStory story = Story();
        Assert.Equal("infra1 became leader in term 2", story.Title(Last(new ElectionScript().Founding().KillOfLeader(60_000), 2)));
        Assert.Equal("infra2 asked for votes without success", story.Title(Last(new ElectionScript().Founding().FailedPreVote(60_000), 1)));
        Assert.Equal("No leader", story.Title(Last(new ElectionScript().Founding().At(60_000).TimesOut(3, 2, 1, 1200, 1, 2), 0)));
    }

    [Fact]
    public void Late_answers_of_a_frozen_leader_are_no_failed_election()
    {
        ElectionScript script = new ElectionScript().Founding().KillOfLeader(60_000)
            .At(66_000).Refuses(1, 2, 2, ClusterEventReason.HearsLeader, about: 1, preVote: true).Follows(1, 2, 2);
        Assert.Equal("infra0 joined term 2", Story().Title(Last(script, 2)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lost_quorum_is_one_election_while_its_candidate_runs(bool stops)
    {
        ElectionScript script = new ElectionScript().Founding()
            .At(20_000).StepsDown(1, 1, ClusterEventReason.QuorumLost).At(21_000).TimesOut(1, 2, 0, 1000, 2, 3);
        if (stops)
        {
            script.At(30_000).Stopping(1).At(79_000).Started(1);
        }

        script.At(80_000).Grants(2, 1, 2, preVote: true)
            .At(80_001).Hears(1, 2, 2, preVote: true).Campaigns(1, 2, asked: [2, 3])
            .At(80_003).Enters(2, 2, 1).Grants(2, 1, 2)
            .At(80_005).Hears(1, 2, 2).Leads(1, 2);
        Assert.Equal(stops ? 80 : 20, (Last(script, 1).From - Views.Start).TotalSeconds);
    }

    [Fact]
    public void A_leader_that_has_stepped_down_is_not_said_to_have_stayed()
    {
        Election election = Last(new ElectionScript().Founding().FailedPreVote(60_000), 1);
        Assert.Null(Story().Ending(election with { Before = election.Before! with { Until = election.From } }));
    }

    [Theory]
    [InlineData(false, "Writes waited for 800 ms.")]
    [InlineData(true, "Writes waited for 200 ms.")]
    public void Writes_wait_from_the_start_of_a_handover_that_was_not_aborted(bool isAborted, string ending)
    {
        ElectionScript script = new ElectionScript().Founding().At(60_000).HandsOver(1, 3, 1);
        if (isAborted)
        {
            script.At(60_100).Add(1, ClusterEventKind.TransferAborted, 1, 3);
        }

        script.At(60_400).Campaigns(3, 2, ClusterEventReason.Transfer, 1, 1, 2)
            .At(60_600).StepsDown(1, 1, ClusterEventReason.HigherTerm, 3).Grants(1, 3, 2).At(60_800).Hears(3, 1, 2).Leads(3, 2);
        Election election = Last(script, 3);
        Assert.Equal(ending, Story().Ending(election));
        Assert.Equal("Writes waited for 5.0 s.", Story().Ending(election with { Gap = TimeSpan.FromSeconds(5) }));
    }

    [Theory]
    [InlineData(1000, 1005)]
    [InlineData(1001, 5)]
    [InlineData(46_000, 5)]
    public void Voting_does_not_count_from_a_pre_vote_that_has_timed_out(int preVoteMs, int votingMs)
    {
        ElectionScript script = new ElectionScript().Founding()
            .At(20_000).StepsDown(1, 1, ClusterEventReason.QuorumLost).At(21_000).TimesOut(1, 2, 0, 1000, 2, 3)
            .At(21_000 + preVoteMs).Hears(1, 2, 2, preVote: true).Campaigns(1, 2, asked: [2, 3])
            .At(21_005 + preVoteMs).Hears(1, 2, 2).Leads(1, 2);
        Assert.Equal(TimeSpan.FromMilliseconds(votingMs), Last(script, 1).VotingTime);
    }

    private static ElectionStory Story() => new(id => $"infra{id - 1}", voters: 3);

    private static string[] Tell(ElectionScript script, ulong leader, Func<ClusterEvent, bool>? known = null) =>
        [.. SequenceDiagram.Of(Last(script, leader, known), id => $"infra{id - 1}").Steps.SelectMany(step => step.Texts)];

    private static Election Last(ElectionScript script, ulong leader, Func<ClusterEvent, bool>? known = null)
    {
        DateTimeOffset now = Views.Start.AddSeconds(95);
        ClusterView view = Views.Cluster(3, now);
        view = view with
        {
            Members = [.. view.Members.Select(member => member with { Raft = member.Raft with { Role = member.MemberId == leader ? "leader" : "follower", LeaderId = leader } })],
        };
        return ElectionHistoryReader.Read(view, script.Events.Where(item => known?.Invoke(item) ?? true), now).Elections[^1];
    }
}
