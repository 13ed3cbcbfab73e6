using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Storage;

namespace WebEtcd.Node.Services;

/// <summary>Forwards requests that only the leader can answer, over the peer port.</summary>
internal sealed class LeaderCalls(IPeerTransport peers, ConsensusState state, MonotonicClock clock, NodeIdentity identity)
{
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>etcd's clients repeat a call after this error, and keep their sessions.</summary>
    private static readonly EtcdError LeaderChanges = new(StatusCode.Unavailable, "etcdserver: leader changed");

    public bool IsLeader => state.LeaderId == identity.MemberId;

    /// <summary>Waits for a leader as long as an election may take.</summary>
    /// <exception cref="EtcdException">There is no leader.</exception>
    public async ValueTask WaitForLeaderAsync(CancellationToken cancellation)
    {
        await state.Leader.WaitAsync(cancellation);
        RequireLeader();
    }

    /// <summary>Calls the current leader and waits for its response, even if another member becomes leader meanwhile.</summary>
    /// <exception cref="EtcdException">There is no leader, it cannot be reached, or its response is an error or unreadable.</exception>
    public async ValueTask<TResponse> AskAsync<TResponse>(
        PeerMethod method, IMessage request, Func<ReadOnlySpan<byte>, TResponse> read, CancellationToken cancellation)
        where TResponse : class
    {
        await state.Leader.WaitAsync(cancellation);
        PeerAnswer<TResponse> answer = await peers.AskAsync(
            RequireLeader(), method, request.ToByteArray(), read, Timeout.InfiniteTimeSpan, clock.Time, cancellation);
        return answer.ValueOrThrow();
    }

    /// <summary>
    /// Like <see cref="AskAsync"/>, for idempotent requests: fails as soon as another member leads, because the old leader may not respond before a lease
    /// expires.
    /// </summary>
    /// <exception cref="EtcdException">As <see cref="AskAsync"/>, or the leader has changed: send the request to the new leader.</exception>
    public async ValueTask<TResponse> CallUnlessLeaderChangesAsync<TResponse>(
        PeerMethod method, IMessage request, Func<ReadOnlySpan<byte>, TResponse> read, CancellationToken cancellation)
        where TResponse : class
    {
        ulong leader = RequireLeader();
        using var callCancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<PeerAnswer<TResponse>> answer = peers.AskAsync(
            leader, method, request.ToByteArray(), read, Timeout.InfiniteTimeSpan, clock.Time, callCancellation.Token);
        while (true)
        {
            try
            {
                return (await answer.WaitAsync(LeaderCheckInterval, clock.Time, cancellation)).ValueOrThrow();
            }
            catch (TimeoutException) when (state.LeaderId == leader)
            {
                // Still the same leader: keep waiting.
            }
            catch (TimeoutException)
            {
                CancelCall(callCancellation);
                throw new EtcdException(EtcdErrors.NotLeader);
            }
        }
    }

    /// <summary>Cancels the call on this thread. This is cheap, because it only queues a frame.</summary>
    private static void CancelCall(CancellationTokenSource call) => call.Cancel();

    private ulong RequireLeader() => state.LeaderId is not 0 and var leader
        ? leader
        : throw new EtcdException(state.Leader.IsLost ? EtcdErrors.NoLeader : LeaderChanges);
}
