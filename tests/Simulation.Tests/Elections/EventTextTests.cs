using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Elections;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.Drill;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Elections;

/// <summary>Overview and Cluster show the texts of events, but decide nothing by them. The product's own code reports the events.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class EventTextTests
{
    private const string Nonsense = "#";

    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void Faults_and_changes_by_hand_are_found_without_texts()
    {
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 3, medium: 3, large: 3)))
        {
            StoryRun run = new(seed);
            run.Run(_ => Check(run.Running.First().Observation.View()));
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void Members_that_join_wait_move_and_leave_by_themselves_are_found_without_texts()
    {
        List<ClusterEvent> events = [];
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 3, gate: 16, medium: 16, large: 16)))
        {
            ClusterView view = ViewOf(JoinRun.Run(seed).World);
            Check(view);
            events.AddRange(view.RecentEvents);
        }

        if (Gate.HasRareEvents)
        {
            Assert.Contains(events, item => item is { Kind: ClusterEventKind.JoinWaits, OtherMemberId: 0 });
            Assert.Contains(events, item => item.Detail?.Step == MemberStep.Handover);
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_replacement_of_a_damaged_leader_is_found_without_texts()
    {
        ClusterView view = ViewOf(DrillRun.RunWithDamage(seed: 1, plant: null, damage => [damage.FlipOnLeaderToo], size: 5));
        Check(view);
        Assert.All(Enum.GetValues<MemberStep>(), step => Assert.Contains(view.RecentEvents, item => item.Detail?.Step == step));
        Assert.Contains(view.RecentEvents, item => item.Kind == ClusterEventKind.BackupSaved);
    }

    /// <summary>The last view, with the events of all members.</summary>
    private static ClusterView ViewOf(JoinWorld world) => world.LastView! with
    {
        Members = [.. world.LastView.Members.Select(member => member with { Name = NameOf(world, member) })],
        RecentEvents = [.. world.EventRings.SelectMany(ring => ring.After(0)).Order(EventOrder.Instance)],
    };

    /// <summary>A simulated member does not know the name of its pod.</summary>
    private static string NameOf(JoinWorld world, MemberView member) =>
        world.Pods.FirstOrDefault(pod => pod.Volume.MemberId == member.MemberId)?.Name ?? member.Name;

    private static void Check(ClusterView view)
    {
        // Equal texts must not join events, and different texts must not part them.
        CheckSamePages(view, _ => Nonsense);
        CheckSamePages(view, index => $"{Nonsense}{index}");
        Assert.All(view.RecentEvents, CheckForReleasedMembers);
    }

    /// <summary>Released members decide by the text, and drop the detail of an event that they pass on. So the text must say it too.</summary>
    private static void CheckForReleasedMembers(ClusterEvent item) =>
        Assert.Equal(item.Detail, ReleasedEvents.DetailOf(item.Kind, item.OtherMemberId, item.Text));

    private static void CheckSamePages(ClusterView view, Func<int, string> textOf)
    {
        DateTimeOffset now = view.FindServing()!.ObservedAt;
        ClusterEvent[] events = [.. view.RecentEvents.Select((item, index) => item with { Text = textOf(index) })];
        ClusterView garbled = view with { RecentEvents = events };
        Assert.Equal(DescribeHistory(view, now), DescribeHistory(garbled, now));

        IReadOnlyList<Incident> expected = EventDigest.Important(view, now);
        IReadOnlyList<Incident> found = EventDigest.Important(garbled, now);
        Assert.Equal(expected.Select(incident => (incident.At, incident.Weight)), found.Select(incident => (incident.At, incident.Weight)));
        foreach ((Incident original, Incident incident) in expected.Zip(found))
        {
            // A line that quotes an event names its reporters only if the quoted text does not.
            bool isQuote = incident.Text.StartsWith(Nonsense, StringComparison.Ordinal);
            Assert.Equal(original, isQuote ? incident with { Text = original.Text, Note = original.Note } : incident);
            Assert.EndsWith(original.Note, incident.Note, StringComparison.Ordinal);
        }
    }

    private static List<object> DescribeHistory(ClusterView view, DateTimeOffset now)
    {
        ElectionHistory history = ElectionHistoryReader.Read(view, view.RecentEvents, now);
        List<object> facts = [.. history.Periods, .. history.LeaderTerms, .. history.Members.SelectMany(member => member.Spans)];
        foreach (Election election in history.Elections)
        {
            facts.Add((election.Term, election.Outcome, election.From, election.Until, election.Gap, election.CauseText));
            facts.AddRange(election.Members);
            facts.AddRange(election.Rounds.Select(round => (object)(round.Candidate, round.Term, round.Outcome, round.Granted)));
            IReadOnlyList<SequenceStep> steps = SequenceDiagram.Of(election, id => MemberNames.Of(view, id)).Steps;
            facts.AddRange(steps.Select(step => (object)(step.Member, step.At, step.Kind)));
        }

        return facts;
    }
}
