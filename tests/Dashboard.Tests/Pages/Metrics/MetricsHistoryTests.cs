using System.Net;
using System.Text;
using Bunit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Metrics;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Metrics;

/// <summary>Time ranges that are read from disk.</summary>
public sealed class MetricsHistoryTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);

    public MetricsHistoryTests() => _context.Services.AddSingleton<TimeProvider>(new FakeTimeProvider(Views.Start));

    [Fact]
    public void A_day_comes_from_the_disk_with_its_peak()
    {
        _context.Archive.Puts = at => at > Views.Start.AddHours(-12) ? (10, at == Views.Start.AddHours(-2) ? 900 : 12) : null;
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?span=1d");
        Assert.Contains("Last 1 d", page.Find(".period__open").TextContent, StringComparison.Ordinal);
        Assert.Equal(["infra0 10/s", "infra1 –", "infra2 –"], page.Find(".chart").QuerySelectorAll("li").Select(item => item.TextContent.Trim()));
        Assert.Contains("infra0 now 10/s, at most 900/s", page.Find(".chart svg[role=img]").GetAttribute("aria-label"), StringComparison.Ordinal);
        Assert.Contains("10/s (at most 900/s)", page.Find(".chart").GetAttribute("data-chart"), StringComparison.Ordinal);
        Assert.NotEmpty(page.Find(".chart__peak").GetAttribute("d")!);
    }

    [Fact]
    public void A_range_in_the_past_has_dates_and_links_to_its_neighbours()
    {
        _context.Archive.Puts = _ => (3, 3);
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?span=5m&until=2026-03-01T10:00");
        Assert.Contains("09:55 – 10:00", page.Find(".period__open").TextContent, StringComparison.Ordinal);
        string[] links = [.. page.FindAll(".period > a").Select(link => link.GetAttribute("href")!)];
        Assert.Equal(["ui/metrics?until=2026-03-01T09%3A55%3A00", "ui/metrics?until=2026-03-01T10%3A05%3A00", "ui/metrics"], links);
        page.Find("input[name=until]").Change("2h");
        page.Find(".period__end").Submit();
        Assert.EndsWith("/ui/metrics?until=2h", _context.Services.GetRequiredService<Microsoft.AspNetCore.Components.NavigationManager>().Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void A_part_of_the_last_minutes_comes_from_memory()
    {
        _context.SampleASecond();
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?span=2m&until=2026-03-01T11:59:59");
        Assert.EndsWith("|", page.Find(".chart").GetAttribute("data-chart"), StringComparison.Ordinal);
        page = _context.Open<MetricsPage>("/ui/metrics?span=3m");
        Assert.EndsWith("46/s", page.Find(".chart").GetAttribute("data-chart"), StringComparison.Ordinal);
    }

    [Fact]
    public void Elections_restarts_and_alarms_are_marked_once()
    {
        ClusterEvent Event(ulong member, long sequence, int minute, ClusterEventKind kind, ulong other = 0) => new(sequence, member, Views.Start.AddMinutes(minute), 7, kind, other, $"{kind} {member}");
        ClusterEvent restart = Event(2, 1, -50, ClusterEventKind.NodeStarted);
        _context.Archive.Events.AddRange([restart, Event(1, 4, -40, ClusterEventKind.LeaderElected, 3), Event(3, 4, -40, ClusterEventKind.LeaderElected, 3), Event(1, 5, -39, ClusterEventKind.SegmentCut)]);

        // A follower that has restarted finds the leader of an old term.
        _context.Archive.Events.Add(Event(2, 2, -49, ClusterEventKind.LeaderElected, 1) with { Term = 6 });
        _context.Observer.Publish(_context.Observer.Current, restart, Event(1, 9, -1, ClusterEventKind.AlarmRaised));
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?span=1h");
        Assert.Equal(["AlarmRaised 1", "infra2 leads in term 7", "NodeStarted 2"], page.FindAll(".marks__list a").Select(mark => mark.TextContent));
        Assert.Equal(["1 election", "1 start or stop", "1 alarm"], page.FindAll(".marks__kind").Select(kind => kind.TextContent));
        Assert.Equal(3, page.Find(".chart").QuerySelectorAll(".chart__mark").Length);
        page = _context.Open<MetricsPage>("/ui/metrics");
        Assert.Equal("AlarmRaised 1", Assert.Single(page.FindAll(".marks__list a")).TextContent);
    }

    [Fact]
    public async Task Without_a_history_there_are_the_last_minutes_only()
    {
        await using DashboardContext context = new(keepsHistory: false);
        IRenderedComponent<MetricsPage> page = context.Open<MetricsPage>("/ui/metrics?span=7d");
        Assert.Equal(["1 min", "5 min", "15 min"], page.FindAll(".period__length").Select(link => link.TextContent));
        Assert.Contains("--history-size=0", page.Find(".notice").TextContent, StringComparison.Ordinal);
        Assert.NotEmpty(page.FindAll(".chart"));
    }

    [Fact]
    public void An_invalid_time_has_an_error_message()
    {
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?until=soon");
        Assert.Contains("“soon” is not a valid time", page.Find(".notice").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Charts_continue_after_a_restart()
    {
        _context.Archive.Puts = at => (at.Second, at.Second);
        ClusterHistory history = _context.Services.GetRequiredService<ClusterHistory>();
        history.Sample();
        await history.ResumeAsync();
        IReadOnlyList<MemberSample> samples = history.Of(1, int.MaxValue);
        Assert.Equal(ClusterHistory.SamplesKept, samples.Count);
        Assert.Equal(96_000_000, samples[^1].ResidentBytes);
        Assert.Equal([50, 0, 0], new[] { samples[^11], samples[^10], samples[^2] }.Select(sample => sample.PutsPerSecond));
        Assert.Single(history.Of(2, int.MaxValue));
    }

    [Fact]
    public async Task The_file_holds_the_numbers_for_spreadsheets()
    {
        await using PageHost host = await PageHost.StartAsync();
        host.Callers.IsAuthenticationEnabled = false;
        host.Observer.Publish(host.Observer.Current.With(1, member => member with { Name = "=1+1, \"x\"" }));
        host.Archive.Puts = at => at.Minute == 10 ? (1234.5, 2000) : null;
        using HttpResponseMessage answer = await host.Client.GetAsync(new Uri("/ui/metrics.csv?span=1h&until=2026-03-01T10:30:00Z", UriKind.Relative), Xunit.TestContext.Current.CancellationToken);
        Assert.Equal("text/csv", answer.Content.Headers.ContentType?.MediaType);
        Assert.Equal("webetcd-metrics-20260301-103000.csv", answer.Content.Headers.ContentDisposition?.FileName?.Trim('"'));
        string[] rows = Encoding.UTF8.GetString(await answer.Content.ReadAsByteArrayAsync(Xunit.TestContext.Current.CancellationToken)).Split("\r\n");
        Assert.StartsWith("\uFEFFTime (UTC),Member,Puts (per second),Puts (per second) at most,", rows[0], StringComparison.Ordinal);
        Assert.StartsWith("2026-03-01 10:10:00,\"'=1+1, \"\"x\"\"\",1234.5,2000,", rows[1], StringComparison.Ordinal);
        Assert.Equal(5, rows.Length);
        using HttpResponseMessage refused = await host.Client.GetAsync(new Uri("/ui/metrics.csv?until=soon", UriKind.Relative), Xunit.TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        host.Callers.IsAuthenticationEnabled = true;
        using HttpResponseMessage stranger = await host.Client.GetAsync(new Uri("/ui/metrics.csv", UriKind.Relative), Xunit.TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.Redirect, stranger.StatusCode);
    }

    [Fact]
    public async Task The_file_keeps_the_names_order_and_meaning_of_its_released_columns()
    {
        await using PageHost host = await PageHost.StartAsync();
        host.Callers.IsAuthenticationEnabled = false;
        host.Archive.Puts = at => at.Minute == 10 ? (100, 200) : null;
        host.Archive.Others = new MemberSample
        {
            RangesPerSecond = 2,
            TxnsPerSecond = 3,
            WriteTxnsPerSecond = 2,
            ReadTxnsPerSecond = 1,
            WatchEventsPerSecond = 4,
            Watchers = 5,
            Connections = 6,
            PutP50Ms = 7,
            RangeP50Ms = 8,
            TxnP50Ms = 9,
            PutP99Ms = 10,
            RangeP99Ms = 11,
            TxnP99Ms = 12,
            SyncP50Ms = 13,
            SyncP99Ms = 14,
            ApplyP99Ms = 15,
            ProposalsPending = 16,
            SizeBytes = 17,
            SizeInUseBytes = 18,
            Leases = 19,
            CpuPercent = 20,
            ResidentBytes = 21,
            LogBytes = 22,
            WalBytesPerSecond = 23,
            EntriesSinceSnapshot = double.NaN,
            SnapshotMs = 24,
        };
        Uri file = new("/ui/metrics.csv?span=1h&until=2026-03-01T10:30:00Z", UriKind.Relative);
        string[] rows = (await host.Client.GetStringAsync(file, Xunit.TestContext.Current.CancellationToken)).TrimStart('\uFEFF').Split("\r\n");
        const string ReleasedColumns = "Time (UTC),Member,Puts (per second),Puts (per second) at most,Ranges (per second),Ranges (per second) at most,"
            + "Transactions (per second),Transactions (per second) at most,Watch events (per second),Watch events (per second) at most,"
            + "Watchers,Watchers at most,Connections,Connections at most,\"Put, p50 (ms)\",\"Range, p50 (ms)\",\"Transaction, p50 (ms)\","
            + "\"Put, p99 (ms)\",\"Range, p99 (ms)\",\"Transaction, p99 (ms)\",\"Disk sync, p50 (ms)\",\"Disk sync, p99 (ms)\",\"Apply, p99 (ms)\","
            + "Proposals pending,Proposals failed,Leader changes,Database on disk (bytes),Database on disk (bytes) at most,"
            + "Database in use (bytes),Database in use (bytes) at most,Leases,Leases at most,\"CPU, one core (%)\",\"CPU, one core (%) at most\","
            + "Memory (bytes),Memory (bytes) at most,Log on disk (bytes),Log on disk (bytes) at most";
        const string WalColumns = ",WAL written (bytes per second),WAL written (bytes per second) at most,"
            + "Entries since the snapshot,Entries since the snapshot at most,Snapshot (ms)";
        Assert.Equal(ReleasedColumns + ",Writes (per second),Writes (per second) at most" + WalColumns, rows[0]);
        Assert.Equal("2026-03-01 10:10:00,infra0,100,200,2,2,3,3,4,4,5,5,6,6,7,8,9,10,11,12,13,14,15,16,0,0,17,17,18,18,19,19,20,20,21,21,22,22,103,203,23,23,,,24", rows[1]);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
