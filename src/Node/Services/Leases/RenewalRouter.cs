using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Leases;

/// <summary>Renews a lease on this member if it is the leader, and otherwise forwards the renewal to the leader. Thread-safe.</summary>
internal sealed class RenewalRouter(LeaseRenewer renewer, LeaderCalls leaderCalls, LeaderRetries retries)
{
    private readonly ForwardingLimiter _slots = ForwardingLimiter.ForLeader();

    public int UsedSlots => _slots.UsedSlots;

    /// <inheritdoc cref="LeaseRenewer.RenewAsync"/>
    public async ValueTask<long> RenewAsync(LeaseKeepAliveRequest request, CallContext context)
    {
        // The slot is kept between attempts, which limits the retries during an election too.
        bool hasSlot = false;
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                bool isLeader = leaderCalls.IsLeader;
                if (!isLeader && !hasSlot)
                {
                    await _slots.TakeAsync(context);
                    hasSlot = true;
                    isLeader = leaderCalls.IsLeader;
                }

                try
                {
                    return await (isLeader ? renewer.RenewAsync(request.ID, context.Cancellation) : ForwardAsync(request, attempt, context));
                }
                catch (EtcdException error) when (retries.MayRetry(attempt, error.Error, context))
                {
                    await retries.PauseAsync(context);
                }
            }
        }
        finally
        {
            if (hasSlot)
            {
                _slots.Release(context);
            }
        }
    }

    private async ValueTask<long> ForwardAsync(LeaseKeepAliveRequest request, int attempt, CallContext context)
    {
        if (attempt % LeaderRetries.MaxAttemptsIfLeaderIsRequired == 0)
        {
            FailWaitersAfter(attempt);
        }

        LeaseKeepAliveResponse answer = await leaderCalls.CallUnlessLeaderChangesAsync(
            PeerMethod.LeaseKeepAlive, request, LeaseKeepAliveResponse.Parser.ParseFrom, context.Cancellation);
        return answer.TTL;
    }

    /// <summary>Renewals that wait for a slot would find no leader either. They must not begin their own attempts only after these.</summary>
    private void FailWaitersAfter(int attempts) => _slots.FailWaiters(waiter => attempts >= LeaderRetries.MaxAttemptsOf(waiter));
}
