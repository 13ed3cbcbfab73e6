namespace WebEtcd.Shared.Services;

/// <summary>Reports the scheduled backups of a node.</summary>
public interface IBackupSchedule
{
    /// <summary>The state of the scheduled backups; null if no backups are scheduled.</summary>
    BackupState? State { get; }
}

/// <summary>State of a node's scheduled backups.</summary>
/// <param name="Place">The directory, or the bucket and folder, of the backups.</param>
/// <param name="AreEncrypted">Whether new backups are encrypted.</param>
/// <param name="LastAt">Time of the latest backup; null before the first backup.</param>
/// <param name="LastBytes">Size of the latest backup.</param>
/// <param name="Problem">Why the last attempt failed; null if it succeeded.</param>
/// <param name="NextAt">Time of the next backup.</param>
public sealed record BackupState(string Place, bool AreEncrypted, DateTimeOffset? LastAt, long LastBytes, string? Problem, DateTimeOffset NextAt)
{
    /// <summary>Null without a continuous backup.</summary>
    public ContinuousBackupState? Continuous { get; init; }
}
