using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Dashboard.Sequences;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Elections;

public sealed class SequenceDiagramTests
{
    [Fact]
    public void Steps_are_in_causal_order()
    {
        (ElectionHistory _, SequenceDiagram sequence) = Draw(new ElectionScript().Founding().KillOfLeader(60_000), 2);
        Assert.Equal(
            [(2UL, "heard"), (2UL, "timeout"), (3UL, "grants"), (2UL, "campaigns"), (3UL, "grants"), (2UL, "leads"), (3UL, "follows")],
            sequence.Steps.Select(step => (step.Member, step.Kind)));
        Assert.Equal(Enumerable.Range(1, 7), sequence.Steps.Select(step => step.Number));
    }

    [Fact]
    public void Messages_are_arrows_and_lost_ones_end_halfway()
    {
        (ElectionHistory _, SequenceDiagram sequence) = Draw(new ElectionScript().Founding().KillOfLeader(60_000), 2);
        Assert.Equal(
            [
                new SequenceArrow(2, 0, 2, 1, "ask", true),
                new SequenceArrow(2, 3, 2, 3, "ask", true),
                new SequenceArrow(3, 4, 3, 2, "grant", true),
                new SequenceArrow(4, 0, 2, 1, "ask", false),
                new SequenceArrow(4, 5, 2, 3, "ask", false),
                new SequenceArrow(5, 6, 3, 2, "grant", false),
            ],
            sequence.Arrows);
    }

    [Fact]
    public void An_answer_comes_after_its_request_even_with_different_clocks()
    {
        IReadOnlyList<ClusterEvent> events = [.. new ElectionScript().Founding().KillOfLeader(60_000).Events
            .Select(item => item.MemberId == 3 ? item with { At = item.At.AddMilliseconds(-30) } : item)];
        (ElectionHistory _, SequenceDiagram sequence) = Draw(events, 2);
        Assert.All(sequence.Arrows, arrow => Assert.True(arrow.ToStep == 0 || arrow.ToStep > arrow.FromStep));
        Assert.Equal(2, sequence.Arrows.Count(arrow => arrow.ToStep == 0));
    }

    [Fact]
    public void The_parts_of_an_arrow_join_and_end_at_its_receiver()
    {
        LaneArrow[] arrows = [new(2, 4, 0, 2, "ask"), new(2, 0, 0, 1, "ask"), new(2, 3, 0, -1, "ask")];
        Assert.Empty(Parts(1));
        Assert.Equal([(0, 1, false), (0, 0.7, false)], Parts(2));
        Assert.Equal([(1, 2, true)], Parts(3));
        Assert.Empty(Parts(4));
        Assert.Equal([(1.35, 2, true)], Parts(3, shapeLane: 1));

        (double, double, bool)[] Parts(int step, int shapeLane = 0) =>
            [.. ArrowPart.Below(step, arrows, _ => shapeLane).Select(part => (part.FromLane, Math.Round(part.ToLane, 3), part.Arrives))];
    }

    [Fact]
    public void The_end_of_a_long_election_is_drawn()
    {
        ElectionScript script = new ElectionScript().Founding();
        for (int i = 0; i < 100; i++)
        {
            script.At(60_000 + (i * 1500)).TimesOut(3, 2 + (ulong)i, i == 0 ? 1UL : 0UL, 1500, 1, 2);
        }

        (ElectionHistory history, SequenceDiagram sequence) = Draw(script, 1);
        Assert.Equal(2, history.Elections.Count);
        Assert.Equal(SequenceDiagram.MaxSteps, sequence.Steps.Count);
        Assert.Equal(40, sequence.Omitted);
    }

    [Fact]
    public void Repeated_pre_votes_are_one_row_between_the_first_round_and_the_one_that_wins()
    {
        ElectionScript script = new ElectionScript().Founding();
        for (int i = 0; i < 100; i++)
        {
            script.At(60_000 + (i * 500)).TimesOut(2, 2, i == 0 ? 1UL : 0UL, 500, 1, 3);
        }

        (ElectionHistory _, SequenceDiagram sequence) = Draw(script.KillOfLeader(110_000), 2);
        Assert.Equal(
            ["heard", "timeout", "timeout", "timeout", "grants", "campaigns", "grants", "leads", "follows"],
            sequence.Steps.Select(step => step.Kind));
        Assert.Equal("infra1 keeps asking for pre-votes without success, for at least 49 s", sequence.Steps[2].MainText);
        Assert.Equal(
            [(2, 0), (2, 0), (4, 0), (4, 5), (5, 6)],
            sequence.Arrows.Where(arrow => arrow.IsPreVote).Select(arrow => (arrow.FromStep, arrow.ToStep)));
        Assert.Equal(0, sequence.Omitted);
    }

    [Fact]
    public void A_round_with_a_new_answer_keeps_its_rows()
    {
        ElectionScript script = new ElectionScript().Founding();
        for (int i = 0; i < 8; i++)
        {
            ClusterEventReason reason = i < 4 ? ClusterEventReason.HearsLeader : ClusterEventReason.LogBehind;
            script.At(60_000 + (i * 1500)).TimesOut(3, 2, i == 0 ? 1UL : 0UL, 1500, 1, 2)
                .At(60_001 + (i * 1500)).Refuses(2, 3, 2, reason, 1, preVote: true);
        }

        (ElectionHistory _, SequenceDiagram sequence) = Draw(script, 1);
        Assert.Equal(["heard", "timeout", "refuses", "timeout", "timeout", "refuses", "timeout"], sequence.Steps.Select(step => step.Kind));
        Assert.Equal(
            [4, 7], sequence.Steps.Where(step => step.MainText.Contains("keeps asking", StringComparison.Ordinal)).Select(step => step.Number));
    }

    private static (ElectionHistory History, SequenceDiagram Sequence) Draw(ElectionScript script, ulong leader) => Draw(script.Events, leader);

    private static (ElectionHistory History, SequenceDiagram Sequence) Draw(IReadOnlyList<ClusterEvent> events, ulong leader)
    {
        DateTimeOffset now = Views.Start.AddSeconds(400);
        ClusterView view = Views.Cluster(3, now);
        view = view with
        {
            Members = [.. view.Members.Select(member => member with { Raft = member.Raft with { Role = member.MemberId == leader ? "leader" : "follower", LeaderId = leader } })],
        };
        ElectionHistory history = ElectionHistoryReader.Read(view, events, now);
        return (history, SequenceDiagram.Of(history.Elections[^1], id => $"infra{id - 1}"));
    }
}
