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

    /// <summary>No acknowledged grant or renewal, by this leader or an earlier one, promises a later time. It only grows during a term.</summary>
    public long PromisedMs { get; set; } = Forever;

    /// <summary>A delay beyond the promise, which spreads the expiries after an election, or is the grace after a stall.</summary>
    public long DelayedUntilMs { get; set; } = long.MinValue;

    public long ExpiryMs => Math.Max(PromisedMs, DelayedUntilMs);

    public LeasePhase Phase { get; set; }

    /// <summary>True after the lease was revoked or replaced: its entry in the heap is skipped.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>The lease's place in the <see cref="CheckpointRotation"/>; null if it has none.</summary>
    public LinkedListNode<(LeaseEntry Lease, long SinceMs)>? RotationNode { get; set; }

    /// <summary>The last checkpoint that this leader has appended for the lease is at or before this log index; 0 if there is none.</summary>
    public ulong CheckpointIndex { get; set; }

    /// <summary>Change them with <see cref="AddKey"/> and <see cref="RemoveKey"/>.</summary>
    public HashSet<ByteString> Keys { get; } = [];

    /// <summary>Null until a check of permissions needs them.</summary>
    public KeyBounds? Bounds { get; set; }

    /// <summary>The time that a new primary gives the lease: the remaining time of its checkpoint, or its full time without a checkpoint.</summary>
    public long EffectiveTtlSeconds => RemainingTtlSeconds > 0 ? RemainingTtlSeconds : TtlSeconds;

    /// <summary>Whether the log has a remaining time, applied or not, that a new primary would use.</summary>
    public bool HasCheckpoint(ulong appliedIndex) => RemainingTtlSeconds > 0 || CheckpointIndex > appliedIndex;

    public void AddKey(ByteString key)
    {
        Keys.Add(key);
        Bounds?.Add(key);
    }

    public void RemoveKey(ByteString key)
    {
        Keys.Remove(key);
        if (Keys.Count < KeyBounds.MinKeys || Bounds?.Remove(key) == false)
        {
            Bounds = null;
        }
    }

    /// <summary>Forgets all that an earlier countdown has decided.</summary>
    public void Restart(long promisedMs)
    {
        PromisedMs = promisedMs;
        DelayedUntilMs = long.MinValue;
        Phase = LeasePhase.Running;
        CheckpointIndex = 0;
    }
}

internal enum LeasePhase : byte
{
    Running,

    /// <summary>A stall has delayed the expiry. Only a renewal lets another stall do that.</summary>
    InGrace,

    /// <summary>The lease was seen after its expiry. It is not renewed, and waits for its revocation.</summary>
    Expired,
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
            Clear();
            _queue.EnqueueRange(remaining);
        }
    }
}
