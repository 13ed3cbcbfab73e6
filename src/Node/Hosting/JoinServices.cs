using WebEtcd.Cli.Playground;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Services.Members;
using WebEtcd.Peers;
using WebEtcd.Shared.Observation;
using WebEtcd.Storage;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers the services of a node that runs with --join.</summary>
internal static class JoinServices
{
    private const long HandoverTimeoutMs = 5000;

    public static IServiceCollection AddJoining(this IServiceCollection services)
    {
        services.AddSingleton(p =>
        {
            NodeRuntime node = p.GetRequiredService<NodeRuntime>();
            var notes = new JoinNotes(node.State.Storage);
            bool isPlayground = p.GetService<PlaygroundAccess>() is not null;
            JoinSettings settings = p.GetRequiredService<MemberStart>().ReadSettings() with { SizeFollowsMembers = isPlayground };
            return new MembershipKeeper(settings, notes, ClusterOf(node), p.GetRequiredService<IJoinNetwork>(), node.Events, node.Clock.Time);
        });
        services.AddSingleton(p => new JoinStatus(p.GetRequiredService<MembershipKeeper>(), p.GetRequiredService<NodeRuntime>().State.Machine.Membership));
        services.AddPeerCall<MembershipKeeper>(PeerMethod.Join, static keeper => keeper.AnswerAsync);
        services.AddHostedService<JoinRounds>();
        return services;
    }

    public static JoinCluster ClusterOf(NodeRuntime node)
    {
        ConsensusParts consensus = node.Consensus;
        var transfer = new LeadershipTransfer(
            node.State.Machine, consensus.Inbox, consensus.State, node.Peers.Transport, node.Clock, node.Identity, HandoverTimeoutMs);
        return new JoinCluster(
            node.Identity,
            node.State.Storage,
            node.Peers.DataDirectories,
            node.State.Machine,
            consensus.State,
            consensus.Reads,
            consensus.Tracker,
            consensus.Inbox,
            node.Peers.Transport,
            node.Peers.Addresses,
            transfer,
            node.Clock.Time);
    }
}

/// <summary>
/// Runs the rounds of the <see cref="MembershipKeeper"/>. They begin before the other hosted services, some of which wait for a quorum: members
/// that have moved have no quorum until they have found each other.
/// </summary>
internal sealed class JoinRounds(MembershipKeeper keeper, MemberStart start, NodeRuntime node) : BackgroundService, IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (start.JoinText is { } text)
        {
            node.Events.Add(ClusterEventKind.JoinStep, text);
        }

        return base.StartAsync(CancellationToken.None);
    }

    public override Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>A member that stops begins no change.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (node.Consensus.State.IsRemoved && !node.FailStop.HasFailed)
        {
            keeper.NoteRemoved();

            // A damaged member must be started again, also by a supervisor that restarts only after failures.
            if (node.State.Storage.Verifier.Damage is not null || keeper.Repairs.IsNoted(node.Identity.MemberId))
            {
                Environment.ExitCode = 1;
            }
        }

        return Task.CompletedTask;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(JoinTimes.KeeperRound, node.Clock.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                await keeper.StepAsync(stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
        catch (Exception error) when (error is StorageException or IOException)
        {
            node.FailStop.Trip(error);
        }
    }
}
