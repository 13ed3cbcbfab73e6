using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Services;

/// <summary>Finds the keys, folders and clients that write most, in the whole cluster.</summary>
public interface IBusiestService
{
    /// <summary>Counts only changes of keys that the caller may read. Needs no leader. Never returns values.</summary>
    ValueTask<BusiestReport> ReadAsync(BusiestQuery query, CallContext context);
}

/// <summary>The time that a report covers. It begins up to a sixth earlier, and never before the start of the member.</summary>
public enum BusiestPeriod
{
    Minute,
    TenMinutes,
    Hour,
    TenSeconds,
}

/// <summary>The number by which the lists of a report are sorted.</summary>
public enum BusiestOrder
{
    Writes,
    Bytes,
    Growth,
}

/// <summary>The words for periods and orders in URLs and JSON.</summary>
public static class BusiestWords
{
    public static string Of(BusiestPeriod period) => period switch
    {
        BusiestPeriod.TenSeconds => "10s",
        BusiestPeriod.Minute => "1m",
        BusiestPeriod.TenMinutes => "10m",
        _ => "1h",
    };

    public static string Of(BusiestOrder order) => order.ToString().ToLowerInvariant();

    /// <summary>Returns null for an unknown word.</summary>
    public static BusiestPeriod? PeriodOf(string? word) => word?.ToLowerInvariant() switch
    {
        "10s" => BusiestPeriod.TenSeconds,
        "1m" or "60s" => BusiestPeriod.Minute,
        "10m" or "600s" => BusiestPeriod.TenMinutes,
        "1h" or "60m" => BusiestPeriod.Hour,
        _ => null,
    };

    /// <summary>Returns null for an unknown word.</summary>
    public static BusiestOrder? OrderOf(string? word) => word?.ToLowerInvariant() switch
    {
        "writes" => BusiestOrder.Writes,
        "bytes" => BusiestOrder.Bytes,
        "growth" => BusiestOrder.Growth,
        _ => null,
    };
}

/// <summary>Selects and orders the changes of a report.</summary>
/// <param name="Limit">Most rows of each list, 1 to <see cref="MaxLimit"/>.</param>
public sealed record BusiestQuery(BusiestPeriod Period = BusiestPeriod.Minute, BusiestOrder Order = BusiestOrder.Writes, int Limit = 10)
{
    public const int MaxLimit = 100;

    /// <summary>Only keys with this prefix.</summary>
    public ReadOnlyMemory<byte> Prefix { get; init; }

    /// <summary>Only changes by these clients.</summary>
    public OriginFilter Origin { get; init; } = OriginFilter.None;

    /// <summary>Only Kubernetes objects in this namespace; null for all keys.</summary>
    public string? Namespace { get; init; }
}

/// <summary>The changes of a period, added up in several ways. Each list has the busiest row first.</summary>
/// <param name="Duration">The time up to now that the report covers.</param>
/// <param name="IsEstimated">
/// More pairs of key and client were written than a member keeps. The numbers of keys are then lower bounds, and all others are estimates.
/// </param>
public sealed record BusiestReport(TimeSpan Duration, bool IsEstimated, WriteLoad Total)
{
    /// <summary>Whether the caller may not read all keys below the prefix. Only writes to the readable ones are counted.</summary>
    public bool IsPartial { get; init; }

    public IReadOnlyList<BusyKey> Keys { get; init; } = [];

    /// <summary>The folders below the prefix. Levels with only one folder are skipped.</summary>
    public IReadOnlyList<BusyFolder> Folders { get; init; } = [];

    public IReadOnlyList<BusyClient> Clients { get; init; } = [];

    /// <summary>Kubernetes objects by kind; empty unless Kubernetes uses the cluster.</summary>
    public IReadOnlyList<BusyKind> Kinds { get; init; } = [];

    public IReadOnlyList<BusyNamespace> Namespaces { get; init; } = [];
}

/// <summary>The sum of some changes.</summary>
/// <param name="Writes">Keys that were put or deleted.</param>
/// <param name="Bytes">Bytes that the changes added to the history, counted as for the quota.</param>
/// <param name="GrowthBytes">How much the current keys and values have grown; negative if they have shrunk.</param>
public sealed record WriteLoad(long Writes, long Bytes, long GrowthBytes)
{
    public static readonly WriteLoad None = new(0, 0, 0);

    public long By(BusiestOrder order) => order switch
    {
        BusiestOrder.Writes => Writes,
        BusiestOrder.Bytes => Bytes,
        _ => GrowthBytes,
    };
}

/// <param name="IsCut">The key is longer than <see cref="MaxKeyBytes"/>, and the row stands for all keys that begin like it.</param>
/// <param name="Client">The client that wrote the key most often. Its time has no meaning.</param>
/// <param name="ClientCount">Number of clients that wrote the key.</param>
public sealed record BusyKey(ReadOnlyMemory<byte> Key, bool IsCut, WriteLoad Load, ChangeOrigin Client, int ClientCount)
{
    public const int MaxKeyBytes = 384;
}

public sealed record BusyFolder(ReadOnlyMemory<byte> Folder, WriteLoad Load);

/// <param name="Client">User, address and program. Its time has no meaning.</param>
public sealed record BusyClient(ChangeOrigin Client, WriteLoad Load);

/// <param name="Kind">The resource as kubectl names it, such as <c>configmaps</c> or <c>widgets.example.com</c>.</param>
/// <param name="Folder">The folder of its objects.</param>
public sealed record BusyKind(string Kind, ReadOnlyMemory<byte> Folder, WriteLoad Load);

public sealed record BusyNamespace(string Namespace, WriteLoad Load);
