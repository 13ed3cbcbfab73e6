using WebEtcd.Logic.Elections;
using WebEtcd.Node.Leadership;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Handovers;

/// <summary>Clusters whose appends wait for seconds while heartbeats pass, under <see cref="ResignationCheck"/>.</summary>
[Trait(Needs.Trait, Needs.Time)]
[Trait(Gate.Trait, Gate.Only)]
public sealed class ResignationTests
{
    [Theory]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(3, 3)]
    [InlineData(4, 4)]
    [InlineData(5, 5)]
    public void A_leader_on_a_bad_link_is_replaced_and_all_members_name_it(int voters, int seed)
    {
        DistanceRun run = Settled(voters, seed);
        SimulatedMember bad = run.Leader;
        run.Throttle(6, bad);
        run.Pass(9);
        Assert.NotSame(bad, Assert.IsType<MemberLife>(run.World.Leader).Member);
        ulong commit = run.Leader.Life!.Raft.HardState.Commit;
        run.Pass(20);
        Assert.True(run.Leader.Life!.Raft.HardState.Commit > commit);
        Assert.StartsWith($"n{bad.Id} resigns because", Assert.Single(run.Resignations.Texts), StringComparison.Ordinal);
        foreach (SimulatedMember member in run.World.Members.Values)
        {
            ClusterView view = member.Life!.Observation.View();
            Election election = ElectionHistoryReader.Read(view, view.RecentEvents, member.Time.GetUtcNow()).Elections[^1];
            Assert.Equal($"n{bad.Id} did not commit in time and resigned", election.CauseText);
            Assert.DoesNotContain(election.Events, item => item.Text.Contains("no contact", StringComparison.Ordinal));
            Assert.Equal($"n{bad.Id}", FindingAt(member, FindingCodes.LeaderResigned).Subject);
        }
    }

    [Fact]
    public void Neither_commits_of_three_seconds_nor_the_bad_link_of_a_follower_move_the_leader()
    {
        DistanceRun run = Settled(3);
        ulong term = run.Leader.Life!.Raft.HardState.Term;
        run.Throttle(3, run.Leader);
        run.Pass(20);
        run.Throttle(8, run.Followers[0]);
        run.Pass(20);
        Assert.Equal(term, run.Leader.Life!.Raft.HardState.Term);
    }

    [Fact]
    public void Slow_disks_of_the_followers_cause_no_resignation()
    {
        DistanceRun run = Settled(3);
        MemberLife leader = run.Leader.Life!;
        Array.ForEach(run.Followers, member => member.SyncDelayUs = 2900 * WorldSettings.Millisecond);
        run.World.RunUntil(() => leader.Runtime.Consensus.State.LateCommits?.State == LateCommitsState.SlowDisks);
        run.Pass(20);
        Assert.Empty(run.Resignations.Texts);
    }

    [Fact]
    public void Two_of_five_voters_behind_one_bad_link_both_give_way()
    {
        DistanceRun run = Settled(5);
        SimulatedMember first = Resign(run);
        SimulatedMember second = run.Leader;
        run.Throttle(6, first, second);
        run.Pass(15);
        Assert.Equal(2, run.Resignations.Texts.Count);
        Assert.True(run.Leader != first && run.Leader != second);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_that_has_resigned_leads_again_if_no_other_can(bool preVote)
    {
        DistanceRun run = Settled(3, preVote: preVote);
        SimulatedMember bad = run.Leader;
        SimulatedMember lost = run.Followers[0];
        run.Throttle(20, bad);
        run.World.RunUntil(() => run.World.Leader is null);
        run.World.Crash(lost, CrashStyle.KeepAll);
        run.Pass(20);
        Assert.Same(bad, run.World.Leader?.Member);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_bad_leader_that_is_elected_again_while_a_voter_is_down_resigns_only_once_more(int reelections)
    {
        DistanceRun run = Settled(3);
        SimulatedMember bad = run.Leader;
        SimulatedMember lost = run.Followers[0];
        run.Throttle(20, bad);
        for (int i = 0; i < reelections; i++)
        {
            run.World.RunUntil(() => run.World.Leader is null);
            run.World.Crash(lost, CrashStyle.KeepAll);
            run.World.RunUntil(() => run.World.Leader?.Member == bad);
            run.World.Start(lost);
        }

        run.Pass(50);
        Assert.Equal(2, run.Resignations.Texts.Count);
        Assert.Equal(reelections == 2, run.Leader == bad);
    }

    [Fact]
    public void Overload_costs_one_resignation_in_ten_minutes_and_an_abandoned_lease_expires()
    {
        const long Lease = 1L << 40;
        DistanceRun run = Settled(3);
        Writer.Ask(run.World, 2, run.Leader, new LeaseGrantRequest { ID = Lease, TTL = 290 }, static _ => { });
        run.World.RunUntil(() => run.Leader.Life!.State.Leases.Exists(Lease));
        long endUs = run.World.Scheduler.NowUs + (600 * WorldSettings.Second);
        Overload(run, seconds: 30);
        Assert.Contains("in the last ten minutes", AwaitLateFinding(run).Cause, StringComparison.Ordinal);
        run.World.RunFor(endUs - run.World.Scheduler.NowUs);
        Assert.Single(run.Resignations.Texts);
        Assert.False(run.Leader.Life!.State.Leases.Exists(Lease));

        run.World.RunUntil(() => run.Resignations.Texts.Count == 2);
    }

    [Fact]
    public void The_lack_of_the_budget_is_found() =>
        AssertFound("the budget is spent", () => Overload(Settled(3, rules: new WithoutBudget()), seconds: 60));

    [Fact]
    public void A_leader_stays_and_is_named_while_the_others_are_no_quorum()
    {
        DistanceRun run = Settled(3);
        ThrottleWithoutOneVoter(run);
        Assert.Contains("not known to form a quorum", AwaitLateFinding(run).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_leader_that_may_not_resign_stays_and_is_named_with_the_next_step()
    {
        DistanceRun run = Settled(3, rules: new ResignationRules(isOn: false));
        SimulatedMember bad = run.Leader;
        run.Throttle(6, bad);
        run.Pass(45);
        Assert.Same(bad, run.Leader);
        Finding finding = AwaitLateFinding(run);
        Assert.Contains("--auto-leader-moves=false", finding.Cause, StringComparison.Ordinal);
        Assert.Contains($"restart n{bad.Id}", finding.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void A_resignation_without_a_quorum_is_found() =>
        AssertFound("the others are no quorum", () => ThrottleWithoutOneVoter(Settled(3, rules: new WithoutQuorum())));

    [Fact]
    public void Neither_handover_picks_the_member_that_has_resigned()
    {
        DistanceRun run = Settled(3);
        SimulatedMember resigned = Resign(run);
        SimulatedMember second = run.Leader;
        SimulatedMember third = run.Followers.Single(member => member != resigned);
        second.SyncDelayUs = 200 * WorldSettings.Millisecond;
        third.SyncDelayUs = 10 * WorldSettings.Millisecond;
        run.World.RunUntil(() => run.World.Leader?.Member == third);

        run.Pass(5);
        run.Place(1, third);
        run.Pass(DistanceRun.Patience);
        Assert.Same(third, run.Leader);
        second.SyncDelayUs = 0;
        run.World.RunUntil(() => run.World.Leader?.Member == second);
    }

    [Fact]
    public void The_invariants_hold_among_random_faults_after_a_resignation() =>
        Assert.All(Enumerable.Range(SeedRange.First, Gate.Count(quick: 1, gate: 2, medium: 6, large: 20)), seed =>
        {
            DistanceRun run = Settled(voters: seed % 2 == 0 ? 5 : 3, seed);
            Resign(run);
            run.PlayEpisodes(8);
            run.RequireNearOrNamed();
        });

    private static DistanceRun Settled(int voters, int seed = 1, ResignationRules? rules = null, bool preVote = true)
    {
        var run = new DistanceRun(voters, seed, resignationRules: rules, preVote: preVote);
        run.Pass(5);
        return run;
    }

    /// <summary>Returns the former leader, whose link is good again.</summary>
    private static SimulatedMember Resign(DistanceRun run)
    {
        SimulatedMember bad = run.Leader;
        run.Throttle(6, bad);
        run.World.RunUntil(() => run.Resignations.Texts.Count == 1);
        run.Throttle(0);
        run.Pass(5);
        Assert.NotSame(bad, run.Leader);
        return bad;
    }

    private static void Overload(DistanceRun run, int seconds)
    {
        run.Throttle(8, [.. run.World.Members.Values]);
        run.Pass(seconds);
    }

    private static void ThrottleWithoutOneVoter(DistanceRun run)
    {
        run.World.Crash(run.Followers[0], CrashStyle.KeepAll);
        run.Pass(10);
        run.Throttle(6, run.Leader);
        run.Pass(20);
    }

    private static Finding AwaitLateFinding(DistanceRun run)
    {
        run.World.RunUntil(() => run.World.Leader?.Runtime.Consensus.State.LateCommits is not null);

        // The view of this instant is the one from before the decision.
        run.World.RunFor(300 * WorldSettings.Millisecond);
        Finding finding = FindingAt(run.Leader, FindingCodes.LeaderCommitsLate);
        Assert.Equal($"Leader n{run.Leader.Id} does not commit in time", finding.Title);
        return finding;
    }

    private static Finding FindingAt(SimulatedMember member, FindingCode code) =>
        Assert.Single(ClusterFindings.Of(member.Life!.Observation.View()), finding => finding.Code == code);

    private static void AssertFound(string fault, Action scenario) =>
        Assert.Contains(fault, Assert.Throws<InvalidOperationException>(scenario).Message, StringComparison.Ordinal);

    /// <summary>Injected bug: each leader that commits late resigns.</summary>
    private sealed class WithoutBudget() : ResignationRules(isOn: true)
    {
        protected override bool HasBudget(HandoverFacts facts, ulong[] voters, bool hasLasted) => true;
    }

    /// <summary>Injected bug: a leader resigns although the others need it.</summary>
    private sealed class WithoutQuorum() : ResignationRules(isOn: true)
    {
        protected override bool FormQuorum(MemberView[] members, int quorum) => true;
    }
}
