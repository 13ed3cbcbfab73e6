namespace WebEtcd.Shared.Observation;

/// <summary>The last comparison of the hashes of all stores that a member has made.</summary>
public sealed record ComparisonView
{
    /// <summary>Null if the member has made none since its start, or does not report it.</summary>
    [FieldNumber(1)]
    public DateTimeOffset? At { get; init; }

    [FieldNumber(2)]
    public long Revision { get; init; }

    /// <summary>The other members whose stores had the same hash.</summary>
    [FieldNumber(3)]
    public IReadOnlyList<ComparedMember> Equal { get; init; } = [];
}

public sealed record ComparedMember
{
    [FieldNumber(1)]
    public ulong MemberId { get; init; }
}
