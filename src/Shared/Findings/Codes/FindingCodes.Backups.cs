namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode BackupFailed { get; } = new(
        "backup-failed", FindingTopic.Storage, FindingScope.ThisMember,
        "A scheduled backup has failed, or the backup location cannot be listed.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode BackupOverdue { get; } = new(
        "backup-overdue", FindingTopic.Storage, FindingScope.ThisMember,
        "A scheduled backup is overdue, and the current attempt has not finished.")
    {
        Checks = [CheckNames.Backups],
        HiddenBy = ["backup-failed"],
    };

    public static FindingCode BackupGone { get; } = new(
        "backup-gone", FindingTopic.Storage, FindingScope.ThisMember,
        "The member's last backup is missing from the backup location.")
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
        "A backup's size has changed since it was saved.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode BackupsOfLostCluster { get; } = new(
        "backups-of-lost-cluster", FindingTopic.Storage, FindingScope.ThisMember,
        "This cluster was bootstrapped empty, but its backup location holds an earlier cluster's data.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode BackupsHaveLostWrites { get; } = new(
        "backups-have-lost-writes", FindingTopic.Storage, FindingScope.ThisMember,
        "The backups contain writes that this cluster has lost.")
    {
        Checks = [CheckNames.Backups],
    };

    public static FindingCode BackupPlaceShared { get; } = new(
        "backup-place-shared", FindingTopic.Storage, FindingScope.ThisMember,
        "Another cluster uses the same backup location.")
    {
        Checks = [CheckNames.Backups],
        EndsWithoutProof = true,
    };

    public static FindingCode ForeignBackupsKept { get; } = new(
        "foreign-backups-kept", FindingTopic.Storage, FindingScope.ThisMember,
        "The backup location holds another cluster's backups, which are never deleted.")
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
        "A continuous backup file is damaged.")
    {
        Checks = [CheckNames.Backups],
        HiddenBy = ["continuous-backup-unchecked"],
    };

    public static FindingCode ContinuousBackupUnchecked { get; } = new(
        "continuous-backup-unchecked", FindingTopic.Storage, FindingScope.ThisMember,
        "The continuous backup's files cannot be read for verification.")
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
        "Point-in-time recovery is not possible for a period within the last day.")
    {
        Checks = [CheckNames.Backups],
        EndsWithoutProof = true,
    };
}
