using System.Globalization;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>The comments give the meaning of <see cref="Fault.Size"/>.</summary>
internal enum FaultKind
{
    /// <summary>An orderly stop, with the handover of a leader.</summary>
    Stop,

    /// <summary>The process ends, and its host refuses connections.</summary>
    Kill,
    PowerLoss,
    Pause,
    Cut,

    /// <summary>The bytes a second that the link of the host carries in each direction.</summary>
    Thin,

    /// <summary>The percentage of segments that stall their connection.</summary>
    Lossy,

    /// <summary>The milliseconds that are added to each round trip.</summary>
    Far,

    /// <summary>The milliseconds of a sync.</summary>
    SlowDisk,

    /// <summary>The size of the puts, in percent of the usual one. It concerns no host.</summary>
    Burst,

    /// <summary>The number of large puts that a further client keeps in flight at the host.</summary>
    Import,
}

/// <param name="From">In seconds, as is <paramref name="Until"/>.</param>
internal sealed record Fault(FaultKind Kind, ulong Host, int From, int Until, long Size = 0)
{
    public const int ForEver = int.MaxValue;

    public bool IsOutage => Kind <= FaultKind.Cut;

    public bool IsLasting => Until == ForEver;

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Kind}{(Size == 0 ? "" : $"({Size})")} n{Host} {From}-{(IsLasting ? "end" : Until)}");
}

/// <param name="BytesPerSecond">In each direction, shared by all connections.</param>
/// <param name="RoundTripMs">What the host adds to the round trip to any other host.</param>
internal sealed record HostPlan(long BytesPerSecond, int RoundTripMs = 0)
{
    public const long Gigabit = 125_000_000;
}

/// <summary>
/// All that happens to a cluster, drawn before the run. It names hosts and no roles, so that each variant of the product meets
/// the same events. Host 1 is the first leader. A calm time is followed by faults, and then by constant conditions.
/// </summary>
internal sealed record MovePlan(IReadOnlyList<HostPlan> Hosts, IReadOnlyList<Fault> Faults)
{
    public const int LoadStart = 30;
    public const int CalmEnd = 40;
    public const int LatestFaultsEnd = CalmEnd + 90;
    public const int ConstantSeconds = 180;

    public int PutBytes { get; init; } = 20_000;

    public int PutsPerSecond { get; init; } = 2;

    public int ImportPutBytes { get; init; } = 100_000;

    /// <summary>The hosts that get the puts, in turn.</summary>
    public IReadOnlyList<ulong> ClientHosts { get; init; } = [1];

    /// <summary>The size of a snapshot.</summary>
    public long StoreBytes { get; init; } = 1_000_000;

    public ulong CatchUpEntries { get; init; } = 10_000;

    public int FaultsEnd => Faults.Select(fault => fault.IsLasting ? fault.From : fault.Until).Append(CalmEnd).Max();

    /// <summary>Whether no host is a better leader than another one after the faults.</summary>
    public bool AreHostsAlike =>
        Hosts.Distinct().Count() == 1 && Faults.All(fault => !fault.IsLasting || fault.Kind is FaultKind.Burst or FaultKind.Import);

    public int End => FaultsEnd + ConstantSeconds;

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"hosts {string.Join(", ", Hosts.Select(host => $"{host.BytesPerSecond / 1000} KB/s {host.RoundTripMs} ms"))}; "
        + $"{PutsPerSecond} x {PutBytes / 1000} KB/s at {string.Join(' ', ClientHosts)}; "
        + $"store {StoreBytes / 1000} KB, {CatchUpEntries} entries kept; {string.Join(", ", Faults)}");
}
