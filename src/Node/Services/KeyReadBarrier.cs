using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services;

/// <summary>Makes reads of keys linearizable. On a standby that forwards writes, that includes the writes of its source.</summary>
internal sealed class KeyReadBarrier(ReadIndexCoordinator reads, StandbyGuard standby)
{
    /// <inheritdoc cref="ConsensusState.RequireServing"/>
    public void RequireServing(CallContext context) => reads.RequireServing(context);

    /// <inheritdoc cref="ReadIndexCoordinator.WaitAsync(CallContext)"/>
    public ValueTask WaitAsync(CallContext context) => standby.SourceBarrier is { } barrier && !context.AcceptsLocalState
        ? WaitForBothAsync(barrier, context.Cancellation)
        : reads.WaitAsync(context);

    private async ValueTask WaitForBothAsync(Func<CancellationToken, ValueTask> barrier, CancellationToken cancellation)
    {
        await reads.WaitAsync(cancellation);
        await barrier(cancellation);
    }
}
