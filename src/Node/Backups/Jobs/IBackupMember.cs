using WebEtcd.Node.Backups.Owners;
using WebEtcd.Storage;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>The running member, as its backups see it beside its state machine. Thread-safe.</summary>
internal interface IBackupMember
{
    NodeIdentity Identity { get; }

    ulong DirectoryId { get; }

    ulong Term { get; }

    /// <summary>0 if no leader is known.</summary>
    ulong LeaderId { get; }

    /// <summary>Whether its disk holds it up, while other members may go on. Its leader and its changes may then be out of date.</summary>
    bool IsStalled => false;

    /// <summary>False on a standby until its first copy has ended. A backup of it would be valid and empty.</summary>
    bool HasKeys => true;

    ScratchFiles Scratch { get; }

    /// <summary>The record of the restore that has made this data directory; empty if there was none.</summary>
    byte[] RestoreRecord { get; }

    /// <summary>The names of the full backups that earlier processes on this data directory have saved, as far as they are recorded.</summary>
    IEnumerable<string> ReadSavedBackups();

    /// <summary>Waits until all writes that were acknowledged before the call are applied here.</summary>
    /// <param name="hasTimeout">Whether to fail if no quorum answers within the request timeout.</param>
    Task ConfirmAsync(bool hasTimeout, CancellationToken cancellation);

    /// <summary>Returns the parts of a full backup. The last part is the hash of the others.</summary>
    /// <param name="captured">Receives what the backup contains, before the first part.</param>
    IAsyncEnumerable<ReadOnlyMemory<byte>> ReadBackupAsync(Action<CapturedBackup> captured, CancellationToken cancellation);
}

/// <param name="Bytes">Length of the backup with its hash.</param>
internal sealed record CapturedBackup(ulong Index, long Revision, long KeyCount, long Bytes);

/// <summary>The options of a member's backups.</summary>
/// <param name="Schedule">Null for no backups.</param>
internal sealed record BackupSettings(string MemberName, BackupPace? Schedule, bool IsContinuous, int KeepCount)
{
    /// <summary>File with the secret for encryption; null for no encryption.</summary>
    public string? KeyFile { get; init; }

    /// <summary>A founder may take its first backup before the others have announced their names.</summary>
    public IReadOnlyList<string> FounderNames { get; init; } = [];

    /// <summary>For messages: the flags that a command needs to read the place, each after a blank.</summary>
    public string CommandFlags { get; init; } = "";

    /// <summary>How long the files of a missing full backup are kept. The simulation shortens it.</summary>
    public TimeSpan AbsenceWait { get; init; } = AbsenceRules.Wait;

    /// <summary>Chooses the full backups to delete. The simulation replaces it to plant a bug.</summary>
    public Func<Ownership, string[], int, DateTimeOffset, IEnumerable<string>> FindOldBackups { get; init; } = PruningRules.FindOldBackups;
}
