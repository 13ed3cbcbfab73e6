using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.StateWorkers;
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

    /// <summary>The names of backups have whole seconds.</summary>
    private static readonly TimeSpan NameResolution = TimeSpan.FromSeconds(1);

    private readonly BackupPlanner? _planner =
        options.Schedule is not null || options.IsContinuous ? new BackupPlanner(options.Schedule ?? BackupPace.Daily, backups, time) : null;

    private volatile TaskCompletionSource _request = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isWaiting;
    private volatile BackupPosition? _lastCaptured;
    private volatile SavedBackup? _lastSaved;
    private ReadOnlyMemory<byte> _lastPart;
    private long _failureCount;

    public BackupState? State => _planner?.State is { } state ? state with { Continuous = Continuous?.Invoke() } : null;

    public bool IsContinuous => options.IsContinuous;

    /// <summary>Reads the state of the continuous backup, which is reported together with that of the full backups.</summary>
    public Func<ContinuousBackupState>? Continuous { get; set; }

    /// <summary>Whether a backup is requested or under way. Reads the request first, because the start of a backup resets it last.</summary>
    public bool IsBusy => _request.Task.IsCompleted || !_isWaiting;

    /// <summary>The state in the latest backup of this process, which may still be under way.</summary>
    public BackupPosition? LastCaptured => _lastCaptured;

    public SavedBackup? LastSaved => _lastSaved;

    /// <summary>Since this process started, the number of times that a backup or the deletion of old backups failed.</summary>
    public long Failures => Volatile.Read(ref _failureCount);

    public IEnumerable<Finding> FindProblems() =>
    [
        .. _planner?.FindProblems() ?? [],
        .. Continuous is { } read ? ContinuousBackupFindings.Of(read(), time.GetUtcNow()) : [],
    ];

    /// <summary>Takes a backup as soon as possible, outside the schedule.</summary>
    public void RequestBackup() => _request.TrySetResult();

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
                if (remainingWait > TimeSpan.Zero && !_request.Task.IsCompleted)
                {
                    _isWaiting = true;
                    await _request.Task.WaitAsync(remainingWait < MaxWait ? remainingWait : MaxWait, time, stoppingToken)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    stoppingToken.ThrowIfCancellationRequested();
                    continue;
                }

                _isWaiting = false;
                _request = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                if (planner.State.LastAt is { } lastAt && (time.GetUtcNow() - lastAt).Duration() < NameResolution)
                {
                    await Task.Delay(NameResolution, time, stoppingToken);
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
            string name = backups.NameAt(now);
            string address = await backups.SaveAsync(name, ReadContentAsync(cancellation), cancellation);
            _lastSaved = new SavedBackup(name, _lastCaptured!, _lastPart);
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
        await foreach (SnapshotResponse part in content.ReadAsync(RecordPosition, cancellation))
        {
            if (isFirst)
            {
                backups.RequireSpace(part.Blob.Length + (long)part.RemainingBytes);
                isFirst = false;
            }

            _lastPart = part.Blob.Memory;
            yield return _lastPart;
        }
    }

    private void RecordPosition(CapturedState state) =>
        _lastCaptured = new BackupPosition(state.AppliedIndex, state.Revision, time.GetUtcNow().ToUnixTimeMilliseconds());

    [LoggerMessage(Level = LogLevel.Warning, Message = "The scheduled backup failed; retrying: {Reason}")]
    private partial void Failed(string reason);
}

/// <summary>A full backup that was saved and verified.</summary>
/// <param name="Sha256">The hash at its end.</param>
internal sealed record SavedBackup(string Name, BackupPosition Position, ReadOnlyMemory<byte> Sha256);
