using WebEtcd.Cli.Playground;
using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Tests;

public sealed class PlaygroundLinksTests
{
    private static readonly int[] Numbers = [1, 2, 3];
    private readonly PlaygroundLinks _links = new();

    [Fact]
    public void A_slow_link_has_one_round_trip_at_both_ends_and_replaces_a_cut()
    {
        _links.Change(new Experiment(ExperimentKind.Cut, 1, 3), Numbers);
        _links.Change(new Experiment(ExperimentKind.SlowLink, 1, 3, 50), Numbers);
        _links.Change(new Experiment(ExperimentKind.SlowLink, 3, 1, 200), Numbers);
        Assert.Empty(_links.Cuts);
        Assert.Equal([new PlaygroundSlowLink(1, 3, 200)], _links.Slow);
        Assert.Equal([KeyValuePair.Create("n3", 200)], _links.Of(1, NameOf).RoundTripsMs);
        Assert.Equal([KeyValuePair.Create("n1", 200)], _links.Of(3, NameOf).RoundTripsMs);
        Assert.Equal([false, true, false], Numbers.Select(node => _links.Of(node, NameOf).AllWork));
    }

    [Theory]
    [InlineData(ExperimentKind.Heal, 0, 0, 0, 0)]
    [InlineData(ExperimentKind.Heal, 2, 1, 1, 0)]
    [InlineData(ExperimentKind.SlowLink, 2, 1, 1, 0)]
    [InlineData(ExperimentKind.Cut, 2, 1, 1, 2)]
    [InlineData(ExperimentKind.CutOneWay, 2, 1, 1, 1)]
    [InlineData(ExperimentKind.Isolate, 2, 0, 1, 4)]
    public void Each_other_state_of_a_link_ends_its_delay(ExperimentKind kind, int node, int other, int slow, int cuts)
    {
        _links.Change(new Experiment(ExperimentKind.SlowLink, 1, 2, 200), Numbers);
        _links.Change(new Experiment(ExperimentKind.SlowLink, 1, 3, 200), Numbers);
        _links.Change(new Experiment(kind, node, other), Numbers);
        Assert.Equal((slow, cuts), (_links.Slow.Count, _links.Cuts.Count));
        Assert.DoesNotContain(_links.Slow, link => link.Connects(1, 2));
    }

    [Fact]
    public void The_next_node_in_a_place_has_working_links()
    {
        _links.Change(new Experiment(ExperimentKind.SlowLink, 1, 2, 200), Numbers);
        _links.Change(new Experiment(ExperimentKind.CutOneWay, 2, 3), Numbers);
        _links.Forget(2);
        Assert.True(_links.AllWork);
    }

    [Theory]
    [InlineData(1, 2, 500, null)]
    [InlineData(1, 2, 501, "Choose a round trip of 0 to 500 ms.")]
    [InlineData(1, 2, -1, "Choose a round trip of 0 to 500 ms.")]
    [InlineData(2, 2, 200, "Choose two different nodes, 1 to 3.")]
    [InlineData(0, 0, 200, "Choose two different nodes, 1 to 3.")]
    public void A_slow_link_needs_two_nodes_and_a_round_trip_within_the_limit(int node, int other, int roundTripMs, string? problem) =>
        Assert.Equal(problem, PlaygroundRules.FindProblem(new Experiment(ExperimentKind.SlowLink, node, other, roundTripMs), Numbers));

    private static string NameOf(int number) => $"n{number}";
}
