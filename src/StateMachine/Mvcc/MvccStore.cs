using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// The keys and their history. Only the apply thread writes, one <see cref="WriteTransaction"/> at a time; any thread may read. <see cref="Gate"/> guards the
/// key index and is held only briefly; values are read from the <see cref="IRevisionStore"/> without it. Each read returns the complete state of one revision.
/// If the revision is compacted meanwhile, the read starts again or fails.
/// </summary>
public sealed class MvccStore : IEventHistory
{
    private long _currentRevision = 1;
    private long _compactedRevision = -1;
    private long _sizeInUseBytes;
    private KeyIndex? _index = new();
    private volatile LimitedFolders _limitedFolders = LimitedFolders.None;

    public MvccStore(IRevisionStore store)
    {
        Store = store;
        Reader = new RangeReader(this);
        Compactor = new Compactor(this);
        Hasher = new StoreHasher(this);
        OriginRecords = new OriginRecords(store, Origins);
    }

    /// <inheritdoc/>
    public long CurrentRevision => Volatile.Read(ref _currentRevision);

    /// <inheritdoc/>
    public long CompactedRevision => Volatile.Read(ref _compactedRevision);

    /// <summary>Approximate <see cref="KeyCount"/>: read without the lock, which a snapshot may hold while it reads the disk.</summary>
    public long RecentKeyCount => Index.LiveCount;

    /// <summary>Number of keys that exist now.</summary>
    public long KeyCount
    {
        get
        {
            using (Gate.Enter())
            {
                return Index.LiveCount;
            }
        }
    }

    /// <summary>
    /// Estimated bytes of all records, for the quota. Members with the same history differ only while they delete the records of a compaction.
    /// </summary>
    public long SizeInUseBytes => Volatile.Read(ref _sizeInUseBytes);

    /// <summary>The part of <see cref="SizeInUseBytes"/> that is not the current value of a key.</summary>
    public long HistoryBytes
    {
        get
        {
            using (Gate.Enter())
            {
                return Math.Max(0, SizeInUseBytes - Index.LiveBytes);
            }
        }
    }

    /// <summary>Revision of the last compaction that <see cref="CompactPhysically"/> has run to its end; -1 before the first such compaction.</summary>
    public long FinishedCompactRevision => Compactor.FinishedRevision;

    /// <summary>Revision of the last compaction whose obsolete values are all deleted from the store; -1 before the first. Some deletions may stay.</summary>
    public long PurgedCompactRevision => Compactor.PurgedRevision;

    /// <summary>True while <see cref="CompactPhysically"/> still has to delete records of an accepted compaction.</summary>
    public bool IsCompactionPending => Compactor.IsPending;

    /// <summary>True if <see cref="CompactPhysically"/> must wait for a checkpoint, because no checkpoint contains the compaction yet.</summary>
    public bool IsCompactionAwaitingCheckpoint => Compactor.IsAwaitingCheckpoint;

    /// <summary>
    /// True if <see cref="PurgeRule"/> wants <see cref="CompactPhysically"/> to run although no compaction is pending. May block on the disk.
    /// </summary>
    public bool IsPurgeDue => Compactor.IsPurgeDue;

    /// <summary>Guards everything that readers share with the apply thread, except <see cref="CurrentRevision"/> and <see cref="CompactedRevision"/>.</summary>
    internal StoreLock Gate { get; } = new();

    /// <summary>The large ranges that are being read.</summary>
    internal LargeReads LargeReads { get; } = new();

    /// <exception cref="EtcdException">The index is lost; see <see cref="LoseIndex"/>.</exception>
    internal KeyIndex Index => _index ?? throw new EtcdException(EtcdErrors.Stopped);

    internal ChangeCounts ChangeCounts { get; private set; } = new();

    internal IRevisionStore Store { get; }

    internal RangeReader Reader { get; }

    internal Compactor Compactor { get; }

    internal StoreHasher Hasher { get; }

    internal CompactionHashes Hashes { get; } = new();

    internal OriginLog Origins { get; } = new();

    internal OriginRecords OriginRecords { get; }

    public MvccCounters Counters { get; } = new();

    /// <summary>Receives every change of a key; null for none.</summary>
    public IChangeObserver? Observer { get; set; }

    /// <summary>The folders whose live bytes are kept up to date. Set on the apply thread.</summary>
    internal LimitedFolders LimitedFolders { get => _limitedFolders; set => _limitedFolders = value; }

    /// <summary>
    /// Deletes the records of compacted revisions, which is the slow part of a compaction. Call it on one background thread; reads and writes continue
    /// meanwhile. It executes only the compactions in the last serialized tables, because a checkpoint without the deleted records must name the compaction
    /// that deleted them. In a large store some records stay until it is worth moving their neighbours, unless a purge is requested or due.
    /// </summary>
    /// <param name="purgeBegins">Called at most once, if this run purges the store.</param>
    /// <returns>True if no compaction is pending; false if this compaction was stopped or must wait, or a newer compaction is pending.</returns>
    public bool CompactPhysically(Func<bool> shouldStop, Action<PurgeReason>? purgeBegins = null) => Compactor.Run(shouldStop, purgeBegins);

    /// <summary>
    /// Makes <see cref="CompactPhysically"/> delete all obsolete records of the compactions so far, however many other records it has to move.
    /// Returns the revision for <see cref="HasPurged"/>.
    /// </summary>
    public long RequestPurge() => Compactor.RequestPurge();

    /// <summary>Whether the purge for which <see cref="RequestPurge"/> has returned this revision is complete.</summary>
    public bool HasPurged(long revision) => Compactor.HasPurged(revision);

    /// <summary>True while large ranges are read at compacted revisions. <see cref="CompactPhysically"/> does nothing until these reads end.</summary>
    public bool IsCompactionHeldByReaders
    {
        get
        {
            using (Gate.Enter())
            {
                return LargeReads.AnyBefore(CompactedRevision);
            }
        }
    }

    /// <summary>Aborts the reads that delay a compaction: all such reads, or only the reads without progress since the last call.</summary>
    public void AbortReads(bool stalledOnly)
    {
        using (Gate.Enter())
        {
            LargeReads.Abort(CompactedRevision, stalledOnly);
        }
    }

    /// <summary>Starts to read a large range in pieces, if <see cref="RangeAnswer.Fits"/>.</summary>
    /// <exception cref="EtcdException">The revision is compacted or in the future, or the sort order is unknown.</exception>
    public RangeAnswer OpenRange(RangeRequest request) => RangeAnswer.Open(this, request);

    /// <summary>
    /// Hash of the history up to a revision (0 for the current revision). An etcd with the same history returns the same hash. Throws
    /// <see cref="EtcdException"/> for a compacted or future revision.
    /// </summary>
    public HashKVResponse HashKv(long revision, CancellationToken cancellation = default) => Hasher.Hash(revision, cancellation);

    /// <summary>Like <see cref="HashKv"/>, which for the revision of a compaction hashes the history before that compaction, as etcd does.</summary>
    public HashKVResponse HashSinceCompaction(long revision, CancellationToken cancellation) => Hasher.HashSinceCompaction(revision, cancellation);

    /// <summary>
    /// Like <see cref="HashKv"/>, but always hashes the records that the last compaction kept, and all later records. Members compare this hash with each
    /// other. In a large store, it reads only some of the values (<see cref="IRevisionStore.ScanChecksums"/>).
    /// </summary>
    public HashKVResponse HashKept(long revision, CancellationToken cancellation = default) => Hasher.HashKept(revision, cancellation);

    /// <summary>
    /// Opens the whole history at this moment, for a backup. Call it on the apply thread, and do not run <see cref="CompactPhysically"/> until the backup is
    /// written.
    /// </summary>
    public HistoryView OpenHistory() => new(this);

    /// <inheritdoc/>
    public long ReadEvents(
        long fromRevision,
        long toRevision,
        int maxRevisions,
        List<Event> events,
        long maxBytes = long.MaxValue,
        IEnumerable<(ByteString Key, ByteString RangeEnd)>? ranges = null) =>
        new EventReader(this, events, maxRevisions, maxBytes).Read(fromRevision, toRevision, ranges);

    /// <inheritdoc/>
    public int CountChanges(long revision)
    {
        using (Gate.Enter())
        {
            return ChangeCounts.CountOf(revision);
        }
    }

    /// <inheritdoc/>
    public KeyValue? ReadAt(ByteString key, long revision)
    {
        KeptRevision found;
        using (Gate.Enter())
        {
            if (revision < CompactedRevision || !Index.TryGet(key.Span, out KeyState state) || !state.TryFind(revision, out found))
            {
                return null;
            }
        }

        return TryReadKept(found.Revision, revision, out KeyValue? keyValue) ? keyValue : null;
    }

    /// <inheritdoc/>
    public int BytesAt(ByteString key, long revision)
    {
        using (Gate.Enter())
        {
            bool isReadable = revision >= CompactedRevision;
            return isReadable && Index.TryGet(key.Span, out KeyState state) && state.TryFind(revision, out KeptRevision found)
                ? found.WireBytes(key.Length)
                : 0;
        }
    }

    /// <summary>Reads a record that the index has for a revision. Returns false if that revision was compacted meanwhile.</summary>
    internal bool TryReadKept(Revision record, long readRevision, out KeyValue? keyValue)
    {
        if (Store.TryRead(record, out RevisionRecord found))
        {
            keyValue = found.KeyValue;
            return true;
        }

        keyValue = null;
        return readRevision < CompactedRevision ? false : throw Store.LossOf(record);
    }

    /// <summary>Adds a change to the key index, and counts it. Called under <see cref="Gate"/>.</summary>
    internal void Record(ByteString key, in KeptRevision change, long created, long version)
    {
        int growthBytes = (change.IsTombstone ? 0 : change.Size) - Index.Record(key, change, created, version);
        Index.LiveBytes += growthBytes;
        foreach (FolderUsage folder in _limitedFolders.Around(key.Span))
        {
            folder.CountChange(change.Size, growthBytes, isPut: !change.IsTombstone);
        }

        Observer?.OnChange(key, change.Size, growthBytes);
    }

    /// <summary>Makes the changes of a transaction visible to readers. Called under <see cref="Gate"/>.</summary>
    internal void Publish(long revision, int changeCount, long addedBytes)
    {
        Interlocked.Add(ref _sizeInUseBytes, addedBytes);
        ChangeCounts.Add(revision, changeCount);
        Volatile.Write(ref _currentRevision, revision);
    }

    /// <summary>Adds the size of copied records, which are on disk before readers see them.</summary>
    internal void AddBytes(long bytes) => Interlocked.Add(ref _sizeInUseBytes, bytes);

    /// <summary>Makes copied records visible to readers. Called under <see cref="Gate"/>.</summary>
    internal void SetRevisions(long currentRevision, long compactedRevision)
    {
        Volatile.Write(ref _currentRevision, currentRevision);
        Volatile.Write(ref _compactedRevision, compactedRevision);
    }

    /// <summary>Accepts a compaction: lower revisions can no longer be read.</summary>
    internal EtcdError? Compact(long revision)
    {
        if (revision <= CompactedRevision)
        {
            return EtcdErrors.Compacted;
        }

        if (revision > CurrentRevision)
        {
            return EtcdErrors.FutureRevision;
        }

        Hashes.Add(CompactedRevision, revision);
        using (Gate.Enter())
        {
            Volatile.Write(ref _compactedRevision, revision);
        }

        return null;
    }

    internal void SubtractFreedBytes(long bytes) => Interlocked.Add(ref _sizeInUseBytes, -bytes);

    /// <summary>
    /// Replaces the content of the store atomically by restored content. Reads that began before continue in the new index, which has the same history, or find
    /// that their revision is compacted.
    /// </summary>
    internal void Load(KeyIndex index, ChangeCounts changeCounts, long sizeInUseBytes, long currentRevision, long scheduledCompact, long purgedCompact)
    {
        using (Gate.Enter())
        {
            _index = index;
            ChangeCounts = changeCounts;
            Volatile.Write(ref _sizeInUseBytes, sizeInUseBytes);
            Volatile.Write(ref _currentRevision, Math.Max(currentRevision, scheduledCompact));
            Volatile.Write(ref _compactedRevision, scheduledCompact);
            Compactor.Load(scheduledCompact, purgedCompact);
            LargeReads.Abort(scheduledCompact, stalledOnly: false);
            Hashes.Clear();
        }
    }

    /// <summary>Releases the memory of the index. Hold <see cref="Gate"/> from this call until <see cref="Load"/> or <see cref="LoseIndex"/>.</summary>
    internal void DropIndex()
    {
        _index = new KeyIndex();
        ChangeCounts = new ChangeCounts();
    }

    /// <summary>Makes all further reads fail, because no index could replace the dropped one. They would otherwise find no keys.</summary>
    internal void LoseIndex() => _index = null;
}

/// <summary>The large ranges that are being read. Their records must not be deleted. Guarded by <see cref="MvccStore.Gate"/>.</summary>
internal sealed class LargeReads
{
    private readonly HashSet<RangeAnswer> _answers = [];

    public void Add(RangeAnswer answer) => _answers.Add(answer);

    public void Remove(RangeAnswer answer) => _answers.Remove(answer);

    /// <summary>Whether a read uses a revision before the given revision.</summary>
    public bool AnyBefore(long revision)
    {
        foreach (RangeAnswer answer in _answers)
        {
            if (answer.ReadRevision < revision)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Aborts reads at revisions before the given revision: all such reads, or only the reads without progress since the last call.</summary>
    public void Abort(long before, bool stalledOnly)
    {
        foreach (RangeAnswer answer in _answers)
        {
            if (answer.ReadRevision < before && (!stalledOnly || !answer.HasAdvanced()))
            {
                answer.Abort();
                _answers.Remove(answer);
            }
        }
    }
}

/// <summary>The history that watchers read. Thread-safe.</summary>
public interface IEventHistory
{
    /// <summary>A revision with more changes is large. Only the deletion of a range or of a lease makes one.</summary>
    const int LargeRevisionChanges = 1024;

    /// <summary>Revision of the last finished transaction.</summary>
    long CurrentRevision { get; }

    /// <summary>Revision of the last compaction; -1 if there was no compaction. Events at this revision can still be read, earlier events cannot.</summary>
    long CompactedRevision { get; }

    /// <summary>
    /// Adds the events of at most <paramref name="maxRevisions"/> whole revisions in [<paramref name="fromRevision"/>, <paramref name="toRevision"/>], in
    /// order and without previous values. Returns the next revision to read (<paramref name="toRevision"/> + 1 at the end), or -1 if
    /// <paramref name="fromRevision"/> is compacted.
    /// </summary>
    /// <param name="maxBytes">No further revision is read when the events take this much memory. With a limit, only the first one may be large.</param>
    /// <param name="ranges">In etcd's notation. Events of other keys may be left out, and their revisions do not count then.</param>
    long ReadEvents(
        long fromRevision,
        long toRevision,
        int maxRevisions,
        List<Event> events,
        long maxBytes = long.MaxValue,
        IEnumerable<(ByteString Key, ByteString RangeEnd)>? ranges = null);

    /// <summary>The number of events of a revision that can be read.</summary>
    int CountChanges(long revision);

    /// <summary>The key at a revision; null if it did not exist then, or the revision is compacted.</summary>
    KeyValue? ReadAt(Google.Protobuf.ByteString key, long revision);

    /// <summary>The encoded size of what <see cref="ReadAt"/> would return; 0 for null.</summary>
    int BytesAt(ByteString key, long revision);
}

/// <summary>Number of changes of each revision. Only revisions with more than one change are stored. Guarded by the store's lock.</summary>
internal sealed class ChangeCounts
{
    private readonly List<(long Main, int Count)> _entries = [];

    public int Count => _entries.Count;

    public int CountOf(long main)
    {
        int at = Find(main);
        return at < _entries.Count && _entries[at].Main == main ? _entries[at].Count : 1;
    }

    /// <summary>Replaces the content of a list with the next changes, at most up to the revision <paramref name="last"/>. Returns the change to continue with.</summary>
    public Revision Collect(List<Revision> changes, Revision from, long last, int maxChanges)
    {
        changes.Clear();
        (long main, long sub) = from;
        for (; main <= last; main++, sub = 0)
        {
            for (int changeCount = CountOf(main); sub < changeCount; sub++)
            {
                if (changes.Count == maxChanges)
                {
                    return new Revision(main, sub);
                }

                changes.Add(new Revision(main, sub));
            }
        }

        return new Revision(main, 0);
    }

    /// <summary>Adds a revision that is higher than all added revisions, or completes the last one.</summary>
    public void Add(long main, int changeCount)
    {
        if (changeCount > 1)
        {
            // After a restart, the last revision can be one of which only the first changes are copied from another cluster.
            if (_entries.Count > 0 && _entries[^1].Main == main)
            {
                _entries.RemoveAt(_entries.Count - 1);
            }

            _entries.Add((main, changeCount));
        }
    }

    /// <summary>Replaces all entries. The new entries may be in any order.</summary>
    public void Load(IEnumerable<KeyValuePair<long, int>> changeCounts)
    {
        _entries.Clear();
        foreach ((long main, int changeCount) in changeCounts)
        {
            Add(main, changeCount);
        }

        _entries.Sort();
    }

    public void RemoveBefore(long main) => _entries.RemoveRange(0, Find(main));

    private int Find(long main)
    {
        int low = 0;
        int high = _entries.Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (_entries[middle].Main < main)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}

/// <summary>
/// Operations since the process started. Ranges are counted on any thread, all other operations on the apply thread. Any thread may read the counters.
/// </summary>
public sealed class MvccCounters
{
    private long _puts;
    private long _deletes;
    private long _ranges;
    private long _txns;
    private long _putBytes;

    public long Puts => Volatile.Read(ref _puts);

    /// <summary>Delete operations, including operations that found no key.</summary>
    public long Deletes => Volatile.Read(ref _deletes);

    public long Ranges => Volatile.Read(ref _ranges);

    /// <summary>Transactions of more than one operation.</summary>
    public long Txns => Volatile.Read(ref _txns);

    /// <summary>Bytes of all written keys and values.</summary>
    public long PutBytes => Volatile.Read(ref _putBytes);

    internal void CountRange() => Interlocked.Increment(ref _ranges);

    internal void CountTransaction(int puts, int deletes, int ranges, long putBytes)
    {
        Volatile.Write(ref _puts, _puts + puts);
        Volatile.Write(ref _deletes, _deletes + deletes);
        Volatile.Write(ref _putBytes, _putBytes + putBytes);
        if (puts + deletes + ranges > 1)
        {
            Volatile.Write(ref _txns, _txns + 1);
        }
    }
}
