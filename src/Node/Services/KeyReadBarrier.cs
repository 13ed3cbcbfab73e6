using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services;

/// <summary>
/// The waits before a read of keys or of other replicated data. A node has no such data before it has the cluster's state, and a standby
/// none before its first copy has ended. Pass the barrier before the check of the caller, because the users arrive with the data.
/// </summary>
internal sealed class KeyReadBarrier(ReadIndexCoordinator reads, StateBarrier state, StandbyGuard standby)
{
    /// <summary>Whether <see cref="WaitForStateAsync"/> would return at once.</summary>
    public bool HasState => state.HasState && standby.HasKeys;

    /// <inheritdoc cref="ConsensusState.RequireServing"/>
    public void RequireServing(CallContext context) => reads.RequireServing(context);

    /// <summary>For a read that may be stale. It needs no quorum once this node has had the state.</summary>
    /// <exception cref="EtcdException">This member has not got the state in time, or this standby is still copying.</exception>
    public ValueTask WaitForStateAsync(CallContext context)
    {
        standby.RequireKeys();
        return state.WaitAsync(context);
    }

    /// <summary>For a linearizable read. A standby also waits for the writes that its source has acknowledged.</summary>
    /// <exception cref="EtcdException">As <see cref="WaitForStateAsync"/>, or no quorum has confirmed the read.</exception>
    public ValueTask WaitAsync(CallContext context)
    {
        standby.RequireKeys();
        return standby.FindSourceBarrier(context) is { } barrier ? WaitForBothAsync(barrier, context) : WaitForOwnClusterAsync(context);
    }

    /// <summary>Without a leader, a read round lets a page through to the local state.</summary>
    private ValueTask WaitForOwnClusterAsync(CallContext context) => state.HasState ? reads.WaitAsync(context) : WaitForFirstReadAsync(context);

    private async ValueTask WaitForFirstReadAsync(CallContext context)
    {
        await state.WaitAsync(context);
        await reads.WaitAsync(context);
    }

    private async ValueTask WaitForBothAsync(Func<CancellationToken, ValueTask> barrier, CallContext context)
    {
        await WaitForOwnClusterAsync(context);
        await barrier(context.Cancellation);
    }
}
