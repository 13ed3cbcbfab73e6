using WebEtcd.Raft.Tests.Worlds;
using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests.Exploration;

public sealed class ModelCheckerTests(ITestOutputHelper output)
{
    public static MatrixTheoryData<string, bool> Searches => new(Scenario.All.Select(scenario => scenario.Name), [true, false]);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Searches))]
    public void No_run_within_the_bounds_violates_an_invariant(string name, bool preVote)
    {
        var scenario = Scenario.Named(name);

        SearchResult result = Report(scenario, scenario.Search(preVote));

        Assert.True(result.IsFinished, result.ToString());
        Assert.True(result.NewCommits > 0, "no run commits");
        Assert.Equal(scenario.Bounds.Allowed.Any(allowed => allowed.Kind == InputKind.Read), result.HasRead);
    }

    [Theory]
    [MemberData(nameof(Searches))]
    [Trait(Needs.Trait, Needs.Time)]
    public void No_visited_run_within_wider_bounds_violates_an_invariant(string name, bool preVote)
    {
        Assert.SkipWhen(LongRun.IsQuick, LongRun.SkipMessage);
        var scenario = Scenario.Named(name);
        scenario = scenario with { Bounds = scenario.Deepen(scenario.Bounds) };
        int maxStates = LongRun.Count(quick: 0, medium: 600_000, large: 10_000_000, "WEBETCD_RAFT_STATES");

        SearchResult result = Report(scenario, scenario.Search(preVote, maxStates));

        Assert.True(result.Violation is null, result.Violation);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_the_stored_commit_index_alone_a_torn_batch_loses_a_committed_entry(bool preVote)
    {
        var scenario = Scenario.Named("torn batch");
        scenario = scenario with { Settings = scenario.Settings with { UsesStartCommit = false } };

        SearchResult result = Report(scenario, scenario.Search(preVote));

        Assert.StartsWith("LeaderCompleteness", result.Violation, StringComparison.Ordinal);
    }

    [Fact]
    public void A_search_that_reaches_its_limit_of_states_is_not_finished()
    {
        SearchResult result = Scenario.Named("two campaigns").Search(preVote: true, maxStates: 100);

        Assert.Equal((false, null), (result.IsFinished, result.Violation));
    }

    [Fact]
    public void A_full_network_loses_messages_in_each_possible_way() =>
        Assert.Equal(["ab", "ac", "ad", "bc", "bd", "cd"], new Network("abcd").LimitedTo(2).Select(rest => rest.Codes).Order());

    [Fact]
    public void States_are_equal_by_their_content_and_differ_by_a_private_field()
    {
        var space = new StateSpace(new GroupSettings(Voters: 3));

        Assert.Same(Tick(Tick(space.First, 1), 1), Tick(space.First, 2));
        Assert.NotSame(Tick(space.First, 1), Tick(space.First, 2));

        GroupState Tick(GroupState group, int ticks) =>
            space.After(group, new Step(1, new Input(InputKind.Tick, ticks), SyncsAtOnce: true)).Next;
    }

    private SearchResult Report(Scenario scenario, SearchResult result)
    {
        output.WriteLine($"{scenario.Bounds}\n{result}");
        return result;
    }
}
