using System.Globalization;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.Storage;

namespace WebEtcd.Node.Background;

/// <summary>
/// Decides from the stored backups when the next one is due. Backups that are dated in the future are reported and otherwise ignored. One
/// task calls the methods; any thread may read the state and the findings.
/// </summary>
internal sealed class BackupPlanner(BackupPace schedule, MemberBackups backups, TimeProvider time) : IFindingSource
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(5);

    private volatile BackupState _state = new(backups.Address, backups.AreEncrypted, LastAt: null, LastBytes: 0, Problem: null, time.GetUtcNow());
    private volatile string[] _futureNames = [];
    private DateTimeOffset _plannedAt;
    private DateTimeOffset? _savedAt;

    public BackupState State => _state;

    /// <summary>Returns the message of an expected error. For other errors, returns only the type name, because the message may contain secrets.</summary>
    public static string ReasonOf(Exception error) =>
        error is IOException or UnauthorizedAccessException or StorageException or EtcdException ? error.Message : error.GetType().Name;

    /// <summary>Remembers a saved backup, because some S3 keys can write files but not list them, and a script may move the file away.</summary>
    public void RecordBackup(DateTimeOffset takenAt) => _savedAt = takenAt;

    /// <summary>Sets the time of the next backup. Call it at the start and after each attempt.</summary>
    /// <param name="problem">Why the attempt has failed; null if it has not.</param>
    public async Task PlanAsync(string? problem, CancellationToken cancellation) => _state = await ReadStateAsync(problem, cancellation);

    /// <summary>Zero or less if a backup is due. Plans again if the clock was set back, and notices when misdated backups are deleted.</summary>
    public async Task<TimeSpan> TimeUntilDueAsync(CancellationToken cancellation)
    {
        if (_futureNames.Length > 0 || WallClock.IsInFuture(_plannedAt, time.GetUtcNow()))
        {
            // A new plan must not postpone a retry, or a time of day that has just come.
            BackupState state = await ReadStateAsync(_state.Problem, cancellation);
            _state = state.NextAt < _state.NextAt ? state : state with { NextAt = _state.NextAt };
        }

        return _state.NextAt - time.GetUtcNow();
    }

    public IEnumerable<Finding> FindProblems()
    {
        BackupState state = _state;
        if (state.Problem is { } problem)
        {
            string last = state.LastAt is { } lastAt
                ? string.Create(CultureInfo.InvariantCulture, $"The last good backup is of {lastAt.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
                : "There is no good backup yet";
            yield return new Finding(
                FindingLevel.Warning,
                FindingTopic.Storage,
                "Scheduled backups have a problem",
                $"{problem}{(problem.EndsWith('.') ? "" : ".")} {last}.",
                $"Check that {state.Place} can be written and has room. The backup is retried automatically.");
        }

        if (_futureNames is [{ } latest, ..] names)
        {
            string files = names.Length == 1 ? latest : $"{latest} and {names.Length - 1} more";
            yield return new Finding(
                FindingLevel.Warning,
                FindingTopic.Storage,
                "A backup is dated in the future",
                $"{state.Place} holds {files}: this member's clock was ahead, or is behind now. "
                + "Scheduled backups go on. Such a file does not count as the newest backup, and is not deleted.",
                "Check the clock. If it is right, delete such files or move them away: when their date comes, they would count as new.");
        }
    }

    private async Task<BackupState> ReadStateAsync(string? problem, CancellationToken cancellation)
    {
        DateTimeOffset now = _plannedAt = time.GetUtcNow();

        // If the files cannot be listed, the last known values stay.
        DateTimeOffset? lastAt = UnlessInFuture(_state.LastAt);
        long lastBytes = _state.LastBytes;
        try
        {
            ILookup<bool, (StoredFile File, DateTimeOffset TakenAt)> byIsInFuture =
                (await backups.ListAsync(cancellation)).ToLookup(backup => WallClock.IsInFuture(backup.TakenAt, now));
            _futureNames = [.. byIsInFuture[true].Select(backup => backup.File.Name)];
            (lastAt, lastBytes) = byIsInFuture[false].Select(backup => ((DateTimeOffset?)backup.TakenAt, backup.File.Bytes)).FirstOrDefault();
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            problem ??= ReasonOf(error);
        }

        // Names have whole seconds.
        if (UnlessInFuture(_savedAt) is { } savedAt && (lastAt is null || savedAt - lastAt >= TimeSpan.FromSeconds(1)))
        {
            lastAt = savedAt;
        }

        // If the backup was saved but old backups could not be deleted, wait for the schedule: retrying soon would fill the disk.
        DateTimeOffset dueAt = schedule.Next(lastAt, now);
        DateTimeOffset retryAt = now + (schedule.Interval < RetryDelay ? schedule.Interval : RetryDelay);
        DateTimeOffset nextAt = problem is null || (lastAt is not null && dueAt > now) ? dueAt : retryAt;
        return new BackupState(backups.Address, backups.AreEncrypted, lastAt, lastBytes, problem, nextAt);

        DateTimeOffset? UnlessInFuture(DateTimeOffset? stored) => stored is { } at && WallClock.IsInFuture(at, now) ? null : stored;
    }
}
