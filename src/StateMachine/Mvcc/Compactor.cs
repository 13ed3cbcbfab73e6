using System.Runtime.InteropServices;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Deletes the records of compacted revisions. A compaction is accepted on the apply thread (<see cref="MvccStore.Compact"/>), and marked as scheduled in the
/// tables of the next checkpoint. It is <i>finished</i> when it has run here, and <i>purged</i> when its last obsolete value has left the store, which may take
/// several later compactions. The tables name the last purged compaction, so a later one runs again after a restart.
/// </summary>
internal sealed class Compactor(MvccStore store)
{
    private long _finishedRevision = -1;
    private long _purgedRevision = -1;
    private long _requestedPurge = -1;
    private long _deletionLimit = -1;
    private long _incompleteRevision = -1;
    private int _generation;
    private long _pausedRevision;

    /// <summary>The first finished compaction after the purged one, and the position after its last obsolete record. Guarded by the store's lock.</summary>
    private (long Revision, long ObsoleteEnd)? _nextPurge;

    public long FinishedRevision => Volatile.Read(ref _finishedRevision);

    public long PurgedRevision => Volatile.Read(ref _purgedRevision);

    /// <summary>Revisions up to this one may lack records. Later ones are complete, even if they are compacted. Set under the store's lock.</summary>
    public long IncompleteRevision
    {
        get => Volatile.Read(ref _incompleteRevision);
        set => Volatile.Write(ref _incompleteRevision, Math.Max(_incompleteRevision, value));
    }

    /// <summary>Increases when a restore replaces the store.</summary>
    public int Generation => Volatile.Read(ref _generation);

    public bool IsPending => FinishedRevision < store.CompactedRevision || IsPurgeRequested;

    public bool IsAwaitingCheckpoint => FinishedRevision >= Volatile.Read(ref _deletionLimit) && FinishedRevision < store.CompactedRevision;

    private bool IsPurgeRequested => PurgedRevision < Volatile.Read(ref _requestedPurge);

    public long RequestPurge()
    {
        using (store.Gate.Enter())
        {
            Volatile.Write(ref _requestedPurge, store.CompactedRevision);
            return _requestedPurge;
        }
    }

    /// <summary>Allows the deletion of records of compactions up to this revision. Called after the tables that name the compaction were serialized.</summary>
    public void AllowDeletionUpTo(long scheduledRevision) => Volatile.Write(ref _deletionLimit, scheduledRevision);

    /// <summary>Takes over the compactions of a restored store. A running compaction makes no further changes. Called under the store's lock.</summary>
    public void Load(long scheduledRevision, long purgedRevision)
    {
        Volatile.Write(ref _generation, _generation + 1);
        IncompleteRevision = scheduledRevision;
        _pausedRevision = 0;
        _nextPurge = null;
        Volatile.Write(ref _deletionLimit, scheduledRevision);
        Volatile.Write(ref _finishedRevision, purgedRevision);
        Volatile.Write(ref _purgedRevision, purgedRevision);
    }

    public bool Run(Func<bool> shouldStop)
    {
        int generation;
        long revision;
        using (store.Gate.Enter())
        {
            generation = _generation;
            revision = _pausedRevision > 0 ? _pausedRevision : Volatile.Read(ref _deletionLimit);
            if (store.LargeReads.AnyBefore(revision))
            {
                // Large reads at older revisions still need the records. No new read at these revisions can begin, so the compaction can run after the current
                // reads.
                return false;
            }
        }

        // A requested purge of a later compaction covers this one too.
        bool mustPurge = IsPurgeRequested && Volatile.Read(ref _requestedPurge) <= revision;
        if (revision <= FinishedRevision && !mustPurge && _pausedRevision == 0)
        {
            return !IsPending;
        }

        bool IsStoreReplaced() => Volatile.Read(ref _generation) != generation;
        if (!store.Hasher.HashPendingCompactions(revision, () => IsStoreReplaced() || shouldStop()))
        {
            return false;
        }

        if (CompactIndex(revision, shouldStop, IsStoreReplaced) is not { } kept)
        {
            return false;
        }

        store.Origins.Compact(revision, CollectionsMarshal.AsSpan(kept), store.Store.CreatePace());

        // The record of a deletion stays until a compaction after it is purged. Records go in any order, so an older record of the key could otherwise stay without
        // its deletion, and the key would exist again after a restart.
        long toleratedBytes = mustPurge || store.IsShortOfMemory ? 0 : store.ToleratedBytes;
        CompactionResult result = store.Store.Compact(
            record => !IsStoreReplaced() && IsObsolete(record, revision, kept), () => IsStoreReplaced() || shouldStop(), PurgedRevision - 1, toleratedBytes);

        bool isStopped = shouldStop();
        using (store.Gate.Enter())
        {
            if (IsStoreReplaced())
            {
                return false;
            }

            // A paused compaction of the store continues where it stopped, so the next run must use the same revision.
            _pausedRevision = store.Store.IsCompactionPaused ? revision : 0;
            if (isStopped || _pausedRevision > 0)
            {
                return false;
            }

            Finish(revision, result);
        }

        return !IsPending;
    }

    private void Finish(long revision, CompactionResult result)
    {
        if (result.FirstPosition >= result.ObsoleteEnd)
        {
            _nextPurge = null;
            Volatile.Write(ref _purgedRevision, revision);
        }
        else if (_nextPurge is not { } next || result.FirstPosition >= next.ObsoleteEnd)
        {
            Volatile.Write(ref _purgedRevision, _nextPurge?.Revision ?? _purgedRevision);
            _nextPurge = (revision, result.ObsoleteEnd);
        }

        Volatile.Write(ref _finishedRevision, revision);
    }

    private bool IsObsolete(Revision record, long revision, List<Revision> kept) => OriginRecords.IsOriginBlock(record)
        ? store.OriginRecords.IsObsolete(record)
        : record.Main <= revision && CollectionsMarshal.AsSpan(kept).BinarySearch(record) < 0;

    /// <summary>
    /// Compacts the index leaf by leaf. Returns the kept revisions up to <paramref name="revision"/>, in order; null if the compaction was stopped or the store
    /// was replaced.
    /// </summary>
    private List<Revision>? CompactIndex(long revision, Func<bool> shouldStop, Func<bool> isStoreReplaced)
    {
        var kept = new List<Revision>((int)Math.Min(store.KeyCount, int.MaxValue));
        byte[]? cursor = [];
        Action? pause = store.Store.CreatePace();
        while (cursor is not null)
        {
            pause?.Invoke();
            if (shouldStop())
            {
                return null;
            }

            // Checked under the lock, so that the index and the size belong to the same generation of the store.
            using (store.Gate.EnterAfterOthers())
            {
                if (isStoreReplaced())
                {
                    return null;
                }

                IncompleteRevision = revision;
                long freedBytes = 0;
                cursor = store.Index.CompactLeaf(cursor, revision, kept, ref freedBytes);
                store.SubtractFreedBytes(freedBytes);
                if (cursor is null)
                {
                    store.ChangeCounts.RemoveBefore(revision);
                }
            }
        }

        PacedSort.Sort(CollectionsMarshal.AsSpan(kept), pause);
        return kept;
    }
}
