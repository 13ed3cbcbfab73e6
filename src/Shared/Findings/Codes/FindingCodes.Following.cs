namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode SourceStillChanges { get; } = new(
        "source-still-changes", FindingTopic.Following, FindingScope.Cluster,
        "Clients still write to the cluster that this one has taken over from.")
    {
        EndsWithoutProof = true,
    };

    public static FindingCode SourceHasLateKeys { get; } = new(
        "source-has-late-keys", FindingTopic.Following, FindingScope.Cluster,
        "Keys were put or deleted on the old cluster after the takeover, and only there.")
    {
        EndsWithoutProof = true,
    };

    public static FindingCode CopyDiffers { get; } = new(
        "copy-differs", FindingTopic.Following, FindingScope.Cluster,
        "This standby cluster's hash differs from its source's.")
    {
        EndsWithoutProof = true,
    };

    public static FindingCode SourceOtherHistory { get; } = new(
        "source-other-history", FindingTopic.Following, FindingScope.Cluster,
        "This standby cluster's source was restored or replaced.")
    {
        HiddenBy = ["source-unreachable"],
        EndsWithoutProof = true,
    };

    public static FindingCode SourceUnreachable { get; } = new(
        "source-unreachable", FindingTopic.Following, FindingScope.Cluster,
        "This standby cluster cannot replicate changes from its source, or is refused by it after the takeover.")
    {
        HiddenBy = ["source-other-history"],
        EndsWithoutProof = true,
    };

    public static FindingCode CopyBehind { get; } = new(
        "copy-behind", FindingTopic.Following, FindingScope.Cluster,
        "This standby cluster is more than 10,000 revisions behind its source.")
    {
        HiddenBy = ["source-unreachable", "source-other-history"],
        EndsWithoutProof = true,
    };

    public static FindingCode CopyPortOpen { get; } = new(
        "copy-port-open", FindingTopic.Following, FindingScope.ThisMember,
        "The standby cluster's client port is less strictly protected than its source's.");
}
