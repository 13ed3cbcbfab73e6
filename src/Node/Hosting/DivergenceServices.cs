using WebEtcd.Node.Damage;
using WebEtcd.Node.Services;
using WebEtcd.Peers;

namespace WebEtcd.Node.Hosting;

/// <summary>Puts together what compares the stores, and reports members with another history. The simulation uses the same parts.</summary>
internal static class DivergenceServices
{
    public static IServiceCollection AddDivergence(this IServiceCollection services)
    {
        services.AddSingleton<DivergenceCheck>();
        services.AddSingleton(p => ReportsOf(p.GetRequiredService<NodeRuntime>(), p.GetRequiredService<Proposer>()));
        services.AddPeerCall<DivergenceReports>(PeerMethod.Divergence, static reports => reports.AnswerAsync);
        services.AddHostedService(p => p.GetRequiredService<DivergenceReports>());
        services.AddHostedService(p => MonitorOf(
            p.GetRequiredService<NodeRuntime>(),
            p.GetRequiredService<DivergenceCheck>(),
            p.GetRequiredService<Proposer>(),
            p.GetRequiredService<ILogger<DivergenceMonitor>>()));
        return services;
    }

    public static DivergenceReports ReportsOf(NodeRuntime node, Proposer proposer) => new(
        node.State.Machine, node.Consensus.State, node.Consensus.Divergence, node.Peers.Transport, proposer, node.Clock.Time, node.Identity.MemberId);

    public static DivergenceMonitor MonitorOf(NodeRuntime node, DivergenceCheck check, Proposer proposer, ILogger<DivergenceMonitor> logger) => new(
        node.State.Machine,
        check,
        node.Consensus.Divergence,
        node.Consensus.Reads,
        node.Peers.Snapshots,
        proposer,
        node.Consensus.State,
        node.Clock.Time,
        node.Identity.MemberId,
        logger);
}
