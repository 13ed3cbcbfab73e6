using WebEtcd.Node.Busiest;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Options;
using WebEtcd.Node.Retention;
using WebEtcd.Node.Services.Restoring;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers what decides how long the history of keys is kept, and what reads folders from backups where it ends.</summary>
internal static class HistoryServices
{
    public static IServiceCollection AddKeyHistory(this IServiceCollection services, NodeOptions options)
    {
        services.AddSingleton(new CompactionSchedule(options.Compaction));
        services.AddSingleton(p => new IndexMemory(
            p.GetRequiredService<EtcdStateMachine>(), () => FindHeaps(p), p.GetRequiredService<ILogger<IndexMemory>>())
        {
            NameLeaseHolder = () => p.GetRequiredService<LeaseHolders>().Names,
        });
        if (options.Compaction.KeepsSmallHistory)
        {
            services.AddSingleton(p => new HistoryRetention(
                p.GetRequiredService<EtcdStateMachine>(), () => FindRoom(p), p.GetRequiredService<IndexMemory>()));
        }

        services.AddHostedService<AutoCompaction>();
        return services.AddSingleton<IBackupReadService, BackupReadService>();
    }

    private static StoreRoom FindRoom(IServiceProvider services)
    {
        EtcdStateMachine stateMachine = services.GetRequiredService<EtcdStateMachine>();
        StoreRoom room = StoreRoom.Unlimited.With(
            stateMachine.QuotaBytes,
            services.GetRequiredService<MemoryBudget>().HeapBytes,
            FreeOrUnknown(services.GetRequiredService<NodeStorage>()));
        foreach (MemberView view in OtherMembers(services))
        {
            room = room.With(view.Store.QuotaBytes, view.HeapLimitBytes, view.Storage.DiskFreeBytes);
        }

        return room;
    }

    private static IEnumerable<MemberView> OtherMembers(IServiceProvider services) => services.GetRequiredService<EtcdStateMachine>()
        .Membership.OthersThan(services.GetRequiredService<NodeIdentity>().MemberId)
        .Select(other => services.GetRequiredService<PeerViews>().Find(other))
        .OfType<MemberView>();

    /// <summary>The heaps of this member and of all other voters, also of those that are down.</summary>
    private static IEnumerable<MemberHeap> FindHeaps(IServiceProvider services)
    {
        yield return new MemberHeap("this member", services.GetRequiredService<MemoryBudget>().HeapBytes);
        ulong ownId = services.GetRequiredService<NodeIdentity>().MemberId;
        foreach (MemberRecord member in services.GetRequiredService<EtcdStateMachine>().Membership.Members)
        {
            if (member.Id != ownId && !member.IsLearner)
            {
                yield return MemberHeap.Of(member, services.GetRequiredService<PeerViews>().Find(member.Id));
            }
        }
    }

    /// <summary>An exception would end the background service, and with it the node.</summary>
    private static long FreeOrUnknown(NodeStorage storage)
    {
        try
        {
            return storage.Scratch.FreeBytes;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }
}
