using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Elections;

public sealed class ElectionFilmTests
{
    [Fact]
    public void Every_step_has_its_time_and_its_order()
    {
        (ElectionFilm film, SequenceDiagram diagram) = Read(new ElectionScript().Founding().KillOfLeader(60_000));
        Assert.Equal(diagram.Steps.Count, film.Moments.Count);
        Assert.Equal(film.Moments.Select(moment => moment.At).Order().Distinct(), film.Moments.Select(moment => moment.At));
        Assert.True(film.Length > film.Moments[^1].At);

        // The wait for the timeout is shortened; the votes are slowed down so that they can be seen.
        Assert.Equal(-1200, film.Moments[0].Real);
        Assert.Equal(6000, film.Moments[1].At - film.Moments[0].At);
        Assert.Equal(1400, film.Moments[2].At - film.Moments[1].At);
    }

    [Fact]
    public void Votes_travel_between_their_steps_and_end_on_the_way_to_a_dead_member()
    {
        (ElectionFilm film, _) = Read(new ElectionScript().Founding().KillOfLeader(60_000));
        Assert.Equal(
            ["ask 2→1 lost", "ask 2→3", "grant 3→2", "ask 2→1 lost", "ask 2→3", "grant 3→2"],
            film.Messages.Select(message => $"{message.Kind} {message.From}→{message.To}{(message.IsLost ? " lost" : "")}"));
        Assert.All(film.Messages, message => Assert.InRange(message.Until, message.At + 1, film.Length));
    }

    [Fact]
    public void Roles_change_at_the_steps()
    {
        (ElectionFilm film, SequenceDiagram diagram) = Read(new ElectionScript().Founding().KillOfLeader(60_000));
        FilmRole leads = Assert.Single(film.Roles, role => role is { Member: "2", Role: "leader" });
        Assert.Equal(film.Moments[diagram.Steps.Single(step => step.Kind == "leads").Number - 1].At, leads.At);
        Assert.Equal(["leader", "unreachable"], film.Roles.Where(role => role.Member == "1").Select(role => role.Role));
        Assert.Equal(["follower", "pre-candidate", "candidate", "leader"], film.Roles.Where(role => role.Member == "2").Select(role => role.Role).Distinct());
    }

    [Fact]
    public void Rings_run_out_for_the_candidate_and_not_for_the_voter()
    {
        ElectionScript script = new ElectionScript().Founding().KillOfLeader(60_000);
        ClusterEvent[] events = [.. script.Events.Select(item => item is { Kind: ClusterEventKind.VoteGranted, MemberId: 3 } ? item with { Duration = TimeSpan.FromSeconds(1.8) } : item)];
        (ElectionFilm film, _) = Read(events);
        Assert.Equal(["2", "3"], film.Countdowns.Select(countdown => countdown.Member));
        Assert.Equal(0, film.Countdowns[0].To);
        Assert.InRange(film.Countdowns[1].To, 0.3, 0.35);
    }

    [Fact]
    public void Long_elections_have_a_film_too()
    {
        (ElectionFilm film, _) = Read(new ElectionScript().Founding().SplitVote(60_000));
        Assert.Contains(film.Messages, message => message.Kind == "refuse");
        Assert.Equal("leader", film.Roles.Last(role => role.Member == "3").Role);
    }

    [Fact]
    public void A_leader_whose_process_has_ended_is_stopped_from_the_first_frame()
    {
        ElectionScript script = new ElectionScript().Founding().At(59_000).Add(2, ClusterEventKind.PeerEnded, 1, 1).KillOfLeader(60_000);
        ElectionFilm film = Read(script).Film;
        Assert.Equal("Cause: the process of infra0 ended.", film.Cause.Text);
        Assert.Equal(("1", "stopped"), (film.Cause.Leader?.Member, film.Cause.Leader?.Word));
        Assert.True(film.Cause.Until > film.Length);
    }

    [Fact]
    public void A_leader_that_reports_nothing_is_silent_until_it_acts()
    {
        ElectionScript script = Loss().At(61_000).Misses(2, 1).Misses(3, 1).At(61_500).StepsDown(1, 1, ClusterEventReason.HigherTerm, 2);
        ElectionFilm film = Read(script).Film;
        Assert.Equal(("Cause: infra0 went silent.", "silent"), (film.Cause.Text, film.Cause.Leader?.Word));
        Assert.Equal(film.Moments[^1].At, film.Cause.Until);
        Assert.Empty(film.Cause.Cuts);
    }

    [Fact]
    public void A_link_is_cut_if_both_ends_miss_each_other()
    {
        ElectionScript script = Loss().At(61_000).Misses(2, 1).Misses(3, 1).Misses(1, 2);
        Assert.Equal(["2"], Read(script).Film.Cause.Cuts.Select(cut => cut.To));

        FilmCause cause = Read(script.Misses(1, 3)).Film.Cause;
        Assert.Equal("Cause: infra0 went silent. It was cut off from infra1 and infra2.", cause.Text);
        Assert.Null(cause.Leader);
    }

    [Fact]
    public void A_leader_is_silent_although_its_link_to_another_member_than_its_successor_is_cut() =>
        Assert.Equal("silent", Read(Loss().At(61_000).Misses(3, 1).Misses(1, 3)).Film.Cause.Leader?.Word);

    [Fact]
    public void Reports_of_other_times_prove_no_cut()
    {
        ElectionScript healed = new ElectionScript().Founding().At(20_000).Misses(1, 2).Misses(2, 1).At(30_000).Finds(1, 2).Finds(2, 1);
        Assert.Empty(Read(healed.KillOfLeader(60_000)).Film.Cause.Cuts);
        Assert.Empty(Read(Loss().At(70_000).Misses(1, 2).Misses(2, 1)).Film.Cause.Cuts);
        Assert.Empty(Read(Loss().At(61_000).Misses(2, 1).At(61_500).Finds(2, 1).At(62_000).Misses(1, 2)).Film.Cause.Cuts);
    }

    private static ElectionScript Loss() => new ElectionScript().Founding().KillOfLeader(60_000);

    private static (ElectionFilm Film, SequenceDiagram Diagram) Read(ElectionScript script) => Read(script.Events);

    private static (ElectionFilm Film, SequenceDiagram Diagram) Read(IReadOnlyList<ClusterEvent> events)
    {
        ulong leader = events.Last(item => item.Kind == ClusterEventKind.LeaderElected).OtherMemberId;
        ClusterView view = Views.Cluster(3, events[^1].At.AddSeconds(5))
            .With(1, member => member with { Reachable = false, ObservedAt = events[^1].At, Raft = member.Raft with { Role = "follower", LeaderId = leader } })
            .With(leader, member => member with { Raft = member.Raft with { Role = "leader", LeaderId = leader, Term = 3 } });
        ElectionHistory history = ElectionHistoryReader.Read(view with { ServingMemberId = leader }, events, events[^1].At.AddSeconds(5));
        Election election = history.Elections[^1];
        var diagram = SequenceDiagram.Of(election, id => $"infra{id - 1}");
        return (ElectionFilm.Of(history, election, diagram)!, diagram);
    }
}
