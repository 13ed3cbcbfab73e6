using WebEtcd.Node.Startup;

namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>
/// A member's disk, and the batches and messages that wait for it. A batch has the records that the WAL writes for it,
/// in the same order, and a crash keeps any prefix of the unsynced records.
/// </summary>
internal sealed class MemberDisk(MemoryLogStorage durable)
{
    private readonly List<Batch> _unsynced = [];

    public MemoryLogStorage Durable => durable;

    public int UnsyncedRecords => _unsynced.Sum(batch => batch.Records.Count);

    /// <summary>False if at most a commit index is unsynced.</summary>
    public bool NeedsSync => _unsynced.Exists(batch => batch.MustSync);

    public static IReadOnlyList<Entry> EntriesOf(ILogStorage log)
    {
        log.Entries(log.FirstIndex, log.LastIndex + 1, ulong.MaxValue, out IReadOnlyList<Entry> entries);
        return entries;
    }

    /// <param name="lastIndex">The end of the log before the entries of this batch.</param>
    public void Enqueue(Ready ready, ulong lastIndex)
    {
        List<DiskRecord> records = [.. ready.Entries.Select(entry => new DiskRecord(Entry: entry))];
        if (ready.HardState is { } state)
        {
            if (ready.Entries is [var first, ..] && first.Index <= Math.Min(lastIndex, state.Commit))
            {
                records.Add(new DiskRecord(state));
                state = state with { Commit = first.Index - 1 };
            }

            // A snapshot always raises the commit index, and is installed together with the hard state.
            records.Insert(0, new DiskRecord(state, ready.Snapshot));
        }

        if (records.Count > 0)
        {
            _unsynced.Add(new Batch(records, ready.MustSync, Held: []));
        }
    }

    /// <summary>Returns false if the message need not wait.</summary>
    public bool TryHold(Message message)
    {
        Batch? last = _unsynced.FindLast(batch => batch.MustSync);
        last?.Held.Add(message);
        return last is not null;
    }

    /// <summary>Returns the messages that waited for these batches.</summary>
    public List<Message> Sync(int batches)
    {
        List<Message> released = [];
        for (; batches > 0 && _unsynced.Count > 0; batches--)
        {
            _unsynced[0].Records.ForEach(Write);
            released.AddRange(_unsynced[0].Held);
            _unsynced.RemoveAt(0);
        }

        return released;
    }

    public void Crash(int survivingRecords)
    {
        _unsynced.SelectMany(batch => batch.Records).Take(survivingRecords).ToList().ForEach(Write);
        _unsynced.Clear();
    }

    /// <summary>The log with which the member starts, and the position of its state machine.</summary>
    public (MemoryLogStorage Log, SnapshotMetadata Checkpoint) Recover(bool usesStartCommit)
    {
        durable.Snapshot(out Snapshot? snapshot);
        SnapshotMetadata checkpoint = snapshot!.Metadata;
        IReadOnlyList<Entry> entries = EntriesOf(durable);
        HardState state = durable.InitialState().HardState;
        state = state with { Commit = Math.Clamp(state.Commit, checkpoint.Index, durable.LastIndex) };
        ulong proven = StartCommit.Of(state.Commit, entries, GroupSettings.Bootstrap);
        if (usesStartCommit && proven > state.Commit)
        {
            state = state with { Commit = proven };
            durable.SetHardState(state);
        }

        durable.Term(durable.FirstIndex - 1, out ulong startTerm);
        var log = new MemoryLogStorage(state, checkpoint.ConfState, durable.FirstIndex - 1, startTerm);
        log.Append(entries);
        log.CreateSnapshot(checkpoint.Index, checkpoint.ConfState, default);
        return (log, checkpoint);
    }

    private void Write(DiskRecord record)
    {
        if (record.Snapshot is { } snapshot)
        {
            durable.ApplySnapshot(snapshot);
        }

        if (record.State is { } state)
        {
            durable.SetHardState(state);
        }

        if (record.Entry is { } entry)
        {
            durable.Append([entry]);
        }
    }

    private sealed record DiskRecord(HardState? State = null, Snapshot? Snapshot = null, Entry? Entry = null);

    private sealed record Batch(List<DiskRecord> Records, bool MustSync, List<Message> Held);
}
