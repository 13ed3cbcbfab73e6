// Parts of this file were translated from etcd's lessor, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

using Google.Protobuf;

namespace WebEtcd.StateMachine.Lease;

/// <summary>A lease in memory. Guarded by the lessor's lock.</summary>
internal sealed class LeaseEntry(long id, long ttlSeconds)
{
    /// <summary>The expiry of every lease on members that are not primary.</summary>
    public const long Forever = long.MaxValue;

    public long Id { get; } = id;

    public long TtlSeconds { get; } = ttlSeconds;

    /// <summary>Remaining seconds in the last applied checkpoint; 0 if the lease has no checkpoint, or a renewal has cleared it.</summary>
    public long RemainingTtlSeconds { get; set; }

    public long ExpiryMs { get; set; } = Forever;

    /// <summary>The earliest time at which the expired lease is returned for revocation, or returned again.</summary>
    public long NextRevocationMs { get; set; }

    /// <summary>True after the lease was revoked or replaced: its entries in the heaps are skipped.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>True while the lease is in the heap of checkpoints, so that it is never there twice.</summary>
    public bool IsCheckpointScheduled { get; set; }

    /// <summary>
    /// True from the proposal of a checkpoint until a checkpoint of the lease is applied. The lease is not renewed meanwhile: if the proposed checkpoint were
    /// committed after the renewal, a new primary would use its shorter remaining time.
    /// </summary>
    public bool IsCheckpointProposed { get; set; }

    public HashSet<ByteString> Keys { get; } = [];

    /// <summary>The time that a new primary gives the lease: the remaining time of its checkpoint, or its full time without a checkpoint.</summary>
    public long EffectiveTtlSeconds => RemainingTtlSeconds > 0 ? RemainingTtlSeconds : TtlSeconds;

    public bool IsExpired(long nowMs) => nowMs >= ExpiryMs;
}

/// <summary>
/// Leases ordered by a point in time, with lazy deletion: a removed lease stays until its time comes, or until more than half of the entries are removed
/// leases. A renewal does not change the heap: when a renewed lease is taken at its old time, the caller adds it again. Each lease is in the heap at most
/// once.
/// </summary>
internal sealed class LeaseHeap
{
    private const int MinRemovedEntries = 256;

    private readonly PriorityQueue<LeaseEntry, long> _queue = new();
    private int _removedEntries;

    public int Count => _queue.Count;

    public void Add(LeaseEntry lease, long atMs) => _queue.Enqueue(lease, atMs);

    public void Clear()
    {
        _queue.Clear();
        _removedEntries = 0;
    }

    public void ReplaceAll(IEnumerable<(LeaseEntry Lease, long AtMs)> entries)
    {
        Clear();
        _queue.EnqueueRange(entries);
    }

    /// <summary>Removes and returns the lease with the earliest time, if that time has come.</summary>
    public bool TryTakeDue(long nowMs, out LeaseEntry lease)
    {
        while (_queue.TryPeek(out LeaseEntry? first, out long atMs) && (first.IsRemoved || atMs <= nowMs))
        {
            _queue.Dequeue();
            if (!first.IsRemoved)
            {
                lease = first;
                return true;
            }

            _removedEntries--;
        }

        lease = null!;
        return false;
    }

    /// <summary>Records that a lease in this heap was removed. Cleans up when most entries are removed leases.</summary>
    public void NoteRemoved()
    {
        _removedEntries++;
        if (_removedEntries > MinRemovedEntries && _removedEntries * 2 > _queue.Count)
        {
            (LeaseEntry Element, long Priority)[] remaining = _queue.UnorderedItems.Where(item => !item.Element.IsRemoved).ToArray();
            ReplaceAll(remaining);
        }
    }
}

/// <summary>
/// Schedules checkpoints of leases: the cluster agrees on the remaining time of a long lease, so that a new leader does not give the lease its full time again.
/// Guarded by the lessor's lock.
/// </summary>
internal sealed class CheckpointSchedule
{
    private readonly LeaseHeap _heap = new();

    /// <summary>Schedules the next checkpoint of a lease, unless a checkpoint is scheduled already or the lease expires within an interval.</summary>
    public void Add(LeaseEntry lease, long nowMs)
    {
        if (!lease.IsCheckpointScheduled && lease.ExpiryMs - nowMs > Lessor.CheckpointIntervalMs)
        {
            lease.IsCheckpointScheduled = true;
            _heap.Add(lease, nowMs + Lessor.CheckpointIntervalMs);
        }
    }

    public void NoteRemoved(LeaseEntry lease)
    {
        if (lease.IsCheckpointScheduled)
        {
            _heap.NoteRemoved();
        }
    }

    public void Clear(IEnumerable<LeaseEntry> leases)
    {
        _heap.Clear();
        foreach (LeaseEntry lease in leases)
        {
            lease.IsCheckpointScheduled = false;
        }
    }

    /// <summary>
    /// Adds up to <paramref name="limit"/> leases whose checkpoint is due, with their remaining time rounded up, and schedules their next checkpoints. Returns
    /// the number of added leases.
    /// </summary>
    public int TakeDue(long nowMs, int limit, List<LeaseRecord> due)
    {
        int taken = 0;
        while (taken < limit && _heap.TryTakeDue(nowMs, out LeaseEntry lease))
        {
            lease.IsCheckpointScheduled = false;
            if (lease.IsExpired(nowMs))
            {
                continue;
            }

            long remainingSeconds = (lease.ExpiryMs - nowMs + 999) / 1000;
            if (remainingSeconds < lease.TtlSeconds)
            {
                due.Add(new LeaseRecord(lease.Id, lease.TtlSeconds, remainingSeconds));
                lease.IsCheckpointProposed = true;
                taken++;
            }

            Add(lease, nowMs);
        }

        return taken;
    }
}
