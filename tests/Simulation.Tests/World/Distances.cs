using WebEtcd.Peers;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>
/// The round trips between hosts. They add to the random delays of messages and calls, and pings measure them. All are zero unless a test sets
/// them, and none takes a random number.
/// </summary>
internal sealed class Distances
{
    /// <summary>What a ping takes between hosts without a distance.</summary>
    private const long NearUs = 400;

    public Func<ulong, ulong, long> RoundTripUs { get; set; } = static (_, _) => 0;

    /// <summary>Called for each ping from one host to another; returns how long it waits behind other data.</summary>
    public Func<ulong, ulong, long> QueueUs { get; set; } = static (_, _) => 0;

    /// <summary>How long the appends from one host to another wait on a low-bandwidth link. Other messages bypass them.</summary>
    public Func<ulong, ulong, long> BacklogUs { get; set; } = static (_, _) => 0;

    /// <summary>Whether the entries that a host sends fill its connections.</summary>
    public Func<ulong, bool> IsLoaded { get; set; } = static _ => false;

    /// <summary>Returns the pings that a member reports. A planted bug changes them.</summary>
    public Func<RecentPings, RecentPings> Report { get; set; } = static pings => pings;

    public long OneWayUs(ulong from, ulong to) => RoundTripUs(from, to) / 2;

    public TimeSpan Ping(ulong from, ulong to) => TimeSpan.FromMicroseconds(NearUs + RoundTripUs(from, to) + QueueUs(from, to));
}
