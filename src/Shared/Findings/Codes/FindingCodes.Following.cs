namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode SourceStillChanges { get; } = new(
        "source-still-changes", FindingTopic.Following, FindingScope.Cluster,
        "Clients still write to the cluster that this one has taken over from.")
    {
        EndsWithoutProof = true,
    };

    public static FindingCode CopyDiffers { get; } = new(
        "copy-differs", FindingTopic.Following, FindingScope.Cluster,
        "This cluster has another hash than the one that it follows.")
    {
        EndsWithoutProof = true,
    };

    public static FindingCode SourceOtherHistory { get; } = new(
        "source-other-history", FindingTopic.Following, FindingScope.Cluster,
        "The cluster that this one follows was restored or replaced.")
    {
        HiddenBy = ["source-unreachable"],
        EndsWithoutProof = true,
    };

    public static FindingCode SourceUnreachable { get; } = new(
        "source-unreachable", FindingTopic.Following, FindingScope.Cluster,
        "This cluster cannot copy the changes of the one that it follows.")
    {
        HiddenBy = ["source-other-history"],
        EndsWithoutProof = true,
    };

    public static FindingCode CopyBehind { get; } = new(
        "copy-behind", FindingTopic.Following, FindingScope.Cluster,
        "This cluster lacks more than 10,000 revisions of the one that it follows.")
    {
        HiddenBy = ["source-unreachable", "source-other-history"],
        EndsWithoutProof = true,
    };

    public static FindingCode CopyPortOpen { get; } = new(
        "copy-port-open", FindingTopic.Following, FindingScope.ThisMember,
        "The client port of a copy demands less of clients than its source does.");
}
