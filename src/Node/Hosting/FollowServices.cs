using WebEtcd.Node.Consensus;
using WebEtcd.Node.Following;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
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
        services.AddSingleton(p =>
        {
            StateReader reader = p.GetRequiredService<StateReader>();
            EtcdStateMachine machine = p.GetRequiredService<EtcdStateMachine>();
            Proposer proposer = p.GetRequiredService<Proposer>();
            IndexMemory memory = p.GetRequiredService<IndexMemory>();
            GuardClients(machine, proposer, p.GetRequiredService<LearnerGuard>(), p.GetRequiredService<IFollowSource>().Name);
            var cluster = new CopyCluster(
                machine,
                proposer,
                p.GetRequiredService<ReadIndexCoordinator>(),
                p.GetRequiredService<ConsensusState>(),
                p.GetRequiredService<ResponseHeaders>(),
                (query, cancellation) => LongWork.RunAsync(() => reader.ReadOrStopNode(kv => query.Compute(kv, cancellation), machine.Kv), cancellation),
                p.GetRequiredService<TimeProvider>())
            {
                IsMemoryFull = () => memory.IsFull,
                CanWrite = memory.CanWrite,
            };
            if (options.ForwardsWrites)
            {
                p.GetRequiredService<ReadIndexCoordinator>().SourceBarrier = CreateBarrier(p.GetRequiredService<IFollowSource>(), cluster).WaitAsync;
            }

            return cluster;
        });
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
        services.AddSingleton(p => new OptionalPeerCall(PeerMethod.FollowCapacity, p.GetRequiredService<TakeOverReadiness>().AnswerAsync));
        services.AddSingleton<LeaseBridge>();
        services.AddSingleton<ILeaseObserver>(p => p.GetRequiredService<LeaseBridge>());
        services.AddHostedService<SourceReplicator>();
        services.AddSingleton<FollowService>();
        services.AddSingleton<IFollowService>(p => p.GetRequiredService<FollowService>());
        services.AddHostedService(p => p.GetRequiredService<FollowService>());
        services.AddSingleton(p => new OptionalPeerCall(PeerMethod.FollowProgress, p.GetRequiredService<FollowService>().AnswerAsync));
        return services;
    }

    private static SourceReadBarrier CreateBarrier(IFollowSource source, CopyCluster cluster) => new(
        () => cluster.Machine.Follow.ServiceError is not null,
        async () => (await HistoryGuard.ReadSameSourceAsync(source, cluster, CancellationToken.None)).Revision,
        new RevisionWaits(() => cluster.Revision, cluster.Time),
        cluster.Time);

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

    /// <summary>Refuses requests that the state machine would refuse, without a log entry, and requests before the first copy is complete.</summary>
    private static void GuardClients(EtcdStateMachine machine, Proposer proposer, LearnerGuard guard, string source)
    {
        machine.Follow.Expect(source);
        proposer.ClientGuard = request =>
            machine.Follow.ServiceError is { } refusal && EtcdStateMachine.IsRefusedByCopy(request) ? refusal : null;
        guard.Obstacle = () => machine.Follow.State is { Phase: not FollowTables.Types.Phase.Copying } || machine.Kv.CurrentRevision > 1 ? null : EtcdErrors.StillCopying(source);
    }
}
