namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode OpenFileLimitLow { get; } = new(
        "open-file-limit-low", FindingTopic.Settings, FindingScope.ThisMember,
        "The member may open fewer than 4,096 files.");
}
