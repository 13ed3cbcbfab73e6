using WebEtcd.Node.Startup;

namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>The state with which a member starts. The checkpoint is the position of its state machine.</summary>
internal sealed record Recovered(EntryStore Log, HardState HardState, SnapshotMetadata Checkpoint);

/// <summary>
/// A member's disk, and the batches and messages that wait for it. A batch has the records that the WAL writes for it,
/// in the same order, and a crash keeps any prefix of the unsynced records.
/// </summary>
internal sealed class MemberDisk(EntryStore durable, HardState hardState)
{
    private readonly List<Batch> _unsynced = [];

    public EntryStore Durable => durable;

    public HardState HardState { get; private set; } = hardState;

    public int UnsyncedRecords => _unsynced.Sum(batch => batch.Records.Count);

    /// <summary>False if at most a commit index is unsynced.</summary>
    public bool NeedsSync => _unsynced.Exists(batch => batch.MustSync);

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

    public Recovered Recover(bool usesStartCommit)
    {
        SnapshotMetadata checkpoint = durable.RequestSnapshot()!.Metadata;
        IReadOnlyList<Entry> entries = durable.ReadAll();
        HardState state = HardState with { Commit = Math.Clamp(HardState.Commit, checkpoint.Index, durable.LastIndex) };
        ulong proven = StartCommit.Of(state.Commit, entries, GroupSettings.Bootstrap);
        if (usesStartCommit && proven > state.Commit)
        {
            state = state with { Commit = proven };
            HardState = state;
        }

        var log = new EntryStore(durable.BaseIndex, durable.BaseTerm, checkpoint.ConfState);
        log.Write(entries);
        log.RecordSnapshot(checkpoint.Index, checkpoint.ConfState);
        return new Recovered(log, state, checkpoint);
    }

    private void Write(DiskRecord record)
    {
        if (record.Snapshot is { } snapshot)
        {
            durable.RestartAt(snapshot);
        }

        if (record.State is { } state)
        {
            HardState = state;
        }

        if (record.Entry is { } entry)
        {
            durable.Write([entry]);
        }
    }

    private sealed record DiskRecord(HardState? State = null, Snapshot? Snapshot = null, Entry? Entry = null);

    private sealed record Batch(List<DiskRecord> Records, bool MustSync, List<Message> Held);
}
