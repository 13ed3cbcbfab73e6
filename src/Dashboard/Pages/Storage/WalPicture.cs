using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Storage;

/// <summary>The WALs of all members at one time.</summary>
public sealed record WalPicture(ClusterView View, DateTimeOffset Now, IReadOnlyList<WalLane> Lanes, EntryAxis Axis)
{
    /// <summary>How long a new snapshot and a released segment stay marked. Both take only milliseconds.</summary>
    public static readonly TimeSpan MarkTime = TimeSpan.FromSeconds(5);

    /// <param name="previous">The picture that the page shows, from which the axis and the released segments follow; null for none.</param>
    public static WalPicture Of(ClusterView view, DateTimeOffset now, WalPicture? previous = null)
    {
        view = LogAlignment.Of(view);
        MemberView? leader = ClusterSummary.Of(view).Leader;
        WalLane[] lanes = [.. view.Members.Select(member => WalLane.Of(view, leader, member, now, previous?.LaneOf(member)))];

        // A member that was lost long ago would squeeze the others into a corner.
        WalLane[] current = [.. lanes.Where(lane => lane.Member is { Reachable: true, NeverSeen: false })];
        ulong low = current.Select(lane => Math.Min(lane.SnapshotIndex, lane.Member.Raft.AppliedIndex)).DefaultIfEmpty().Min();
        ulong high = current.Select(lane => lane.Member.Raft.LastIndex).DefaultIfEmpty().Max();

        // Just after a snapshot few entries follow it, but the next ones will need the same room.
        bool mayZoomIn = !current.Any(lane => lane.HasNewSnapshot);
        return new WalPicture(view, now, lanes, EntryAxis.Around(low, Math.Max(low, high), previous?.Axis, mayZoomIn));
    }

    private WalLane? LaneOf(MemberView member) => Lanes.FirstOrDefault(lane => lane.Member.MemberId == member.MemberId);
}

/// <summary>An axis of entry indexes with round ticks. It stands still while the entries fit, so that the lanes are seen to grow.</summary>
/// <param name="Step">The entries between two ticks.</param>
public sealed record EntryAxis(ulong Low, ulong Step)
{
    public const int Steps = 5;

    private const ulong MinStep = 5;

    /// <summary>An axis is too coarse if a new one would have steps that are this many times smaller.</summary>
    private const ulong ZoomFactor = 10;

    public ulong High => Low + (Steps * Step);

    /// <summary>The ticks that get a label. Long numbers beside the two ends would overlap these.</summary>
    public IReadOnlyList<int> LabeledTicks => High < 1_000_000 ? [0, 1, 2, 3, 4, Steps] : [0, 2, 3, Steps];

    /// <summary>An axis that has both indexes, and room after them.</summary>
    public static EntryAxis Around(ulong low, ulong high, EntryAxis? previous, bool mayZoomIn)
    {
        // The indexes take at most two steps, and up to one and a half lie before them.
        ulong step = RoundUp(Math.Max(MinStep, (high - low + 1) / 2));
        if (previous is not null && previous.Low <= low && high <= previous.High && !(mayZoomIn && previous.Step / ZoomFactor >= step))
        {
            return previous;
        }

        step = mayZoomIn ? step : Math.Max(step, previous?.Step ?? 0);
        return new EntryAxis((low - Math.Min(low, step / 2)) / step * step, step);
    }

    /// <summary>The position of an index, from 0 to 1.</summary>
    public double Place(ulong index) => Math.Clamp(((double)index - Low) / (High - Low), 0, 1);

    /// <summary>The next number that is 1, 2 or 5 times a power of ten.</summary>
    private static ulong RoundUp(ulong value)
    {
        ulong power = 1;
        while (value / 10 >= power)
        {
            power *= 10;
        }

        return power * (value <= power ? 1UL : value <= 2 * power ? 2UL : value <= 5 * power ? 5UL : 10UL);
    }
}
