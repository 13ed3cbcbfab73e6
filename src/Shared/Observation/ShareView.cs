namespace WebEtcd.Shared.Observation;

/// <summary>One share of a memory budget.</summary>
public sealed record ShareView
{
    [FieldNumber(1)]
    public string Name { get; init; } = "";

    [FieldNumber(2)]
    public long LimitBytes { get; init; }

    [FieldNumber(3)]
    public long UsedBytes { get; init; }

    /// <summary>How often work has waited for the share since the member started.</summary>
    [FieldNumber(4)]
    public long Delayed { get; init; }

    /// <summary>How often work was refused or ended since the member started.</summary>
    [FieldNumber(5)]
    public long Refused { get; init; }
}
