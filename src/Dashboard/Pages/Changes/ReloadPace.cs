namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>How long a live list waits between two reads. A single change appears at once, and a large store or a flood of changes costs little.</summary>
internal static class ReloadPace
{
    private const int PausePerWork = 10;

    // More new rows than this in one read are too many to follow, and rendering them takes time.
    private const int MaxCalmRows = 10;

    private static readonly TimeSpan PauseInFlood = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    /// <param name="duration">How long the last read took.</param>
    /// <param name="newRows">The rows that it added.</param>
    /// <param name="hasSpareTime">Whether clients leave CPU time for pages. Many rows are then no reason to wait.</param>
    public static TimeSpan PauseAfter(TimeSpan duration, int newRows, bool hasFailed, bool hasSpareTime) => hasFailed
        ? MaxPause
        : TimeSpan.FromTicks(Math.Clamp(
            duration.Ticks * PausePerWork, newRows > MaxCalmRows && !hasSpareTime ? PauseInFlood.Ticks : 0, MaxPause.Ticks));
}
