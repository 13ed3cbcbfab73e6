using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>
/// Takes full backups of this member on schedule, and retries soon after a failure. After a restart, its existing backups determine when
/// the next one is due. One task takes the steps; any thread may use the other members.
/// </summary>
internal sealed partial class ScheduledBackups(
    BackupSettings settings,
    MemberBackups backups,
    PlaceSurveyor surveyor,
    NoteKeeper notes,
    IBackupMember member,
    IEventSink events,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>The clock can be changed, the machine can sleep, and members come and go. So a step is taken at least this often.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan NoteRetryDelay = TimeSpan.FromMinutes(1);

    private readonly BackupPlanner? _planner = settings.Schedule is null
        ? null
        : new BackupPlanner(settings.Schedule, backups.Address, areEncrypted: settings.KeyFile is not null, time);

    private volatile TaskCompletionSource _request = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isWaiting;
    private volatile BackupPosition? _lastCaptured;
    private volatile SavedBackup? _lastSaved;
    private long? _noteFailedAt;
    private long _failureCount;

    /// <summary>Null if no backups are scheduled.</summary>
    public BackupState? State => _planner?.State;

    /// <summary>Whether a backup is requested or under way. Reads the request first, because the start of a backup resets it last.</summary>
    public bool IsBusy => _request.Task.IsCompleted || !_isWaiting;

    /// <summary>The state in the latest backup of this process, which may still be under way.</summary>
    public BackupPosition? LastCaptured => _lastCaptured;

    public SavedBackup? LastSaved => _lastSaved;

    /// <summary>Since this process started, the number of times that a backup or the deletion of old backups failed.</summary>
    public long Failures => Volatile.Read(ref _failureCount);

    public IEnumerable<Finding> FindProblems() =>
        _planner?.FindProblems().Concat(_planner.FindOverdue(hasLeader: member.LeaderId != 0 && !member.IsStalled)) ?? [];

    /// <summary>Takes a backup as soon as possible, outside the schedule.</summary>
    public void RequestBackup() => _request.TrySetResult();

    /// <summary>Takes steps until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (_planner is not null)
        {
            TimeSpan wait = await StepAsync(cancellation);
            await _request.Task.WaitAsync(wait, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Does what is due, and returns the time until the next step. It may wait for a quorum. A failure never stops the node.</summary>
    public async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        if (_planner is not { } planner)
        {
            return MaxWait;
        }

        if (!member.HasKeys)
        {
            planner.RestartGrace();
            return MaxWait;
        }

        if (planner.NeedsListing)
        {
            await PlanAsync(planner, hasAttempted: false, problem: null, cancellation);
        }

        if (planner.TimeUntilDue <= TimeSpan.Zero || _request.Task.IsCompleted)
        {
            _isWaiting = false;
            _request = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await PlanAsync(planner, hasAttempted: true, await TakeBackupAsync(planner, cancellation), cancellation);
        }

        _isWaiting = true;
        await UpdateNoteAsync(cancellation);
        return TimeSpan.FromTicks(Math.Clamp(planner.TimeUntilDue.Ticks, 0, MaxWait.Ticks));
    }

    private async Task PlanAsync(BackupPlanner planner, bool hasAttempted, string? problem, CancellationToken cancellation)
    {
        IReadOnlyList<NamedBackup>? listed = null;
        try
        {
            listed = PruningRules.BackupsNamed(await surveyor.SurveyAsync(hasTimeout: false, cancellation), surveyor.Prefixes);
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            problem ??= BackupPlanner.ReasonOf(error);
        }

        if (hasAttempted)
        {
            planner.PlanAfterAttempt(listed, problem);
        }
        else
        {
            planner.Review(listed, problem);
        }
    }

    private async Task UpdateNoteAsync(CancellationToken cancellation)
    {
        bool mayTry = _noteFailedAt is not { } failedAt || time.GetElapsedTime(failedAt) >= NoteRetryDelay;
        if (member.LeaderId == 0 || !mayTry || !notes.IsOutdated)
        {
            return;
        }

        try
        {
            await notes.UpdateAsync(cancellation);
            _noteFailedAt = null;
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            if (_noteFailedAt is null)
            {
                NoteFailed(logger, BackupPlanner.ReasonOf(error));
            }

            _noteFailedAt = time.GetTimestamp();
        }
    }

    /// <summary>Takes a backup, and deletes old backups. Returns the error message; null if both succeeded.</summary>
    private async Task<string?> TakeBackupAsync(BackupPlanner planner, CancellationToken cancellation)
    {
        try
        {
            // Waits until this member is up to date: a member that has just started or joined would save an old state as its newest backup.
            await member.ConfirmAsync(hasTimeout: false, cancellation);
            DateTimeOffset takenAt = await SaveAsync(cancellation);
            planner.RecordBackup(takenAt);
            await backups.PruneAsync(takenAt, cancellation);
            return null;
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            string reason = BackupPlanner.ReasonOf(error);
            Interlocked.Increment(ref _failureCount);
            Failed(logger, reason);
            events.Add(ClusterEventKind.BackupFailed, $"The scheduled backup failed: {reason}");
            return reason;
        }
    }

    /// <summary>Returns the time in the backup's name.</summary>
    private async Task<DateTimeOffset> SaveAsync(CancellationToken cancellation)
    {
        DateTimeOffset now = time.GetUtcNow();
        CapturedBackup? state = null;
        await using IAsyncEnumerator<ReadOnlyMemory<byte>> parts = member.ReadBackupAsync(Record, cancellation).GetAsyncEnumerator(cancellation);
        await parts.MoveNextAsync();
        ClaimedName claim = await backups.ClaimAsync(state!, now, cancellation);
        ReadOnlyMemory<byte> lastPart = default;
        try
        {
            string address = await backups.SaveAsync(claim.Name, ReadAllAsync(), cancellation);
            _lastSaved = new SavedBackup(claim.Name, _lastCaptured!, state!.KeyCount, lastPart);
            var detail = new EventDetail { Name = Path.GetFileName(address) };
            events.Add(ClusterEventKind.BackupSaved, $"Backup saved: {address}", detail: detail);
            return claim.TakenAt;
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            await backups.ReleaseAsync(claim, cancellation);
            throw;
        }

        void Record(CapturedBackup captured)
        {
            state = captured;
            _lastCaptured = new BackupPosition(captured.Index, captured.Revision, time.GetUtcNow().ToUnixTimeMilliseconds());
        }

        async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAllAsync()
        {
            backups.RequireSpace(state!.Bytes);
            do
            {
                yield return lastPart = parts.Current;
            }
            while (await parts.MoveNextAsync());
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The scheduled backup failed; retrying: {Reason}")]
    private static partial void Failed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message =
        "Cannot update this member's backup note in the backup location; retrying: {Reason}")]
    private static partial void NoteFailed(ILogger logger, string reason);
}

/// <summary>A full backup that was saved and verified.</summary>
/// <param name="Sha256">The hash at its end.</param>
internal sealed record SavedBackup(string Name, BackupPosition Position, long KeyCount, ReadOnlyMemory<byte> Sha256);
