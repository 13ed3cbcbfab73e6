using WebEtcd.Node.Leadership;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Leadership;

/// <summary>Member 1 leads. The views of the others are a minute old, as behind a bad link.</summary>
public sealed class ResignationRulesTests
{
    private const ulong Commit = 5;
    private const ulong LastIndex = 8;

    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private ResignationRules _rules = new(isOn: true);
    private ResignationMemory _memory = new();
    private bool _isRepeated;
    private ulong _term = 4;
    private ulong _match = Commit;
    private ProgressState _stateOfThird = ProgressState.Replicate;

    [Theory]
    [InlineData(3.9, 0.2, null)]
    [InlineData(3.9, 1, null)]
    [InlineData(4, 1, LateCommitsState.Resigning)]
    [InlineData(7.9, 2, null)]
    [InlineData(8, 2, LateCommitsState.Resigning)]
    public void The_limit_grows_with_the_election_timeout(double delay, double timeout, LateCommitsState? expected) =>
        Assert.Equal(expected, Decide(Views(3), delay, timeout));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Learners_are_no_successors(int voters)
    {
        MemberView[] views = [.. Views(4).Select((view, i) => view with { IsLearner = i >= voters })];
        Assert.Equal(LateCommitsState.NoOtherQuorum, Decide(views));
    }

    [Fact]
    public void The_others_must_be_connected_in_both_directions()
    {
        MemberView[] views = Views(3);
        views[2] = views[2] with { Links = [] };
        Assert.Equal(LateCommitsState.NoOtherQuorum, Decide(views));
    }

    [Theory]
    [InlineData(100, 100, LateCommitsState.Resigning)]
    [InlineData(1, 900, LateCommitsState.NoOtherQuorum)]
    [InlineData(900, 900, LateCommitsState.SlowDisks)]
    public void Only_disks_that_can_delay_a_commit_for_seconds_keep_the_leader(int secondMs, int thirdMs, LateCommitsState expected)
    {
        MemberView[] views = Views(3);
        views[1] = views[1] with { Storage = new StorageView { RunningSync = TimeSpan.FromMilliseconds(secondMs) } };
        views[2] = views[2] with { Storage = new StorageView { RunningSync = TimeSpan.FromMilliseconds(thirdMs) } };
        Assert.Equal(expected, Decide(views));
    }

    [Theory]
    [InlineData(3, 2, 8, LateCommitsState.BudgetSpent)]
    [InlineData(3, 2, 9, LateCommitsState.Resigning)]
    [InlineData(4, 2, 1, LateCommitsState.BudgetSpent)]
    [InlineData(5, 2, 1, LateCommitsState.Resigning)]
    [InlineData(7, 2, 3, LateCommitsState.BudgetSpent)]
    [InlineData(7, 2, 9, LateCommitsState.Resigning)]
    [InlineData(5, 1, 1, LateCommitsState.BudgetSpent)]
    public void A_minority_resigns_once_in_ten_minutes(int voters, int resigned, int minutes, LateCommitsState expected)
    {
        MemberView[] views = Views(voters);
        var resignation = new ResignationView { Age = TimeSpan.FromMinutes(minutes) };
        views[resigned - 1] = views[resigned - 1] with { Raft = new RaftView { Resignation = resignation } };
        Assert.Equal(expected, Decide(views));
    }

    [Fact]
    public void A_predecessor_that_has_not_reported_since_may_have_resigned()
    {
        MemberView[] views = Views(3);
        views[1] = views[1] with { Raft = new RaftView { Role = "leader" } };
        Assert.Equal(LateCommitsState.BudgetSpent, Decide(views));
    }

    [Theory]
    [InlineData(2.5, LateCommitsState.Resigning)]
    [InlineData(2.6, LateCommitsState.NoOtherQuorum)]
    public void A_connected_voter_counts_only_while_the_other_one_hears_it(double silence, LateCommitsState expected) =>
        Assert.Equal(expected, Decide(WithSilentSecond(silence)));

    [Fact]
    public void After_an_absence_a_leader_resigns_only_when_commits_have_stayed_late_for_30_seconds()
    {
        Decide(WithSilentSecond(3), delay: 0);
        Assert.Equal(LateCommitsState.NoOtherQuorum, Decide(WithSilentSecond(4), passed: 60));
        Assert.Equal(LateCommitsState.OthersCatchUp, Decide(Views(3), passed: 1));
        Assert.Equal(LateCommitsState.OthersCatchUp, Decide(Views(3), passed: 29));
        Assert.Equal(LateCommitsState.Resigning, Decide(Views(3), passed: 1));
    }

    [Fact]
    public void While_the_others_are_behind_the_late_seconds_add_up()
    {
        Absence();
        Decide(Views(3), passed: 20);
        Assert.Null(Decide(Views(3), delay: 1, passed: 60));
        Assert.Equal(LateCommitsState.OthersCatchUp, Decide(Views(3), passed: 10));
        Assert.Equal(LateCommitsState.Resigning, Decide(Views(3)));
    }

    [Fact]
    public void Beyond_the_budget_a_commit_in_time_restarts_the_30_seconds()
    {
        MemberView[] views = WithLeaderAt(30, voters: 3);
        views[1] = views[1] with { Raft = new RaftView { Resignation = new ResignationView() } };
        Decide(views, passed: 30);
        Decide(views, delay: 1);
        Assert.Equal(LateCommitsState.BudgetSpent, Decide(views, passed: 30));
    }

    [Fact]
    public void A_voter_that_awaits_a_snapshot_is_absent()
    {
        Decide(Views(3), delay: 0);
        _stateOfThird = ProgressState.Snapshot;
        Assert.Equal(LateCommitsState.OthersCatchUp, Decide(Views(3)));
        Assert.Equal(LateCommitsState.Resigning, Decide(Views(3), passed: 30));
    }

    [Theory]
    [InlineData(LastIndex - 1, LateCommitsState.OthersCatchUp)]
    [InlineData(LastIndex, LateCommitsState.Resigning)]
    public void An_absence_ends_with_the_whole_log_and_not_with_the_commit_index(ulong match, LateCommitsState expected)
    {
        Absence();
        _match = match;
        Decide(Views(3), delay: 0);
        _match = Commit;
        Assert.Equal(expected, Decide(Views(3)));
    }

    [Fact]
    public void An_absence_does_not_outlast_the_term()
    {
        Absence();
        _term++;
        Assert.Equal(LateCommitsState.Resigning, Decide(Views(3)));
    }

    [Theory]
    [InlineData(3, new[] { 2 }, 0, LateCommitsState.Resigning)]
    [InlineData(3, new[] { 2 }, 4, LateCommitsState.BudgetSpent)]
    [InlineData(3, new[] { 1, 2 }, 0, LateCommitsState.Resigning)]
    [InlineData(3, new[] { 2, 3 }, 0, LateCommitsState.BudgetSpent)]
    [InlineData(5, new[] { 2, 3 }, 0, LateCommitsState.Resigning)]
    [InlineData(5, new[] { 2, 3, 4 }, 0, LateCommitsState.BudgetSpent)]
    public void A_distant_leader_exceeds_the_budget_by_one_after_30_late_seconds(int voters, int[] resigned, int minutes, LateCommitsState expected)
    {
        var raft = new RaftView { Resignation = new ResignationView { Age = TimeSpan.FromMinutes(minutes) } };
        MemberView[] views = [.. WithLeaderAt(30, voters).Select((view, i) => resigned.Contains(i + 1) ? view with { Raft = raft } : view)];
        Assert.Equal(LateCommitsState.BudgetSpent, Decide(views));
        Assert.Equal(LateCommitsState.BudgetSpent, Decide(views, passed: 29));
        Assert.Equal(expected, Decide(views, passed: 1));
    }

    [Theory]
    [InlineData(new[] { 1 }, 1, false, LateCommitsState.Resigning)]
    [InlineData(new[] { 1 }, 1, true, LateCommitsState.BudgetSpent)]
    [InlineData(new[] { 1 }, 4, false, LateCommitsState.BudgetSpent)]
    [InlineData(new[] { 1, 2 }, 1, false, LateCommitsState.BudgetSpent)]
    public void A_member_that_leads_again_resigns_once_more_after_30_late_seconds(
        int[] resigned, int minutes, bool isRepeated, LateCommitsState expected)
    {
        _isRepeated = isRepeated;
        var raft = new RaftView { Resignation = new ResignationView { Age = TimeSpan.FromMinutes(minutes) } };
        MemberView[] views = [.. WithLeaderAt(1, voters: 3).Select((view, i) => resigned.Contains(i + 1) ? view with { Raft = raft } : view)];
        Assert.Equal(LateCommitsState.BudgetSpent, Decide(views, passed: 30));
        Assert.Equal(expected, Decide(views));
    }

    [Fact]
    public void A_near_leader_stays_within_the_budget()
    {
        MemberView[] views = WithLeaderAt(9, voters: 3);
        views[1] = views[1] with { Raft = new RaftView { Resignation = new ResignationView() } };
        Assert.Equal(LateCommitsState.BudgetSpent, Decide(views, passed: 120));
    }

    [Fact]
    public void Without_automatic_moves_the_rules_only_report()
    {
        _rules = new ResignationRules(isOn: false);
        Absence();
        Assert.Equal(LateCommitsState.TurnedOff, Decide(Views(3)));
        Assert.Equal(LateCommitsState.TurnedOff, Decide(Views(3), passed: 600));
    }

    /// <summary>Current views, in which the followers are 1 ms apart.</summary>
    private static MemberView[] WithLeaderAt(int roundTripMs, int voters) => Array.ConvertAll(Views(voters), view =>
    {
        TimeSpan RoundTripOf(LinkView link) => TimeSpan.FromMilliseconds(view.MemberId == 1 || link.MemberId == 1 ? roundTripMs : 1);
        LinkView[] links = [.. view.Links.Select(link => link with { LastHeard = Now, MinRoundTrip = RoundTripOf(link) })];
        return view with { Reachable = true, ObservedAt = Now, Links = links };
    });

    private static MemberView[] WithSilentSecond(double seconds)
    {
        MemberView[] views = Views(3);
        DateTimeOffset heard = views[2].ObservedAt.AddSeconds(-seconds);
        views[2] = views[2] with { Links = [.. views[2].Links.Select(link => link.MemberId == 2 ? link with { LastHeard = heard } : link)] };
        return views;
    }

    private static MemberView[] Views(int count)
    {
        ulong[] ids = [.. Enumerable.Range(1, count).Select(id => (ulong)id)];
        return Array.ConvertAll(ids, id =>
        {
            DateTimeOffset at = id == 1 ? Now : Now.AddMinutes(-1);
            LinkView[] links = [.. ids.Where(other => other != id).Select(other => new LinkView { MemberId = other, IsConnected = true, LastHeard = at })];
            return new MemberView { MemberId = id, ObservedAt = at, Links = links };
        });
    }

    private void Absence()
    {
        Decide(Views(3), delay: 0);
        Decide(WithSilentSecond(3), delay: 0);
    }

    /// <param name="passed">The number of seconds with these facts, each with one decision.</param>
    private LateCommitsState? Decide(MemberView[] views, double delay = 10, double timeout = 1, int passed = 1)
    {
        MemberProgress[] progress = Array.ConvertAll(views, view => new MemberProgress(
            view.MemberId, view.MemberId == 3 ? _stateOfThird : ProgressState.Replicate, _match, LastIndex + 1, view.IsLearner, true, 3));
        var raft = new RaftStatus(1, new HardState(_term, 1, Commit), new SoftState(1, RaftRole.Leader), Commit, LastIndex, 0, new ConfState(), progress);
        var facts = new HandoverFacts(0, raft, IsByTransfer: false, views[0], views[1..]) { IsResignationRepeated = _isRepeated };
        LateCommitsState? state = null;
        for (int i = 0; i < passed; i++)
        {
            (_memory, state) = _rules.Decide(_memory, facts, TimeSpan.FromSeconds(delay), TimeSpan.FromSeconds(timeout));
        }

        return state;
    }
}
