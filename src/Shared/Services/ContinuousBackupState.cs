using System.Globalization;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Services;

/// <summary>State of a node's continuous backup.</summary>
/// <param name="Place">The directory, or the bucket and folder, of the backups.</param>
/// <param name="IsStandby">Whether another member writes to this place. Unsaved changes are then those of the last listing.</param>
public sealed record ContinuousBackupState(string Place, bool IsStandby)
{
    /// <summary>An older sight of the files does not prove that they are there now.</summary>
    private static readonly TimeSpan MaxUnseenTime = TimeSpan.FromSeconds(15);

    /// <summary>Beginning of the last period that can be restored; null without a full backup.</summary>
    public DateTimeOffset? CoveredFrom { get; init; }

    /// <summary>Name of the other member that writes; null if unknown, or if this member writes.</summary>
    public string? Writer { get; init; }

    /// <summary>Free space of the directory, and the bytes of about the last hour; null unless that rate fills it within hours.</summary>
    public (long FreeBytes, long HourlyBytes)? Shortage { get; init; }

    /// <summary>Number of revisions that a restore would lack.</summary>
    public long UnsavedRevisions { get; init; }

    /// <summary>Age of the oldest change that a restore would lack; zero if it would lack nothing.</summary>
    public TimeSpan UnsavedTime { get; init; }

    /// <summary>Number of files that a restore of the latest state needs, and that this member has not read yet.</summary>
    public int UncheckedFiles { get; init; }

    /// <summary>Names of the files that are known to be damaged, the newest first.</summary>
    public IReadOnlyList<string> DamagedFiles { get; init; } = [];

    /// <summary>Why the unchecked files cannot be read; null if they can.</summary>
    public string? CheckProblem { get; init; }

    /// <summary>Why obsolete files cannot be deleted; null if they can.</summary>
    public string? DeletionProblem { get; init; }

    /// <summary>Whether the latest changes cannot be restored before another full backup is saved.</summary>
    public bool AwaitsFullBackup { get; init; }

    /// <summary>Why the last attempt failed; null if it succeeded.</summary>
    public string? Problem { get; init; }

    /// <summary>How long all attempts have failed.</summary>
    public TimeSpan ProblemTime { get; init; }

    /// <summary>Since the node started, how often changes were compacted before it could save them.</summary>
    public long Gaps { get; init; }

    /// <summary>The last period that cannot be restored; null for none.</summary>
    public (DateTimeOffset From, DateTimeOffset To)? LastGap { get; init; }

    /// <summary>Whether the backups have writes of this cluster that it no longer has.</summary>
    public bool HasLostWrites { get; init; }

    /// <summary>Without a leader, this member cannot know whether the others have taken later writes.</summary>
    public bool IsWithoutLeader { get; init; }

    /// <summary>Whether this member applies nothing, while other members may go on and save the changes.</summary>
    public bool IsMemberStalled { get; init; }

    /// <summary>Whether the place cannot be checked, because this member did not catch up with a leader in time.</summary>
    public bool IsMemberBehind { get; init; }

    /// <summary>The time since this member saw the saved files in the place.</summary>
    public TimeSpan UnseenTime { get; init; }

    /// <summary>Says how much the loss of all data directories would cost, if the place survives.</summary>
    public string Loss => HasLostWrites ? $"The backups have writes that this cluster lacks. {LossOfPresentHistory}" : LossOfPresentHistory;

    private string LossOfPresentHistory => this switch
    {
        { IsMemberStalled: true } => "This member is stalled, and does not know what a disaster would lose.",
        { IsMemberBehind: true } => "This member may lack changes, and does not know what a disaster would lose.",
        { IsStandby: true } => string.Create(
            CultureInfo.InvariantCulture,
            $"{WriterName} saves the changes. At this member's last check, {Units.AgeInSentence(UnseenTime)} ago, "
                + $"a disaster would have lost {Math.Ceiling(UnsavedTime.TotalSeconds)} s of them."),
        { UnsavedTime.Ticks: 0, Problem: not null } => "All changes were saved, but the backup location cannot be checked now.",
        { UnsavedTime.Ticks: 0, UncheckedFiles: > 0 } => "All changes are saved, but not all of their files have been checked yet.",
        { UnsavedTime.Ticks: 0, IsWithoutLeader: true } => "This member's changes are saved. It has no leader, so others may have later ones.",
        { UnsavedTime.Ticks: 0, HasLostWrites: true } => "The changes that this cluster has are saved too.",
        { UnsavedTime.Ticks: 0 } when UnseenTime > MaxUnseenTime =>
            $"All changes were saved. The backup location was last checked {Units.AgeInSentence(UnseenTime)} ago.",
        { UnsavedTime.Ticks: 0 } => "A disaster would lose nothing now.",
        { IsWithoutLeader: true } and ({ CoveredFrom: null } or { Problem: not null }) =>
            "This member has no leader, and does not know what a disaster would lose.",
        { CoveredFrom: null } => "This member knows of no full backup that the saved changes build on, so a disaster may lose all of them.",
        _ => string.Create(
            CultureInfo.InvariantCulture,
            $"A disaster would lose the changes of the last {Math.Ceiling(UnsavedTime.TotalSeconds)} s now ({UnsavedRevisions} {RevisionsWord})."),
    };

    private string WriterName => Writer is { Length: > 0 } ? $"The member {Writer}" : "Another member";

    private string RevisionsWord => UnsavedRevisions == 1 ? "revision" : "revisions";
}
