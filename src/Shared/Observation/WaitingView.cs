namespace WebEtcd.Shared.Observation;

/// <summary>A process that runs with --join and is not a member.</summary>
public sealed record WaitingView
{
    [FieldNumber(1)]
    public string Name { get; init; } = "";

    [FieldNumber(2)]
    public string PeerUrl { get; init; } = "";

    /// <summary>Why it waits, in whole sentences.</summary>
    [FieldNumber(3)]
    public string Reason { get; init; } = "";

    /// <summary>The member that has lost its data and comes back as this process; 0 for a new member.</summary>
    [FieldNumber(4)]
    public ulong ReplacesMemberId { get; init; }

    /// <summary>True if the process still has the data of <see cref="ReplacesMemberId"/>, and that data is damaged.</summary>
    [FieldNumber(40)]
    public bool IsDamaged { get; init; }
}
