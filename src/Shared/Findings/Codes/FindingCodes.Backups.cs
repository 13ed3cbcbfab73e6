namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode BackupFailed { get; } = new(
        "backup-failed", FindingTopic.Storage, FindingScope.ThisMember,
        "A scheduled backup has failed, or its place cannot be listed.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode BackupOverdue { get; } = new(
        "backup-overdue", FindingTopic.Storage, FindingScope.ThisMember,
        "A scheduled backup is late, and its attempt has not ended.")
    {
        Checks = [CheckNames.Backups],
        HiddenBy = ["backup-failed"],
    };

    public static FindingCode BackupGone { get; } = new(
        "backup-gone", FindingTopic.Storage, FindingScope.ThisMember,
        "The last backup of the member has vanished from its place.")
    {
        Checks = [CheckNames.Backups],
        EndsWithoutProof = true,
    };

    public static FindingCode BackupInFuture { get; } = new(
        "backup-in-future", FindingTopic.Storage, FindingScope.ThisMember,
        "A backup is dated in the future.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode BackupCut { get; } = new(
        "backup-cut", FindingTopic.Storage, FindingScope.ThisMember,
        "A backup has another size than it was saved with.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode BackupsOfLostCluster { get; } = new(
        "backups-of-lost-cluster", FindingTopic.Storage, FindingScope.ThisMember,
        "This cluster was founded empty, but its place holds the data of an earlier one.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode BackupsHaveLostWrites { get; } = new(
        "backups-have-lost-writes", FindingTopic.Storage, FindingScope.ThisMember,
        "The backups have writes of this cluster that the cluster no longer has.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode BackupPlaceShared { get; } = new(
        "backup-place-shared", FindingTopic.Storage, FindingScope.ThisMember,
        "Another cluster saves its backups in the same place.")
    {
        Checks = [CheckNames.Backups],
        EndsWithoutProof = true,
    };

    public static FindingCode ForeignBackupsKept { get; } = new(
        "foreign-backups-kept", FindingTopic.Storage, FindingScope.ThisMember,
        "The place holds backups of another cluster, which are never deleted.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode ContinuousBackupBehind { get; } = new(
        "continuous-backup-behind", FindingTopic.Storage, FindingScope.ThisMember,
        "The continuous backup lacks changes that are older than 20 seconds, or may be behind because the member cannot check it.")
    {
        Checks = [CheckNames.Backups],
        HiddenBy = ["disk-hangs"],
    };

    public static FindingCode ContinuousBackupDamaged { get; } = new(
        "continuous-backup-damaged", FindingTopic.Storage, FindingScope.ThisMember,
        "A file of the continuous backup is damaged.")
    {
        Checks = [CheckNames.Backups],
        HiddenBy = ["continuous-backup-unchecked"],
    };

    public static FindingCode ContinuousBackupUnchecked { get; } = new(
        "continuous-backup-unchecked", FindingTopic.Storage, FindingScope.ThisMember,
        "The files of the continuous backup cannot be read to check them.")
    {
        Checks = [CheckNames.Backups],
        IsLeadersOnly = true,
    };

    public static FindingCode ContinuousBackupUndeleted { get; } = new(
        "continuous-backup-undeleted", FindingTopic.Storage, FindingScope.ThisMember,
        "The continuous backup cannot delete its old files.")
    {
        Checks = [CheckNames.Backups],
        IsLeadersOnly = true,
    };

    public static FindingCode ContinuousBackupFillsDisk { get; } = new(
        "continuous-backup-fills-disk", FindingTopic.Storage, FindingScope.ThisMember,
        "The continuous backup will soon fill its disk.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode ContinuousBackupGap { get; } = new(
        "continuous-backup-gap", FindingTopic.Storage, FindingScope.ThisMember,
        "The states of a period within the last day cannot be restored.")
    {
        Checks = [CheckNames.Backups],
        EndsWithoutProof = true,
    };
}
