using WebEtcd.Shared.Observation;

namespace WebEtcd.Peers;

/// <summary>The round trips of the latest pings on one connection. Immutable.</summary>
internal sealed class RecentPings
{
    private readonly TimeSpan[] _all;

    /// <summary>The latest pings that count for the distance.</summary>
    private readonly TimeSpan[] _distanceSamples;

    private RecentPings(TimeSpan[] all, TimeSpan[] distanceSamples) => (_all, _distanceSamples) = (all, distanceSamples);

    public static RecentPings None { get; } = new([], []);

    public int Count => _all.Length;

    /// <summary>The distance of the peer.</summary>
    public TimeSpan? Min => Count == 0 ? null : _distanceSamples.Min();

    public TimeSpan? Median => Count == 0 ? null : _all.Order().ElementAt((Count - 1) / 2);

    /// <param name="wasLoaded">
    /// Whether entries filled the connection meanwhile. They can keep the queue of a router full for hours, so such a ping may lower the
    /// distance, but never raises it.
    /// </param>
    public RecentPings With(TimeSpan roundTrip, bool wasLoaded = false) =>
        new(Append(_all, roundTrip), wasLoaded && roundTrip > Min ? _distanceSamples : Append(_distanceSamples, roundTrip));

    private static TimeSpan[] Append(TimeSpan[] window, TimeSpan roundTrip) => [.. window.TakeLast(LinkView.PingWindow - 1), roundTrip];
}
