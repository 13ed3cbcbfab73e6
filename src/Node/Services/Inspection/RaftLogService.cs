using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Services.Inspection;

/// <summary>
/// Reads the log of this member. The raft thread owns the log. Between two batches it returns the requested entries, and the caller's thread
/// decodes them.
/// </summary>
internal sealed class RaftLogService(
    DriverInbox inbox,
    EntryStore log,
    ConsensusState state,
    NodeStorage storage,
    ResponseHeaders headers,
    KeyReadBarrier barrier,
    Authorizer authorizer,
    MonotonicClock clock) : IRaftLogService
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    public async ValueTask<RaftLogPage> ReadAsync(RaftLogQuery query, CallContext context)
    {
        ArgumentNullException.ThrowIfNull(query);
        await barrier.WaitForStateAsync(context);
        await authorizer.RequireRootAsync(context);
        ulong limit = (ulong)Math.Clamp(query.Limit, 1, RaftLogQuery.MaxLimit);
        (RaftLogMarks marks, IReadOnlyList<Entry> entries) = await ReadOnRaftThreadAsync(query.LastIndex, limit, context.Cancellation);
        return new RaftLogPage(marks, RaftEntryDecoder.Decode(entries));
    }

    private async Task<(RaftLogMarks Marks, IReadOnlyList<Entry> Entries)> ReadOnRaftThreadAsync(ulong lastIndex, ulong limit, CancellationToken cancellation)
    {
        ulong checkpointIndex = storage.View().LastCheckpointIndex;

        // The continuation must not run on the raft thread.
        var result = new TaskCompletionSource<(RaftLogMarks, IReadOnlyList<Entry>)>(TaskCreationOptions.RunContinuationsAsynchronously);
        inbox.Post(node =>
            result.TrySetResult((ReadMarks(node, checkpointIndex), ReadEntries(node, lastIndex, limit))));
        try
        {
            return await result.Task.WaitAsync(ReadTimeout, clock.Time, cancellation);
        }
        catch (TimeoutException)
        {
            throw new EtcdException(EtcdErrors.Timeout);
        }
    }

    private RaftLogMarks ReadMarks(RaftNode node, ulong checkpointIndex)
    {
        RaftStatus status = node.Status();

        // Raft may have replaced durable entries in this step.
        ulong durableIndex = Math.Min(state.DurableIndex, node.LastHandedOutIndex);
        return new RaftLogMarks(
            headers.MemberId, status.HardState.Term, log.FirstIndex, durableIndex, node.LastHandedOutIndex,
            status.HardState.Commit, state.AppliedIndex, checkpointIndex);
    }

    /// <summary>Later appends do not change the result.</summary>
    private IReadOnlyList<Entry> ReadEntries(RaftNode node, ulong lastIndex, ulong limit)
    {
        ulong newestIndex = lastIndex == 0 ? node.LastHandedOutIndex : lastIndex;
        if (newestIndex > node.LastHandedOutIndex || newestIndex < log.FirstIndex)
        {
            return [];
        }

        ulong oldestIndex = newestIndex - log.FirstIndex < limit ? log.FirstIndex : newestIndex - limit + 1;
        return log.Read(oldestIndex, newestIndex);
    }
}
