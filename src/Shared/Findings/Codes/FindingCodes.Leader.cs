namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode LeaderCommitsLate { get; } = new(
        "leader-commits-late", FindingTopic.Members, FindingScope.Cluster,
        "The leader's entries wait seconds for a quorum, and the leader does not resign.")
    {
        Checks = [CheckNames.Leader],

        // The link may be as bad as before when the clients give up.
        EndsWithoutProof = true,
    };

    public static FindingCode LeaderResigned { get; } = new(
        "leader-resigned", FindingTopic.Members, FindingScope.Member,
        "A member has resigned as leader in the last ten minutes, because it did not commit in time.")
    {
        EndsWithoutProof = true,
    };

    public static FindingCode LeaderDistant { get; } = new(
        "leader-distant", FindingTopic.Members, FindingScope.Cluster,
        "The leader is much farther from a quorum than another voter, and does not hand over automatically.")
    {
        // After a reconnection the distance is unknown for a while.
        EndsWithoutProof = true,
    };

    public static FindingCode LeaderPingsLate { get; } = new(
        "leader-pings-late", FindingTopic.Members, FindingScope.Cluster,
        "Most of the leader's pings take much longer than another voter's, and distance is not known to be the cause.")
    {
        EndsWithoutProof = true,
    };
}
