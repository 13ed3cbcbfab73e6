using WebEtcd.Node.Consensus;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Leadership;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Membership;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// The hosted service that starts <see cref="NodeRuntime"/>, and announces this member's name and addresses to the cluster. <see cref="ServerProgram"/> disposes
/// the node after all hosted services have stopped.
/// </summary>
internal sealed partial class HostedNode(
    NodeRuntime node,
    NodeOptions options,
    Proposer proposer,
    NodeDescription description,
    MemberAnnouncement announcement,
    AnnouncementWait announcementWait,
    LeadershipTransfer transfer,
    LeaderHandover handover,
    IEnumerable<PeerCall> peerCalls,
    QuotaCheck quota,
    IHostApplicationLifetime host,
    ILogger<HostedNode> logger) : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LimitCheckInterval = TimeSpan.FromSeconds(5);
    private int _isRemoved;

    /// <summary>
    /// The client port opens when this method returns: after all committed entries are applied, since reads would be stale before,
    /// and after the <see cref="AnnouncementWait"/>. Without a quorum, the port opens after <see cref="QuorumTimeout"/>,
    /// so that the dashboard can show which members are missing. The <see cref="StateBarrier"/> then holds the calls that need more.
    /// </summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        node.Events.Add(ClusterEventKind.NodeStarted, $"Member {description.Name} started, WebEtcd {description.Version}");
        node.Start(new ServiceHooks(peerCalls, quota.RaiseAlarm, StopRemovedMember));
        WarmUp.Begin(node);

        bool isCurrent = await WaitUntilCurrentAsync(cancellationToken);
        node.Consensus.State.Leader.CountFromNow();
        await base.StartAsync(cancellationToken);
        if (isCurrent)
        {
            await WaitUntilAnnouncedAsync(cancellationToken);
        }
    }

    private async Task WaitUntilAnnouncedAsync(CancellationToken cancellation)
    {
        await Task.WhenAny(announcementWait.WaitAsync(cancellation), node.FailStop.Failed).Unwrap();
        if (!announcementWait.IsAnnounced && !node.FailStop.HasFailed)
        {
            OpensWithoutAnnouncement(AnnouncementWait.Limit.TotalSeconds);
        }
    }

    /// <summary>Waits until this member has applied every write that was acknowledged before.</summary>
    /// <returns>False if there is no quorum, or the node has diverged or is stopping.</returns>
    private async Task<bool> WaitUntilCurrentAsync(CancellationToken cancellation)
    {
        while (!node.FailStop.HasFailed && !cancellation.IsCancellationRequested)
        {
            using var timeout = new CancellationTokenSource(QuorumTimeout, node.Clock.Time);
            using var timeoutOrStop = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
            try
            {
                await node.Consensus.Reads.WaitAsync(timeoutOrStop.Token);
                return true;
            }
            catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                if (node.Consensus.State.IsDiverged)
                {
                    return false;
                }

                if (node.Consensus.State.LeaderId == 0 && node.Consensus.Apply.Backlog == 0)
                {
                    OpensWithoutQuorum();
                    return false;
                }
            }
            catch (EtcdException)
            {
                // The request timed out, because this member is still applying a long log. The loop asks again.
            }
        }

        return false;
    }

    private void StopRemovedMember()
    {
        if (Interlocked.Exchange(ref _isRemoved, 1) == 0)
        {
            Removed(node.Headers.MemberId, RestartReasons.AfterRemoval(JoinSettings.Of(options)));
            node.MarkRemoved();

            // On another thread, since the raft thread must keep running while the host stops.
            _ = Task.Run(host.StopApplication);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var context = new CallContext { Cancellation = stoppingToken };
        while (!stoppingToken.IsCancellationRequested && !node.Consensus.State.IsDiverged)
        {
            try
            {
                await AnnounceAsync(context);
                announcementWait.MarkAnnounced();
                await WaitForNewLimitAsync(stoppingToken);
            }
            catch (EtcdException error)
            {
                // A timeout means that there is no leader, which is logged elsewhere.
                if (error.Error != EtcdErrors.ContextDeadlineExceeded)
                {
                    NotAnnounced(error.Message);
                }

                await Task.Delay(RetryInterval, node.Clock.Time, stoppingToken);
            }
        }
    }

    private async Task WaitForNewLimitAsync(CancellationToken stoppingToken)
    {
        do
        {
            await Task.Delay(LimitCheckInterval, node.Clock.Time, stoppingToken);
        }
        while (!announcement.HasOtherLimit(node.State.Machine.Membership.Find(node.Headers.MemberId)));
    }

    /// <summary>Hands leadership over (<see cref="StopOrder"/>), to spare the cluster an election. A failed member cannot.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken) =>
        Task.WhenAny(handover.HandOverBeforeStopAsync(transfer), node.FailStop.Failed).Unwrap();

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Delays the end of consensus for a removed member (<see cref="RemovedExit"/>).</summary>
    /// <param name="cancellationToken">No signal cancels it, only a failure of the node or the host's limit for the stop.</param>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        RemovedExit exit = node.Consensus.Exit;
        if (exit.AwaitedVoter is { } awaited)
        {
            AwaitsVoter(awaited, RemovedExit.LongestWait.TotalSeconds);
        }

        await exit.WaitAsync(cancellationToken);
        if (exit.AwaitedVoter is { } silent)
        {
            RemovalNotConfirmed(silent);
        }
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        node.Events.Add(ClusterEventKind.NodeStopping, $"Member {description.Name} stops");
        await base.StopAsync(cancellationToken);
    }

    private async Task AnnounceAsync(CallContext context)
    {
        ulong memberId = node.Headers.MemberId;
        ulong directoryId = node.Peers.DataDirectories.Own.Id;
        if (announcement.DiffersFrom(node.State.Machine.Membership.Find(memberId), directoryId))
        {
            await proposer.AnnounceAsync(announcement.ToRequest(memberId, directoryId), context);
        }

        if (node.State.Machine.Membership.ClusterVersion != ApiVersion.EtcdCluster)
        {
            await proposer.AnnounceAsync(
                new InternalRaftRequest { ClusterVersionSet = new ClusterVersionSetRequest { Ver = ApiVersion.EtcdCluster } }, context);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The cluster has no quorum yet: the client port opens without it, unless it must wait for authentication")]
    private partial void OpensWithoutQuorum();

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The announcement of this member's name and client URLs is not committed after {Seconds} s: the client port opens without it, "
            + "unless it must wait for authentication. Check the members' disks with 'webetcd doctor'")]
    private partial void OpensWithoutAnnouncement(double seconds);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This member, {Member:x}, was removed from the cluster and stops. Its data directory is left as it is. {NextStep}")]
    private partial void Removed(ulong member, string nextStep);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Waiting up to {Seconds} s until the remaining voter, {Voter:x}, knows of the removal. It has no quorum before that")]
    private partial void AwaitsVoter(ulong voter, double seconds);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The remaining voter, {Voter:x}, has not confirmed the removal, and may have no quorum. "
            + "That voter has acknowledged every committed write. Check it with 'webetcd doctor', without passing this member's data directory")]
    private partial void RemovalNotConfirmed(ulong voter);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Name and client URLs are not announced yet: {Reason}")]
    private partial void NotAnnounced(string reason);
}
