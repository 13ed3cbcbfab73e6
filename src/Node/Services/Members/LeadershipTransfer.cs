using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine;
using WebEtcd.Storage;

namespace WebEtcd.Node.Services.Members;

/// <summary>Transfers leadership to another voter: on request, and before this member stops.</summary>
internal sealed class LeadershipTransfer(
    EtcdStateMachine stateMachine,
    DriverInbox inbox,
    ConsensusState state,
    IPeerTransport peers,
    MonotonicClock clock,
    NodeIdentity identity,
    long timeoutMs)
{
    private const long ElectionTimeoutsPerTransfer = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    public LeadershipTransfer(
        EtcdStateMachine stateMachine,
        DriverInbox inbox,
        ConsensusState state,
        IPeerTransport peers,
        MonotonicClock clock,
        NodeIdentity identity,
        RaftOptions raft)
        : this(stateMachine, inbox, state, peers, clock, identity, ElectionTimeoutsPerTransfer * raft.ElectionTimeoutMs)
    {
    }

    /// <summary>Waits until the target is the leader.</summary>
    /// <param name="forwards">Whether a follower forwards the request to the leader.</param>
    /// <exception cref="EtcdException">
    /// This member is not the leader and cannot forward the request, the target is not a voter, or the target did not become leader in time.
    /// </exception>
    public ValueTask MoveAsync(ulong target, bool forwards, CancellationToken cancellation) => MoveAsync(target, forwards, waitsWhileDisconnected: true, cancellation);

    private async ValueTask MoveAsync(ulong target, bool forwards, bool waitsWhileDisconnected, CancellationToken cancellation)
    {
        if (state.LeaderId != identity.MemberId && !(forwards && state.LeaderId != 0))
        {
            throw new EtcdException(EtcdErrors.NotLeader);
        }

        if (stateMachine.Membership.Find(target) is not { IsLearner: false })
        {
            throw new EtcdException(EtcdErrors.BadLeaderTransferee);
        }

        if (target == state.LeaderId)
        {
            return;
        }

        inbox.Post(node => node.TransferLeader(target));
        long deadlineMs = clock.NowMs + timeoutMs;
        while (state.LeaderId != target)
        {
            if (clock.NowMs >= deadlineMs || (!waitsWhileDisconnected && !peers.IsConnected(target)))
            {
                throw new EtcdException(EtcdErrors.Timeout);
            }

            await Task.Delay(PollInterval, clock.Time, cancellation);
        }
    }

    /// <summary>
    /// Asks the leader of two voters whether it hands over before it is removed. False without an
    /// answer: the leader then decides when the removal is forwarded to it.
    /// </summary>
    public async Task<bool> DoesLeaderHandOverAsync(ulong leaderId, CancellationToken cancellation)
    {
        var timeout = TimeSpan.FromMilliseconds(timeoutMs);
        PeerAnswer<byte[]> answer = await peers.AskAsync(
            leaderId, PeerMethod.RemovalHandover, request: default, static bytes => bytes.ToArray(), timeout, clock.Time, cancellation);
        return answer.Value is [not 0, ..];
    }

    /// <summary>Transfers leadership to the voter that is connected longest, if this member leads. For a member that is about to stop; never throws.</summary>
    /// <param name="preferred">Voters that come first, if one of them is connected.</param>
    public async Task HandOverAsync(IReadOnlyList<ulong> preferred)
    {
        if (state.LeaderId != identity.MemberId)
        {
            return;
        }

        PeerLinkView? target = peers.Links
            .Where(link => link.IsConnected && stateMachine.Membership.Find(link.MemberId) is { IsLearner: false, IsStarted: true })
            .MinBy(link => (!preferred.Contains(link.MemberId), link.Since));
        if (target is null)
        {
            return;
        }

        try
        {
            // The target may be stopping too, so do not wait for it once it is disconnected.
            await MoveAsync(target.MemberId, forwards: false, waitsWhileDisconnected: false, CancellationToken.None);
        }
        catch (EtcdException)
        {
            // The transfer took too long. The other members will elect a leader after an election timeout.
        }
    }
}
