namespace WebEtcd.Shared.Observation;

/// <summary>
/// What a member has done since its start. The difference of two views is the work between them.
/// The lists count operations by <see cref="LatencyBuckets"/>. Their counts wrap around, and empty buckets at the end are left out.
/// </summary>
public sealed record TotalsView
{
    /// <summary>When the totals were read, by a clock that starts with the member and is never set.</summary>
    [FieldNumber(1)]
    public TimeSpan Uptime { get; init; }

    /// <summary>Puts and deletes.</summary>
    [FieldNumber(2)]
    public IReadOnlyList<int> Puts { get; init; } = [];

    [FieldNumber(3)]
    public IReadOnlyList<int> Ranges { get; init; } = [];

    [FieldNumber(4)]
    public IReadOnlyList<int> Txns { get; init; } = [];

    [FieldNumber(5)]
    public IReadOnlyList<int> Applies { get; init; } = [];

    /// <summary>Syncs of the WAL.</summary>
    [FieldNumber(6)]
    public IReadOnlyList<int> Syncs { get; init; } = [];

    [FieldNumber(7)]
    public long WatchEvents { get; init; }

    [FieldNumber(8)]
    public TimeSpan Cpu { get; init; }

    /// <summary>The read-only part of <see cref="Txns"/>.</summary>
    [FieldNumber(9)]
    public IReadOnlyList<int> ReadTxns { get; init; } = [];

    public int[] WriteTxns() => [.. Txns.Select((count, bucket) => unchecked(count - (bucket < ReadTxns.Count ? ReadTxns[bucket] : 0)))];
}
