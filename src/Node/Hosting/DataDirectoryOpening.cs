using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Hosting;

/// <summary>Opens the data directory on another thread while the web host is built, which makes the start shorter.</summary>
internal sealed class DataDirectoryOpening
{
    private readonly NodeOptions _options;
    private readonly Task<OpenedDataDirectory> _opening;

    /// <param name="memory">The budget of the process; null to derive one from the options.</param>
    /// <param name="placesLog">False to leave the log where it is, whatever --wal-dir says.</param>
    public DataDirectoryOpening(NodeOptions options, CoalescedTime? time = null, MemoryBudget? memory = null, IDisk? disk = null, bool placesLog = true)
    {
        _options = options;
        Time = time ?? new CoalescedTime(TimeProvider.System);
        Memory = memory;
        Disk = disk ?? new PhysicalDisk();
        _opening = Task.Run(() =>
        {
            ForeignFiles.ThrowIfBesideOtherData(Disk, Path.GetFullPath(options.Storage.DataDir));
            return OpenedDataDirectory.Open(options, Disk, Time, static derived => derived, memory, placesLog);
        });
    }

    public CoalescedTime Time { get; }

    public MemoryBudget? Memory { get; }

    public IDisk Disk { get; }

    /// <summary>Call it before the directory is opened, which takes a shared log over.</summary>
    public static IEnumerable<string> FindWarnings(Options.StorageOptions options)
    {
        string?[] warnings = [DataOwner.FindRootWarning(options.DataDir), LogUser.FindWarning(options.DataDir, options.WalDir)];
        return warnings.OfType<string>();
    }

    /// <summary>Waits until the directory is open, and throws the exception of <see cref="OpenedDataDirectory.Open"/> if that failed.</summary>
    public OpenedDataDirectory WaitForDirectory() => _opening.GetAwaiter().GetResult();

    /// <summary>Opens the directory again. Close its storage first.</summary>
    public DataDirectoryOpening Reopen(bool placesLog = true) => new(_options, Time, Memory, Disk, placesLog);
}

/// <summary>The storage of an open and locked data directory, with the clock, meters, memory budget and observer that it uses while it opens.</summary>
internal sealed record OpenedDataDirectory(
    MonotonicClock Clock, NodeMeters Meters, MemoryBudget Memory, DeferredStorageObserver Observer, NodeStorage Storage)
{
    /// <exception cref="Storage.StorageException">The directory cannot be used; the message names file and reason.</exception>
    public static OpenedDataDirectory Open(
        NodeOptions options, IDisk disk, TimeProvider time, Func<Storage.StorageOptions, Storage.StorageOptions> adjustStorage,
        MemoryBudget? memory = null, bool placesLog = true)
    {
        var clock = new MonotonicClock(time);
        var meters = new NodeMeters { Apply = new ApplyMeter { Slow = options.Metrics.SlowApply } };
        var observer = new DeferredStorageObserver(meters);
        memory ??= MemoryBudget.OfProcess(options.Limits.MemoryLimitBytes);
        Storage.StorageOptions storageOptions = adjustStorage(StorageOptionsOf(options, memory));
        LogDirectory.Place(storageOptions.DataDirectory, placesLog ? options.Storage.WalDir : null);
        var storage = NodeStorage.Open(storageOptions, disk, time, observer);
        LogUser.Record(storage.UnlatchedDisk, storageOptions.DataDirectory);
        return new OpenedDataDirectory(clock, meters, memory, observer, storage);
    }

    private static Storage.StorageOptions StorageOptionsOf(NodeOptions options, MemoryBudget memory) => new()
    {
        // As in etcd, "missing/../data" is "data", even if "missing" does not exist.
        DataDirectory = Path.GetFullPath(options.Storage.DataDir),
        GuardsAgainstEtcd = true,
        WalSegmentBytes = options.Storage.WalSegmentBytes ?? WebEtcd.Storage.StorageOptions.DefaultWalSegmentBytes,
        CatchUpEntries = (ulong)options.Storage.SnapshotCatchUpEntries,
        RevisionMemoryBytes = memory.Of(Ceilings.NewestValues),
        AddressCacheBytes = memory.Of(Ceilings.RecordAddresses),
        LogMemoryBytes = memory.Log.LimitBytes,
        CheckpointEntries = options.Storage.SnapshotCount,
    };
}

/// <summary>Forwards the reports of the storage as soon as the member's id is known. Events need that id, and the storage sends reports before the id is read.</summary>
internal sealed class DeferredStorageObserver(NodeMeters meters) : IStorageObserver
{
    private volatile Action<Exception>? _onFailure;
    private volatile IStorageObserver? _target;
    private volatile Exception? _failure;

    /// <summary>The first disk error; null while the disk works.</summary>
    public Exception? Failure => _failure;

    public bool IsConnected => _target is not null;

    /// <summary>Forwards all later reports to <paramref name="target"/>. Earlier reports are dropped, except for a failure.</summary>
    /// <param name="onFailure">Stops the node.</param>
    public void Connect(IStorageObserver target, Action<Exception> onFailure)
    {
        _onFailure = onFailure;
        _target = target;
        if (_failure is { } error)
        {
            Failed(error);
        }
    }

    public void SegmentCut(int number) => _target?.SegmentCut(number);

    public void SegmentRecycled(int number) => _target?.SegmentRecycled(number);

    public void CheckpointTaken(ulong appliedIndex, TimeSpan took)
    {
        meters.Checkpoint.Record(took);
        _target?.CheckpointTaken(appliedIndex, took);
    }

    public void CheckpointsPostponed(string reason) => _target?.CheckpointsPostponed(reason);

    public void Synced(TimeSpan took)
    {
        meters.WalSync.Record(took);
        meters.WalSyncLatencies.Record(took);
    }

    public void Written(TimeSpan took) => meters.WalWrite.Record(took);

    public void SlowSync(TimeSpan took) => _target?.SlowSync(took);

    /// <summary>Stops the node. Before <see cref="Connect"/>, the caller that opens the directory gets an exception instead.</summary>
    public void Failed(Exception error)
    {
        _failure = error;
        if (_target is { } target)
        {
            target.Failed(error);
            _onFailure!(error);
        }
    }
}
