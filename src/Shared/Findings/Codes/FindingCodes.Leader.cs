namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode LeaderDistant { get; } = new(
        "leader-distant", FindingTopic.Members, FindingScope.Cluster,
        "The leader is much farther from a quorum than another voter, and does not hand over by itself.")
    {
        // After a reconnection the distance is unknown for a while.
        EndsWithoutProof = true,
    };

    public static FindingCode LeaderPingsLate { get; } = new(
        "leader-pings-late", FindingTopic.Members, FindingScope.Cluster,
        "Most pings of the leader take much longer than those of another voter, and distance is not known to be the cause.")
    {
        EndsWithoutProof = true,
    };
}
