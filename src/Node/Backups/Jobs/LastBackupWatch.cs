using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>
/// Notices that a member's last full backup has vanished. A volume that is not mounted looks like a new, empty place, and takes new
/// backups without an error. Pruning never deletes the last backup. Thread-safe.
/// </summary>
internal sealed partial class LastBackupWatch(IBackupPlace place, TimeProvider time, ILogger logger)
{
    /// <summary>A new backup may follow within seconds, but it brings none of the earlier ones back.</summary>
    private static readonly TimeSpan WarningTime = TimeSpan.FromHours(1);

    private static readonly TimeSpan AdviceTime = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private volatile string? _last;
    private volatile GoneBackup? _gone;

    /// <summary>Call it before older backups are pruned.</summary>
    public void RecordSaved(string name)
    {
        lock (_gate)
        {
            _last = name;
            _gone = _gone is { ReplacedAt: null } gone ? gone with { ReplacedAt = time.GetTimestamp() } : _gone;
        }
    }

    /// <summary>Takes the last backup of earlier processes, unless one is known.</summary>
    /// <param name="saved">The backups that this member is known to have saved, whether or not they exist.</param>
    public void Resume(IEnumerable<string> saved, IEnumerable<StoredFile> listed)
    {
        lock (_gate)
        {
            if (_last is null && saved.Where(IsPast).MaxBy(name => BackupName.TimeOf(name)) is { } last)
            {
                _last = last;
                Compare(last, listed);
            }
        }
    }

    /// <summary>Lists the full backups, and looks for the last one.</summary>
    public async Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken cancellation)
    {
        string? last = _last;
        IReadOnlyList<StoredFile> listed = await place.ListAsync(cancellation);
        lock (_gate)
        {
            // A backup that was saved during the listing may have displaced the one before. A misdated one is deleted on advice.
            if (last is not null && last == _last && IsPast(last))
            {
                Compare(last, listed);
            }
        }

        return listed;
    }

    public IEnumerable<Finding> FindProblems()
    {
        GoneBackup? gone = _gone;
        TimeSpan age = gone?.ReplacedAt is { } replacedAt ? time.GetElapsedTime(replacedAt) : TimeSpan.Zero;
        if (gone is null || age >= AdviceTime)
        {
            yield break;
        }

        string since = gone.ReplacedAt is null ? "No new backup has been saved yet." : $"A new backup was saved {Units.AgeInSentence(age)} "
            + "ago.";
        yield return new Finding(
            age < WarningTime ? FindingLevel.Warning : FindingLevel.Advice,
            FindingCodes.BackupGone,
            "A backup has vanished",
            $"This member saved {gone.Name}, but the file is no longer in {place.Address}. Earlier backups may be missing too. {since}",
            "Unless you have changed the backup location, check that its volume is mounted, "
                + "and that no other program moves or deletes the newest backup. "
                + "Run 'webetcd snapshot list' on that location to see which backups remain.");
    }

    private bool IsPast(string name) => BackupName.TimeOf(name) is { } takenAt && !WallClock.IsInFuture(takenAt, time.GetUtcNow());

    /// <summary>A backup that a script has compressed is still there.</summary>
    private void Compare(string last, IEnumerable<StoredFile> listed)
    {
        HashSet<string> names = [.. listed.Select(file => BackupName.Unpacked(file.Name))];
        if (_gone is { } gone && names.Contains(gone.Name))
        {
            // A volume that is mounted again hides the backups that were saved without it.
            _last = names.Contains(last) ? last : gone.Name;
            _gone = null;
        }
        else if (!names.Contains(last) && _gone?.Name != last)
        {
            _gone = new GoneBackup(last, ReplacedAt: null);
            LogGone(logger, last, place.Address);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The last backup, {Name}, has vanished from {Place}; check that its volume is mounted")]
    private static partial void LogGone(ILogger logger, string name, string place);

    /// <param name="ReplacedAt">The timestamp of the next backup; null before that.</param>
    private sealed record GoneBackup(string Name, long? ReplacedAt);
}
