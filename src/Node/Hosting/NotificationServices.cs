using WebEtcd.Node.Joining;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers what sends notifications to <c>--notify-url</c>.</summary>
internal static class NotificationServices
{
    public static void AddNotifications(this IServiceCollection services, NodeOptions options)
    {
        // A forced cluster needs a UID of its own, even if it gets a receiver only later.
        if (options.Notifications.Url is not null || options.Cluster.ForceNewCluster)
        {
            services.AddSingleton(CreateUidKeeper);
            services.AddHostedService(p => p.GetRequiredService<ClusterUidKeeper>());
        }

        if (options.Notifications.Url is { } url)
        {
            MessageFormat format = options.Notifications.Format ?? MessageFormats.Of(url);
            services.AddSingleton(p => new NotificationSender(
                url, format, p.GetRequiredService<TimeProvider>(), p.GetRequiredService<ILogger<NotificationSender>>()));
            services.AddSingleton(p => new FindingNotifier(
                p.GetRequiredService<NotificationSender>(),
                p.GetRequiredService<IClusterObserver>(),
                p.GetRequiredService<IFindingSource>(),
                () => p.GetRequiredService<ClusterUidKeeper>().Current,
                p.GetRequiredService<TimeProvider>()));
            services.AddHostedService(p => p.GetRequiredService<FindingNotifier>());
        }
    }

    private static ClusterUidKeeper CreateUidKeeper(IServiceProvider services)
    {
        // The verdict is known once the node has opened.
        NodeRuntime node = services.GetRequiredService<NodeRuntime>();
        bool isForced = services.GetRequiredService<MemberStart>().Restart.Verdict == RestartVerdict.Force;
        return new ClusterUidKeeper(
            node.State.Machine,
            node.Consensus.Reads,
            services.GetRequiredService<Proposer>(),
            services.GetRequiredService<MemberAnnouncement>(),
            node.Peers.DataDirectories,
            node.Identity,
            services.GetRequiredService<TimeProvider>(),
            isForced);
    }
}
