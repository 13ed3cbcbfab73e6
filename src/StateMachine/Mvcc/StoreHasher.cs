using System.Runtime.InteropServices;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Computes the hash that members compare to find corruption: CRC32C of the name of etcd's bucket and of every record in etcd's encoding. An etcd with the same
/// history has the same hash. Two hashes can be compared only if their compact revisions are equal.
/// </summary>
internal sealed class StoreHasher(MvccStore store)
{
    private const int BatchRecords = 64;

    private enum Purpose
    {
        /// <summary>Reads all values, and so verifies them.</summary>
        Client,

        /// <summary>Takes checksums from the store where it can, because members compare their stores at each start and after each compaction.</summary>
        Comparison,

        /// <summary>The hash before a compaction. Takes checksums from the store too.</summary>
        Compaction,
    }

    /// <summary>
    /// Returns the hash at a revision; 0 means the current revision. For the revision of a recent compaction, it is the hash from before the compaction.
    /// </summary>
    /// <exception cref="OperationCanceledException">The hash is not needed any more.</exception>
    public HashKVResponse Hash(long revision, CancellationToken cancellation = default)
    {
        while (store.Hashes.Find(revision) is { } compactionHash)
        {
            cancellation.ThrowIfCancellationRequested();
            uint? hash = compactionHash.Value;
            if (hash is null && TryHash(revision, compactionHash.Previous, Purpose.Compaction, () => compactionHash.Value is not null || store.Hashes.Find(revision) != compactionHash || cancellation.IsCancellationRequested, out uint computedHash))
            {
                hash = computedHash;
            }

            if (hash is { } value)
            {
                return CreateResponse(value, compactionHash.Previous, revision, store.CurrentRevision);
            }
        }

        return HashKept(revision, Purpose.Client, cancellation);
    }

    /// <summary>
    /// Returns the hash of the records that the last compaction kept, and of all later records up to a revision; 0 means the current revision.
    /// </summary>
    /// <exception cref="OperationCanceledException">The hash is not needed any more.</exception>
    public HashKVResponse HashKept(long revision, CancellationToken cancellation = default) => HashKept(revision, Purpose.Comparison, cancellation);

    /// <summary>Like <see cref="Hash"/>, but the revision of a compaction gives what revision 0 gave at that time.</summary>
    public HashKVResponse HashSinceCompaction(long revision, CancellationToken cancellation) => HashKept(revision, Purpose.Client, cancellation);

    /// <summary>See <see cref="Following.SourceHash"/>. Returns null if this store lacks revisions that the hash covers.</summary>
    public uint? HashAsSource(long revision, long compacted, long raisedRevision, bool isOfCompaction, CancellationToken cancellation)
    {
        // Before the first compaction, etcd reports -1 or 0, depending on its version.
        bool MustStop() => store.CompactedRevision > Math.Max(0, compacted) || cancellation.IsCancellationRequested;
        Purpose purpose = isOfCompaction ? Purpose.Compaction : Purpose.Comparison;
        if (revision <= store.CurrentRevision && TryHash(revision, compacted, purpose, MustStop, out uint hash, raisedRevision))
        {
            return hash;
        }

        cancellation.ThrowIfCancellationRequested();
        return null;
    }

    /// <summary>Computes the hashes at accepted compactions before their records are deleted. Returns false if the computation was stopped.</summary>
    public bool HashPendingCompactions(long upTo, Func<bool> shouldStop)
    {
        foreach (CompactionHash uncomputed in store.Hashes.FindUncomputed(upTo))
        {
            if (!TryHash(uncomputed.Revision, uncomputed.Previous, Purpose.Compaction, shouldStop, out uint hash))
            {
                return false;
            }

            uncomputed.Value = hash;
        }

        return true;
    }

    private HashKVResponse HashKept(long revision, Purpose purpose, CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            long current = store.CurrentRevision;
            long compacted = store.CompactedRevision;
            if (revision > 0 && revision < compacted)
            {
                throw new EtcdException(EtcdErrors.Compacted);
            }

            if (revision > current)
            {
                throw new EtcdException(EtcdErrors.FutureRevision);
            }

            if (current < compacted)
            {
                // Copied records have changed both revisions meanwhile.
                continue;
            }

            long upTo = revision == 0 ? current : revision;
            if (TryHash(upTo, compacted, purpose, () => store.CompactedRevision != compacted || cancellation.IsCancellationRequested, out uint hash))
            {
                return CreateResponse(hash, compacted, upTo, current);
            }
        }
    }

    private static HashKVResponse CreateResponse(uint hash, long compacted, long revision, long current) => new()
    {
        Header = new ResponseHeader { Revision = current },
        Hash = hash,
        CompactRevision = compacted,
        HashRevision = revision,
    };

    /// <summary>Returns false if <paramref name="mustStop"/> became true: some records may be deleted already.</summary>
    private bool TryHash(long revision, long compacted, Purpose purpose, Func<bool> mustStop, out uint hash, long raisedRevision = 0)
    {
        hash = 0;
        var records = new RecordHash(store.Store, revision, compacted);
        Action? pause = store.Store.CreatePace();
        if (CollectKept(revision, compacted, purpose == Purpose.Compaction, keepsAny: raisedRevision > 0, mustStop, pause) is not { } kept)
        {
            return false;
        }

        if (purpose != Purpose.Client)
        {
            records.CollectChecksums(mustStop, pause);
        }

        Span<Revision> keptRecords = CollectionsMarshal.AsSpan(kept);
        if (raisedRevision > 0)
        {
            int earlierCount = kept.Count(record => record.Main < raisedRevision);
            if (!TryAddAll(records, keptRecords[..earlierCount], mustStop, pause))
            {
                return false;
            }

            records.AddEmpty(new Revision(raisedRevision, 0));
            keptRecords = keptRecords[earlierCount..];
        }

        if (!TryAddAll(records, keptRecords, mustStop, pause))
        {
            return false;
        }

        var batch = new List<Revision>(BatchRecords);
        for (var next = new Revision(Math.Max(compacted + 1, 2), 0); next.Main <= revision;)
        {
            using (store.Gate.Enter())
            {
                next = store.ChangeCounts.Collect(batch, next, revision, BatchRecords);
            }

            if (!TryAdd(records, CollectionsMarshal.AsSpan(batch), mustStop, pause))
            {
                return false;
            }
        }

        hash = records.Value;
        return !mustStop();
    }

    private bool TryAddAll(RecordHash records, ReadOnlySpan<Revision> revisions, Func<bool> mustStop, Action? pause)
    {
        for (int at = 0; at < revisions.Length; at += BatchRecords)
        {
            if (!TryAdd(records, revisions.Slice(at, Math.Min(BatchRecords, revisions.Length - at)), mustStop, pause))
            {
                return false;
            }
        }

        return true;
    }

    private bool TryAdd(RecordHash records, ReadOnlySpan<Revision> batch, Func<bool> mustStop, Action? pause)
    {
        pause?.Invoke();

        // Checked for each batch, so that stopping the node does not wait until a large store is hashed.
        if (mustStop())
        {
            return false;
        }

        int added = records.Add(batch);
        return added == batch.Length || (mustStop() ? false : throw store.Store.LossOf(batch[added]));
    }

    /// <summary>
    /// Returns the records up to <paramref name="compacted"/> that must be hashed: the records that a compaction at <paramref name="revision"/> would keep. If
    /// it would keep no record, these are all records that the last compaction kept, as in etcd. A deletion at the revision itself counts as kept only if
    /// <paramref name="isCompaction"/> is true. Returns null if <paramref name="mustStop"/> became true.
    /// </summary>
    /// <param name="keepsAny">Whether a record outside the key index is kept.</param>
    private List<Revision>? CollectKept(long revision, long compacted, bool isCompaction, bool keepsAny, Func<bool> mustStop, Action? pause)
    {
        var atRevision = new List<Revision>();
        var atCompaction = new List<Revision>();
        byte[]? cursor = [];
        while (cursor is not null)
        {
            pause?.Invoke();
            using (store.Gate.EnterAfterOthers())
            {
                if (mustStop())
                {
                    return null;
                }

                LeafNode leaf = store.Index.SeekLeaf(cursor, out int first, out _, out cursor);
                for (int i = first; i < leaf.Count; i++)
                {
                    ref KeyState state = ref leaf.States[i];
                    if (state.TryFind(revision, out KeptRevision found))
                    {
                        keepsAny = true;
                        AddIfCompacted(atRevision, found, compacted);
                    }
                    else if (isCompaction && found.Main == revision)
                    {
                        keepsAny = true;
                    }

                    if (!keepsAny && state.TryFind(compacted, out found))
                    {
                        AddIfCompacted(atCompaction, found, compacted);
                    }
                }
            }
        }

        List<Revision> kept = keepsAny ? atRevision : atCompaction;
        PacedSort.Sort(CollectionsMarshal.AsSpan(kept), pause);
        return kept;
    }

    private static void AddIfCompacted(List<Revision> kept, in KeptRevision found, long compacted)
    {
        if (found.Main <= compacted)
        {
            kept.Add(found.Revision);
        }
    }
}

/// <summary>
/// The hashes at the latest compactions, so that members with different compactions return the same hash for the same revision. In memory only, as in etcd.
/// Thread-safe.
/// </summary>
internal sealed class CompactionHashes
{
    /// <summary>The number of hashes that etcd keeps.</summary>
    private const int MaxHashes = 10;

    private readonly Lock _gate = new();
    private readonly Queue<CompactionHash> _hashes = new();

    public void Add(long previous, long revision)
    {
        lock (_gate)
        {
            _hashes.Enqueue(new CompactionHash(previous, revision));
            if (_hashes.Count > MaxHashes)
            {
                _hashes.Dequeue();
            }
        }
    }

    /// <summary>The hash at exactly this revision; null if no compaction was at it.</summary>
    public CompactionHash? Find(long revision)
    {
        lock (_gate)
        {
            return _hashes.FirstOrDefault(hash => hash.Revision == revision);
        }
    }

    /// <summary>Hashes up to a revision that are not computed yet, oldest first.</summary>
    public IReadOnlyList<CompactionHash> FindUncomputed(long upTo)
    {
        lock (_gate)
        {
            return [.. _hashes.Where(hash => hash.Revision <= upTo && hash.Value is null)];
        }
    }

    public void Clear()
    {
        lock (_gate)
        {
            _hashes.Clear();
        }
    }
}

/// <summary>The hash of the store at the revision of a compaction, before the compaction.</summary>
/// <param name="previous">
/// Revision of the previous compaction, or -1. Of the changes up to this revision, only the records that the previous compaction kept are hashed.
/// </param>
internal sealed class CompactionHash(long previous, long revision)
{
    private long _hash = -1;

    public long Previous { get; } = previous;

    public long Revision { get; } = revision;

    /// <summary>The hash; null until it is computed. The compaction does not delete its records before that.</summary>
    public uint? Value
    {
        get => Volatile.Read(ref _hash) is var hash and >= 0 ? (uint)hash : null;
        set => Volatile.Write(ref _hash, value ?? -1L);
    }
}
