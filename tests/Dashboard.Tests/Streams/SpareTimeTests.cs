using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Pacing;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests.Streams;

/// <summary>When pages may use the CPU time that clients leave, and how much of it, on a manual clock.</summary>
public sealed class SpareTimeTests : IDisposable
{
    private const ulong Leader = 1;
    private const ulong Follower = 2;

    // After an update of 2 ms on two cores.
    private const int ShortPauseMs = 10;
    private const int LongPauseMs = 78;

    private readonly ManualTimers _time = new();
    private readonly PageUpdateThrottle _throttle;
    private ClusterView _view = Views.Cluster(3);

    public SpareTimeTests()
    {
        _throttle = new PageUpdateThrottle(_time) { Pauses = new PagePauses(new PacingOptions(processors: 2)) };

        // The counters wrap around in the first second.
        var totals = new TotalsView { Puts = [int.MaxValue - 5], Ranges = [0, int.MaxValue - 5], Txns = [0] };
        ChangeAll(member => member with { Traffic = member.Traffic with { Totals = totals } });
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _throttle.Dispose();

    [Theory]
    [InlineData(Leader, Leader, 100, 0, 0, ShortPauseMs)]
    [InlineData(Leader, Leader, 250, 0, 0, ShortPauseMs)]
    [InlineData(Leader, Leader, 251, 0, 0, LongPauseMs)]
    [InlineData(Leader, Leader, 1, 249, 0, ShortPauseMs)]
    [InlineData(Leader, Leader, 1, 250, 0, LongPauseMs)]
    [InlineData(Leader, Leader, 1, 0, 249, ShortPauseMs)]
    [InlineData(Leader, Leader, 1, 0, 250, LongPauseMs)]
    [InlineData(Leader, Follower, 1, 249, 0, ShortPauseMs)]
    [InlineData(Leader, Follower, 1, 250, 0, LongPauseMs)]
    [InlineData(Follower, Leader, 250, 0, 0, ShortPauseMs)]
    [InlineData(Follower, Leader, 251, 0, 0, LongPauseMs)]
    [InlineData(Follower, Leader, 1, 249, 0, ShortPauseMs)]
    [InlineData(Follower, Leader, 1, 250, 0, LongPauseMs)]
    [InlineData(Follower, Follower, 1, 249, 0, ShortPauseMs)]
    [InlineData(Follower, Follower, 1, 250, 0, LongPauseMs)]
    public async Task The_pause_is_short_while_clients_send_few_requests(ulong serving, ulong called, int puts, int ranges, int txns, int pauseMs)
    {
        Serve(serving);
        Request(called, puts, ranges, txns);
        Pass(1000, entries: 1);
        Assert.Equal(pauseMs, await PauseAfterUpdateAsync());
    }

    [Theory]
    [InlineData(Leader, 250, 750, ShortPauseMs)]
    [InlineData(Leader, 251, 0, LongPauseMs)]
    [InlineData(Leader, 1, 751, LongPauseMs)]
    [InlineData(Follower, 250, 750, ShortPauseMs)]
    [InlineData(Follower, 251, 0, LongPauseMs)]
    [InlineData(Follower, 1, 751, LongPauseMs)]
    public async Task Entries_and_CPU_time_count_without_any_known_request(ulong serving, int entries, int cpuMs, int pauseMs)
    {
        Serve(serving);
        ChangeTotals(serving, totals => totals with { Cpu = TimeSpan.FromMilliseconds(cpuMs) });
        ChangeTotals(3, totals => totals with { Cpu = TimeSpan.FromSeconds(2) });
        Pass(1000, entries);
        Assert.Equal(pauseMs, await PauseAfterUpdateAsync());
    }

    [Fact]
    public void The_requests_of_all_members_are_added()
    {
        Serve(Follower);
        Request(Leader, ranges: 125);
        Request(Follower, ranges: 125);
        Assert.True(Pass(1000));
        Request(Leader, ranges: 125);
        Request(Follower, ranges: 126);
        Assert.False(Pass(1000));
    }

    [Fact]
    public void A_load_and_its_end_show_after_a_fifth_of_a_second()
    {
        Serve(Leader);
        Assert.False(Pass(199));
        Assert.True(Pass(1));
        Request(Leader, ranges: 200);
        Assert.True(Pass(199));
        Assert.False(Pass(1));
        Assert.True(Pass(200));
    }

    [Fact]
    public void Rates_expire_and_an_old_view_does_not_renew_them()
    {
        Serve(Leader);
        ClusterView first = _view;
        Pass(1000);
        _time.Advance(ClientLoad.MaxAge);
        _throttle.Load.Observe(first);
        Assert.True(_throttle.Load.IsLow);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.False(_throttle.Load.IsLow);
    }

    [Fact]
    public void A_member_that_falls_silent_or_restarts_does_not_keep_its_rate()
    {
        Serve(Follower);
        Request(Leader, ranges: 1000);
        Assert.False(Pass(1000));
        MemberView silent = _view.Members[0];
        Assert.False(Pass(2000, leader: silent));
        Assert.True(Pass(200, leader: silent));

        _view = _view.With(Leader, member => member with { ProcessId = member.ProcessId + 1 });
        ChangeTotals(Leader, _ => new TotalsView { Puts = [0], Ranges = [0], Txns = [0] });
        Assert.True(Pass(200));
        Request(Leader, ranges: 1000);
        Assert.False(Pass(200));
    }

    [Fact]
    public async Task An_update_without_a_new_revision_has_the_long_pause()
    {
        Serve(Leader);
        Assert.True(Pass(1000, entries: 1));
        Assert.Equal(LongPauseMs, await PauseAfterUpdateAsync(ClientLoad.RevisionOf(_view)));
    }

    [Fact]
    public async Task An_update_that_outlasts_its_turn_has_the_long_pause()
    {
        Serve(Leader);
        Assert.True(Pass(1000, entries: 1));
        TaskCompletionSource answer = new();
        Task update = _throttle.TakeAsync(() => answer.Task, shownRevision: 0, Cancellation);
        _time.Advance(TimeSpan.FromMilliseconds(20));
        await Patience.UntilAsync(() => _time.Waits.Count > 0);
        Assert.Equal([TimeSpan.FromMilliseconds(100)], _time.Waits);
        answer.SetResult();
        await update;
    }

    [Theory]
    [InlineData(2, 0.1, true, 0.5)]
    [InlineData(2, 1.5, true, 7.5)]
    [InlineData(2, 1.5, false, 58.5)]
    [InlineData(2, 3, false, 100)]
    [InlineData(2, 20, false, 100)]
    [InlineData(2, 21, false, 105)]
    [InlineData(2, 199, true, 995)]
    [InlineData(2, 60_000, true, 1000)]
    [InlineData(10, 2, false, 14)]
    [InlineData(10, 2, true, 10)]
    [InlineData(40, 2, true, 2)]
    public void In_spare_time_updates_take_a_sixth_of_the_time_and_never_less_than_usual(int processors, double workMs, bool isSpare, double pauseMs)
    {
        var pauses = new PagePauses(new PacingOptions(processors));
        double sum = Enumerable.Range(0, 1000).Sum(_ => Math.Floor(pauses.After(TimeSpan.FromMilliseconds(workMs), isSpare).TotalMilliseconds));
        Assert.Equal(1000 * pauseMs, sum, tolerance: 4);
    }

    [Fact]
    public async Task A_page_shows_a_view_at_once_unless_it_was_just_updated()
    {
        var observer = new FakeObserver(_view);
        await using ClusterFeed feed = new(observer, _time, _throttle);
        List<long> shownAt = [];
        feed.Changed += () =>
        {
            shownAt.Add((long)_time.GetElapsedTime(0).TotalMilliseconds);
            return Task.CompletedTask;
        };
        feed.Follow();
        await AdvanceAsync(whenWaitingMs: 200, byMs: 200);
        await AdvanceAsync(whenWaitingMs: 900, byMs: 30);
        observer.Publish(_view);
        await AdvanceAsync(whenWaitingMs: 200, byMs: 0);
        await Patience.UntilAsync(() => shownAt.Count == 1);
        _time.Advance(TimeSpan.FromMilliseconds(199));
        observer.Publish(_view);
        await Patience.UntilAsync(() => ReferenceEquals(feed.View, observer.Current));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        await Patience.UntilAsync(() => shownAt.Count == 2);

        // Without a view, the ages on the page still change.
        await AdvanceAsync(whenWaitingMs: 200, byMs: 200);
        await AdvanceAsync(whenWaitingMs: 900, byMs: 900);
        await Patience.UntilAsync(() => shownAt.Count == 3);
        Assert.Equal([230, 430, 1530], shownAt);
    }

    [Fact]
    public async Task A_page_reports_its_views_to_the_throttle()
    {
        var observer = new FakeObserver(_view);
        await using ClusterFeed feed = new(observer, _time, _throttle);
        feed.Follow();
        Assert.False(feed.HasSpareTime);
        ChangeTotals(Leader, totals => totals with { Uptime = TimeSpan.FromSeconds(1) });
        observer.Publish(_view);
        await Patience.UntilAsync(() => feed.HasSpareTime);
    }

    private static int[] Add(IReadOnlyList<int> buckets, int count) => [.. buckets.SkipLast(1), unchecked(buckets[^1] + count)];

    private async Task AdvanceAsync(int whenWaitingMs, int byMs)
    {
        await Patience.UntilAsync(() => _time.Waits.Contains(TimeSpan.FromMilliseconds(whenWaitingMs)));
        _time.Advance(TimeSpan.FromMilliseconds(byMs));
    }

    private void Serve(ulong memberId) => _throttle.Load.Observe(_view = _view with { ServingMemberId = memberId });

    private void Request(ulong memberId, int puts = 0, int ranges = 0, int txns = 0) => ChangeTotals(memberId, totals =>
        totals with { Puts = Add(totals.Puts, puts), Ranges = Add(totals.Ranges, ranges), Txns = Add(totals.Txns, txns) });

    private void ChangeTotals(ulong memberId, Func<TotalsView, TotalsView> change) =>
        _view = _view.With(memberId, member => member with { Traffic = member.Traffic with { Totals = change(member.Traffic.Totals!) } });

    private void ChangeAll(Func<MemberView, MemberView> change) => _view = _view with { Members = [.. _view.Members.Select(change)] };

    /// <summary>Lets time pass on all members, reports the view, and returns whether the load is low.</summary>
    /// <param name="leader">The last view of a leader that sends no new one.</param>
    private bool Pass(int milliseconds, int entries = 0, MemberView? leader = null)
    {
        var time = TimeSpan.FromMilliseconds(milliseconds);
        _time.Advance(time);
        ChangeAll(member => member with
        {
            Raft = member.Raft with { AppliedIndex = member.Raft.AppliedIndex + (ulong)entries },
            Store = member.Store with { Revision = member.Store.Revision + entries },
            Traffic = member.Traffic with { Totals = member.Traffic.Totals! with { Uptime = member.Traffic.Totals.Uptime + time } },
        });
        _view = _view.With(Leader, member => leader ?? member);
        _throttle.Load.Observe(_view);
        return _throttle.Load.IsLow;
    }

    private async Task<double> PauseAfterUpdateAsync(long shownRevision = 0)
    {
        await _throttle.TakeAsync(Update, shownRevision, Cancellation);
        return _time.Waits.Single().TotalMilliseconds;

        Task Update()
        {
            _time.Advance(TimeSpan.FromMilliseconds(2));
            return Task.CompletedTask;
        }
    }
}
