using System.Diagnostics;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Remembers when the last entries were appended, synced, confirmed by followers and committed, to explain slow writes. The entries of a batch share
/// their times. All times are <see cref="Stopwatch"/> timestamps. Thread-safe.
/// </summary>
internal sealed class LogTimes
{
    private const int BatchesKept = 1024;

    private readonly Lock _lock = new();
    private readonly RecentItems<AppendedBatch> _batches = new(BatchesKept);
    private readonly RecentItems<DiskWaitTime> _waits = new(BatchesKept);
    private readonly RecentItems<(ulong Index, long At)> _syncs = new(BatchesKept);
    private readonly RecentItems<(ulong Index, long At)> _commits = new(BatchesKept);
    private readonly RecentItems<(ulong MemberId, ulong Index, long At)> _acks = new(2 * BatchesKept);

    public void Appended(AppendedBatch batch)
    {
        lock (_lock)
        {
            // Without a quorum of disks, the oldest batches are those of the slowest writes. They stay, and the newest ones share their times.
            if (_batches.Count == BatchesKept && _commits.Count > 0 && _batches[BatchesKept - 1].LastIndex > _commits[0].Index
                && _batches[0].LastIndex + 1 == batch.FirstIndex)
            {
                _batches[0] = _batches[0] with { LastIndex = batch.LastIndex };
                return;
            }

            _batches.Add(batch);
        }
    }

    public void Waited(DiskWaitTime wait)
    {
        lock (_lock)
        {
            _waits.Add(wait);
        }
    }

    /// <summary>Records that this member's disk has all entries up to an index.</summary>
    public void Synced(ulong index, long timestamp)
    {
        lock (_lock)
        {
            _syncs.Add((index, timestamp));
        }
    }

    /// <summary>Records that all entries up to an index are committed.</summary>
    public void Committed(ulong index, long timestamp)
    {
        lock (_lock)
        {
            _commits.Add((index, timestamp));
        }
    }

    /// <summary>Records that a follower has stored all entries up to an index.</summary>
    public void Acknowledged(ulong memberId, ulong index, long timestamp)
    {
        lock (_lock)
        {
            _acks.Add((memberId, index, timestamp));
        }
    }

    /// <summary>Returns the times of an entry; null if they are no longer kept.</summary>
    public EntryTimes? Find(ulong index)
    {
        lock (_lock)
        {
            for (int age = 0; age < _batches.Count; age++)
            {
                AppendedBatch batch = _batches[age];
                if (batch.FirstIndex <= index && index <= batch.LastIndex)
                {
                    return new EntryTimes(batch, ReachedAt(_syncs, index, batch.At), ReachedAt(_commits, index, batch.At), AcksLocked(index, batch.At));
                }
            }

            return null;
        }
    }

    /// <summary>Returns the waits that ended or began in a period, oldest first.</summary>
    public IReadOnlyList<DiskWaitTime> WaitsBetween(long from, long until)
    {
        List<DiskWaitTime> waits = [];
        lock (_lock)
        {
            for (int age = 0; age < _waits.Count && _waits[age].EndedAt > from; age++)
            {
                if (_waits[age].StartedAt < until)
                {
                    waits.Add(_waits[age]);
                }
            }
        }

        waits.Reverse();
        return waits;
    }

    private static long ReachedAt(RecentItems<(ulong Index, long At)> progress, ulong index, long since)
    {
        long reachedAt = 0;
        for (int age = 0; age < progress.Count && progress[age].At >= since && progress[age].Index >= index; age++)
        {
            reachedAt = progress[age].At;
        }

        return reachedAt;
    }

    private Dictionary<ulong, long> AcksLocked(ulong index, long since)
    {
        Dictionary<ulong, long> firstAcks = [];
        for (int age = 0; age < _acks.Count && _acks[age].At >= since; age++)
        {
            (ulong memberId, ulong ackIndex, long at) = _acks[age];
            if (ackIndex >= index)
            {
                firstAcks[memberId] = at;
            }
        }

        return firstAcks;
    }
}

/// <summary>A time in which the raft thread did nothing but wait for the disk.</summary>
internal readonly record struct DiskWaitTime(long StartedAt, long EndedAt);

/// <summary>Entries that were handed to this member's log together.</summary>
/// <param name="IsLeader">Whether this member was the leader.</param>
internal readonly record struct AppendedBatch(ulong FirstIndex, ulong LastIndex, long At, bool IsLeader)
{
    public int Count => (int)(LastIndex - FirstIndex + 1);
}

/// <param name="Batch">The batch with the entry.</param>
/// <param name="SyncedAt">When this member's disk had the entry; 0 if it does not have it yet.</param>
/// <param name="CommittedAt">When this member knew that the entry was committed; 0 if it does not know yet.</param>
/// <param name="Acks">When each follower confirmed the entry. Only the leader has them.</param>
internal sealed record EntryTimes(AppendedBatch Batch, long SyncedAt, long CommittedAt, IReadOnlyDictionary<ulong, long> Acks)
{
    /// <summary>The follower whose confirmation completed the quorum: the last one before the commit. 0 if there was none.</summary>
    public ulong QuorumMemberId => Acks.Where(ack => ack.Value <= CommittedAt).OrderByDescending(ack => ack.Value).Select(ack => ack.Key).FirstOrDefault();
}

/// <summary>The last items of a sequence. Not thread-safe.</summary>
internal sealed class RecentItems<T>(int capacity)
{
    private readonly T[] _items = new T[capacity];
    private long _added;

    public int Count => (int)Math.Min(_added, capacity);

    /// <summary>Returns the item that was added before this number of later items.</summary>
    public ref T this[int age] => ref _items[(int)((_added - 1 - age) % capacity)];

    public void Add(T item) => _items[(int)(_added++ % capacity)] = item;
}
