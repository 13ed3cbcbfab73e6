using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Watches;

/// <summary>
/// Ends streams of clients that require a leader (metadata <c>hasleader</c>) when it is lost (<see cref="LeaderPresence"/>), so that
/// these clients switch to another member instead of waiting on the minority side of a partition. A member that has diverged never gets
/// another event, so it ends the watches of all clients. So does a stalled member, with an error after which they resume.
/// </summary>
internal sealed class LeaderlessStreams(ConsensusState state, WatchSessions watches, MonotonicClock clock, RaftOptions raft)
    : BackgroundService
{
    /// <summary>etcd's clients resume a watch after this error, at the next member. After "no leader" they give it up.</summary>
    public static readonly EtcdError Stalled = new(StatusCode.Unavailable, "etcdserver: this member is stalled; use another one");

    private readonly Lock _gate = new();
    private readonly HashSet<WatchSession> _sessions = [];
    private CancellationTokenSource _leaderLost = new();

    /// <summary>
    /// Whether a stalled member sends this watch away. The wait for a lock stays: its end would queue the deletion of its key, which
    /// costs the client its place.
    /// </summary>
    public static bool CanMove(CallContext caller) => caller is { AcceptsLocalState: false, IsInternal: false } or { IsBlockingRead: true };

    public void Add(WatchSession session)
    {
        lock (_gate)
        {
            _sessions.Add(session);
        }
    }

    public void Remove(WatchSession session)
    {
        lock (_gate)
        {
            _sessions.Remove(session);
        }
    }

    /// <summary>Runs a stream that requires a leader and waits for its client between requests, such as that of lease renewals.</summary>
    /// <param name="run">Gets the token with which it must wait for the next request.</param>
    /// <exception cref="EtcdException">The member has lost its leader.</exception>
    public async Task RunAsync(CallContext context, Func<CancellationToken, Task> run)
    {
        CancellationToken leaderLost;
        lock (_gate)
        {
            leaderLost = _leaderLost.Token;
        }

        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation, leaderLost);
        try
        {
            await run(waiting.Token);
        }
        catch (OperationCanceledException) when (leaderLost.IsCancellationRequested && !context.Cancellation.IsCancellationRequested)
        {
            throw new EtcdException(EtcdErrors.NoLeader);
        }
    }

    public override void Dispose()
    {
        base.Dispose();
        _leaderLost.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(raft.ElectionTimeoutMs) / 2, clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (state.IsDiverged)
            {
                EndWatchesOfClients();
            }

            if (state.Leader.IsStalled)
            {
                SendWatchesAway();
            }
            else if (state.Leader.IsLost)
            {
                EndSessions();
            }

            if (state.Leader.IsLost)
            {
                using CancellationTokenSource leaderLost = ReplaceLeaderLost();
                await leaderLost.CancelAsync();
            }
        }
    }

    private CancellationTokenSource ReplaceLeaderLost()
    {
        lock (_gate)
        {
            CancellationTokenSource former = _leaderLost;
            _leaderLost = new CancellationTokenSource();
            return former;
        }
    }

    private void EndWatchesOfClients()
    {
        foreach (WatchSession session in watches.From(0).Where(session => !session.Caller.AcceptsLocalState))
        {
            session.End(EtcdErrors.Corrupt);
        }
    }

    private void SendWatchesAway()
    {
        foreach (WatchSession session in watches.All.Where(session => CanMove(session.Caller)))
        {
            session.SendAway(Stalled);
        }
    }

    private void EndSessions()
    {
        lock (_gate)
        {
            foreach (WatchSession session in _sessions)
            {
                session.End(EtcdErrors.NoLeader);
            }
        }
    }
}
