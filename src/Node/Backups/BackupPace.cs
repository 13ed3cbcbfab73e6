using System.Globalization;
using WebEtcd.Cli;

namespace WebEtcd.Node.Backups;

/// <summary>The schedule of backups: an interval, or a time of day.</summary>
/// <param name="Interval">Time between two backups; one day if there is a time of day.</param>
/// <param name="TimeOfDay">In UTC; null for an interval.</param>
internal sealed record BackupPace(TimeSpan Interval, TimeOnly? TimeOfDay)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMinutes(1);

    /// <summary>The schedule of a continuous backup without --backup-schedule.</summary>
    public static BackupPace Daily { get; } = new(TimeSpan.FromDays(1), null);

    /// <summary>Parses the value of --backup-schedule; null for an empty text.</summary>
    public static BackupPace? Parse(string text)
    {
        if (text.Length == 0)
        {
            return null;
        }

        if (TimeOnly.TryParseExact(text, "H:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out TimeOnly time))
        {
            return new BackupPace(TimeSpan.FromDays(1), time);
        }

        return FlagText.TryParseDuration(text, out TimeSpan interval) && interval >= MinInterval
            ? new BackupPace(interval, null)
            : throw new FlagFormatException("must be a duration of a minute or longer, like 6h, or a time of day in UTC, like 03:00");
    }

    /// <summary>Returns the time at which the next backup is due. It is in the past if a backup was missed.</summary>
    /// <param name="lastBackup">Time of the last backup; null if there is no backup.</param>
    public DateTimeOffset Next(DateTimeOffset? lastBackup, DateTimeOffset now)
    {
        if (TimeOfDay is not { } timeOfDay)
        {
            return lastBackup + Interval ?? now;
        }

        DateTimeOffset startTime = lastBackup ?? now;
        DateTimeOffset sameDay = new(startTime.UtcDateTime.Date + timeOfDay.ToTimeSpan(), TimeSpan.Zero);
        return sameDay > startTime ? sameDay : sameDay + Interval;
    }
}
