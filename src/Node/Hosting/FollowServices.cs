using WebEtcd.Node.Consensus;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Standby;
using WebEtcd.Peers;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers what a cluster needs to copy another one. Only nodes with --follow load it.</summary>
internal static class FollowServices
{
    /// <summary>Registers the source and the copy, without anything that could take over.</summary>
    public static IServiceCollection AddCopy(this IServiceCollection services, FollowOptions options)
    {
        services.AddSingleton<IFollowSource>(p =>
            new EtcdSource(options) { MaxRevisionBytes = () => p.GetRequiredService<IndexMemory>().MaxRevisionBytes });
        services.AddSingleton(options);
        services.AddSingleton<FollowProgressHolder>();
        services.AddSingleton(CreateCluster);
        services.AddSingleton<ISourceBackups>(p => new ScratchBackups(p.GetRequiredService<IFollowSource>(), p.GetRequiredService<NodeStorage>().Scratch));
        return services;
    }

    public static IServiceCollection AddFollowing(this IServiceCollection services, NodeOptions options)
    {
        services.AddCopy(options.Follow);
        services.AddSingleton(p => new TakeOverReadiness(
            p.GetRequiredService<IFollowSource>(),
            p.GetRequiredService<CopyCluster>(),
            p.GetRequiredService<IPeerTransport>(),
            () => Measure(options, p.GetRequiredService<EtcdStateMachine>(), p.GetRequiredService<NodeStorage>())));
        services.AddPeerCall<TakeOverReadiness>(PeerMethod.FollowCapacity, static readiness => readiness.AnswerAsync);
        services.AddSingleton<LeaseBridge>();
        services.AddSingleton<ILeaseObserver>(p => p.GetRequiredService<LeaseBridge>());
        services.AddHostedService<SourceReplicator>();
        services.AddSingleton<FollowService>();
        services.AddSingleton<IFollowService>(p => p.GetRequiredService<FollowService>());
        services.AddHostedService(p => p.GetRequiredService<FollowService>());
        services.AddPeerCall<FollowService>(PeerMethod.FollowProgress, static follow => follow.AnswerAsync);
        return services;
    }

    /// <summary>The guard of any node. It follows from the registered source, so no standby and no console can lack it.</summary>
    public static StandbyGuard CreateGuard(IServiceProvider services)
    {
        EtcdStateMachine machine = services.GetRequiredService<EtcdStateMachine>();
        if (services.GetService<IFollowSource>() is not { } source)
        {
            return StandbyGuard.WithoutSource(machine);
        }

        var barrier = SourceReadBarrier.For(source, machine, services.GetRequiredService<TimeProvider>());
        return StandbyGuard.ForSource(machine, source.Name, barrier.WaitAsync, services.GetRequiredService<FollowOptions>().ForwardsWrites);
    }

    private static CopyCluster CreateCluster(IServiceProvider services)
    {
        StateReader reader = services.GetRequiredService<StateReader>();
        EtcdStateMachine machine = services.GetRequiredService<EtcdStateMachine>();
        IndexMemory memory = services.GetRequiredService<IndexMemory>();
        return new CopyCluster(
            machine,
            services.GetRequiredService<Proposer>(),
            services.GetRequiredService<ReadIndexCoordinator>(),
            services.GetRequiredService<ConsensusState>(),
            services.GetRequiredService<ResponseHeaders>(),
            (query, cancellation) => LongWork.RunAsync(() => reader.ReadOrStopNode(kv => query.Compute(kv, cancellation), machine.Kv), cancellation),
            services.GetRequiredService<TimeProvider>())
        {
            IsMemoryFull = () => memory.IsFull,
            CanWrite = memory.CanWrite,
        };
    }

    private static MemberCapacity Measure(NodeOptions options, EtcdStateMachine machine, NodeStorage storage) => new()
    {
        Name = options.Member.Name,
        QuotaBytes = machine.QuotaBytes,
        UsedBytes = machine.QuotaUsedBytes,
        DiskFreeBytes = storage.View().DiskFreeBytes,
        IsDiskFull = storage.IsDiskFull,
        MaxRequestBytes = options.Limits.MaxRequestBytes,
        MaxTxnOps = options.Limits.MaxTxnOps,
        IsReadOnly = options.Follow.IsReadOnly,
    };
}
