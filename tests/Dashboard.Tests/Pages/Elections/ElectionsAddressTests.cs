using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Elections;

public sealed class ElectionsAddressTests
{
    [Theory]
    [InlineData(null, null, null, null, "ui/cluster")]
    [InlineData("5", "1772366016005", "n1", "5m", "ui/cluster?term=5&at=1772366016005&member=n1&span=5m")]
    [InlineData("x", "y", "", "9x", "ui/cluster")]
    public void The_address_holds_the_state_of_the_page(string? term, string? at, string? member, string? span, string link) =>
        Assert.Equal(link, ElectionsAddress.Parse(term, at, member, span).Link);

    [Fact]
    public void A_time_in_the_past_shows_its_elections()
    {
        ElectionScript script = new ElectionScript().Founding().KillOfLeader(60_000);
        ElectionHistory history = ElectionHistoryReader.Read(Views.Cluster(3), script.Events, Views.Start.AddHours(2));
        var address = ElectionsAddress.Parse(null, null, null, "1h", "2026-03-01T13:30");
        Assert.Equal("ui/cluster?span=1h&until=2026-03-01T13%3A30", address.Link);
        Assert.Equal((Views.Start.AddMinutes(30), Views.Start.AddMinutes(90), true), (address.Start(history), address.End(history), address.IsPast(history)));
        Assert.Equal((history.From, history.Now, false), (ElectionsAddress.Default.Start(history), ElectionsAddress.Default.End(history), ElectionsAddress.Default.IsPast(history)));
    }

    [Fact]
    public void A_term_names_its_election_and_other_groups_of_it_need_their_start()
    {
        ElectionScript script = new ElectionScript().Founding().KillOfLeader(60_000).At(90_000).Started(1).At(90_400).Enters(1, 2, 2).Follows(1, 2, 2);
        ClusterView view = Views.Cluster(3).With(1, member => member with { Raft = member.Raft with { Role = "follower", LeaderId = 2 } });
        Election[] elections = [.. ElectionHistoryReader.Read(view, script.Events, Views.Start.AddSeconds(95)).Elections.Reverse()];
        Assert.Equal([ElectionOutcome.Joined, ElectionOutcome.Elected, ElectionOutcome.Elected], elections.Select(election => election.Outcome));
        Assert.Same(elections[1], ElectionsAddress.Parse("2", null, null, null).Choose(elections));
        Assert.All(elections, election => Assert.Same(election, ElectionsAddress.Default.For(election).Choose(elections)));

        // The page opens on the last real election, not on a member that only came back.
        Assert.Same(elections[1], ElectionsAddress.Default.Choose(elections));
        Assert.Null(ElectionsAddress.Parse("2", "17", null, null).Choose(elections));
    }

    [Fact]
    public void Ticks_of_the_axis_are_round_and_few()
    {
        DateTimeOffset until = new(2026, 3, 1, 12, 0, 7, TimeSpan.Zero);
        Assert.Equal(["now", "−15 s", "−30 s", "−45 s", "−1 min", "−1 min 15 s"], new TimelineAxis(until.AddSeconds(-90), until).Ticks(false).Select(tick => tick.Label));
        Assert.Equal(["12:00", "11:30", "11:00"], new TimelineAxis(until.AddHours(-3), until).Ticks(true).Select(tick => tick.Label).Take(3));
        Assert.Equal(["17:30", "17:00"], new TimelineAxis(until.AddHours(-3), until.ToOffset(new TimeSpan(5, 45, 0))).Ticks(true).Select(tick => tick.Label).Take(2));
    }
}
