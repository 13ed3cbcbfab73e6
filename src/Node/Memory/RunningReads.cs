using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// The memory of the reads that are built whole, while they run. It is a part of the APIs' work, and bounds them however many threads the
/// pool has. The methods take the bytes of records. Thread-safe.
/// </summary>
internal sealed class RunningReads(MemoryBudget budget, TimeProvider time)
{
    private static readonly int Copies = Ceilings.RunningReads.Copies;

    private readonly ClientBuffers _buffers = new(new MemoryShare("running reads", 0, budget.ApiWork), time);

    public MemoryShare Share => _buffers.Share;

    public bool TryTake(long bytes)
    {
        // An empty share admits one read of any size, so reads wait only for each other.
        Share.Resize(budget.LimitOfApiWork(Ceilings.RunningReads, Share.UsedBytes));
        return _buffers.TryTake(bytes * Copies);
    }

    public void Take(long bytes) => Share.Take(bytes * Copies);

    public void Release(long bytes) => Share.Release(bytes * Copies);

    /// <exception cref="EtcdException">There was no memory in time.</exception>
    public async ValueTask TakeAsync(long bytes, CancellationToken cancellation)
    {
        // This share has no metrics of its own.
        budget.Responses.CountDelayed();
        try
        {
            await _buffers.TakeAsync(bytes * Copies, ClientBuffers.MaxWait, cancellation);
        }
        catch (EtcdException)
        {
            budget.Responses.CountRefused();
            throw;
        }
    }
}
