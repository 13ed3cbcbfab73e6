using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.Node.Leases;

/// <summary>
/// Lets the leader record the remaining time of long leases in the log once in a while. Otherwise the next leader would start these leases again with their full time.
/// </summary>
internal sealed partial class LeaseCheckpointer(
    EtcdStateMachine stateMachine, Proposer proposer, ConsensusState state, MonotonicClock clock, ILogger<LeaseCheckpointer> logger) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => RunAsync(stoppingToken);

    internal async Task RunAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, clock.Time);
        var dueLeases = new List<LeaseRecord>();
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (state.Role != RaftRole.Leader || stateMachine.Leases.Count == 0)
            {
                continue;
            }

            dueLeases.Clear();
            if (stateMachine.Leases.TakeDueCheckpoints(clock.NowMs, CheckpointClearer.MaxLeasesPerEntry, dueLeases) > 0)
            {
                await ProposeAsync(dueLeases, stoppingToken);
            }
        }
    }

    private async Task ProposeAsync(List<LeaseRecord> dueLeases, CancellationToken cancellation)
    {
        var request = new LeaseCheckpointRequest();
        request.Checkpoints.AddRange(dueLeases.Select(lease => new LeaseCheckpoint { ID = lease.Id, RemainingTTL = lease.RemainingTtlSeconds }));
        try
        {
            await proposer.ProposeAsLeaderAsync<LeaseCheckpointResponse>(new InternalRaftRequest { LeaseCheckpoint = request }, cancellation);
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.LeaseNotFound)
        {
            // All these leases were renewed or removed before the entry was appended.
        }
        catch (EtcdException error)
        {
            // The next interval retries. At worst a new leader extends these leases.
            NotRecorded(dueLeases.Count, error.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The remaining time of {Count} leases could not be recorded: {Reason}")]
    private partial void NotRecorded(int count, string reason);
}
