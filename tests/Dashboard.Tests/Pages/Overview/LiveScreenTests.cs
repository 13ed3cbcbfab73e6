using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Overview;

/// <summary>The top of the Overview. The clock moves only when a test moves it.</summary>
public sealed class LiveScreenTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);
    private readonly SteppingTime _time = new();
    private readonly HeldChanges _changes;

    public LiveScreenTests()
    {
        _changes = new HeldChanges(_context.Changes);
        _context.Services.AddSingleton<TimeProvider>(_time).AddSingleton<IChangeLogService>(_changes);
        _context.Store.Put("/a", "1");
    }

    [Fact]
    public void A_write_appears_without_a_pause_after_a_quick_read()
    {
        IRenderedComponent<OverviewPage> page = Open();
        _context.Store.Put("/b", "1");
        page.WaitForAssertion(() => Assert.Equal(["/b", "/a"], Texts(page, ".recent__key")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_store_that_does_not_change_is_not_read_again()
    {
        Open();
        _time.Step(TimeSpan.FromMinutes(1));
        await AwaitUpdatesAsync();
        Assert.Equal(1, _changes.Reads);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_slow_read_delays_the_next_one()
    {
        _changes.OnRead = () => _time.Step(TimeSpan.FromMilliseconds(100));
        IRenderedComponent<OverviewPage> page = Open();
        _context.Store.Put("/b", "1");
        _time.Step(TimeSpan.FromMilliseconds(999));
        await AwaitUpdatesAsync();
        Assert.Equal(1, _changes.Reads);

        _time.Step(TimeSpan.FromMilliseconds(2));
        page.WaitForAssertion(() => Assert.Equal(["/b", "/a"], Texts(page, ".recent__key")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_read_that_hangs_does_not_stop_the_rest_of_the_page()
    {
        IRenderedComponent<OverviewPage> page = Open();
        TaskCompletionSource answer = new();
        _changes.Answer = answer.Task;
        try
        {
            _context.Store.Put("/b", "1");
            await AwaitUpdatesAsync();
            _context.Store.Put("/c", "1");
            Lose(2);
            Lose(3);
            _time.Step(TimeSpan.FromSeconds(5));
            page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".wal-line__lost").Count));
            page.WaitForAssertion(() => Assert.Equal(["The last known changes."], Texts(page, ".recent__state")));
            Assert.Equal(2, _changes.Reads);
        }
        finally
        {
            answer.SetResult();
        }

        page.WaitForAssertion(() => Assert.Equal(["/c", "/b", "/a"], Texts(page, ".recent__key")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void After_a_failed_read_the_rows_are_called_the_last_known_until_a_read_succeeds()
    {
        IRenderedComponent<OverviewPage> page = Open();
        _context.Changes.Failure = EtcdErrors.Timeout;
        _context.Store.Put("/b", "1");
        page.WaitForAssertion(() => Assert.Equal(["The last known changes."], Texts(page, ".recent__state")));

        _context.Changes.Failure = null;
        _time.Step(TimeSpan.FromSeconds(3));
        page.WaitForAssertion(() => Assert.Equal(["/b", "/a"], Texts(page, ".recent__key")));
        Assert.Equal([""], Texts(page, ".recent__state"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_changes_hold_still_under_the_keyboard_focus_and_say_so()
    {
        IRenderedComponent<OverviewPage> page = Open();
        RowFocus focus = page.FindComponent<RowFocus>().Instance;
        await page.InvokeAsync(() => focus.SetFocused(true));
        _context.Store.Put("/b", "1");
        await AwaitUpdatesAsync();
        _time.Step(TimeSpan.FromSeconds(2));
        page.WaitForAssertion(() => Assert.Equal(["Paused while the keyboard focus is in the list."], Texts(page, ".recent__state")));
        Assert.Equal(["/a"], Texts(page, ".recent__key"));

        await page.InvokeAsync(() => focus.SetFocused(false));
        page.WaitForAssertion(() => Assert.Equal(["/b", "/a"], Texts(page, ".recent__key")));
    }

    [Fact]
    public void A_deletion_differs_from_a_creation_by_more_than_its_colour()
    {
        _context.Store.Put("/created", "on");
        _context.Store.Put("/deleted", "on");
        _context.Store.Delete("/deleted");

        string[] rows = Texts(Open(), ".recent__what");
        Assert.Equal([true, false], rows[..2].Select(text => text.StartsWith("delete", StringComparison.Ordinal)));
    }

    [Fact]
    public void Each_member_has_a_line_for_its_WAL_and_a_silent_one_shows_no_figures()
    {
        const string Figures = "128 MiB in 2 segments, 16 MiB used in the newest sync p99 3.10 ms "
            + "Snapshot at entry 1100 6.1 MiB, taken in 41 ms, 1 min ago";
        _time.Step(TimeSpan.FromSeconds(7));
        Lose(2);
        Change(3, member => member with { Reachable = false, ObservedAt = DateTimeOffset.MinValue });
        IRenderedComponent<OverviewPage> page = Open();
        Assert.Equal(
            [$"infra0 {Figures}", "infra1 No answer, last seen 7 s ago", "infra2 No answer since this node started"], Texts(page, ".wal-line"));
    }

    [Theory]
    [InlineData(1, "1 key 6.1 MiB database")]
    [InlineData(2, "2 keys 6.1 MiB database")]
    public void The_head_of_the_page_has_the_keys_and_the_size_of_the_database(long keys, string text)
    {
        Change(1, member => member with { Store = member.Store with { KeyCount = keys } });
        Assert.Equal([text], Texts(Open(), ".page-head .overview__store"));
    }

    [Theory]
    [InlineData(999, 126, "sync p99 3.10 ms")]
    [InlineData(1000, 126, "syncing for 1.0 s")]
    [InlineData(0, 0, "no recent sync")]
    public void A_line_shows_no_old_sync_time(int runningMs, int recentSyncs, string text)
    {
        var running = TimeSpan.FromMilliseconds(runningMs);
        Change(1, member => member with { Storage = member.Storage with { RunningSync = running, RecentSyncCount = recentSyncs } });
        Assert.Equal(text, Texts(Open(), ".wal-line__sync")[0]);
    }

    [Theory]
    [InlineData(0, 2, null)]
    [InlineData(5, 6, "Show 1 more")]
    [InlineData(6, 7, "Show 1 more")]
    [InlineData(50, 7, "Show 34 more")]
    public void The_last_election_is_listed_however_many_events_follow_it(int laterEvents, int rows, string? more)
    {
        ElectionScript script = new ElectionScript().Founding().At(59_999).Transfer(60_000);
        IEnumerable<ClusterEvent> later = Enumerable.Range(1, laterEvents)
            .Select(i => Views.Happened(1000 + i, ClusterEventKind.Defragmented, "defragmented", Views.Start.AddHours(i)));
        _time.Step(TimeSpan.FromDays(3));
        ClusterView view = _context.Observer.Current
            .With(1, member => member with { Raft = member.Raft with { Role = "follower", LeaderId = 3 } })
            .With(3, member => member with { Raft = member.Raft with { Role = "leader", LeaderId = 3 } });
        _context.Observer.Publish(view, [.. script.Events, .. later]);
        IRenderedComponent<OverviewPage> page = Open();
        Assert.Equal(["infra0 handed leadership to infra2"], Texts(page, ".events__item--election .events__text"));
        Assert.Equal(rows, page.FindAll(".events__item").Count);
        Assert.Equal(more, Texts(page, ".events__more").SingleOrDefault());
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void The_start_of_a_single_node_is_not_called_an_election(int members, int elections)
    {
        _context.Observer.Publish(Views.Cluster(members), [.. new ElectionScript().Founding().Events]);
        Assert.Equal(elections, Open().FindAll(".events__item--election").Count);
    }

    [Fact]
    public void The_first_steps_are_on_top_only_while_the_store_is_empty()
    {
        Change(1, member => member with { Store = member.Store with { KeyCount = 0 } });
        IRenderedComponent<OverviewPage> page = Open();
        string[] Titles() => Texts(page, "#first-steps-title, #topology-title, #node-title");
        Assert.Equal(["First steps", "Cluster", "infra0"], Titles());

        Change(1, member => member with { Store = member.Store with { KeyCount = 1 } });
        page.WaitForAssertion(() => Assert.Equal(["Cluster", "First steps", "infra0"], Titles()));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static string[] Texts<T>(IRenderedComponent<T> page, string selector)
        where T : IComponent =>
        [.. page.FindAll(selector).Select(element => string.Join(' ', WordsOf(element)))];

    private static IEnumerable<string> WordsOf(AngleSharp.Dom.INode node) => node.HasChildNodes
        ? node.ChildNodes.SelectMany(WordsOf)
        : node.TextContent.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private IRenderedComponent<OverviewPage> Open() => _context.Open<OverviewPage>("/ui");

    private void Change(ulong id, Func<MemberView, MemberView> change) => _context.Observer.Publish(_context.Observer.Current.With(id, change));

    private void Lose(ulong id) => Change(id, member => member with { Reachable = false });

    /// <summary>Waits for two updates of the page, so that one has begun and ended after the call.</summary>
    private async Task AwaitUpdatesAsync()
    {
        ClusterFeed feed = _context.Services.GetRequiredService<ClusterFeed>();
        for (int i = 0; i < 2; i++)
        {
            TaskCompletionSource updated = new(TaskCreationOptions.RunContinuationsAsynchronously);
            Task Listen() => Task.FromResult(updated.TrySetResult());
            feed.Changed += Listen;
            _context.Observer.Publish(_context.Observer.Current);
            await updated.Task.WaitAsync(DashboardContext.Patience);
            feed.Changed -= Listen;
        }
    }

    /// <summary>Counts the reads, and lets them wait.</summary>
    private sealed class HeldChanges(IChangeLogService inner) : IChangeLogService
    {
        public int Reads { get; private set; }

        public Action? OnRead { get; set; }

        public Task Answer { get; set; } = Task.CompletedTask;

        public long CompactRevision => inner.CompactRevision;

        public async ValueTask<ChangeListPage> ListAsync(ChangesQuery query, CallContext context)
        {
            Reads++;
            OnRead?.Invoke();
            await Answer;
            return await inner.ListAsync(query, context);
        }

        public ValueTask<RevisionAtTime> RevisionAtAsync(DateTimeOffset time, CallContext context) => inner.RevisionAtAsync(time, context);

        public ChangeOrigin? OriginOf(long revision) => inner.OriginOf(revision);
    }
}
