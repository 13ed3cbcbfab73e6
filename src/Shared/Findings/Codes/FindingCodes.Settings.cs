namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode OpenFileLimitLow { get; } = new(
        "open-file-limit-low", FindingTopic.Settings, FindingScope.ThisMember,
        "The member's open file limit is below 4,096.");

    public static FindingCode LogOutputHangs { get; } = new(
        "log-output-hangs", FindingTopic.Settings, FindingScope.ThisMember,
        "A target of `--log-outputs` has not accepted a line for 10 seconds or more.");

    public static FindingCode AuditLogHangs { get; } = new(
        "audit-log-hangs", FindingTopic.Settings, FindingScope.ThisMember,
        "The target of `--audit-log` has not accepted a line for 10 seconds or more.");

    public static FindingCode NotificationFailed { get; } = new(
        "notification-failed", FindingTopic.Settings, FindingScope.Member,
        "The `--notify-url` webhook has not accepted a member's last message.")
    {
        Checks = [CheckNames.Notifications],
    };
}
