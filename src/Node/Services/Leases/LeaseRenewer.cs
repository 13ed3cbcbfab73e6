using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.Node.Services.Leases;

/// <summary>Renews leases on the leader.</summary>
/// <param name="observer">Only a standby has one.</param>
internal sealed class LeaseRenewer(
    EtcdStateMachine stateMachine, Proposer proposer, ReadIndexCoordinator reads, MonotonicClock clock, ILeaseObserver? observer = null)
{
    public static readonly EtcdError NotPrimary = new(StatusCode.Unknown, "not a primary lessor");

    private static readonly TimeSpan ExpiredPollInterval = TimeSpan.FromMilliseconds(50);

    private readonly CheckpointClearer _clearer = new(stateMachine, proposer);

    public Counter Renewals { get; } = new();

    /// <summary>Returns the lease's time to live in seconds; 0 if the lease does not exist or has expired.</summary>
    /// <exception cref="EtcdException">This member is not the leader, or could not confirm that in time. The renewal may still count.</exception>
    public async ValueTask<long> RenewAsync(long id, CancellationToken cancellation)
    {
        // The renewal counts on arrival, so that the lease does not expire during the waits below.
        bool wasAlive = Renew(id).Outcome is not (LeaseRenewalOutcome.Unknown or LeaseRenewalOutcome.RevocationIsLate);
        while (true)
        {
            // This leader may have been replaced, and a committed entry may revoke the lease. TTL 0 needs a new confirmation,
            // because a later leader may have granted the lease a moment ago.
            await reads.WaitAsLeaderAsync(acceptsRecentProof: wasAlive, cancellation);

            // It counts again with the response, from which etcd's Go client counts.
            LeaseRenewal renewal = Renew(id);
            switch (renewal.Outcome)
            {
                case LeaseRenewalOutcome.Renewed:
                    Renewals.Add();
                    observer?.OnRenewed(id);
                    return renewal.TtlSeconds;
                case LeaseRenewalOutcome.CheckpointMustBeCleared:
                    await _clearer.ClearAsync(id, cancellation);
                    break;
                case LeaseRenewalOutcome.ExpiredNotYetRevoked:
                case LeaseRenewalOutcome.RevocationIsLate when observer?.MayExtend(id) == true:
                    await Task.Delay(ExpiredPollInterval, clock.Time, cancellation);
                    break;
                case LeaseRenewalOutcome.Unknown or LeaseRenewalOutcome.RevocationIsLate:
                    if (!wasAlive)
                    {
                        return 0;
                    }

                    wasAlive = false;
                    break;
                default:
                    throw new EtcdException(NotPrimary);
            }
        }
    }

    private LeaseRenewal Renew(long id) => stateMachine.Leases.Renew(id, clock.NowMs, stateMachine.AppliedIndex);
}
