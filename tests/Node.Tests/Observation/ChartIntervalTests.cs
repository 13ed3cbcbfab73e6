using WebEtcd.Dashboard.Pages.Metrics;
using WebEtcd.Node.Observation.History;
using WebEtcd.Node.Tests.Observation.Fakes;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Node.Tests.Observation;

/// <summary>Charts of members that restart, fall silent or report late, and of old archives. Each chart has six points of ten seconds.</summary>
public sealed class ChartIntervalTests
{
    private const double Gap = double.NaN;

    private static readonly string[] NewFigures = ["wal-written", "since-snapshot", "snapshots"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restart_of_a_follower_is_no_election_and_loses_no_failure(bool isFromArchive)
    {
        IReadOnlyList<ClusterEvent> events = new ElectionScript(Views.Start.AddSeconds(26)).Follows(1, 2, 2).Events;
        MetricBoard board = await ChartAsync(isFromArchive, second => second < 25
            ? Member(second, failed: second < 22 ? 90 : 95, leaderChanges: 3)
            : Member(second - 25, failed: second < 28 ? 0 : 2, leaderChanges: second < 26 ? 0 : 1) with { ProcessId = 2 },
            second => second < 26 ? [] : events);
        Assert.Equal([0, 0, 0, 0, 0, 0], board.Points("leader-changes"));
        Assert.Equal([0, 0, 7, 0, 0, 0], board.Points("failed"));
        Assert.Equal([8, 8, 8, 8, 8, 8], board.Points("puts"));
        Assert.Empty(MetricMark.Of(events, board.Start, board.End, id => $"n{id}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Elections_count_once_and_not_when_they_become_known_late(bool isFromArchive)
    {
        IReadOnlyList<ClusterEvent> two = new ElectionScript(Views.Start.AddSeconds(14)).Leads(2, 3).Follows(1, 2, 3).Leads(3, 4).Events;
        IReadOnlyList<ClusterEvent> late = new ElectionScript(Views.Start.AddSeconds(20)).Leads(2, 5).Events;
        MetricBoard board = await ChartAsync(isFromArchive, second => Member(second), second => second < 15 ? [] : second < 45 ? two : [.. two, .. late]);
        Assert.Equal([0, 2, 0, 0, 0, 0], board.Points("leader-changes"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Work_during_a_silence_is_not_shown_after_it(bool isFromArchive)
    {
        MetricBoard board = await ChartAsync(isFromArchive, second => second switch
        {
            <= 20 => Member(second),
            <= 40 => Member(20) with { Reachable = false },
            _ => Member(second, failed: 500, extraPuts: 9000),
        });
        Assert.Equal([8, 8, Gap, Gap, 8, 8], board.Points("puts"));
        Assert.Equal([0, 0, Gap, Gap, 0, 0], board.Points("failed"));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 10)]
    [InlineData(true, 10)]
    public async Task A_report_that_is_sampled_twice_counts_once(bool isFromArchive, int stepSeconds)
    {
        // The reports of the seconds 4, 14 and so on are late. A burst comes in the second 34.
        MetricBoard board = await ChartAsync(
            isFromArchive, second => Member(second % 10 == 4 ? second - 1 : second, extraPuts: second > 34 ? 100 : 0), stepSeconds: stepSeconds);
        Assert.Equal((60 * 8) + 100, board.Points("puts").Sum() * stepSeconds, 0.001);
    }

    /// <summary>The file has a minute of samples of the release 8af378b1.</summary>
    [Fact]
    public async Task An_archive_of_an_earlier_release_has_gaps_for_new_figures()
    {
        using Stream resource = typeof(ChartIntervalTests).Assembly.GetManifestResourceStream("released.samples")!;
        byte[] stored = new byte[resource.Length];
        resource.ReadExactly(stored);
        using ChartedCluster charts = new(DateTimeOffset.FromUnixTimeSeconds(1_798_697_821), stored);
        charts.Current = charts.Current with { Members = [Views.Member(0xf8b3e0d9963cf6f9, 1, Views.Start)] };
        MetricBoard board = await charts.ReadAsync(isFromArchive: true);
        Assert.All(board.Points("memory"), point => Assert.True(point > 0));
        Assert.Contains(board.Points("sync-p50"), point => point > 0);
        Assert.Equal([0, 0, 0, 0, 0, 0], board.Points("leader-changes"));
        Assert.All(NewFigures, id => Assert.All(board.Points(id), point => Assert.Equal(Gap, point)));
    }

    [Fact]
    public void Counters_in_an_earlier_archive_become_the_numbers_of_each_period()
    {
        (int Second, int Failed, int LeaderChanges)[] stored = [(10, 4, 0), (20, 9, 1), (30, 9, 3), (90, 50, 7), (100, 0, 1)];
        EarlierCounters counters = new();
        Assert.Equal([(0, 0), (5, 0), (0, 2), (0, 0), (0, 0)], stored.Select(item =>
        {
            double[] numbers = [.. SampleFields.Defaults];
            (numbers[SampleFields.ProposalsFailed], numbers[SampleFields.LeaderChanges]) = (item.Failed, item.LeaderChanges);
            counters.Complete(new SampleRecord(item.Second * 1000, [new SampleRow(1, numbers, numbers)]), SampleHistory.Step);
            return ((int)numbers[SampleFields.NewFailures], (int)numbers[SampleFields.Elections]);
        }).ToArray());
    }

    [Fact]
    public async Task Points_from_the_archive_cover_whole_records()
    {
        MetricBoard board = await ChartAsync(isFromArchive: true, second => Member(second), stepSeconds: 15);
        Assert.Equal(20, board.Span.StepSeconds);
    }

    [Fact]
    public void Counts_of_any_size_survive_the_wrap_of_their_totals()
    {
        long[] sums = new long[LatencyBuckets.Count];
        LatencyCounts.Between([5, int.MaxValue, 0, 7], [5, int.MinValue + 9, 0, 3_000_007, 128, 0]).AddTo(sums);
        Assert.Equal([0, 10, 0, 3_000_000, 128, 0], sums[..6]);
    }

    /// <summary>A member that gets eight puts a second.</summary>
    private static MemberView Member(int uptimeSeconds, int failed = 0, int leaderChanges = 1, int extraPuts = 0) => Views.Member(1, 1, Views.Start) with
    {
        ProcessId = 1,
        Raft = new RaftView { ProposalsFailed = failed, LeaderChanges = leaderChanges },
        Traffic = new TrafficView { Totals = new TotalsView { Uptime = TimeSpan.FromSeconds(uptimeSeconds), Puts = [(8 * uptimeSeconds) + extraPuts] } },
    };

    private static async Task<MetricBoard> ChartAsync(
        bool isFromArchive, Func<int, MemberView> memberAt, Func<int, IReadOnlyList<ClusterEvent>>? eventsAt = null, int stepSeconds = 10)
    {
        using ChartedCluster charts = new(Views.Start);
        for (int second = 0; second <= 60; second++)
        {
            charts.Sample(new ClusterView(1, 1, [memberAt(second)], eventsAt?.Invoke(second) ?? [], []));
        }

        return await charts.ReadAsync(isFromArchive, stepSeconds);
    }
}
