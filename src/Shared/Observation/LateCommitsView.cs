namespace WebEtcd.Shared.Observation;

/// <summary>The report of a leader that does not commit its entries in time.</summary>
public sealed record LateCommitsView
{
    [FieldNumber(1)]
    public LateCommitsState State { get; init; }

    /// <summary>How long the oldest uncommitted entry has waited for a quorum.</summary>
    [FieldNumber(2)]
    public TimeSpan Delay { get; init; }
}

/// <summary>What such a leader does. Members exchange the numbers, and a later release may send others.</summary>
public enum LateCommitsState
{
    Resigning = 0,

    /// <summary>It stays, because the other voters are not known to form a quorum without it.</summary>
    NoOtherQuorum = 1,

    /// <summary>It stays, because each quorum has a slow disk, which would delay any leader.</summary>
    SlowDisks = 2,

    /// <summary>It stays, because it has resigned lately, or too many other voters may have.</summary>
    BudgetSpent = 3,

    /// <summary>It stays until commits have been late for half a minute, because the other voters have not caught up since an absence.</summary>
    OthersCatchUp = 4,

    /// <summary>It stays, because it runs with --auto-leader-moves=false.</summary>
    TurnedOff = 5,
}

/// <summary>A recent resignation of a member as leader.</summary>
public sealed record ResignationView
{
    [FieldNumber(1)]
    public ulong Term { get; init; }

    /// <summary>How long its oldest uncommitted entry had waited for a quorum.</summary>
    [FieldNumber(2)]
    public TimeSpan Delay { get; init; }

    /// <summary>The time since the resignation, by the member's monotonic clock.</summary>
    [FieldNumber(3)]
    public TimeSpan Age { get; init; }
}
