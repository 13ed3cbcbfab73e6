using WebEtcd.Node.Backups;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Background;

/// <summary>
/// Takes backups of this member on schedule, and retries soon after a failure. After a restart, the existing backups determine when the next backup is due.
/// </summary>
internal sealed partial class ScheduledBackups(
    BackupOptions options, MemberBackups backups, BackupStream content, ReadIndexCoordinator reads, IEventSink events, TimeProvider time, ILogger<ScheduledBackups> logger)
    : BackgroundService, IBackupSchedule, IFindingSource
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(5);

    /// <summary>The clock can be changed and the machine can sleep, so the time is checked at least this often.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private long _failureCount;
    private volatile BackupState? _state;

    public BackupState? State => _state;

    /// <summary>Since this process started, the number of times that a backup or the deletion of old backups failed.</summary>
    public long Failures => Volatile.Read(ref _failureCount);

    public IEnumerable<Finding> FindProblems() => _state is not { Problem: { } problem } state
        ? []
        :
        [
            new Finding(
                FindingLevel.Warning,
                FindingTopic.Storage,
                "Scheduled backups have a problem",
                $"{problem}{(problem.EndsWith('.') ? "" : ".")} {(state.LastAt is { } lastBackup ? $"The last good backup is of {lastBackup.UtcDateTime:yyyy-MM-dd HH:mm} UTC" : "There is no good backup yet")}.",
                $"Check that {state.Place} can be written and has room. The backup is retried automatically."),
        ];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (options.Schedule is not { } schedule)
        {
            return;
        }

        try
        {
            _state = new BackupState(backups.Address, backups.AreEncrypted, LastAt: null, LastBytes: 0, Problem: null, NextAt: time.GetUtcNow());
            await UpdateStateAsync(schedule, problem: null, stoppingToken);
            while (true)
            {
                TimeSpan remainingWait = _state!.NextAt - time.GetUtcNow();
                if (remainingWait > TimeSpan.Zero)
                {
                    await Task.Delay(remainingWait < MaxWait ? remainingWait : MaxWait, time, stoppingToken);
                    continue;
                }

                await UpdateStateAsync(schedule, await TakeBackupAsync(stoppingToken), stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    /// <summary>Takes a backup, and deletes old backups. Returns the error message; null if both succeeded.</summary>
    private async Task<string?> TakeBackupAsync(CancellationToken cancellation)
    {
        try
        {
            // Waits until this member is up to date: a member that has just started or joined would save an old state as its newest backup.
            await reads.AskAsync().WaitAsync(cancellation);
            DateTimeOffset now = time.GetUtcNow();
            string address = await backups.SaveAsync(now, ReadContentAsync(cancellation), cancellation);

            // Remembers the time here, because some S3 keys can write files but not list them.
            _state = _state! with { LastAt = now };
            events.Add(ClusterEventKind.BackupSaved, $"Backup saved: {address}");
            await backups.PruneAsync(options.KeepCount, cancellation);
            return null;
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            // A failed backup must not stop the node.
            string reason = ReasonOf(error);
            Interlocked.Increment(ref _failureCount);
            Failed(reason);
            events.Add(ClusterEventKind.BackupFailed, $"The scheduled backup failed: {reason}");
            return reason;
        }
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadContentAsync([System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        bool isFirst = true;
        await foreach (SnapshotResponse part in content.ReadAsync(cancellation))
        {
            if (isFirst)
            {
                backups.RequireSpace(part.Blob.Length + (long)part.RemainingBytes);
                isFirst = false;
            }

            yield return part.Blob.Memory;
        }
    }

    private async Task UpdateStateAsync(BackupPace schedule, string? problem, CancellationToken cancellation)
    {
        DateTimeOffset now = time.GetUtcNow();

        // If the files cannot be listed, the last known values stay.
        (DateTimeOffset? lastAt, long lastBytes) = (_state!.LastAt, _state.LastBytes);
        try
        {
            (lastAt, lastBytes) = (await backups.ListAsync(cancellation)).Select(backup => ((DateTimeOffset?)backup.TakenAt, backup.File.Bytes)).FirstOrDefault();
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            problem ??= ReasonOf(error);
        }

        // If the backup was saved but old backups could not be deleted, wait for the schedule: retrying soon would fill the disk.
        DateTimeOffset dueAt = schedule.Next(lastAt, now);
        DateTimeOffset nextAt = problem is null || (lastAt is not null && dueAt > now) ? dueAt : now + (schedule.Interval < RetryDelay ? schedule.Interval : RetryDelay);
        _state = new BackupState(backups.Address, backups.AreEncrypted, lastAt, lastBytes, problem, nextAt);
    }

    /// <summary>Returns the message of an expected error. For other errors, returns only the type name, because the message may contain secrets.</summary>
    private static string ReasonOf(Exception error) =>
        error is IOException or UnauthorizedAccessException or StorageException or EtcdException ? error.Message : error.GetType().Name;

    [LoggerMessage(Level = LogLevel.Warning, Message = "The scheduled backup failed; retrying: {Reason}")]
    private partial void Failed(string reason);
}

/// <summary>
/// The scheduled backups of one member. Several members can use the same directory or bucket, so file names begin with the member's name. Other files are not
/// touched.
/// </summary>
/// <param name="keyFile">File with the secret for encryption; null for no encryption. The file is read for each backup, so that it can be replaced.</param>
/// <param name="scratch">Holds a temporary copy while a backup is verified.</param>
internal sealed class MemberBackups(IBackupPlace place, string member, string? keyFile, ScratchFiles scratch)
{
    private readonly string _prefix = BackupName.PrefixOf(member);

    public string Address => place.Address;

    public bool AreEncrypted => keyFile is not null;

    public async Task<IReadOnlyList<(StoredFile File, DateTimeOffset TakenAt)>> ListAsync(CancellationToken cancellation) =>
    [
        .. (await place.ListAsync(cancellation)).Select(file => (File: file, TakenAt: BackupName.TimeOf(file.Name, _prefix)))
            .Where(backup => backup.TakenAt is not null).Select(backup => (backup.File, TakenAt: backup.TakenAt!.Value)).OrderByDescending(backup => backup.TakenAt),
    ];

    /// <summary>Stores a backup and verifies it. Returns its address.</summary>
    /// <exception cref="IOException">The backup cannot be written or read back.</exception>
    /// <exception cref="StorageException">The stored file is not a valid backup.</exception>
    public async Task<string> SaveAsync(DateTimeOffset now, IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellation)
    {
        BackupKey? key = keyFile is null ? null : BackupKey.Read(keyFile);
        string name = BackupName.Of(_prefix, now, isEncrypted: key is not null);
        StoredBackup backup = new(place.AddressOf(name), key);
        await place.SaveAsync(name, key is null ? content : BackupEncryption.EncryptAsync(content, key, cancellation), CheckAsync, cancellation);
        return place.AddressOf(name);

        async Task CheckAsync(Stream stored)
        {
            using IDiskFile file = await backup.OpenAsync(stored, scratch, cancellation);
            BackupHash.Verify(file);
            new BackupReader(file).Summarize();
        }
    }

    /// <summary>Refuses a backup that could fill the disk of the data directory: with the copy that its verification needs, or with its own file.</summary>
    /// <exception cref="IOException">There is too little space.</exception>
    public void RequireSpace(long backupBytes)
    {
        long neededBytes = StoredBackup.SpareBytes + (AreEncrypted || place is not DirectoryPlace ? backupBytes : 0);

        // A directory that is short of space may be on the same disk.
        if (place is DirectoryPlace directory && directory.FreeBytes < neededBytes + backupBytes)
        {
            neededBytes += backupBytes;
        }

        if (scratch.FreeBytes < neededBytes)
        {
            throw new IOException($"The disk has no space to save and verify a backup: {neededBytes} bytes are needed.");
        }
    }

    /// <summary>Deletes all but the newest backups, and unfinished files of an earlier process.</summary>
    public async Task PruneAsync(int keepCount, CancellationToken cancellation)
    {
        foreach ((StoredFile file, _) in (await ListAsync(cancellation)).Skip(keepCount))
        {
            await place.DeleteAsync(file.Name, cancellation);
        }

        // Compares whole names: the files of member n1-a also begin with n1-, and its unfinished backup must not be deleted.
        await place.DeleteUnfinishedAsync(name => BackupName.TimeOf(name, _prefix) is not null, cancellation);
    }
}
