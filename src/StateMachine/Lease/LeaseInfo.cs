using Google.Protobuf;

namespace WebEtcd.StateMachine.Lease;

/// <summary>State of a lease, for callers of the API.</summary>
/// <param name="RemainingTtlSeconds">
/// Whole seconds left, rounded down. Only the primary counts down. On other members, this is the time that the lease would get if the member became primary.
/// </param>
/// <param name="IsExpired">The lease has expired but is not revoked yet.</param>
/// <param name="Keys">The attached keys in order; empty if not requested.</param>
public sealed record LeaseInfo(long Id, long GrantedTtlSeconds, long RemainingTtlSeconds, bool IsExpired, int KeyCount, IReadOnlyList<ByteString> Keys);

/// <summary>A lease in checkpoints and snapshots. Its keys are not included, because each key record contains its lease.</summary>
/// <param name="RemainingTtlSeconds">Remaining seconds in the last applied checkpoint; 0 if the lease has no checkpoint.</param>
public readonly record struct LeaseRecord(long Id, long TtlSeconds, long RemainingTtlSeconds);

/// <summary>Result of renewing a lease.</summary>
/// <param name="TtlSeconds">The full time to live if the lease was renewed; otherwise 0.</param>
public readonly record struct LeaseRenewal(LeaseRenewalOutcome Outcome, long TtlSeconds);

public enum LeaseRenewalOutcome
{
    /// <summary>The lease has its full time to live again.</summary>
    Renewed,

    /// <summary>The lease does not exist: respond with TTL 0.</summary>
    Unknown,

    /// <summary>The lease has just expired, and is being revoked: ask again shortly.</summary>
    ExpiredNotYetRevoked,

    /// <summary>The lease has expired, and its revocation is late: respond with TTL 0, so that the later renewals of the stream get their responses.</summary>
    RevocationIsLate,

    /// <summary>
    /// The renewal counts here, but must not be acknowledged: the log has a checkpoint with a shorter remaining time, which a new primary would use.
    /// Propose a <see cref="Lessor.Checkpoint"/> with 0 first, then renew again.
    /// </summary>
    CheckpointMustBeCleared,

    /// <summary>Only the primary renews leases: ask the leader.</summary>
    NotPrimary,
}
