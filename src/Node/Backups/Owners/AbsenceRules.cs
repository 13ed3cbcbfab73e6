using System.Collections.Immutable;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>What is known of a full backup that a base or a note names, and that a listing lacks.</summary>
internal enum BackupAbsence
{
    /// <summary>The listing may be wrong, or the file may be on its way. All that depends on the backup is kept.</summary>
    InDoubt,

    /// <summary>This process has deleted it, or has failed to save it.</summary>
    Deleted,

    /// <summary>The listing shows so many later backups of its member that the member prunes it.</summary>
    Displaced,

    /// <summary>Each listing has lacked it for <see cref="AbsenceRules.Wait"/>.</summary>
    Lasting,
}

/// <summary>What a process remembers of missing full backups. Pure, and immutable.</summary>
/// <param name="Since">The monotonic time of the first listing that lacked each backup.</param>
internal sealed record MissedBackups(ImmutableDictionary<string, TimeSpan> Since, ImmutableHashSet<string> Deleted)
{
    public static MissedBackups None { get; } = new([], []);

    public MissedBackups OnDeleted(string backup) => this with { Deleted = Deleted.Add(backup) };

    /// <summary>One listing that shows a backup ends its wait.</summary>
    public MissedBackups OnSeen(IReadOnlyCollection<string> backups) => new(Since.RemoveRange(backups), Deleted.Except(backups));

    /// <summary>Forgets the backups that no file names any more.</summary>
    /// <param name="now">By the monotonic clock.</param>
    public MissedBackups OnListed(PlaceContent content, TimeSpan now)
    {
        string[] missing = [.. content.NamedBackups.Where(name => !content.Backups.ContainsKey(name))];
        return new(missing.ToImmutableDictionary(name => name, name => Since.GetValueOrDefault(name, now)), Deleted.Intersect(missing));
    }

    public IReadOnlyDictionary<string, BackupAbsence> Judge(TimeSpan now, TimeSpan wait) => Since.ToDictionary(
        missed => missed.Key,
        missed => Deleted.Contains(missed.Key) ? BackupAbsence.Deleted : now - missed.Value >= wait ? BackupAbsence.Lasting : BackupAbsence.InDoubt);
}

/// <summary>Decides when the files that depend on a missing full backup may be deleted. Nothing else waits for that.</summary>
internal static class AbsenceRules
{
    public static readonly TimeSpan Wait = TimeSpan.FromHours(6);

    /// <param name="backup">A full backup that the listing lacks.</param>
    public static BackupAbsence Judge(Ownership place, string backup, int keepCount, DateTimeOffset now)
    {
        BackupAbsence known = place.Content.Absences.GetValueOrDefault(backup);
        return known == BackupAbsence.InDoubt && IsDisplaced(place, backup, keepCount, now) ? BackupAbsence.Displaced : known;
    }

    private static bool IsDisplaced(Ownership place, string backup, int keepCount, DateTimeOffset now)
    {
        if (BackupName.TimeOf(backup) is not { } takenAt)
        {
            return false;
        }

        NamedBackup[] later =
        [
            .. PruningRules.BackupsNamed(place, [BackupName.PrefixOf(backup)])
                .Where(other => other.Counts && other.TakenAt > takenAt && !WallClock.IsInFuture(other.TakenAt, now)),
        ];

        // A member keeps its last base until a later backup has one.
        bool isLastBase = place.Content.HasBase(backup) && !Array.Exists(later, other => place.Content.HasBase(other.File.Name));
        return later.Length >= keepCount && !isLastBase;
    }
}
