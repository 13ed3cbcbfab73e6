using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services.Members;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Apply;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Joining;

/// <summary>The running member, as <see cref="MembershipKeeper"/> sees and changes it. Thread-safe.</summary>
internal interface IJoinCluster
{
    NodeIdentity Identity { get; }

    ulong DirectoryId { get; }

    JoinClusterState Read();

    bool IsRemoved(ulong memberId);

    /// <summary>A member that runs without --join lacks the method.</summary>
    Task<PeerAnswer<JoinStanding>> AskMemberAsync(ulong memberId, JoinStanding own, CancellationToken cancellation);

    /// <summary>Waits until a quorum has confirmed the leader, and all committed entries are applied here.</summary>
    /// <exception cref="EtcdException">There is no quorum.</exception>
    Task ConfirmAsync(CancellationToken cancellation);

    /// <summary>Commits a change. It is never forwarded to another leader, which may know more.</summary>
    /// <exception cref="EtcdException">The change was rejected, or its outcome is unknown.</exception>
    Task ChangeAsync(MembershipChange change, CancellationToken cancellation);

    /// <exception cref="EtcdException">The target did not become leader.</exception>
    Task MoveLeaderAsync(ulong targetId, CancellationToken cancellation);

    /// <summary>Also dials a member at URLs that the member table does not have yet.</summary>
    void Redirect(PeerAddress member);

    /// <inheritdoc cref="DiskVerifier.RequestPassSince"/>
    void RequestPassSince(long timestamp);

    /// <inheritdoc cref="DiskVerifier.IsSoundSince"/>
    bool IsSoundSince(long timestamp);
}

/// <summary>The state of a member at one moment.</summary>
/// <param name="LeaderId">0 if no leader is known.</param>
/// <param name="IsCurrent">Whether it has applied an entry of the present leader, so that its member table is recent.</param>
/// <param name="ConnectedIds">The members that it can send to.</param>
/// <param name="Progress">Empty unless it leads.</param>
internal sealed record JoinClusterState(
    IReadOnlyList<MemberRecord> Members,
    ulong Term,
    ulong LeaderId,
    ulong CommitIndex,
    bool IsCurrent,
    IReadOnlyList<ulong> ConnectedIds,
    IReadOnlyList<MemberProgress> Progress)
{
    /// <summary>Whether it is a learner whose volume is nearly full.</summary>
    public bool LacksSpace { get; init; }

    /// <summary>What a pass over its disk has found; null for nothing.</summary>
    public DamageReport? Damage { get; init; }

    /// <inheritdoc cref="DiskVerifier.Failure"/>
    public string? VerificationFailure { get; init; }

    public long StoreBytes { get; init; }
}

internal sealed class JoinCluster(
    NodeIdentity identity,
    NodeStorage storage,
    MemberDirectories directories,
    EtcdStateMachine stateMachine,
    ConsensusState state,
    ReadIndexCoordinator reads,
    ProposalTracker tracker,
    DriverInbox inbox,
    IPeerTransport peers,
    PeerDirectory addresses,
    LeadershipTransfer transfer,
    TimeProvider time) : IJoinCluster
{
    private const long MinFreeDiskBytes = 64 << 20;

    public NodeIdentity Identity => identity;

    public ulong DirectoryId => directories.Own.Id;

    public JoinClusterState Read()
    {
        // Before the members, so that these are at least as recent.
        bool isCurrent = state.LeaderId != 0 && stateMachine.AppliedTerm == state.Term && state.AppliedIndex >= state.Status?.HardState.Commit;
        ulong[] connectedIds = [.. peers.Links.Where(link => link.IsConnected).Select(link => link.MemberId)];
        return new JoinClusterState(
            stateMachine.Membership.Members, state.Term, state.LeaderId, state.CommitIndex, isCurrent, connectedIds, state.Status?.Progress ?? [])
        {
            LacksSpace = stateMachine.Membership.Find(identity.MemberId) is { IsLearner: true }
                && (storage.IsDiskFull || storage.View().DiskFreeBytes is > 0 and < MinFreeDiskBytes),

            // The others have no copy of a diverged member's history, so they must not replace it.
            Damage = !state.IsDiverged && storage.Verifier.Damage is { } damage
                ? new DamageReport { Text = RepairReasons.Shorten(damage.Message), FreeBytes = storage.View().DiskFreeBytes }
                : null,
            VerificationFailure = storage.Verifier.Failure,
            StoreBytes = stateMachine.Kv.SizeInUseBytes,
        };
    }

    public bool IsRemoved(ulong memberId) => stateMachine.Membership.IsRemoved(memberId);

    public Task<PeerAnswer<JoinStanding>> AskMemberAsync(ulong memberId, JoinStanding own, CancellationToken cancellation) =>
        peers.AskAsync(memberId, PeerMethod.Join, own.ToByteArray(), JoinStanding.Parser.ParseFrom, JoinTimes.Call, time, cancellation);

    public async Task ConfirmAsync(CancellationToken cancellation) => await reads.WaitAsync(cancellation);

    public async Task ChangeAsync(MembershipChange change, CancellationToken cancellation)
    {
        if (stateMachine.Membership.Check(change) is { } refusal)
        {
            throw new EtcdException(refusal);
        }

        ConfChangeType type = change.Kind switch
        {
            MembershipChangeKind.Add => ConfChangeType.AddLearnerNode,
            MembershipChangeKind.Promote => ConfChangeType.AddNode,
            MembershipChangeKind.Remove => ConfChangeType.RemoveNode,
            _ => ConfChangeType.UpdateNode,
        };
        Proposal proposal = tracker.RegisterChange(change, type, isForLeaderOnly: true, cancellation);
        inbox.Post(proposal);
        ApplyResult result = await proposal.Completion;
        if (result.Error is { } error)
        {
            throw new EtcdException(error);
        }
    }

    public async Task MoveLeaderAsync(ulong targetId, CancellationToken cancellation) => await transfer.MoveAsync(targetId, forwards: false, cancellation);

    public void Redirect(PeerAddress member) => inbox.Post(_ => addresses.Redirect(member));

    public void RequestPassSince(long timestamp) => storage.Verifier.RequestPassSince(timestamp);

    public bool IsSoundSince(long timestamp) => storage.Verifier.IsSoundSince(timestamp);
}
