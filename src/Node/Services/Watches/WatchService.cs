using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Node.Services.Watches;

/// <summary>Opens watch streams on the state machine's watchable store.</summary>
internal sealed class WatchService(
    EtcdStateMachine stateMachine,
    ResponseHeaders headers,
    ConsensusState state,
    LearnerGuard learnerGuard,
    Authorizer authorizer,
    LeaderlessStreams leaderless,
    WatchSessions sessions,
    WatchStreamOptions options,
    TimeProvider time) : IWatchService
{
    private readonly WatcherWakeQueues _wakeQueues = new();
    private readonly WatchSessions _sessions = FollowRights(sessions, stateMachine.Auth);

    private readonly Action<WatchSession> _removeLeaderSession = session =>
    {
        sessions.Remove(session);
        leaderless.Remove(session);
    };

    public IWatchSession Open(CallContext context)
    {
        learnerGuard.RequireVoter();
        state.RequireServing(context);
        if (state.Leader.IsStalled && LeaderlessStreams.CanMove(context))
        {
            throw new EtcdException(LeaderlessStreams.Stalled);
        }

        if (context.RequireLeader && state.Leader is { IsLost: true, IsStalled: false })
        {
            throw new EtcdException(EtcdErrors.NoLeader);
        }

        Action<WatchSession> remove = context.RequireLeader ? _removeLeaderSession : _sessions.Remove;
        var session = new WatchSession(
            stateMachine.Watches, headers, options, authorizer, context, _sessions, _wakeQueues.Of(context.Peer), time.GetUtcNow(), remove);
        _sessions.Add(session);
        if (context.RequireLeader)
        {
            leaderless.Add(session);
        }

        return session;
    }

    private static WatchSessions FollowRights(WatchSessions sessions, AuthStore auth)
    {
        auth.Changed += sessions.ApplyRights;
        return sessions;
    }
}
