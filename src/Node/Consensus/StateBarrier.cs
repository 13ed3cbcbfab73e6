using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Holds calls until this member has what they need by its <see cref="ClusterStateProof"/>. A call waits for one read round, at most for the
/// request timeout. A member that has caught up holds no call. Thread-safe.
/// </summary>
internal sealed class StateBarrier(ConsensusState state, ReadIndexCoordinator reads)
{
    /// <inheritdoc cref="ClusterStateProof.HasState"/>
    public bool HasState => state.ClusterState.HasState;

    /// <inheritdoc cref="ClusterStateProof.HasCaughtUp"/>
    public bool HasCaughtUp => state.ClusterState.HasCaughtUp;

    /// <summary>Waits for <see cref="HasState"/>.</summary>
    /// <exception cref="EtcdException">The time has run out, or there is no leader and the caller does not wait for one.</exception>
    public ValueTask WaitAsync(CallContext context) => HasState ? default : ConfirmAsync(context);

    /// <summary>Like <see cref="WaitAsync"/>, with the errors of a proposal.</summary>
    public ValueTask WaitToWriteAsync(CallContext context) => HasState ? default : ConfirmToWriteAsync(context);

    /// <summary>
    /// Waits for <see cref="HasCaughtUp"/>. It is for calls whose caller neither the state machine nor the leader checks, because stored
    /// state may be older than <c>auth enable</c>. Check the caller afterwards.
    /// </summary>
    /// <inheritdoc cref="WaitAsync"/>
    public ValueTask CatchUpAsync(CallContext context) => HasCaughtUp ? default : ConfirmAsync(context);

    /// <summary>Like <see cref="CatchUpAsync"/>, with the errors of a proposal.</summary>
    public ValueTask CatchUpToWriteAsync(CallContext context) => HasCaughtUp ? default : ConfirmToWriteAsync(context);

    /// <summary>
    /// Like <see cref="CatchUpAsync"/>, for a renewal. It waits for a leader, and then only one election timeout: the client must try
    /// another member before its lease ends.
    /// </summary>
    /// <inheritdoc cref="WaitAsync"/>
    public async ValueTask CatchUpSoonAsync(CallContext context)
    {
        state.RequireServing(context);
        if ((context.AcceptsLocalState && reads.IsLeaderLost()) || !await state.Leader.WaitAsync(context.Cancellation))
        {
            throw new EtcdException(EtcdErrors.NoLeader);
        }

        if (!await reads.TryCatchUpAsync(context.Cancellation))
        {
            throw new EtcdException(EtcdErrors.Timeout);
        }
    }

    private async ValueTask ConfirmAsync(CallContext context)
    {
        state.RequireServing(context);
        if (context.RequireLeader && !await state.Leader.WaitAsync(context.Cancellation))
        {
            throw new EtcdException(EtcdErrors.NoLeader);
        }

        await reads.ConfirmAsync(context);
    }

    private async ValueTask ConfirmToWriteAsync(CallContext context)
    {
        try
        {
            await ConfirmAsync(context);
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Timeout && state.LeaderId == 0)
        {
            throw new EtcdException(EtcdErrors.ContextDeadlineExceeded);
        }
    }
}
