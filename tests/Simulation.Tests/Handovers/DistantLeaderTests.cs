using WebEtcd.Logic.Elections;
using WebEtcd.Node.Leadership;
using WebEtcd.Peers;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Handovers;

/// <summary>Clusters whose hosts are far apart: checks which member leads, and that planted bugs in the rules are found.</summary>
[Trait(Needs.Trait, Needs.Time)]
[Trait(Gate.Trait, Gate.Only)]
public sealed class DistantLeaderTests
{
    private const int Patience = DistanceRun.Patience;

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_distant_leader_hands_over_once_and_all_members_tell_why(int voters)
    {
        var run = new DistanceRun(voters);
        run.Place(1, [run.Leader, .. run.Followers.Skip(3)]);
        run.Pass(Patience);
        Assert.False(run.Check.IsDistant(run.Leader.Life!));
        string text = Assert.Single(run.Check.Handovers);
        Assert.Matches(@"^n\d hands leadership to n\d because n\d is distant: .* at least 200.4 ms, and that of n\d 0.4 ms$", text);
        Assert.Empty(DistanceRun.FindingsAt(run.Leader));
        foreach (SimulatedMember member in run.World.Members.Values)
        {
            ClusterView view = member.Life!.Observation.View();
            Assert.Equal(ElectionCause.Distance, ElectionHistoryReader.Read(view, view.RecentEvents, member.Time.GetUtcNow()).Elections[^1].Cause);
        }
    }

    [Fact]
    public void Equally_distant_members_keep_their_leader_without_a_finding()
    {
        var run = new DistanceRun(3);
        SimulatedMember leader = run.Leader;
        run.Pass(35);
        run.Place(1, run.Followers[0]);
        run.Place(2, run.Followers[1]);
        run.Pass(Patience);
        Assert.Same(leader, run.Leader);
        Assert.Empty(DistanceRun.FindingsAt(leader));
    }

    [Fact]
    public void A_distant_leader_stays_while_the_near_voters_are_no_quorum()
    {
        var run = new DistanceRun(3);
        SimulatedMember leader = run.Leader;
        SimulatedMember down = run.Followers[0];
        run.Place(1, leader);
        run.Pass(25);
        run.World.Crash(down, CrashStyle.KeepAll);
        run.Pass(Patience);
        Assert.Same(leader, run.Leader);

        run.World.Start(down);
        run.Pass(Patience);
        Assert.NotSame(leader, run.Leader);
    }

    [Fact]
    public void Load_moves_no_leader_and_is_reported_as_late_pings() =>
        Assert.Equal(FindingCodes.LeaderPingsLate, Assert.Single(Flood(new DistanceRun(3))).Code);

    [Fact]
    public void The_median_under_a_flood_is_found()
    {
        var run = new DistanceRun(3);
        run.World.Distances.Report = pings => Enumerable.Repeat(pings.Median!.Value, pings.Count).Aggregate(RecentPings.None, (all, one) => all.With(one));
        AssertFound("the successor is no nearer voter", () => Flood(run));
    }

    [Fact]
    public void Entries_that_keep_a_router_full_move_no_leader()
    {
        var run = new DistanceRun(3);
        SimulatedMember leader = run.Leader;
        run.World.Distances.IsLoaded = host => host == run.World.Leader?.Member.Id;
        FillRouter(run);
        Assert.Empty(run.Check.Handovers);
        Assert.Equal(FindingCodes.LeaderPingsLate, Assert.Single(DistanceRun.FindingsAt(leader)).Code);
    }

    [Fact]
    public void A_router_that_other_traffic_fills_moves_each_member_at_most_once_and_is_then_a_warning()
    {
        var run = new DistanceRun(3);
        FillRouter(run);
        Assert.InRange(run.Check.Handovers.Count, 2, 3);
        Assert.Equal(FindingLevel.Warning, Assert.Single(DistanceRun.FindingsAt(run.Leader)).Level);
    }

    [Fact]
    public void The_lack_of_the_hourly_limit_is_found() =>
        AssertFound("the second within an hour", () => FillRouter(new DistanceRun(3, rules: new WithoutPause())));

    /// <summary>In both cases the shortest of 30 pings does not show the distance yet: it is unknown, or stems from the time before.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(40)]
    public void The_choice_of_an_operator_stays_and_is_named(int secondsNear)
    {
        var run = new DistanceRun(3);
        SimulatedMember chosen = MoveToDistantMember(run, secondsNear);
        Assert.Same(chosen, run.Leader);
        Assert.Contains(
            "leadership was transferred to it", Assert.Single(DistanceRun.FindingsAt(run.Followers[0])).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void An_undone_move_is_found() =>
        AssertFound("it undoes a transfer", () => MoveToDistantMember(new DistanceRun(3, rules: new WithoutChoices()), secondsNear: 0));

    [Fact]
    public void A_chosen_leader_that_becomes_distant_later_hands_over()
    {
        var run = new DistanceRun(3);
        SimulatedMember chosen = run.Followers[0];
        run.MoveLeader(chosen);
        Assert.Same(chosen, run.Leader);
        run.Place(1, chosen);
        run.Pass(Patience);
        Assert.NotSame(chosen, run.Leader);
    }

    [Fact]
    public void A_learner_next_to_the_leader_does_not_keep_it()
    {
        var run = new DistanceRun(3);
        MoveAwayWithLearner(run);
        Assert.Single(run.Check.Handovers);
    }

    [Fact]
    public void A_learner_that_counts_is_found() =>
        AssertFound("the expected state was not reached", () => MoveAwayWithLearner(new DistanceRun(3, rules: new CountingLearners())));

    [Fact]
    public void Slow_storage_of_both_near_voters_does_not_make_the_distant_one_leader()
    {
        var run = new DistanceRun(3);
        SimulatedMember[] near = [run.Leader, run.Followers[0]];
        SimulatedMember distant = run.Followers[1];
        run.Place(1, distant);
        Array.ForEach(near, member => member.SyncDelayUs = 80 * WorldSettings.Millisecond);
        run.Pass(2 * Patience);
        Assert.Same(near[0], run.Leader);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_rolling_restart_keeps_leadership_at_the_near_site(int voters)
    {
        var run = new DistanceRun(voters);
        SimulatedMember[] near = [run.Leader, .. run.Followers.Take(voters / 2)];
        run.Place(1, [.. run.Followers.Skip(voters / 2)]);
        run.Pass(Patience);

        // Now the distant members are those that are connected longest.
        Array.ForEach(near[1..], run.Restart);
        for (int i = 0; i < near.Length; i++)
        {
            run.Restart(run.Leader);
            Assert.Contains(run.Leader, near);
        }
    }

    [Fact]
    public void The_invariant_holds_among_random_faults() => Assert.All(
        Enumerable.Range(SeedRange.First, Gate.Count(quick: 1, gate: 2, medium: 6, large: 20)), seed =>
    {
        var run = new DistanceRun(voters: seed % 3 == 0 ? 5 : 3, seed);
        if (seed % 2 == 0)
        {
            run.AddLearner(site: 1);
        }

        run.PlayEpisodes(8);
        run.RequireNearOrNamed();
    });

    /// <summary>The leader of the moment is sent far away again and again, while pods join, leave and lose their volumes.</summary>
    [Fact]
    public void The_invariant_holds_while_members_join_by_themselves()
    {
        List<HandoverCheck> checks = [];
        foreach (int seed in Enumerable.Range(SeedRange.First, Gate.Count(quick: 1, gate: 3, medium: 6, large: 20)))
        {
            var drawn = JoinScenario.Draw(seed);
            JoinScenario scenario = drawn with { FaultsUs = 240 * WorldSettings.Second, FaultEveryUs = 10 * drawn.FaultEveryUs };
            JoinRun.Run(seed, scenario, world =>
            {
                checks.Add(new HandoverCheck(world));
                SendLeadersAway(world);
            });
        }

        Assert.True(!SeedRange.AreUsual || checks.Exists(check => check.Handovers.Count > 0), "no leader has handed over");
    }

    private static void SendLeadersAway(JoinWorld world)
    {
        ulong? distant = null;
        world.Started += life => new BackgroundWork(world, life).StartHandover();
        world.Distances.RoundTripUs = (from, to) => from == distant || to == distant ? 100 * WorldSettings.Millisecond : 0;
        world.Scheduler.Every(60 * WorldSettings.Second, () =>
        {
            distant = world.Leader?.Member.Id;
            return true;
        });
    }

    private static void AssertFound(string fault, Action scenario) =>
        Assert.Contains(fault, Assert.Throws<InvalidOperationException>(scenario).Message, StringComparison.Ordinal);

    private static Finding[] Flood(DistanceRun run)
    {
        SimulatedMember leader = run.Leader;
        run.Flood(fillsRouter: false);
        run.Pass(Patience + 10);
        Assert.Same(leader, run.Leader);
        return DistanceRun.FindingsAt(leader);
    }

    private static void FillRouter(DistanceRun run)
    {
        run.Flood(fillsRouter: true);
        run.Pass(4 * Patience);
    }

    private static SimulatedMember MoveToDistantMember(DistanceRun run, int secondsNear)
    {
        SimulatedMember chosen = run.Followers[0];
        run.Pass(secondsNear);
        run.Place(1, chosen);
        run.Pass(8);
        run.MoveLeader(chosen);
        run.Pass(Patience);
        return chosen;
    }

    private static void MoveAwayWithLearner(DistanceRun run)
    {
        run.Place(1, run.Leader);
        run.AddLearner(site: 1);
        run.RequireNearOrNamed();
    }

    /// <summary>Planted bug: a member hands over for distance as often as it seems distant.</summary>
    private sealed class WithoutPause() : HandoverRules(isOn: true)
    {
        protected override bool IsPaused(HandoverMemory memory, long nowMs) => false;
    }

    /// <summary>Planted bug: a distant member hands back the leadership that it was given.</summary>
    private sealed class WithoutChoices() : HandoverRules(isOn: true)
    {
        protected override bool IsChosen(HandoverMemory memory) => false;
    }

    /// <summary>Planted bug: learners count towards a quorum.</summary>
    private sealed class CountingLearners() : HandoverRules(isOn: true)
    {
        protected override IEnumerable<ulong> VotersOf(HandoverFacts facts) => facts.Raft.Progress.Select(member => member.Id);
    }
}
