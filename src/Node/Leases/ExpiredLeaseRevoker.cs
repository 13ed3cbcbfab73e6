using WebEtcd.Node.Consensus;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Leases;

/// <summary>Revokes expired leases through the log. Only the leader decides that a lease has expired, and only after a quorum has confirmed that it leads.</summary>
internal sealed partial class ExpiredLeaseRevoker(
    EtcdStateMachine stateMachine,
    Proposer proposer,
    ReadIndexCoordinator reads,
    ConsensusState state,
    MonotonicClock clock,
    IEventSink events,
    NodeMeters meters,
    ILogger<ExpiredLeaseRevoker> logger,
    ILeaseObserver? observer = null) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    // etcd's rate: at most 1000 leases a second.
    private const int MaxLeasesPerRound = 500;

    private readonly LogSummary _failures = new("failed revocations of expired leases", LogLevel.Warning, logger, clock.Time);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => RunAsync(stoppingToken);

    internal async Task RunAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            timer.Period = await RevokeExpiredAsync(stoppingToken) ? Interval : IdleInterval;
        }
    }

    /// <summary>Revokes the expired leases if this member is the leader. Returns false if there are no leases, or if another member leads.</summary>
    internal async Task<bool> RevokeExpiredAsync(CancellationToken cancellation)
    {
        if (state.Role != RaftRole.Leader || stateMachine.Leases.Count == 0)
        {
            stateMachine.Leases.BeginRound(clock.NowMs, (long)IdleInterval.TotalMilliseconds);
            return false;
        }

        var expired = new List<long>();
        try
        {
            // Confirm leadership before reading the leases, so that renewals in the meantime count.
            await reads.WaitAsync(cancellation);
            long nowMs = clock.NowMs;
            stateMachine.Leases.BeginRound(nowMs, (long)Interval.TotalMilliseconds);
            stateMachine.Leases.TakeExpired(nowMs, MaxLeasesPerRound, expired);
            expired.RemoveAll(id => observer?.MayRevoke(id) == false);
            foreach (Task<(long Id, EtcdError? Error)> revocation in expired.Select(id => RevokeAsync(id, cancellation)).ToList())
            {
                (long id, EtcdError? error) = await revocation;
                if (error is null)
                {
                    meters.LeasesExpired.Add();
                    events.Add(ClusterEventKind.LeaseExpired, $"Lease {id:x} expired");
                }
                else if (error != EtcdErrors.LeaseNotFound && error != EtcdErrors.NotLeader)
                {
                    LogLevel level = _failures.Count();
                    NotRevoked(level, id, error.Message);
                }
            }
        }
        catch (EtcdException error)
        {
            // Without a confirmation no lease counts as expired, so their number is unknown.
            NotConfirmed(error.Message);
        }

        return true;
    }

    private async Task<(long Id, EtcdError? Error)> RevokeAsync(long id, CancellationToken cancellation)
    {
        try
        {
            var request = new InternalRaftRequest { LeaseRevoke = new LeaseRevokeRequest { ID = id } };
            await proposer.ProposeAsLeaderAsync<LeaseRevokeResponse>(request, cancellation, isPriority: true);
            return (id, null);
        }
        catch (EtcdException error)
        {
            return (id, error.Error);
        }
    }

    [LoggerMessage(Message = "Lease {LeaseId:x} has expired but could not be revoked: {Reason}")]
    private partial void NotRevoked(LogLevel level, long leaseId, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Expired leases, if there are any, are not revoked yet, as leadership could not be confirmed: {Reason}")]
    private partial void NotConfirmed(string reason);
}
