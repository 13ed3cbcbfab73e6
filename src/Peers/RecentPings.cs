using WebEtcd.Shared.Observation;

namespace WebEtcd.Peers;

/// <summary>The round trips of the latest pings on one connection. Immutable.</summary>
internal sealed class RecentPings
{
    private readonly TimeSpan[] _roundTrips;

    private RecentPings(TimeSpan[] roundTrips) => _roundTrips = roundTrips;

    public static RecentPings None { get; } = new([]);

    public int Count => _roundTrips.Length;

    /// <summary>The distance of the peer. Load delays pings, but rarely all of them.</summary>
    public TimeSpan? Min => Count == 0 ? null : _roundTrips.Min();

    public TimeSpan? Median => Count == 0 ? null : _roundTrips.Order().ElementAt((Count - 1) / 2);

    public RecentPings With(TimeSpan roundTrip) => new([.. _roundTrips.TakeLast(LinkView.PingWindow - 1), roundTrip]);
}
