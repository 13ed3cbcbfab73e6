namespace WebEtcd.Shared.Findings;

/// <summary>The catalogue of findings, one file for each area. docs/reference/findings.md is written from it.</summary>
public static partial class FindingCodes
{
    public static FindingCode MemberUnreachable { get; } = new(
        "member-unreachable", FindingTopic.Members, FindingScope.Member,
        "A member does not respond to the reporting member.")
    {
        Checks = [CheckNames.Members],
        HiddenBy = ["member-release-too-old"],
    };

    public static FindingCode MemberReleaseTooOld { get; } = new(
        "member-release-too-old", FindingTopic.Members, FindingScope.Member,
        "A member is running, but the reporting member refuses it, because it runs a release before the previous one.")
    {
        Checks = [CheckNames.Members],
    };

    public static FindingCode MemberCertificateRefused { get; } = new(
        "member-certificate-refused", FindingTopic.Members, FindingScope.Member,
        "A member is running, but it and the reporting member do not accept each other's certificates.");

    public static FindingCode MemberClockFarOff { get; } = new(
        "member-clock-far-off", FindingTopic.Members, FindingScope.Member,
        "A member's clock differs so much from the reporting member's that TLS between them fails.");

    public static FindingCode MemberBehind { get; } = new(
        "member-behind", FindingTopic.Members, FindingScope.Member,
        "A member is in contact with the leader, but has been behind it for 10 seconds or more, and does not catch up.")
    {
        Checks = [CheckNames.Leader],
        HiddenBy = ["leader-commits-late"],
    };

    public static FindingCode MemberWithoutState { get; } = new(
        "member-without-state", FindingTopic.Members, FindingScope.ThisMember,
        "The reporting member has never had the cluster's state, so it serves no keys.");

    public static FindingCode SnapshotsRepeat { get; } = new(
        "snapshots-repeat", FindingTopic.Members, FindingScope.Member,
        "The leader repeatedly sends snapshots to a member.");

    public static FindingCode ConnectionBroken { get; } = new(
        "connection-broken", FindingTopic.Members, FindingScope.AllMembers,
        "Two members respond to the reporting member, but cannot reach each other.")
    {
        Checks = [CheckNames.Connections],
    };

    public static FindingCode NoQuorum { get; } = new(
        "no-quorum", FindingTopic.Members, FindingScope.Cluster,
        "The reporting member reaches too few voting members, so its writes wait.")
    {
        Checks = [CheckNames.Members, CheckNames.Leader],
    };

    public static FindingCode NoLeader { get; } = new(
        "no-leader", FindingTopic.Election, FindingScope.Cluster,
        "There is no leader. Either enough members respond, or this node has only just started.")
    {
        Checks = [CheckNames.Leader],
    };

    public static FindingCode ClocksDiffer { get; } = new(
        "clocks-differ", FindingTopic.Members, FindingScope.AllMembers,
        "The members' clocks differ by more than a second.")
    {
        Checks = [CheckNames.Clocks],
    };

    public static FindingCode VersionsDiffer { get; } = new(
        "versions-differ", FindingTopic.Members, FindingScope.AllMembers,
        "The members run different versions.");

    public static FindingCode MemberListsDiffer { get; } = new(
        "member-lists-differ", FindingTopic.Members, FindingScope.AllMembers,
        "Members that have applied the same entries have different member lists.")
    {
        Checks = [CheckNames.MemberLists],
    };

    public static FindingCode MaxLearnersDiffer { get; } = new(
        "max-learners-differ", FindingTopic.Members, FindingScope.AllMembers,
        "The members have different values of `--max-learners`.");

    public static FindingCode ClusterLabelsDiffer { get; } = new(
        "cluster-labels-differ", FindingTopic.Members, FindingScope.AllMembers,
        "The members have different values of `--cluster-name` or `--cluster-color`.");

    public static FindingCode MemberLostData { get; } = new(
        "member-lost-data", FindingTopic.Members, FindingScope.Member,
        "A member has started with a different data directory, and is ignored.");

    public static FindingCode MemberInOtherCluster { get; } = new(
        "member-in-other-cluster", FindingTopic.Members, FindingScope.Member,
        "The process at a member's address belongs to another cluster.");

    public static FindingCode MemberForcedCluster { get; } = new(
        "member-forced-cluster", FindingTopic.Members, FindingScope.Member,
        "A member was started with `--force-new-cluster`, and serves without the others.");

    public static FindingCode ChangeInFuture { get; } = new(
        "change-in-future", FindingTopic.Members, FindingScope.Cluster,
        "The last change is dated in the future.");

    public static FindingCode ClockSetBack { get; } = new(
        "clock-set-back", FindingTopic.Members, FindingScope.Cluster,
        "The leader's clock was set back within the last day.");

    public static FindingCode MemberNotAsked { get; } = new(
        "member-not-asked", FindingTopic.Members, FindingScope.AllMembers,
        "`webetcd console` does not query some members, because their addresses are not among its endpoints.");

    public static FindingCode LoginRefused { get; } = new(
        "login-refused", FindingTopic.Members, FindingScope.AllMembers,
        "Members answer `webetcd console`, but do not accept its user.");

    /// <summary>Whether the code with this name says that there is no quorum or no leader.</summary>
    public static bool MeansNoLeader(string name) => name == NoQuorum.Name || name == NoLeader.Name;
}
