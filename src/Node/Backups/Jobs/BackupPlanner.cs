using System.Globalization;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Storage;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>
/// Decides from a member's own good backups when the next one is due. Backups that are dated in the future are reported and otherwise
/// ignored. One task calls the methods; any thread may read the state and the findings.
/// </summary>
internal sealed class BackupPlanner(BackupPace schedule, string address, bool areEncrypted, TimeProvider time) : IFindingSource
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(5);

    /// <summary>Between backups, the place is listed this often to notice other clusters and damaged files.</summary>
    private static readonly TimeSpan ListInterval = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan MisdatedListInterval = TimeSpan.FromMinutes(1);

    /// <summary>A backup may take as long as its interval, within these limits.</summary>
    private static readonly TimeSpan MinGrace = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MaxGrace = TimeSpan.FromHours(1);

    private volatile ClockReading _started = new(time.GetUtcNow(), time.GetTimestamp());
    private volatile ClockReading _planned = new(time.GetUtcNow(), time.GetTimestamp());
    private volatile BackupState _state = new(address, areEncrypted, LastAt: null, LastBytes: 0, Problem: null, time.GetUtcNow());
    private volatile string[] _futureNames = [];
    private volatile bool _hasListed;
    private bool _hasPlan;
    private DateTimeOffset? _savedAt;

    /// <summary>Why the last attempt has failed; null if it has not.</summary>
    private string? _attemptProblem;

    public BackupState State => _state;

    /// <summary>Zero or less if a backup is due.</summary>
    public TimeSpan TimeUntilDue => _state.NextAt - time.GetUtcNow();

    /// <summary>Whether to call <see cref="Review"/>: at the start, from time to time, and if the clock was set back.</summary>
    public bool NeedsListing => !_hasPlan
        || WallClock.IsInFuture(_planned.Wall, time.GetUtcNow())
        || time.GetUtcNow() - _planned.Wall >= (_futureNames.Length > 0 ? MisdatedListInterval : ListInterval);

    /// <summary>Returns the message of an expected error. For other errors, returns only the type name, because the message may contain secrets.</summary>
    public static string ReasonOf(Exception error) =>
        error is IOException or UnauthorizedAccessException or StorageException or EtcdException ? error.Message : error.GetType().Name;

    /// <summary>Remembers a saved backup, because some S3 keys can write files but not list them, and a script may move the file away.</summary>
    public void RecordBackup(DateTimeOffset takenAt) => _savedAt = takenAt;

    /// <summary>Call it while there is nothing to back up yet. A backup that is due is then not overdue.</summary>
    public void RestartGrace() => _started = new ClockReading(time.GetUtcNow(), time.GetTimestamp());

    /// <summary>Sets the time of the next backup.</summary>
    /// <param name="listed">The backups with this member's name, the newest first; null if the place cannot be listed.</param>
    /// <param name="problem">Why the attempt or the listing has failed; null if neither has.</param>
    public void PlanAfterAttempt(IReadOnlyList<NamedBackup>? listed, string? problem)
    {
        _attemptProblem = problem;
        _state = Plan(listed, problem);
    }

    /// <summary>Plans again between attempts. That never postpones a retry, or a time of day that has just come.</summary>
    public void Review(IReadOnlyList<NamedBackup>? listed, string? listProblem)
    {
        bool isFirst = !_hasPlan;
        BackupState state = Plan(listed, _attemptProblem ?? listProblem);
        _state = isFirst || state.NextAt < _state.NextAt ? state : state with { NextAt = _state.NextAt };
    }

    public IEnumerable<Finding> FindProblems()
    {
        BackupState state = _state;
        if (state.Problem is { } problem)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.BackupFailed,
                "Scheduled backups have a problem",
                $"{problem}{(problem.EndsWith('.') ? "" : ".")} {DescribeLast(state)}.",
                $"If the error names no remedy, check that this member has access to {state.Place}, and that it is writable and has free space. "
                    + "The backup is retried automatically.");
        }

        if (_futureNames is [{ } latest, ..] names)
        {
            string files = names.Length == 1 ? latest : $"{latest} and {names.Length - 1} more";
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.BackupInFuture,
                "A backup is dated in the future",
                $"{state.Place} holds {files}: this member's clock was ahead, or is behind now. Scheduled backups continue. "
                    + "Such a file does not count as the newest backup, and is not deleted.",
                "Check the clock. If it is correct, move such files elsewhere, because they would count as new backups "
                    + "once their date arrives.");
        }
    }

    /// <summary>An attempt that hangs reports nothing, so this goes by the clock alone. A failed attempt has its own finding.</summary>
    public IEnumerable<Finding> FindOverdue(bool hasLeader)
    {
        BackupState state = _state;
        ClockReading planned = _planned;

        // The schedule follows the wall clock, but setting that clock back must not hide an attempt that hangs.
        DateTimeOffset now = new[] { time.GetUtcNow(), planned.Wall + time.GetElapsedTime(planned.Timestamp) }.Max();
        var grace = TimeSpan.FromTicks(Math.Clamp(schedule.Interval.Ticks, MinGrace.Ticks, MaxGrace.Ticks));

        // A member that was down gets the same time to catch up.
        if (state.Problem is null && now - state.NextAt > grace && (now - _started.Wall).Duration() > grace)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.BackupOverdue,
                "A scheduled backup is overdue",
                $"It was due {Units.AgeInSentence(now - state.NextAt)} ago, and has not finished. {DescribeLast(state)}.",
                hasLeader
                    ? $"Check that {state.Place} and this member's disk are responding. "
                        + "If backups normally take this long, choose a faster backup location."
                    : "A member takes no backup until it has a leader, so resolve the other findings first.");
        }
    }

    private string DescribeLast(BackupState state) => state.LastAt is { } lastAt
        ? string.Create(CultureInfo.InvariantCulture, $"The last successful backup was taken at {lastAt.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
        : _hasListed ? "There is no successful backup yet"
        : "The location has not been read since this member started, so its backups are unknown";

    private BackupState Plan(IReadOnlyList<NamedBackup>? listed, string? problem)
    {
        DateTimeOffset now = time.GetUtcNow();
        _hasPlan = true;
        _planned = new ClockReading(now, time.GetTimestamp());

        // If the files cannot be listed, the last known values stay.
        DateTimeOffset? lastAt = UnlessInFuture(_state.LastAt);
        long lastBytes = _state.LastBytes;
        if (listed is not null)
        {
            _hasListed = true;
            ILookup<bool, NamedBackup> byIsInFuture = listed.ToLookup(backup => WallClock.IsInFuture(backup.TakenAt, now));
            _futureNames = [.. byIsInFuture[true].Select(backup => backup.File.Name)];
            NamedBackup? last = byIsInFuture[false].FirstOrDefault(backup => backup.Counts);
            lastAt = last?.TakenAt;
            lastBytes = last?.File.Bytes ?? 0;
            if (listed.FirstOrDefault(backup => backup.Owner == Owner.Own) is { IsCut: true })
            {
                _savedAt = null;
            }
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
        return new BackupState(address, areEncrypted, lastAt, lastBytes, problem, nextAt);

        DateTimeOffset? UnlessInFuture(DateTimeOffset? stored) => stored is { } at && WallClock.IsInFuture(at, now) ? null : stored;
    }

    private sealed record ClockReading(DateTimeOffset Wall, long Timestamp);
}
