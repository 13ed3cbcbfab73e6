namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode JoinWaits { get; } = new(
        "join-waits", FindingTopic.Members, FindingScope.Member,
        "A process started with `--join` is waiting to become a member.");

    public static FindingCode RepairWaits { get; } = new(
        "repair-waits", FindingTopic.Members, FindingScope.Member,
        "A member with damaged data has not been replaced yet.")
    {
        HiddenBy = ["data-damaged"],
    };

    public static FindingCode MemberRepaired { get; } = new(
        "member-repaired", FindingTopic.Storage, FindingScope.Member,
        "A member was replaced because of damage within the last day.")
    {
        EndsWithoutProof = true,
    };

    public static FindingCode ClusterSizeDiffers { get; } = new(
        "cluster-size-differs", FindingTopic.Members, FindingScope.Cluster,
        "The number of members does not match `--cluster-size`.");

    public static FindingCode JoinOtherCluster { get; } = new(
        "join-other-cluster", FindingTopic.Members, FindingScope.Cluster,
        "A `--join` address belongs to another cluster.");

    public static FindingCode MemberAlone { get; } = new(
        "member-alone", FindingTopic.Members, FindingScope.ThisMember,
        "The member runs as a single-member cluster, although its settings name other members.");

    public static FindingCode PeerUrlOutdated { get; } = new(
        "peer-url-outdated", FindingTopic.Members, FindingScope.ThisMember,
        "The only member advertises another peer URL than its data has recorded.");

    public static FindingCode ProcessWaits { get; } = new(
        "process-waits", FindingTopic.Members, FindingScope.ThisMember,
        "The reporting process is not running as a member, and waits to join or to resume.");

    public static FindingCode ForceFlagSet { get; } = new(
        "force-flag-set", FindingTopic.Settings, FindingScope.ThisMember,
        "The member still runs with `--force-new-cluster`.");
}
