namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode OpenFileLimitLow { get; } = new(
        "open-file-limit-low", FindingTopic.Settings, FindingScope.ThisMember,
        "The member may open fewer than 4,096 files.");

    public static FindingCode LogOutputHangs { get; } = new(
        "log-output-hangs", FindingTopic.Settings, FindingScope.ThisMember,
        "A target of `--log-outputs` has not accepted a line for 10 seconds or more.");

    public static FindingCode AuditLogHangs { get; } = new(
        "audit-log-hangs", FindingTopic.Settings, FindingScope.ThisMember,
        "The target of `--audit-log` has not accepted a line for 10 seconds or more.");

    public static FindingCode NotificationFailed { get; } = new(
        "notification-failed", FindingTopic.Settings, FindingScope.Member,
        "The receiver of `--notify-url` has not accepted the last message of a member.")
    {
        Checks = [CheckNames.Notifications],
    };
}
