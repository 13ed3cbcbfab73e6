using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Hosting;

/// <summary>Replaceable dependencies of a <see cref="MemberStart"/>. The simulation has its own.</summary>
/// <param name="ReadRunningCluster">Asks for the members of the cluster that this process joins by --initial-cluster.</param>
internal sealed record StartEnvironment(
    IStartDirectory Directory,
    IStartPorts Ports,
    IJoinNetwork Network,
    IMemberProbe Probe,
    Func<Task<MemberListResponse>> ReadRunningCluster,
    TimeProvider Time)
{
    /// <summary>Random source for ids.</summary>
    public Random Random { get; init; } = Random.Shared;

    public Func<PeerUrlMatcher> CreateUrlMatcher { get; init; } = PeerUrlMatcher.ForStart;

    public Func<NodeStorage, string?, LoneMember?> ReadLoneMember { get; init; } = LoneMember.Read;

    /// <summary>Lists the backup location. Called only for a process without data.</summary>
    public required Func<CancellationToken, Task<PlaceListing>> ReadBackups { get; init; }

    /// <summary>Called only for a new member whose peer URLs are derived.</summary>
    public required Func<ClusterStart, OwnUrlProbe> CreateUrlProbe { get; init; }
}

/// <summary>The data directory during a start. It must be closed before it is opened again or set aside.</summary>
internal interface IStartDirectory
{
    /// <exception cref="StorageException">The directory cannot be used.</exception>
    OpenedDataDirectory Open();

    /// <summary>Like <see cref="Open"/>, but leaves the log where it is, whatever --wal-dir says.</summary>
    OpenedDataDirectory OpenWithoutPlacingLog();

    DamagedDirectory OpenDamaged();

    /// <summary>Whether one rename can move all data. The directory must have been opened, so that its folders exist.</summary>
    bool CanSetAside();

    /// <summary>Moves the data of a removed member aside, and returns its new path.</summary>
    string SetAside(ulong memberId);

    /// <summary>Moves the data of a node aside that ran alone and was never written to, and returns its new path.</summary>
    string SetUnusedAside(ulong memberId);
}

/// <summary>The ports that answer for a process while it has no node.</summary>
internal interface IStartPorts
{
    /// <summary>Sets the reason with which the client port answers.</summary>
    /// <param name="isHealthyAlone">Whether the health check that needs no quorum succeeds meanwhile.</param>
    void Show(JoinReason reason, bool isHealthyAlone = false);

    /// <summary>Does nothing if the port is open.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    Task OpenClientPortAsync();

    /// <summary>Opens the client port after some seconds, unless the node serves by then.</summary>
    void OpenClientPortIfSlow();

    /// <summary>The port can be opened again.</summary>
    Task CloseClientPortAsync();

    /// <summary>Lets the applicant answer other processes until the result is disposed.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    Task<IAsyncDisposable> OpenPeerPortAsync(IApplicant applicant);
}
