using System.Diagnostics;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Storage.Wal;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>
/// Writes checkpoints of the applied state, installs snapshots from other members, and provides the current checkpoint, which META names. Only the apply thread
/// may call <see cref="Plan"/>; all other members may be used on any thread. The caller never runs <see cref="Write"/> and <see cref="Install"/> at the same
/// time.
/// </summary>
internal sealed class Checkpointer
{
    private const long MinLogBytes = 4 << 20;

    /// <summary>
    /// The log kept for followers, and the log since the last checkpoint, may each take at most 1/<see cref="FreeSpaceShare"/> of the free disk space.
    /// </summary>
    private const int FreeSpaceShare = 4;

    /// <summary>If a snapshot is this many entries behind the log, a new checkpoint is faster than sending the missing entries one by one.</summary>
    private const long MaxEntriesBehind = 10_000;

    private static readonly TimeSpan FullDiskPause = TimeSpan.FromSeconds(2);

    private readonly StorageOptions _options;
    private readonly IDisk _disk;
    private readonly TimeProvider _time;
    private readonly IStorageObserver _observer;
    private readonly FailureLatch _latch;
    private readonly SpaceReserve _reserve;
    private readonly DirectoryLayout _layout;
    private readonly MetaFile _meta;
    private readonly WriteAheadLog _log;
    private readonly SwitchableRevisionStore _revisions;
    private readonly Lock _gate = new();
    private StoredCheckpoint? _current;
    private long _lastLogAddress;
    private long _lastLogEntries;
    private volatile CheckpointTimer _timer;
    private long _postponedAt = long.MinValue;
    private long _freeBytesReadAt;
    private long _freeBytes = long.MaxValue;
    private ulong _logFirstIndex;
    private volatile Progress _progress;
    private volatile bool _isRequested;
    private volatile bool _isPostponementReported;
    private TaskCompletionSource _nextCheckpoint = NewCompletion();
    private TaskCompletionSource _nextFreeing = NewCompletion();

    internal Checkpointer(
        StorageOptions options, IDisk disk, TimeProvider time, IStorageObserver observer, FailureLatch latch, SpaceReserve reserve, DirectoryLayout layout, MetaFile meta, WriteAheadLog log, SwitchableRevisionStore revisions, StoredCheckpoint? recoveredCheckpoint)
    {
        _options = options;
        _disk = disk;
        _time = time;
        _observer = observer;
        _latch = latch;
        _reserve = reserve;
        _layout = layout;
        _meta = meta;
        _log = log;
        _revisions = revisions;
        _current = recoveredCheckpoint;
        _progress = new Progress(recoveredCheckpoint is null ? null : Describe(recoveredCheckpoint), Count: 0, TakingIndex: null);

        // The replayed entries count, or the log of a node that is killed again and again would grow without a checkpoint.
        _lastLogAddress = log.TailAddress - log.ReplayedBytes;
        _timer = new CheckpointTimer(time, options.CheckpointInterval, recoveredCheckpoint?.State);
        _logFirstIndex = log.StartOfEntries.Index + 1;
    }

    /// <summary>
    /// True if a checkpoint was requested, if the log has grown enough since the last checkpoint, or if its first entry after that is old.
    /// </summary>
    internal bool IsDue
    {
        get
        {
            long bytes = _log.TailAddress - Interlocked.Read(ref _lastLogAddress);
            long entries = _log.AppendedEntries - Interlocked.Read(ref _lastLogEntries);
            return _isRequested
                || bytes >= DueBytes
                || (bytes >= MinLogBytes && IsDiskSpaceLow(bytes))
                || (_options.CheckpointEntries > 0 && entries >= _options.CheckpointEntries)
                || _timer.TimeLeft(_log.LastIndex, bytes) <= TimeSpan.Zero;
        }
    }

    /// <summary>True for a moment after a checkpoint has found no space.</summary>
    internal bool IsPostponed => Interlocked.Read(ref _postponedAt) is var at and not long.MinValue && _time.GetElapsedTime(at) < FullDiskPause;

    /// <summary>A start loads all entries after the checkpoint, at a time when most other memory is still free.</summary>
    internal bool IsOverdue => (_log.TailAddress - Interlocked.Read(ref _lastLogAddress)) / 2 > _options.LogMemoryBytes;

    /// <summary>Index of the first entry that the log on disk keeps.</summary>
    internal ulong LogFirstIndex => Interlocked.Read(ref _logFirstIndex);

    /// <summary>Completes when the next checkpoint has freed the space that it does not need, or a part of it.</summary>
    internal Task NextFreeing => Volatile.Read(ref _nextFreeing).Task;

    internal void Request() => _isRequested = true;

    /// <summary>
    /// Requests a checkpoint if many entries were logged since the last checkpoint. The task completes when the last checkpoint is recent enough.
    /// </summary>
    internal Task RefreshAsync()
    {
        Task next = Volatile.Read(ref _nextCheckpoint).Task;
        if (_log.AppendedEntries - Interlocked.Read(ref _lastLogEntries) < MaxEntriesBehind)
        {
            return Task.CompletedTask;
        }

        _isRequested = true;
        return next;
    }

    /// <summary>The figures of a <see cref="WalView"/> that concern checkpoints. It uses neither the disk nor a lock.</summary>
    internal WalView Report()
    {
        Progress progress = _progress;
        long lastAddress = Interlocked.Read(ref _lastLogAddress);
        long bytes = _log.TailAddress - lastAddress;
        return new WalView
        {
            FirstIndex = LogFirstIndex,
            Snapshot = progress.Last,
            SnapshotCount = progress.Count,
            TakingIndex = progress.TakingIndex,
            BytesSinceSnapshot = bytes,
            DueEntries = _options.CheckpointEntries,
            DueBytes = DueBytes,
            DueAt = _time.GetUtcNow() + _timer.TimeLeft(_log.LastIndex, bytes),
        };
    }

    private long DueBytes => Math.Min(_options.CheckpointLogBytes, _options.LogMemoryBytes / 2);

    /// <summary>Applied index of the current checkpoint; 0 if there is no checkpoint.</summary>
    internal ulong LastIndex
    {
        get
        {
            lock (_gate)
            {
                return _current?.State.AppliedIndex ?? 0;
            }
        }
    }

    /// <summary>The paths of the files that the current checkpoint needs. A later checkpoint becomes current before it deletes any.</summary>
    internal IReadOnlyList<string> ListFiles()
    {
        if (Volatile.Read(ref _current) is not { } current)
        {
            return [];
        }

        string store = _layout.StorePath(current.Store.Number);
        IEnumerable<string> values = current.Store.Layout.FileParts(current.Range.Begin, current.Range.End)
            .Select(part => Path.Combine(store, RevisionDevice.NameOf(part.Segment)));
        return [.. values, CheckpointFile.PathOf(store, current.State.AppliedIndex)];
    }

    /// <summary>Determines the content of a checkpoint: the given state, and all revision records that were appended so far. Apply thread only.</summary>
    internal CheckpointPlan Plan(RecoveredCheckpoint state)
    {
        _isRequested = false;
        RefCountedStore store = _revisions.Current;
        return new CheckpointPlan(new StoredCheckpoint(state, store.Revisions.CurrentRange(), store), _log.TailAddress, _log.AppendedEntries);
    }

    /// <summary>
    /// Writes a checkpoint. The order is essential for crash safety: first the values, then the tables, then META, and only then the deletion of files that
    /// META no longer names.
    /// </summary>
    internal void Write(CheckpointPlan plan)
    {
        long startedAt = Stopwatch.GetTimestamp();
        (StoredCheckpoint next, _, _) = plan;
        ulong applied = next.State.AppliedIndex;
        _progress = _progress with { TakingIndex = applied };
        try
        {
            string store = _layout.StorePath(next.Store.Number);
            next.Store.Revisions.MakeDurable(next.Range);
            bool isFirst = _meta.Current!.CheckpointIndex is null;
            if (isFirst)
            {
                // A start refuses unnamed tables that are beyond the log, so no crash may leave such tables.
                _log.EnsureDurable(applied);
            }

            CheckpointFile.Write(_disk, store, next.State, next.Range);
            _log.EnsureDurable(applied);
            WalStart start = _log.StartWithinSize(applied - Math.Min(applied, _options.CatchUpEntries), applied, Math.Min(_options.CatchUpBytes, _disk.FreeBytes(store) / FreeSpaceShare));
            MetaRecord record = _meta.Current with { LogStart = start, CheckpointIndex = applied };
            if (isFirst)
            {
                _meta.WriteBothSlots(record);
            }
            else
            {
                _meta.Write(record);
            }

            SetCurrent(next);
            CheckpointFile.DeleteOthers(_disk, store, applied);
            _log.ReleaseBefore(start);
            Interlocked.Exchange(ref _logFirstIndex, start.Index + 1);
            Finish(plan, Stopwatch.GetElapsedTime(startedAt), isReceived: false);
            next.Store.Revisions.FreeBefore(next.Range, isCheckpointDue: () => IsDue);
            Complete(ref _nextFreeing);
            _reserve.TryRefill();
        }
        catch (DiskFullException full)
        {
            if (full.IsCreation && !_isPostponementReported)
            {
                _isPostponementReported = true;
                _observer.CheckpointsPostponed(full.Message);
            }

            _isRequested = true;
            _progress = _progress with { TakingIndex = null };
            Interlocked.Exchange(ref _postponedAt, _time.GetTimestamp());
            throw;
        }
        catch (Exception e)
        {
            _latch.Set(e);
            throw;
        }

        next.Store.Revisions.WriteOutlines(next.Range, shouldStop: () => IsDue);
    }

    /// <summary>
    /// Replaces the whole state by a complete snapshot. One write of META switches to the snapshot's store and to an empty log after its index. Until then
    /// the old state is valid; its files are deleted afterwards.
    /// </summary>
    internal void Install(SnapshotManifest manifest, RefCountedStore store, HardState hardState)
    {
        long startedAt = Stopwatch.GetTimestamp();
        var next = new StoredCheckpoint(manifest.Checkpoint, manifest.Range, store);
        try
        {
            hardState = hardState with { Commit = Math.Max(hardState.Commit, manifest.AppliedIndex) };
            WalStart start = _log.StartAfterSnapshot(manifest.AppliedIndex, manifest.AppliedTerm, hardState);
            _meta.WriteBothSlots(_meta.Current! with
            {
                LogStart = start,
                CheckpointIndex = manifest.AppliedIndex,
                StoreNumber = store.Number,
                StorePageBits = manifest.PageBits,
                StoreSegmentBits = manifest.SegmentBits,
            });
            SetCurrent(next);
            _log.RestartAt(start);
            Interlocked.Exchange(ref _logFirstIndex, start.Index + 1);
            _revisions.SwitchTo(store);
        }
        catch (Exception e)
        {
            _latch.Set(e);
            throw;
        }

        Finish(new CheckpointPlan(next, _log.TailAddress, _log.AppendedEntries), Stopwatch.GetElapsedTime(startedAt), isReceived: true);
        Complete(ref _nextFreeing);
    }

    /// <summary>Begins the log anew after the checkpoint, because its files end before that. Call it before they are prepared for appends.</summary>
    internal void RestartLog(RecoveredCheckpoint checkpoint, HardState hardState)
    {
        WalStart start = _log.StartAfterSnapshot(checkpoint.AppliedIndex, checkpoint.AppliedTerm, hardState);
        _meta.WriteBothSlots(_meta.Current! with { LogStart = start });
        _log.ForgetBefore(start);
        Interlocked.Exchange(ref _logFirstIndex, start.Index + 1);
    }

    /// <summary>Opens the current checkpoint for sending. Returns null if it is older than the given index.</summary>
    internal StoredSnapshot? OpenSnapshot(ulong atLeastIndex)
    {
        lock (_gate)
        {
            if (_current is not { } last || last.State.AppliedIndex < atLeastIndex || !last.Store.TryEnter())
            {
                return null;
            }

            // Pin under the lock: the next checkpoint becomes the current checkpoint before it deletes files.
            last.Store.Revisions.Pin(last.Range.Begin);
            RecoveredCheckpoint state = last.State;
            CheckpointRange range = last.Range;
            return new StoredSnapshot(last.Store, new SnapshotManifest(
                state.AppliedIndex, state.AppliedTerm, state.Revision, state.Tables, last.Store.Layout.PageBits, last.Store.Layout.SegmentBits, range.Begin, range.End, range.Records, range.IndexBytes));
        }
    }

    /// <summary>
    /// True if free disk space is low compared with the log, so that a checkpoint is due earlier. Free space is read only once for every
    /// <see cref="MinLogBytes"/> of log.
    /// </summary>
    private bool IsDiskSpaceLow(long loggedBytes)
    {
        long lastReadAt = Interlocked.Read(ref _freeBytesReadAt);
        if (_log.TailAddress - lastReadAt >= MinLogBytes && Interlocked.CompareExchange(ref _freeBytesReadAt, _log.TailAddress, lastReadAt) == lastReadAt)
        {
            Interlocked.Exchange(ref _freeBytes, _disk.FreeBytes(_layout.Member));
        }

        return loggedBytes >= Interlocked.Read(ref _freeBytes) / FreeSpaceShare;
    }

    private void SetCurrent(StoredCheckpoint next)
    {
        lock (_gate)
        {
            _current = next;
        }
    }

    private void Finish(CheckpointPlan plan, TimeSpan took, bool isReceived)
    {
        ulong index = plan.Checkpoint.State.AppliedIndex;
        Interlocked.Exchange(ref _lastLogAddress, plan.LogAddress);
        Interlocked.Exchange(ref _lastLogEntries, plan.LogEntries);
        _timer = new CheckpointTimer(_time, _options.CheckpointInterval, plan.Checkpoint.State);
        SnapshotView last = Describe(plan.Checkpoint) with { At = _time.GetUtcNow(), Duration = took, IsReceived = isReceived };
        _progress = new Progress(last, _progress.Count + 1, TakingIndex: null);
        _isPostponementReported = false;
        _observer.CheckpointTaken(index, took);
        Complete(ref _nextCheckpoint);
    }

    private static SnapshotView Describe(StoredCheckpoint checkpoint) =>
        new() { Index = checkpoint.State.AppliedIndex, Bytes = SnapshotManifest.SizeOf(checkpoint) };

    private static void Complete(ref TaskCompletionSource task) => Interlocked.Exchange(ref task, NewCompletion()).TrySetResult();

    private static TaskCompletionSource NewCompletion() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>One record, so that a view never has the count of one checkpoint and the duration of another.</summary>
    private sealed record Progress(SnapshotView? Last, long Count, ulong? TakingIndex);
}

/// <summary>A checkpoint that is about to be written, and the end of the log when its content was determined.</summary>
/// <param name="LogEntries">Number of entries that were appended before that time.</param>
internal sealed record CheckpointPlan(StoredCheckpoint Checkpoint, long LogAddress, long LogEntries);

/// <summary>The checkpoint that META names.</summary>
/// <param name="Range">The part of the revision store that belongs to the checkpoint.</param>
internal sealed record StoredCheckpoint(RecoveredCheckpoint State, CheckpointRange Range, RefCountedStore Store);
