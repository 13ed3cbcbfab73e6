using System.Diagnostics;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Hands batches to the log without waiting for the disk, and keeps account of those that are not durable yet. It counts batches, never indexes,
/// because a later batch can replace an entry. Raft thread only, except for <see cref="Flush"/>.
/// </summary>
/// <param name="share">Counts the batches that wait for the disk.</param>
internal sealed class LogWriter(
    NodeStorage storage, EntryStore log, HardState recovered, ConsensusState state, LogRules rules,
    MemoryShare share, LogTimes times, MonotonicClock clock)
{
    /// <summary>Memory of a batch besides its entries.</summary>
    private const int BatchOverheadBytes = 256;

    private readonly Queue<UnsyncedBatch> _unsynced = [];
    private readonly HeldMessages _held = new();
    private long _lastBatchToSync;
    private long _lastBatch;
    private long _dueCommitBatch;
    private long _unsyncedBytes;
    private long _countedBytes;

    /// <summary>The hard state that the disk has once all batches so far are written.</summary>
    public HardState QueuedHardState { get; private set; } = recovered;

    /// <summary>Whether the caller should <see cref="Flush"/> after this step. While <see cref="HasFlushed"/>, another step comes first.</summary>
    public bool NeedsFlush => !HasFlushed && (_unsynced.Count > 0 || storage.DurableBatch < _dueCommitBatch);

    /// <summary>When a commit index that no sync has taken along needs a flush, in milliseconds of the monotonic clock.</summary>
    public long CommitDueMs { get; private set; } = long.MaxValue;

    /// <summary>Whether a flush has ended that <see cref="Release"/> has not seen.</summary>
    public bool HasFlushed => _unsynced.TryPeek(out UnsyncedBatch oldest) && oldest.Number <= storage.DurableBatch;

    /// <summary>Queues the entries and the hard state. The log in memory must still end with this batch.</summary>
    public void HandOff(Ready ready)
    {
        if (ready.Entries.Count == 0 && ready.HardState is null)
        {
            return;
        }

        _lastBatch = storage.Enqueue(ready.HardState, ready.Entries);
        CommitDueMs = rules.CommitFlushDueMs(ready, CommitDueMs, clock.NowMs);
        long bytes = BatchOverheadBytes;
        if (ready.Entries.Count > 0)
        {
            ulong first = ready.Entries[0].Index;
            times.Appended(new AppendedBatch(first, log.LastIndex, Stopwatch.GetTimestamp(), state.Role == RaftRole.Leader));

            // Only the first batch of a term replaces entries. A new term waits for the disk, at the latest right after this hand-off.
            // So Release never reports a replaced entry as durable.
            PublishDurable(Math.Min(state.DurableIndex, first - 1));
            for (int i = 0; i < ready.Entries.Count; i++)
            {
                bytes += EntryStore.BytesOf(ready.Entries[i]);
            }
        }

        if (ready.HardState is { } hardState)
        {
            QueuedHardState = hardState;
        }

        if (ready.MustSync)
        {
            _unsynced.Enqueue(new UnsyncedBatch(_lastBatch, log.LastIndex, bytes, clock.NowMs));
            _unsyncedBytes += bytes;
            _lastBatchToSync = _lastBatch;
        }
    }

    /// <summary>Keeps a promise until all batches so far are durable.</summary>
    /// <returns>False if the message may be delivered now.</returns>
    public bool TryHold(Message message)
    {
        if (_unsynced.Count == 0 || !rules.Holds(message))
        {
            return false;
        }

        _held.Add(message, _lastBatchToSync);
        return true;
    }

    /// <summary>Takes note of the flushes that have ended, and adds the messages that waited for them, in their order.</summary>
    public void Release(List<Message> released)
    {
        if (!HasFlushed)
        {
            return;
        }

        long durableBatch = storage.DurableBatch;
        ulong durableIndex = 0;
        while (_unsynced.TryPeek(out UnsyncedBatch batch) && batch.Number <= durableBatch)
        {
            _unsynced.Dequeue();
            _unsyncedBytes -= batch.Bytes;
            durableIndex = batch.LastIndex;
        }

        PublishDurable(durableIndex);
        times.Synced(durableIndex, Stopwatch.GetTimestamp());
        state.Trace?.OnSynced(durableIndex);
        _held.Release(durableBatch, released);
    }

    /// <summary>Notes a commit index that is due. Counts the lead over the disk, and waits for the disk if the rules allow no such lead.</summary>
    public void EndStep(bool isSoleVoter)
    {
        if (clock.NowMs >= CommitDueMs)
        {
            _dueCommitBatch = _lastBatch;
            CommitDueMs = long.MaxValue;
        }

        long leadBytes = _unsyncedBytes + _held.Bytes;
        long maxLeadBytes = Ceilings.LeadOverDiskOf(share.LimitBytes);

        // The batch that exceeds the limit is still in the log in memory, whose share counts it.
        long countedBytes = isSoleVoter ? 0 : Math.Min(leadBytes, maxLeadBytes);
        if (countedBytes != _countedBytes)
        {
            share.Take(countedBytes - _countedBytes);
            _countedBytes = countedBytes;
        }

        DiskWait wait = DiskWait.None;
        if (!_unsynced.TryPeek(out UnsyncedBatch oldest))
        {
            // A snapshot moves the end of the log without a batch.
            PublishDurable(log.LastIndex);
        }
        else if (!HasFlushed)
        {
            wait = rules.WaitAfterStep(isSoleVoter, clock.NowMs - oldest.QueuedMs, leadBytes, maxLeadBytes);
        }

        if (wait != DiskWait.None)
        {
            // The running sync may end the wait. A second one would keep a leader silent for twice as long.
            WaitForDisk(wait, oldest.Number);
        }
    }

    /// <summary>Flushes on the raft thread, unless the given batch becomes durable first. The member is silent meanwhile.</summary>
    public void WaitForDisk(DiskWait reason, long batch = long.MaxValue)
    {
        long startedAt = Stopwatch.GetTimestamp();
        state.DiskHold.Begin(reason);
        storage.Flush(batch);
        state.DiskHold.End(reason);
        times.Waited(new DiskWaitTime(startedAt, Stopwatch.GetTimestamp()));
    }

    /// <summary>Makes all batches so far durable. Any thread.</summary>
    public void Flush() => storage.Flush();

    private void PublishDurable(ulong index)
    {
        state.DurableIndex = Math.Min(index, log.LastIndex);
        state.UnsyncedEntries = log.LastIndex - state.DurableIndex;
    }

    /// <param name="LastIndex">The end of the log with this batch.</param>
    private readonly record struct UnsyncedBatch(long Number, ulong LastIndex, long Bytes, long QueuedMs);
}
