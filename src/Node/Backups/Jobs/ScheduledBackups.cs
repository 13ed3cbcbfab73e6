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

    private volatile TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isRequested;
    private volatile bool _isBaseSaved;
    private volatile bool _isWaiting;
    private volatile BackupPosition? _lastCaptured;
    private volatile SavedBackup? _lastSaved;
    private Attempt? _lastAttempt;

    /// <summary>The time of the last backup, while an older one waits for its base.</summary>
    private DateTimeOffset? _pruneAgainFor;

    private long? _noteFailedAt;
    private long _failureCount;
    private long _latePruningCount;

    /// <summary>Null if no backups are scheduled.</summary>
    public BackupState? State => _planner?.State;

    /// <summary>Whether a backup or a pruning is requested or under way. Reads the requests first, because their start resets them last.</summary>
    public bool IsBusy => _isRequested || _isBaseSaved || !_isWaiting;

    /// <summary>The state in the latest backup of this process, which may still be under way.</summary>
    public BackupPosition? LastCaptured => _lastCaptured;

    public SavedBackup? LastSaved => _lastSaved;

    /// <summary>Since this process started, the number of times that a backup or the deletion of old backups failed.</summary>
    public long Failures => Volatile.Read(ref _failureCount);

    /// <summary>The number of prunings after <see cref="OnBaseSaved"/>.</summary>
    public long LatePrunings => Volatile.Read(ref _latePruningCount);

    public IEnumerable<Finding> FindProblems() =>
        _planner?.FindProblems().Concat(_planner.FindOverdue(hasLeader: member.LeaderId != 0 && !member.IsStalled)) ?? [];

    /// <summary>Takes a backup as soon as possible, outside the schedule.</summary>
    public void RequestBackup()
    {
        _isRequested = true;
        Wake();
    }

    /// <summary>Deletes the backup that has waited for this base, as soon as possible.</summary>
    public void OnBaseSaved()
    {
        _isBaseSaved = true;
        Wake();
    }

    /// <summary>Takes steps until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (_planner is not null)
        {
            _wake = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Task wake = _wake.Task;
            TimeSpan wait = await StepAsync(cancellation);
            await wake.WaitAsync(wait, time, cancellation)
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

        if (planner.TimeUntilDue <= TimeSpan.Zero || _isRequested)
        {
            _isWaiting = false;
            _isRequested = false;
            await PlanAsync(planner, hasAttempted: true, await TakeBackupAsync(planner, cancellation), cancellation);
        }

        if (_isBaseSaved)
        {
            _isWaiting = false;
            _isBaseSaved = false;
            await PruneAgainAsync(planner, cancellation);
        }

        _isWaiting = true;
        await UpdateNoteAsync(cancellation);
        return TimeSpan.FromTicks(Math.Clamp(planner.TimeUntilDue.Ticks, 0, MaxWait.Ticks));
    }

    private void Wake() => _wake.TrySetResult();

    private async Task PlanAsync(BackupPlanner planner, bool hasAttempted, string? problem, CancellationToken cancellation)
    {
        IReadOnlyList<NamedBackup>? listed = null;
        try
        {
            listed = PruningRules.BackupsNamed(await surveyor.SurveyAsync(hasTimeout: false, cancellation), surveyor.Prefixes);
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            // Otherwise the log would be silent about a wrong backup location until the first attempt, which is minutes later.
            string reason = BackupPlanner.ReasonOf(error);
            ListingFailed(logger, reason);
            problem ??= reason;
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
    private Task<string?> TakeBackupAsync(BackupPlanner planner, CancellationToken cancellation)
    {
        return TryAsync(TakeAsync, cancellation);

        async Task TakeAsync()
        {
            // Waits until this member is up to date: a member that has just started or joined would save an old state as its newest backup.
            await member.ConfirmAsync(hasTimeout: false, cancellation);
            if (!await backups.RetryReadBackAsync(cancellation))
            {
                await SaveAsync(cancellation);
            }

            (SavedBackup saved, DateTimeOffset takenAt) = _lastAttempt!;
            _lastSaved = saved;
            var detail = new EventDetail { Name = saved.Name };
            events.Add(ClusterEventKind.BackupSaved, $"Backup saved: {backups.AddressOf(saved.Name)}", detail: detail);
            planner.RecordBackup(takenAt);
            await PruneAsync(takenAt, cancellation);
        }
    }

    private async Task PruneAgainAsync(BackupPlanner planner, CancellationToken cancellation)
    {
        if (_pruneAgainFor is not { } takenAt)
        {
            return;
        }

        if (await TryAsync(() => PruneAsync(takenAt, cancellation), cancellation) is { } problem)
        {
            await PlanAsync(planner, hasAttempted: true, problem, cancellation);
        }

        Interlocked.Increment(ref _latePruningCount);
    }

    private async Task PruneAsync(DateTimeOffset takenAt, CancellationToken cancellation)
    {
        _pruneAgainFor = null;
        _pruneAgainFor = await backups.PruneAsync(takenAt, cancellation) ? takenAt : null;
    }

    /// <summary>Reports a failure, and returns its message; null if the work has succeeded.</summary>
    private async Task<string?> TryAsync(Func<Task> work, CancellationToken cancellation)
    {
        try
        {
            await work();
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

    private async Task SaveAsync(CancellationToken cancellation)
    {
        DateTimeOffset now = time.GetUtcNow();
        CapturedBackup? state = null;
        await using IAsyncEnumerator<ReadOnlyMemory<byte>> parts = member.ReadBackupAsync(Record, cancellation).GetAsyncEnumerator(cancellation);
        await parts.MoveNextAsync();
        ClaimedName claim = await backups.ClaimAsync(state!, now, cancellation);
        ReadOnlyMemory<byte> lastPart = default;
        try
        {
            await backups.SaveAsync(claim, ReadAllAsync(), cancellation);
        }
        finally
        {
            // The retry may find the file of a failed attempt intact.
            _lastAttempt = new Attempt(new SavedBackup(claim.Name, _lastCaptured!, state!.KeyCount, lastPart), claim.TakenAt);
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

    [LoggerMessage(Level = LogLevel.Warning, Message = "The backups cannot be listed: {Reason}")]
    private static partial void ListingFailed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The scheduled backup failed; retrying: {Reason}")]
    private static partial void Failed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message =
        "Cannot update this member's backup note in the backup location; retrying: {Reason}")]
    private static partial void NoteFailed(ILogger logger, string reason);

    /// <param name="TakenAt">The time in the backup's name.</param>
    private sealed record Attempt(SavedBackup Backup, DateTimeOffset TakenAt);
}

/// <summary>A full backup that was saved and verified.</summary>
/// <param name="Sha256">The hash at its end.</param>
internal sealed record SavedBackup(string Name, BackupPosition Position, long KeyCount, ReadOnlyMemory<byte> Sha256);
