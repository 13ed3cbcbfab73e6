namespace WebEtcd.Shared.Protos.Watchers;

/// <summary>Only the census of a stream changes its counts. After that, reports share them, so each change makes a copy.</summary>
public sealed partial class WatcherCounts
{
    public WatcherCounts Plus(WatcherCounts other) => new()
    {
        Total = Total + other.Total,
        Behind = Behind + other.Behind,
        NotReading = NotReading + other.NotReading,
        Sent = Sent + other.Sent,
        Pending = Pending + other.Pending,
        StartedLater = StartedLater + other.StartedLater,
        Unaffected = Unaffected + other.Unaffected,
    };
}
