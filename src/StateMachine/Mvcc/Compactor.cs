using System.Runtime.InteropServices;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Deletes the records of compacted revisions. A compaction is accepted on the apply thread (<see cref="MvccStore.Compact"/>), and marked as scheduled in the
/// tables of the next checkpoint. It is <i>finished</i> when it has run here, and <i>purged</i> when its last obsolete value has left the store, which may take
/// several later compactions. The tables name the last purged compaction, so a later one runs again after a restart. The store is <i>clean</i>
/// when the obsolete deletions are gone too. A purge makes it so, on request or when <see cref="PurgeRule"/> demands it.
/// </summary>
internal sealed class Compactor(MvccStore store)
{
    private long _finishedRevision = -1;
    private long _purgedRevision = -1;
    private long _cleanRevision = -1;

    /// <summary>The compaction up to which a caller wants the store clean; -1 if no request is open.</summary>
    private long _requestedPurge = -1;
    private long _deletionLimit = -1;
    private long _incompleteRevision = -1;
    private int _generation;
    private long _pausedRevision;

    /// <summary>The first finished compaction after the purged one, and the position after its last obsolete record. Guarded by the store's lock.</summary>
    private (long Revision, long ObsoleteEnd)? _nextPurge;

    /// <summary>Applies <see cref="PurgeRule"/>. May block on the disk.</summary>
    public Func<PurgeReason> FindPurgeReason { get; set; } = static () => PurgeReason.None;

    /// <summary>
    /// The obsolete records that the last pass over the store has left; empty after a restore. Only the compaction thread gets a consistent value.
    /// </summary>
    public ObsoleteRecords Left { get; private set; }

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

    public bool IsPending => FinishedRevision < store.CompactedRevision || RequestedPurge >= 0 || Volatile.Read(ref _pausedRevision) > 0;

    public bool IsPurgeDue => !IsPending && FindReason(FinishedRevision) != PurgeReason.None;

    public bool IsAwaitingCheckpoint => FinishedRevision >= Volatile.Read(ref _deletionLimit) && FinishedRevision < store.CompactedRevision;

    private long RequestedPurge => Volatile.Read(ref _requestedPurge);

    private long CleanRevision => Volatile.Read(ref _cleanRevision);

    public long RequestPurge()
    {
        using (store.Gate.Enter())
        {
            if (CleanRevision < store.CompactedRevision)
            {
                Volatile.Write(ref _requestedPurge, store.CompactedRevision);
            }

            return store.CompactedRevision;
        }
    }

    /// <summary>A snapshot resets the clean revision, but does not reopen a request.</summary>
    public bool HasPurged(long revision) => RequestedPurge < 0 || CleanRevision >= revision;

    /// <summary>Allows the deletion of records of compactions up to this revision. Called after the tables that name the compaction were serialized.</summary>
    public void AllowDeletionUpTo(long scheduledRevision) => Volatile.Write(ref _deletionLimit, scheduledRevision);

    /// <summary>Takes over the compactions of a restored store. A running compaction makes no further changes. Called under the store's lock.</summary>
    public void Load(long scheduledRevision, long purgedRevision)
    {
        Volatile.Write(ref _generation, _generation + 1);
        IncompleteRevision = scheduledRevision;
        Left = default;
        _nextPurge = null;
        Volatile.Write(ref _pausedRevision, 0);
        Volatile.Write(ref _cleanRevision, -1);
        Volatile.Write(ref _deletionLimit, scheduledRevision);
        Volatile.Write(ref _finishedRevision, purgedRevision);
        Volatile.Write(ref _purgedRevision, purgedRevision);
    }

    public bool Run(Func<bool> shouldStop, Action<PurgeReason>? purgeBegins)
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

        bool hasRunBefore = revision <= FinishedRevision;
        bool isOnlyPurge = hasRunBefore && _pausedRevision == 0;
        PurgeReason reason = isOnlyPurge || IsPurgeRequested(revision) ? FindReason(revision) : PurgeReason.None;
        if (isOnlyPurge && reason == PurgeReason.None)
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

        // A purge that began between two compactions gives way to the next one, which frees more memory and then continues it.
        bool mayGiveWay = hasRunBefore && _pausedRevision == 0 && !IsPurgeRequested(revision);
        bool MustStop() => IsStoreReplaced() || shouldStop() || (mayGiveWay && Volatile.Read(ref _deletionLimit) > revision);

        // The rule decides on what a lazy pass has left. A purge needs a second pass if the store had to keep some deletions.
        bool isLazy = !hasRunBefore && !IsPurgeRequested(revision);
        do
        {
            if (reason != PurgeReason.None)
            {
                purgeBegins?.Invoke(reason);
                purgeBegins = null;
            }

            CompactionResult result = store.Store.Compact(record => !IsStoreReplaced() && IsObsolete(record, revision, kept), MustStop, isLazy);
            if (!TryEndPass(revision, generation, result, MustStop()))
            {
                return false;
            }

            isLazy = false;
            reason = FindReason(revision);
        }
        while (reason != PurgeReason.None);

        return !IsPending;
    }

    /// <summary>A requested purge of a later compaction covers this one too, so it does not count.</summary>
    private bool IsPurgeRequested(long revision) => RequestedPurge is >= 0 and long requested && requested <= revision;

    private PurgeReason FindReason(long revision) =>
        CleanRevision >= revision ? PurgeReason.None
        : IsPurgeRequested(revision) ? PurgeReason.Request
        : FindPurgeReason();

    private bool TryEndPass(long revision, int generation, CompactionResult result, bool isStopped)
    {
        using (store.Gate.Enter())
        {
            if (_generation != generation)
            {
                return false;
            }

            // A paused compaction of the store continues where it stopped, so the next run must use the same revision.
            bool isPaused = store.Store.IsCompactionPaused;
            Volatile.Write(ref _pausedRevision, isPaused ? revision : 0);
            if (isStopped || isPaused)
            {
                return false;
            }

            Finish(revision, result);
            return true;
        }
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

        Left = result.Left;
        if (PurgedRevision == revision && Left.DiskBytes == 0)
        {
            Volatile.Write(ref _cleanRevision, revision);
            Volatile.Write(ref _requestedPurge, _requestedPurge <= revision ? -1 : _requestedPurge);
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
