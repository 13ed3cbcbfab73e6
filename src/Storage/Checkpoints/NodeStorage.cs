using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Pacing;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Storage.Wal;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>
/// All durable data of a node: the write-ahead log, the revision store and the tables of checkpoints. Guarantees: synced entries are on disk when
/// <see cref="Flush"/> returns; a checkpoint is complete or does not exist; damage throws an error with path and offset, and is never treated as a shorter
/// log. After the first disk failure, all later reads and writes fail too.
/// <para>
/// Threads: <see cref="Enqueue"/> and <see cref="InstallSnapshot"/> only on the thread that writes the log. <see cref="CheckpointAsync"/> and appends to
/// <see cref="Revisions"/> only on the apply thread. This is the thread that applies entries at the moment, and may be the thread that writes the log. Members
/// marked "Any thread", and all properties, on any thread.
/// </para>
/// </summary>
public sealed partial class NodeStorage : IDisposable
{
    private static readonly TimeSpan MaxFreeSpaceAge = TimeSpan.FromSeconds(2);

    private readonly StorageOptions _options;
    private readonly IDisk _disk;
    private readonly FailureLatch _latch;
    private readonly SpaceReserve _reserve;
    private readonly DirectoryLayout _layout;
    private readonly MetaFile _meta;
    private readonly HeldDirectory _directory;
    private readonly WalSegments _segments;
    private readonly WriteAheadLog _log;
    private readonly SwitchableRevisionStore _revisions;
    private readonly Checkpointer _checkpoints;
    private readonly SnapshotInbox _inbox;
    private readonly CachedRead<long> _freeBytes;
    private readonly WalStart _logStart;
    private readonly CheckpointRange? _openedRange;
    private StorageException? _unacceptedLoss;
    private Task _runningCheckpoint = Task.CompletedTask;
    private Task _storeDeletion = Task.CompletedTask;
    private volatile bool _disposed;

    private NodeStorage(
        StorageOptions options,
        HeldDirectory directory,
        LatchedDisk disk,
        TimeProvider time,
        IStorageObserver observer,
        FailureLatch latch,
        SpaceReserve reserve,
        DirectoryLayout layout)
    {
        IDisk unlatched = directory.Disk;
        _options = options;
        _disk = disk;
        _latch = latch;
        _reserve = reserve;
        _layout = layout;
        _directory = directory;
        UnlatchedDisk = unlatched;
        DiskWaits = directory.Waits;
        _freeBytes = new CachedRead<long>(ReadFreeBytes, MaxFreeSpaceAge, patience: TimeSpan.Zero, time);
        DamageMark = new DamageMark(unlatched, layout.Root);
        if (!options.ToleratesDamagedNotes)
        {
            _ = (JoinFile.Read(), DamageMark.Read(), RestoreFile.Read());
        }

        _meta = directory.OpenMeta(disk);
        OpeningRules.RequireMetaIfData(disk, layout, _meta);
        MetaRecord? meta = _meta.Current;
        if (options.GuardsAgainstEtcd)
        {
            EtcdGuard.Place(disk, layout);
        }

        int storeNumber = meta?.StoreNumber ?? 1;
        string store = layout.StorePath(storeNumber);
        var revisionLayout = RevisionLayout.For(options, meta is null ? null : (meta.StorePageBits, meta.StoreSegmentBits));
        Geometry = meta?.Geometry ?? WalGeometry.For(options.WalSegmentBytes);
        _inbox = new SnapshotInbox(disk, layout, options, storeNumber);
        _logStart = meta?.LogStart ?? WalStart.OfNewLog();
        _segments = new WalSegments(disk, layout.Wal, Geometry, latch, reserve, observer, options.InlineBackgroundWork);
        RecoveredCheckpoint? checkpoint;
        RefCountedStore shared;
        try
        {
            (checkpoint, _openedRange) = ReadNamedFiles(store, meta);
            var limit = new ReplayLimit(checkpoint?.AppliedIndex ?? 0, options.LogMemoryBytes);
            _log = WriteAheadLog.Read(_segments, _logStart, limit, new SyncLatency(observer, options.SlowSync, time), out LoadedLog loaded);
            OpeningRules.RequireFittingMeta(disk, layout, _meta, checkpoint, _log.LastIndex);
            bool hasHadEntries = checkpoint is null
                && (meta?.HasHadEntries == true || (disk.DirectoryExists(store) && disk.List(store).Any(RevisionDevice.IsLogFile)));
            var end = LogEnd.Find(_segments, _logStart, isInFirstStore: storeNumber == 1, hasHadEntries, _log.Scan);
            string lastFile = _segments.PathOf(Geometry.PageOf(_log.TailAddress));
            Recovered = RecoveredState.Of(meta?.Identity, checkpoint, _log.HardState, loaded, end, lastFile);
            _unacceptedLoss = Recovered.LogLoss;
            disk.CreateDirectory(store);
            if (_unacceptedLoss is null)
            {
                PrepareForWrites(storeNumber);
            }

            var revisions = RevisionStore.Open(disk, store, revisionLayout, latch, _openedRange, keepsFiles: _unacceptedLoss is not null);
            shared = new RefCountedStore(revisions, storeNumber, revisionLayout, CloseStore);
        }
        catch
        {
            _segments.Dispose();
            throw;
        }

        Pressure = new WritePressure(time, _log.Latency);
        _revisions = new SwitchableRevisionStore(shared, options.InlineBackgroundWork ? null : Pressure);
        StoredCheckpoint? stored = checkpoint is null ? null : new StoredCheckpoint(checkpoint, _openedRange!.Value, shared);
        _checkpoints = new Checkpointer(options, disk, time, observer, latch, reserve, layout, _meta, _log, _revisions, stored);
        Locator = new DataLocator(directory, layout, _meta, _segments, _checkpoints);
        latch.Explain = Locator.Explain;
        Verifier = new DiskVerifier(unlatched, layout.Root, _meta, _log, _checkpoints, Locator, time);
        AddressFile = new NoteFile(unlatched, new DirectoryLayout(unlatched, layout.Root), NoteFile.AddressesName, "WEA1"u8);
    }

    /// <summary>The calls to the disks of the data and the log that have not returned.</summary>
    public OpenWaits DiskWaits { get; }

    /// <summary>The duration of the log's last sync, or of its running one if that is longer. It never waits for the disk.</summary>
    public TimeSpan LatestSync => _log.Latency.Latest;

    /// <summary>For other files in the data directory. Their calls count in <see cref="DiskWaits"/>, but their failures do not stop the node.</summary>
    public IDisk UnlatchedDisk { get; }

    public DiskVerifier Verifier { get; }

    public DataLocator Locator { get; }

    public DamageMark DamageMark { get; }

    /// <summary>Where other members were lately reached. A failed write of this file does not stop the storage.</summary>
    public NoteFile AddressFile { get; }

    /// <summary>The content of the directory when it was opened.</summary>
    public RecoveredState Recovered { get; }

    /// <summary>The signal by which background work gives way. It has the syncs of the log; the node adds its writes.</summary>
    public WritePressure Pressure { get; }

    /// <summary>The store for the values of all revisions.</summary>
    public IRevisionStore Revisions => _revisions;

    /// <summary>
    /// True if the log has grown enough since the last checkpoint, if its first entry after that is old, or if a compaction has freed space.
    /// </summary>
    public bool CheckpointDue => _checkpoints.IsDue || HasFreeableSpace;

    /// <summary>True for a moment after a checkpoint has found no space. No other one should be tried meanwhile.</summary>
    public bool IsCheckpointPostponed => _checkpoints.IsPostponed;

    /// <summary>True while more log has no checkpoint than a start could load. No entries should be added until one is taken.</summary>
    public bool IsCheckpointOverdue => _checkpoints.IsOverdue;

    /// <summary>True if a compaction has freed space that the next checkpoints return to the file system. Space that is being sent as a snapshot does not count.</summary>
    public bool HasFreeableSpace => _revisions.HasFreeableSpace;

    /// <summary>
    /// True while the disk seems to be full. Requests that need space must be rejected then. Acknowledged work, deletions, compactions and checkpoints
    /// continue, with the space of a reserve.
    /// </summary>
    public bool IsDiskFull => _reserve.IsLow;

    /// <summary>True from the time the disk was full until <see cref="ResetWasDiskFull"/>.</summary>
    public bool WasDiskFull => _reserve.WasLow;

    /// <summary>True once the store has written so much that its remaining addresses must be kept for deletions and compactions.</summary>
    public bool IsOutOfAddresses => StoreWrittenBytes >= StorageView.RefusedFromWrittenBytes;

    /// <summary>Index of the first entry that the log on disk keeps. Earlier entries may be dropped from the log in memory.</summary>
    public ulong LogFirstIndex => _checkpoints.LogFirstIndex;

    /// <inheritdoc cref="StorageOptions.CatchUpEntries"/>
    public ulong CatchUpEntries => _options.CatchUpEntries;

    /// <summary>The number of the last batch that is on disk, with all before it.</summary>
    public long DurableBatch => _log.DurableBatch;

    /// <summary>For the simulation, in which time passes between the halves of a flush.</summary>
    internal WriteAheadLog Log => _log;

    /// <summary>Bytes written to the log since the directory was opened.</summary>
    public long LogWrittenBytes => _log.WrittenBytes;

    /// <summary>Directory for the files of <see cref="History.HistoryStore"/>. It is created with the first write.</summary>
    public string HistoryDirectory => _layout.History;

    /// <summary>Lists the files of other programs in the data directory, which are ignored.</summary>
    public IReadOnlyList<string> ListForeignFiles() => ForeignFiles.List(_disk, _layout);

    /// <summary>Creates temporary files in the data directory.</summary>
    public required ScratchFiles Scratch { get; init; }

    /// <summary>The notes of --join. They can be written before <see cref="Bootstrap"/>.</summary>
    public JoinFile JoinFile => new(_disk, _layout);

    /// <summary>The <c>RestoreRecord</c> of a directory that a restore has made. Read it when the node starts.</summary>
    public NoteFile RestoreFile => NoteFile.OfRestore(_disk, _layout);

    private WalGeometry Geometry { get; }

    private long StoreWrittenBytes => _revisions.Current.Revisions.EndAddress;

    /// <summary>
    /// Opens a data directory, and creates it if it does not exist. Throws a <see cref="StorageException"/> with path and offset if the directory is locked,
    /// belongs to another program, has another version, or is damaged.
    /// </summary>
    public static NodeStorage Open(StorageOptions options, IDisk disk, TimeProvider time, IStorageObserver observer)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(disk);
        ArgumentNullException.ThrowIfNull(observer);
        var latch = new FailureLatch(observer.Failed);
        var directory = new HeldDirectory(disk, options.DataDirectory, latch, time);
        SpaceReserve reserve = new DirectoryLayout(directory.Disk, options.DataDirectory).CreateReserve(options.ReserveBytes);
        var latched = new LatchedDisk(directory.Disk, latch, reserve);
        var layout = new DirectoryLayout(latched, options.DataDirectory);
        bool isLocked = false;
        try
        {
            ForeignFiles.ThrowIfUnusable(latched, layout);
            layout.Create();
            directory.Open();
            isLocked = true;
            reserve.Open();
            return new NodeStorage(options, directory, latched, time, observer, latch, reserve, layout)
            {
                Scratch = new ScratchFiles(directory.Disk, layout.Member) { FindDirectory = directory.FindMemberPath },
            };
        }
        catch (Exception e)
        {
            reserve.Dispose();
            directory.Dispose();
            string advice = DataOwner.FindAdvice(e, layout) ?? DiskAdvice.For(e);
            throw e switch
            {
                StorageException existing => isLocked ? existing.WithNextStep() : existing,
                _ => new StorageException($"the data directory cannot be opened: {e.Message.TrimEnd('.')}{advice}", options.DataDirectory, inner: e),
            };
        }
    }

    /// <summary>Stores the identity of a new data directory and makes it durable. Call it once, before any other method.</summary>
    public void Bootstrap(NodeIdentity identity)
    {
        ArgumentNullException.ThrowIfNull(identity);
        _latch.ThrowIfFailed();
        if (_meta.Current is { } existing)
        {
            throw new InvalidOperationException($"the data directory {_options.DataDirectory} belongs to member {existing.Identity.MemberId:x} already");
        }

        RefCountedStore store = _revisions.Current;
        _layout.SyncParentDirectories();
        _meta.Create(new MetaRecord(1, identity, Geometry, _logStart, store.Number, store.Layout.PageBits, store.Layout.SegmentBits, null));
    }

    /// <summary>The identity of this data directory, and the known identities of the other members' directories. Any thread.</summary>
    public DirectoryIdentities Identities => _meta.Identities;

    /// <summary>Replaces <see cref="Identities"/> and makes them durable. Any thread, but only one thread at a time.</summary>
    public void Remember(DirectoryIdentities identities)
    {
        ArgumentNullException.ThrowIfNull(identities);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(identities.Others.Count, DirectoryIdentities.MaxOthers);
        RequireBootstrapped();
        _latch.ThrowIfFailed();
        _meta.Write(identities);
    }

    /// <summary>
    /// Appends entries, and a new hard state if given, to the log. An entry with an existing index replaces that entry and all later entries. With
    /// <paramref name="sync"/> all records appended so far are durable on return.
    /// </summary>
    public void Append(HardState? hardState, IReadOnlyList<Entry> entries, bool sync)
    {
        ArgumentNullException.ThrowIfNull(entries);
        RequireWritable();
        _log.Append(hardState, entries, sync);
    }

    /// <summary>Like <see cref="Append"/>, but only queues the batch, and never waits for the disk. The entries must not change any more.</summary>
    /// <returns>The number of the batch, for <see cref="DurableBatch"/>.</returns>
    public long Enqueue(HardState? hardState, IReadOnlyList<Entry> entries)
    {
        ArgumentNullException.ThrowIfNull(entries);
        RequireWritable();
        return _log.Enqueue(hardState, entries);
    }

    /// <summary>Writes the queued batches, and syncs once. Any thread.</summary>
    /// <param name="batch">If this batch is durable when the running flush has ended, nothing more is done.</param>
    public void Flush(long batch = long.MaxValue) => _log.Flush(batch);

    /// <summary>
    /// Takes a checkpoint of the applied state. Its content is fixed when this method returns. The task completes when the checkpoint is durable and the log
    /// before it is deleted, except for <see cref="StorageOptions.CatchUpEntries"/> entries. Call it only after the previous checkpoint has completed.
    /// </summary>
    /// <exception cref="DiskFullException">The disk has no space for it. The last checkpoint stays valid.</exception>
    public Task CheckpointAsync(ulong appliedIndex, ulong appliedTerm, long revision, ReadOnlyMemory<byte> tables)
    {
        RequireWritable();
        _latch.ThrowIfFailed();
        if (!_runningCheckpoint.IsCompleted)
        {
            throw new InvalidOperationException("a checkpoint is being taken");
        }

        CheckpointPlan plan = _checkpoints.Plan(new RecoveredCheckpoint(appliedIndex, appliedTerm, revision, tables));
        if (_options.InlineBackgroundWork)
        {
            _runningCheckpoint = Task.CompletedTask;
            WriteCheckpoint(plan);
            return Task.CompletedTask;
        }

        return _runningCheckpoint = LongWork.RunAsync(() => WriteCheckpoint(plan));
    }

    /// <summary>
    /// Opens the last checkpoint as a stream, for a member that is behind. Returns null if its applied index is lower than <paramref name="atLeastIndex"/>.
    /// The files of the checkpoint are kept until the stream is disposed. Any thread.
    /// </summary>
    public StoredSnapshot? OpenSnapshot(ulong atLeastIndex)
    {
        _latch.ThrowIfFailed();
        return _checkpoints.OpenSnapshot(atLeastIndex);
    }

    /// <summary>
    /// Starts to receive a snapshot, while the current store stays in use. If part of the same snapshot was received since the process started, it continues
    /// after that part. Only one snapshot is received at a time: another incomplete snapshot is deleted, and its receiver can no longer write. A complete
    /// snapshot stays until it is installed or disposed. Throws <see cref="StorageException"/> while the same snapshot is being verified. Any thread.
    /// </summary>
    /// <param name="createVisitor">Creates the visitor that receives the records of a new snapshot while it arrives, on another thread.</param>
    public IncomingSnapshot ReceiveSnapshot(SnapshotManifest manifest, Func<IRevisionVisitor>? createVisitor = null)
    {
        ArgumentNullException.ThrowIfNull(manifest);
        RequireWritable();
        _latch.ThrowIfFailed();
        return _inbox.Receive(manifest, createVisitor);
    }

    /// <summary>
    /// Replaces the whole state by a complete snapshot: the log starts after its index with this hard state, and <see cref="Revisions"/> reads its store. The
    /// new state is durable on return; after a crash the directory has either the old or the new state. Call it on the thread that writes the log, while no
    /// entry is applied. It waits for a running checkpoint or compaction. Afterwards the state machine must restore itself before it applies further entries.
    /// </summary>
    public void InstallSnapshot(IncomingSnapshot snapshot, HardState hardState)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        RequireWritable();
        WaitForCheckpoint();
        _latch.ThrowIfFailed();
        SnapshotManifest manifest = snapshot.Manifest;
        if (manifest.AppliedIndex <= _checkpoints.LastIndex)
        {
            throw new InvalidOperationException($"the snapshot of entry {manifest.AppliedIndex} is older than the checkpoint of entry {_checkpoints.LastIndex}");
        }

        _inbox.Install(snapshot, store =>
        {
            store.UseLatch(_latch);
            _checkpoints.Install(manifest, new RefCountedStore(store, snapshot.Store.Number, snapshot.Store.Layout, CloseStore), hardState);
        });
    }

    /// <summary>Checks whether a full disk has space again. Call it regularly while <see cref="IsDiskFull"/>. Any thread.</summary>
    public void CheckFreeSpace() => _reserve.TryRefill();

    /// <summary>Resets <see cref="WasDiskFull"/>, after the caller has handled a full disk that has space again.</summary>
    public void ResetWasDiskFull() => _reserve.ResetWasLow();

    /// <summary>Takes a new checkpoint if the last checkpoint is far behind the log. Await it before <see cref="OpenSnapshot"/>. Any thread.</summary>
    public Task RefreshSnapshotAsync() => _checkpoints.RefreshAsync();

    /// <summary>Makes a checkpoint due. Any thread.</summary>
    public void RequestCheckpoint() => _checkpoints.Request();

    /// <summary>Completes when the next checkpoint has freed the space that it does not need, or a part of it.</summary>
    public Task NextFreeing => _checkpoints.NextFreeing;

    /// <summary>Statistics of the log and the checkpoints. It never waits for the disk. Any thread.</summary>
    public StorageView View()
    {
        (TimeSpan longestWait, string awaitedPath) = DiskWaits.Longest;
        SegmentView[] segments = _log.DescribeSegments();
        WalView wal = _checkpoints.Report();
        return _log.Latency.Report() with
        {
            Wal = wal with { Segments = [.. segments.TakeLast(WalView.MaxSegments)], SegmentBytes = Geometry.SegmentBytes, WrittenBytes = LogWrittenBytes },
            ActiveSegments = segments.Length,
            SpareSegments = _segments.SpareCount,
            RecycledSegments = _segments.RecycledCount,
            LogBytes = segments.Sum(segment => segment.FileBytes),
            LastCheckpointAt = wal.Snapshot?.At,
            LastCheckpointDuration = wal.Snapshot?.Duration,
            LastCheckpointIndex = wal.Snapshot?.Index ?? 0,
            VerifiedAt = Verifier.VerifiedAt,
            Damage = Verifier.Damage?.Message ?? "",
            IsDamageInStore = Verifier.Damage is { Path: { } path } && RevisionDevice.IsLogFile(Path.GetFileName(path)),
            VerificationFailure = Verifier.Failure ?? "",
            DataDirectory = _options.DataDirectory,
            DiskFreeBytes = _options.InlineBackgroundWork ? ReadFreeBytes() : _freeBytes.Value,
            StoreWrittenBytes = StoreWrittenBytes,
            IsDiskFull = IsDiskFull,
            LongestWait = longestWait,
            AwaitedPath = awaitedPath,
        };
    }

    /// <summary>The place of a byte in the log's first record; null while appends still rewrite its sector. Any thread.</summary>
    public (string Path, long Offset)? FindSettledLogByte()
    {
        const int OffsetOfTerm = 36;
        long address = _meta.Current!.LogStart.Position.Address + OffsetOfTerm;
        return address / WalGeometry.SectorBytes < _log.DurableAddress / WalGeometry.SectorBytes
            ? (Path.Combine(_layout.Wal, WalSegments.NameOf(Geometry.SegmentOf(address))), Geometry.OffsetInSegment(address))
            : null;
    }

    /// <summary>Syncs the log and closes the directory. Does not take a checkpoint.</summary>
    public void Dispose()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        WaitForCheckpoint();
        _inbox.Dispose();
        _log.Dispose();
        _revisions.Close();
        _storeDeletion.Wait();
        _reserve.Dispose();
        _directory.Dispose();
    }

    /// <summary>Lets a running checkpoint end as soon as possible, because the caller waits for it.</summary>
    public void HurryCheckpoint() => _revisions.Current.Revisions.EndPauses();

    private long ReadFreeBytes() => DiskSpace.FreeOrZero(_disk, _layout.Member);

    private void WaitForCheckpoint()
    {
        HurryCheckpoint();
        try
        {
            _runningCheckpoint.Wait();
        }
        catch (AggregateException)
        {
            // The caller of CheckpointAsync gets the exception, and the latch has stored any but a lack of space.
        }
    }

    private void WriteCheckpoint(CheckpointPlan plan)
    {
        _checkpoints.Write(plan);
        _inbox.DiscardUpTo(plan.Checkpoint.State.AppliedIndex);
    }

    /// <summary>
    /// Called when a store has no more users. The files of a replaced store are deleted on another thread, because that may take long and the last user may be
    /// a reader.
    /// </summary>
    private void CloseStore(RefCountedStore store)
    {
        if (!store.IsReplaced || _options.InlineBackgroundWork)
        {
            Close(store);
            return;
        }

        lock (_latch)
        {
            _storeDeletion = Task.WhenAll(_storeDeletion, LongWork.RunAsync(() => Close(store)));
        }
    }

    private void Close(RefCountedStore store)
    {
        try
        {
            store.Revisions.Dispose();
            if (store.IsReplaced && !_disposed)
            {
                _layout.DeleteStore(store.Number);
            }
        }
        catch (Exception e) when (e is IOException or StorageException)
        {
            _latch.Set(e);
        }
    }

    private void RequireWritable()
    {
        RequireBootstrapped();
        ThrowIfLogLost();
    }

    private void RequireBootstrapped()
    {
        if (_meta.Current is null)
        {
            throw new InvalidOperationException("the data directory is not bootstrapped");
        }
    }
}
