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

    /// <summary>True after the lease was revoked or replaced: its entry in the heap is skipped.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>The lease's place in the <see cref="CheckpointRotation"/>; null if it has none.</summary>
    public LinkedListNode<(LeaseEntry Lease, long SinceMs)>? RotationNode { get; set; }

    /// <summary>
    /// True from the proposal of a checkpoint until a checkpoint of the lease is applied. The lease is not renewed meanwhile: if the proposed checkpoint were
    /// committed after the renewal, a new primary would use its shorter remaining time.
    /// </summary>
    public bool IsCheckpointProposed { get; set; }

    public HashSet<ByteString> Keys { get; } = [];

    /// <summary>The time that a new primary gives the lease: the remaining time of its checkpoint, or its full time without a checkpoint.</summary>
    public long EffectiveTtlSeconds => RemainingTtlSeconds > 0 ? RemainingTtlSeconds : TtlSeconds;

    public bool IsExpired(long nowMs) => nowMs >= ExpiryMs;

    /// <summary>Whether a checkpoint would tell a new primary anything: the lease lives, and has used a whole second.</summary>
    public bool IsPartlyUsed(long nowMs) => !IsExpired(nowMs) && IsExpired(nowMs + ((TtlSeconds - 1) * 1000));

    /// <summary>A second that has begun counts in full, so that a checkpoint never shortens the lease.</summary>
    public LeaseRecord ProposeCheckpoint(long nowMs)
    {
        IsCheckpointProposed = true;
        return new LeaseRecord(Id, TtlSeconds, (ExpiryMs - nowMs + 999) / 1000);
    }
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
