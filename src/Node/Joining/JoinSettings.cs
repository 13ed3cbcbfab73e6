using WebEtcd.Node.Options;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Joining;

/// <summary>The options by which a process finds its place in a cluster.</summary>
/// <param name="PeerUrls">The URLs at which other members reach this process.</param>
/// <param name="JoinUrls">The URLs at which it looks for the others.</param>
internal sealed record JoinSettings(string Name, IReadOnlyList<string> PeerUrls, IReadOnlyList<Uri> JoinUrls, int Size, string Token)
{
    public bool RunsWithJoin => JoinUrls.Count > 0;

    public bool MayFound { get; init; } = true;

    /// <summary>Whether --force-new-cluster is set.</summary>
    public bool ForcesCluster { get; init; }

    public int MaxLearners { get; init; } = 1;

    /// <summary>False if a part of the data is behind a link or on another volume, so that one rename cannot move all data.</summary>
    public bool CanSetDataAside { get; init; } = true;

    /// <summary>True in a playground, whose nodes come and go without a restart of the others. A running member then declares the size that its cluster has.</summary>
    public bool SizeFollowsMembers { get; init; }

    public RepairRules RepairRules { get; init; } = new();

    /// <summary>For messages.</summary>
    public string DataDirectory { get; init; } = "the data directory";

    public static JoinSettings Of(NodeOptions options) => new(
        options.Member.Name,
        [.. UrlText.Of(options.Member.InitialAdvertisePeerUrls).Distinct().Order(StringComparer.Ordinal)],
        options.Join.Urls,
        options.Join.ClusterSize,
        options.Cluster.InitialClusterToken)
    {
        MayFound = !options.Cluster.JoinExisting,
        ForcesCluster = options.Cluster.ForceNewCluster,
        MaxLearners = options.Cluster.MaxLearners,
        DataDirectory = options.Storage.DataDir,
    };

    public JoinStanding CreateStanding(JoinStanding.Types.Kind kind, ulong directoryId, ulong clusterId, ulong memberId) => new()
    {
        Kind = kind,
        Name = Name,
        PeerUrls = { PeerUrls },
        Size = Size,
        Token = Token,
        DirectoryId = directoryId,
        ClusterId = clusterId,
        MemberId = memberId,
        Release = ApiVersion.WebEtcd,
    };
}

internal static class JoinTimes
{
    /// <summary>Pause between two steps of a process that is not a member.</summary>
    public static readonly TimeSpan ApplicantRound = TimeSpan.FromMilliseconds(500);

    /// <summary>Time between two steps of a member. A learner that is less than one round behind counts as caught up.</summary>
    public static readonly TimeSpan KeeperRound = TimeSpan.FromSeconds(1);

    /// <summary>Limit for resolving a name and calling its addresses.</summary>
    public static readonly TimeSpan Call = TimeSpan.FromSeconds(3);

    /// <summary>How long a member with data asks whether it was removed, before it starts anyway.</summary>
    public static readonly TimeSpan ResumeCheck = TimeSpan.FromSeconds(1);

    /// <summary>How long a process is remembered after its last call.</summary>
    public static readonly TimeSpan CallerMemory = TimeSpan.FromSeconds(10);

    /// <summary>How long a member must be silent before it is replaced, or leaves a cluster that shrinks.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    /// <summary>How long a silent learner keeps its turn, and how long a lowered size stays noted after the cluster has reached it.</summary>
    public static readonly TimeSpan LongSilence = TimeSpan.FromMinutes(2);

    /// <summary>How long a removed member leaves the last free place to a member that is being replaced.</summary>
    public static readonly TimeSpan LastPlace = TimeSpan.FromSeconds(30);

    /// <summary>How long a member that a damaged value has stopped waits for a leader, before it runs again because the others need it.</summary>
    public static readonly TimeSpan NoLeader = TimeSpan.FromSeconds(15);

    /// <summary>How long a learner must be caught up before it is promoted.</summary>
    public static readonly TimeSpan CaughtUp = TimeSpan.FromSeconds(5);
}
