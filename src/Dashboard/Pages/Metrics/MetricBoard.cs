using System.Globalization;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Metrics;

/// <summary>The charts of the Metrics page for the chosen members and time range.</summary>
/// <param name="End">Time of the last point.</param>
/// <param name="Charts">One chart for each metric, in the order of <see cref="Metric.All"/>.</param>
public sealed record MetricBoard(DateTimeOffset End, MetricSpan Span, IReadOnlyList<MetricChart> Charts)
{
    public const int MinutesOfDay = 24 * 60;

    /// <summary>Time after which a step that has begun has samples.</summary>
    private static readonly TimeSpan FirstSampleDelay = TimeSpan.FromSeconds(30);

    /// <summary>Delay until the samples of a step are on disk.</summary>
    public static readonly TimeSpan WriteDelay = TimeSpan.FromSeconds(20);

    /// <summary>Events in the time range, newest first.</summary>
    public IReadOnlyList<MetricMark> Marks { get; init; } = [];

    /// <summary>The range ends in the past, so the board never changes.</summary>
    public bool IsPast { get; init; }

    /// <summary>The end of the data: the step of the last point may not be over.</summary>
    public DateTimeOffset Until { get; init; } = End;

    /// <summary>Time of the first point.</summary>
    public DateTimeOffset Start => TimeOf(0);

    /// <summary>Whether times are shown with their date.</summary>
    public bool HasDates => IsPast || Span.Minutes >= MinutesOfDay;

    public DateTimeOffset TimeOf(int point) => End - TimeSpan.FromSeconds((double)Span.StepSeconds * (Span.Points - 1 - point)) is var time && time < Until ? time : Until;

    /// <summary>The horizontal position in a chart, from 0 to 100.</summary>
    public string PlaceOf(DateTimeOffset moment) =>
        (Span.Points == 1 ? 100 : Math.Clamp((moment - Start) / (End - Start) * 100, 0, 100)).ToString("0.##", CultureInfo.InvariantCulture);

    /// <summary>Formats a time as exactly as the distance of the points.</summary>
    public string NameOf(DateTimeOffset moment) => moment.ToString((HasDates ? "yyyy-MM-dd " : "") + (Span.StepSeconds < 60 ? "HH:mm:ss" : "HH:mm"), CultureInfo.InvariantCulture);

    /// <summary>Makes the board from the samples in memory.</summary>
    internal static MetricBoard Of(ClusterView view, ClusterHistory history, MetricsAddress address, DateTimeOffset now)
    {
        // The last point can be a step old, and a late sample needs the one before it.
        DateTimeOffset? pastEnd = address.Range.End(now);
        int sampleCount = (address.Span.Minutes * 60) + address.Span.StepSeconds + 1 + (int)(now - (pastEnd ?? now)).TotalSeconds;
        MemberView[] members = ChosenMembers(view, address);
        IReadOnlyList<MemberSample>[] samples = [.. members.Select(member => history.Of(member.MemberId, sampleCount))];
        DateTimeOffset end = address.Span.End(pastEnd ?? now);
        return new MetricBoard(end, address.Span, ChartsOf(view, members, address, metric =>
            [.. samples.Select(memberSamples => MetricSampler.Points(memberSamples, metric, end, address.Span))])) { IsPast = pastEnd is not null };
    }

    /// <summary>Makes the board from the samples on disk.</summary>
    internal static async Task<MetricBoard> ReadAsync(ClusterView view, IClusterArchive archive, MetricsAddress address, DateTimeOffset now)
    {
        DateTimeOffset? pastEnd = address.Range.End(now);
        DateTimeOffset until = pastEnd ?? now - WriteDelay;
        var length = TimeSpan.FromMinutes(address.Span.Minutes);
        var step = TimeSpan.FromSeconds(address.Span.StepSeconds);
        KeptSamples stored = await archive.ReadSamplesAsync(until - length - step, until, step);
        MetricSpan span = address.Span.InSteps(stored.Step);
        DateTimeOffset end = span.End(until);
        if (until - end >= FirstSampleDelay)
        {
            // In a range of a month, a step is hours long: adds a point for the step that has begun.
            end += TimeSpan.FromSeconds(span.StepSeconds);
        }

        MemberView[] members = ChosenMembers(view, address);

        // Totals include members that were removed since.
        IReadOnlyList<KeptSample>[] samples = address.IsTogether ? [.. stored.Members.Values] : [.. members.Select(member => stored.Members.GetValueOrDefault(member.MemberId) ?? [])];
        MetricsAddress chosenAddress = address with { Span = span };
        return new MetricBoard(end, span, ChartsOf(
            view,
            members,
            chosenAddress,
            metric => [.. samples.Select(memberSamples => MetricSampler.Points([.. memberSamples.Select(sample => sample.Typical)], metric, end, span, isWhole: true))],
            metric => metric.OverTime is MetricFold.Average or MetricFold.Last
                ? [.. samples.Select(memberSamples => MetricSampler.Points([.. memberSamples.Select(sample => sample.Worst)], metric, end, span, isWhole: true))]
                : null)) { IsPast = pastEnd is not null, Until = until };
    }

    private static MemberView[] ChosenMembers(ClusterView view, MetricsAddress address) => [.. view.Members.Where(member => address.Member == 0 || member.MemberId == address.Member)];

    private static IReadOnlyList<MetricChart> ChartsOf(
        ClusterView view, MemberView[] members, MetricsAddress address, Func<Metric, double[][]> pointsOf, Func<Metric, double[][]?>? peaksOf = null)
    {
        return [.. Metric.All.Select(metric => new MetricChart(metric, [.. SeriesOf(metric)]))];

        IEnumerable<MetricSeries> SeriesOf(Metric metric)
        {
            double[][] points = pointsOf(metric);
            double[][]? peaks = peaksOf?.Invoke(metric);
            return address.IsTogether
                ? [new MetricSeries(metric.OverMembers == MetricFold.Sum ? "total" : "maximum", null, MetricSampler.Together(points, metric, address.Span))
                {
                    Peaks = peaks is null ? null : MetricSampler.Together(peaks, metric, address.Span),
                }]
                : members.Select((member, i) => new MetricSeries(MemberNames.Of(member), MemberColors.Of(view, member.MemberId), points[i])
                {
                    Label = MemberNames.LabelOf(view, member.MemberId),
                    Peaks = peaks?[i],
                });
        }
    }
}

/// <summary>The last boards from memory. Pages with the same time and members share them, because their points are at the same times. Thread-safe.</summary>
internal sealed class MetricBoardCache
{
    private const int MaxBoards = 16;

    private readonly Lock _lock = new();
    private readonly Queue<((MetricsAddress Address, DateTimeOffset End) Key, Lazy<MetricBoard> Board)> _boards = new();

    public MetricBoard GetOrCreate(MetricsAddress address, DateTimeOffset end, Func<MetricBoard> create)
    {
        (MetricsAddress Address, DateTimeOffset End) key = (address.WithoutView(), end);
        Lazy<MetricBoard>? board;
        lock (_lock)
        {
            board = _boards.FirstOrDefault(known => known.Key == key).Board;
            if (board is null)
            {
                board = new Lazy<MetricBoard>(create);
                _boards.Enqueue((key, board));
                if (_boards.Count > MaxBoards)
                {
                    _boards.Dequeue();
                }
            }
        }

        return board.Value;
    }
}

/// <summary>Reads the numbers of the Metrics page: short ranges up to now from memory, all others from disk.</summary>
/// <param name="archive">The history on disk; null if this node keeps none.</param>
internal sealed class MetricSource(ClusterHistory history, IClusterArchive? archive, MetricBoardCache boards)
{
    private static readonly TimeSpan MaxRefreshInterval = TimeSpan.FromMinutes(1);

    /// <summary>Time that the samples in memory surely cover.</summary>
    private static readonly TimeSpan MemoryLength = TimeSpan.FromSeconds(ClusterHistory.SamplesKept - 30);

    /// <summary>Available lengths of the range, in minutes.</summary>
    public IEnumerable<int> Lengths => MetricSpan.All.Where(span => span.IsInMemory || archive is not null).Select(span => span.Minutes);

    public bool HasArchive => archive is not null;

    /// <param name="events">The last events, from memory.</param>
    public async Task<MetricBoard> ReadAsync(ClusterView view, IReadOnlyList<ClusterEvent> events, MetricsAddress address, DateTimeOffset now)
    {
        if (archive is null || IsInMemory(address, now))
        {
            MetricsAddress live = address.Span.IsInMemory ? address : address with { Span = MetricSpan.Usual, Until = "" };
            MetricBoard shared = boards.GetOrCreate(live, live.Span.End(live.Range.End(now) ?? now), () => MetricBoard.Of(view, history, live, now));
            return WithMarks(shared, events, view);
        }

        MetricBoard board = await MetricBoard.ReadAsync(view, archive, address, now);
        return WithMarks(board, events.Concat(await archive.ReadEventsAsync(board.Start, board.Until, MetricMark.IsMarked)), view);
    }

    /// <summary>Whether the board is out of date, because there are new points.</summary>
    public bool IsOld(MetricBoard board, MetricsAddress address, DateTimeOffset now) =>
        board.IsPast ? false
        : archive is null || IsLive(address, now) ? board.Span.End(now) != board.End
        : (now - board.Until - MetricBoard.WriteDelay).Duration()
            >= (board.Span.StepSeconds < MaxRefreshInterval.TotalSeconds ? TimeSpan.FromSeconds(board.Span.StepSeconds) : MaxRefreshInterval);

    // A part of the last minutes has more details in memory than on disk.
    private static bool IsInMemory(MetricsAddress address, DateTimeOffset now) =>
        IsLive(address, now) || (address.Range.End(now) is { } end && now - end + TimeSpan.FromMinutes(address.Span.Minutes) <= MemoryLength);

    private static bool IsLive(MetricsAddress address, DateTimeOffset now) => address.Span.IsInMemory && address.Range.End(now) is null;

    private static MetricBoard WithMarks(MetricBoard board, IEnumerable<ClusterEvent> events, ClusterView view) =>
        board with { Marks = MetricMark.Of(events, board.Start, board.End, id => MemberNames.Of(view, id)) };
}
