namespace WebEtcd.StateMachine.Lease;

/// <summary>The times by which the primary counts leases down. They change no entry's effect, so they may differ between members.</summary>
public sealed record LeaseTimes
{
    /// <summary>Interval between the checkpoints of a lease. A lease that expires within this time gets no further checkpoint.</summary>
    public long CheckpointIntervalMs { get; init; } = 5 * 60 * 1000;

    /// <summary>A round of the revoker that is this late counts as a stall. A healthy confirmation takes less than an election timeout.</summary>
    public required long StallMs { get; init; }

    /// <summary>
    /// The time that clients get after a stall to reconnect and renew. It is at least two seconds, because a standby cluster
    /// takes a lease for ended if it shows 0 whole seconds twice.
    /// </summary>
    public required long GraceMs { get; init; }

    /// <summary>For this long after the expiry, a renewal waits for the revocation, so that TTL 0 usually means that the keys are gone.</summary>
    public long RevocationWaitMs { get; init; } = 1000;

    public static LeaseTimes Of(long electionTimeoutMs) => new()
    {
        StallMs = Math.Max(2 * electionTimeoutMs, 1000),
        GraceMs = Math.Max(3 * electionTimeoutMs, 2000),
    };
}
