using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Playground;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Storage;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Hosting;

/// <summary>Gives <see cref="MemberStart"/> real files, ports and clocks, and registers the node that it returns.</summary>
internal static class StartServices
{
    /// <param name="directory">The data directory, if another thread is already opening it.</param>
    /// <param name="memory">The budget of the process; null to derive one from the options.</param>
    public static IServiceCollection AddStart(
        this IServiceCollection services, NodeOptions options, DataDirectoryOpening? directory, MemoryBudget? memory)
    {
        services.AddSingleton(p =>
            directory ?? new DataDirectoryOpening(options, p.GetRequiredService<CoalescedTime>(), memory, DiskOf(p)));
        services.AddSingleton<StartPorts>();
        services.AddSingleton<RunningCluster>();
        services.AddSingleton<IJoinNetwork>(p => new JoinNetwork(CreateClient(p)));
        services.AddSingleton(p => CreateStart(options, p));
        return services.AddSingleton(p => OpenNode(options, p));
    }

    private static MemberStart CreateStart(NodeOptions options, IServiceProvider services)
    {
        var environment = new StartEnvironment(
            new StartDirectory(options, services.GetRequiredService<DataDirectoryOpening>()),
            services.GetRequiredService<StartPorts>(),
            services.GetRequiredService<IJoinNetwork>(),
            new MemberProbe(CreateClient(services)),
            services.GetRequiredService<RunningCluster>().ReadMembersAsync,
            services.GetRequiredService<TimeProvider>())
        {
            CreateUrlProbe = CreateUrlProbe,

            // On a thread of its own, because a network volume may hang.
            ReadBackups = cancellation => Task.Run(() => ReadBackupsAsync(options.Backups, cancellation), cancellation),
        };
        return new MemberStart(options, JoinSettings.Of(options), environment, services.GetRequiredService<ILogger<MemberStart>>());

        OwnUrlProbe CreateUrlProbe(ClusterStart start) =>
            new(options.Member, start, services.GetRequiredService<IPeerStreamFactory>(), services.GetRequiredService<TimeProvider>());
    }

    private static Task<PlaceListing> ReadBackupsAsync(BackupOptions backups, CancellationToken cancellation) =>
        PlaceListing.ReadAsync(BackupPlaces.Open(backups.Directory, backups.S3), TimeProvider.System.GetUtcNow(), cancellation);

    /// <summary>Blocks until this process may be a member, because the container cannot await a service.</summary>
    private static NodeRuntime OpenNode(NodeOptions options, IServiceProvider services)
    {
        var environment = new NodeEnvironment(
            DiskOf(services),
            services.GetRequiredService<CoalescedTime>(),
            (identity, handler) => CreateTransport(options, identity, handler, services));
        FailStop failStop = services.GetRequiredService<FailStop>();
        ILoggerFactory loggers = services.GetRequiredService<ILoggerFactory>();
        Task<NodeRuntime> node = services.GetRequiredService<MemberStart>().RunAsync(
            (directory, start) => NodeRuntime.Open(options, environment, directory, _ => start, failStop, loggers));
        return node.GetAwaiter().GetResult();
    }

    private static IDisk DiskOf(IServiceProvider services) => (IDisk?)services.GetService<SlowDisk>() ?? new PhysicalDisk();

    private static PeerClient CreateClient(IServiceProvider services) =>
        new(new PeerTransportOptions { Release = ApiVersion.WebEtcd }, services.GetRequiredService<IPeerStreamFactory>());

    private static PeerTransport CreateTransport(
        NodeOptions options, NodeIdentity identity, IPeerHandler handler, IServiceProvider services) => new(
        new PeerIdentity(identity.ClusterId, identity.MemberId),
        new PeerTransportOptions
        {
            Release = ApiVersion.WebEtcd,
            AdvertisedUrls = options.Member.InitialAdvertisePeerUrls,
            BypassTime = TimeSpan.FromMilliseconds(options.Raft.ElectionTimeoutMs),
        },
        handler,
        services.GetRequiredService<IPeerStreamFactory>(),
        services.GetRequiredService<CoalescedTime>(),
        services.GetRequiredService<ILoggerFactory>().CreateLogger<PeerTransport>(),
        services.GetRequiredService<PeerMeters>(),
        services.GetService<LinkDelays>())
    {
        Listener = PeerListener.Open(options.Member.ListenPeerUrls),
    };
}
