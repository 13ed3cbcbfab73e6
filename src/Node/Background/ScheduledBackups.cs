using WebEtcd.Node.Backups;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Background;

/// <summary>
/// Takes backups of this member on schedule, and retries soon after a failure. After a restart, the existing backups determine when the next backup is due.
/// </summary>
internal sealed partial class ScheduledBackups(
    BackupOptions options, MemberBackups backups, BackupStream content, ReadIndexCoordinator reads, IEventSink events, TimeProvider time, ILogger<ScheduledBackups> logger)
    : BackgroundService, IBackupSchedule, IFindingSource
{
    /// <summary>The clock can be changed and the machine can sleep, so the time is checked at least this often.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private readonly BackupPlanner? _planner = options.Schedule is { } schedule ? new BackupPlanner(schedule, backups, time) : null;
    private long _failureCount;

    public BackupState? State => _planner?.State;

    /// <summary>Since this process started, the number of times that a backup or the deletion of old backups failed.</summary>
    public long Failures => Volatile.Read(ref _failureCount);

    public IEnumerable<Finding> FindProblems() => _planner?.FindProblems() ?? [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (_planner is not { } planner)
        {
            return;
        }

        try
        {
            await planner.PlanAsync(problem: null, stoppingToken);
            while (true)
            {
                TimeSpan remainingWait = await planner.TimeUntilDueAsync(stoppingToken);
                if (remainingWait > TimeSpan.Zero)
                {
                    await Task.Delay(remainingWait < MaxWait ? remainingWait : MaxWait, time, stoppingToken);
                    continue;
                }

                await planner.PlanAsync(await TakeBackupAsync(planner, stoppingToken), stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    /// <summary>Takes a backup, and deletes old backups. Returns the error message; null if both succeeded.</summary>
    private async Task<string?> TakeBackupAsync(BackupPlanner planner, CancellationToken cancellation)
    {
        try
        {
            // Waits until this member is up to date: a member that has just started or joined would save an old state as its newest backup.
            await reads.AskAsync().WaitAsync(cancellation);
            DateTimeOffset now = time.GetUtcNow();
            string address = await backups.SaveAsync(now, ReadContentAsync(cancellation), cancellation);
            planner.RecordBackup(now);
            events.Add(ClusterEventKind.BackupSaved, $"Backup saved: {address}");
            await backups.PruneAsync(options.KeepCount, now, cancellation);
            return null;
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            // A failed backup must not stop the node.
            string reason = BackupPlanner.ReasonOf(error);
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

    [LoggerMessage(Level = LogLevel.Warning, Message = "The scheduled backup failed; retrying: {Reason}")]
    private partial void Failed(string reason);
}
