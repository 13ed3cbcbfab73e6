using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Following;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>This cluster, which copies the source: its state, and how the leader changes it.</summary>
/// <param name="hash">Computes a hash of this member's history. Takes seconds with many keys, so it must not block the caller.</param>
internal sealed class CopyCluster(
    EtcdStateMachine machine,
    Proposer proposer,
    ReadIndexCoordinator reads,
    ConsensusState state,
    ResponseHeaders ids,
    Func<SourceHash, CancellationToken, Task<uint?>> hash,
    TimeProvider time)
{
    public const long RevisionOfNewStore = 1;

    private readonly long _startedAt = time.GetTimestamp();
    private Task _lastChange = Task.CompletedTask;

    public ulong ClusterId => ids.ClusterId;

    public ulong MemberId => ids.MemberId;

    public TimeProvider Time => time;

    /// <summary>The time since this member has started. All intervals use it, because the wall clock can be set.</summary>
    public TimeSpan Uptime => time.GetElapsedTime(_startedAt);

    /// <summary>Intended size of an entry with copied records.</summary>
    public int EntryBytes { get; init; } = ChangeBatches.EntryBytes;

    /// <summary>Revisions in each part of a <see cref="CatchUpWatch"/>, which is used if more than that are missing.</summary>
    public int CatchUpPartRevisions { get; init; } = 5_000;

    /// <summary>Whether a voter lacks the memory for further keys. Copied entries are applied despite a NOSPACE alarm.</summary>
    public required Func<bool> IsMemoryFull { get; init; }

    /// <summary>Whether all voters have the memory for a key and value of this size.</summary>
    public required Func<long, bool> CanWrite { get; init; }

    public EtcdStateMachine Machine => machine;

    public long Revision => machine.Kv.CurrentRevision;

    /// <summary>-1 before the first compaction.</summary>
    public long CompactedRevision => machine.Kv.CompactedRevision;

    /// <summary>Null if this cluster has never followed another one.</summary>
    public FollowTables? Follow => machine.Follow.State;

    public Phase? CurrentPhase => Follow?.Phase;

    public ulong Term => state.Term;

    public bool IsLeader => state.Role == RaftRole.Leader;

    /// <summary>Waits until this member has applied everything that was committed before the call.</summary>
    public ValueTask CatchUpAsync(CancellationToken cancellation) => reads.WaitAsync(cancellation);

    public Task<uint?> HashAsync(SourceHash query, CancellationToken cancellation) => hash(query, cancellation);

    /// <summary>Proposes an entry that only the leader may append.</summary>
    /// <exception cref="Shared.Errors.EtcdException">The entry was refused, or this member does not lead any more. After a timeout, the outcome is unknown.</exception>
    public async Task ProposeAsync(FollowRequest request, CancellationToken cancellation) =>
        await proposer.ProposeAsLeaderAsync<FollowResponse>(new InternalRaftRequest { Follow = request }, cancellation);

    /// <summary>Changes what the copy knows about its source, on the leader. Returns false if nothing changes, or this cluster is no copy.</summary>
    public Task<bool> ChangeAsync(Action<FollowTables> change, CancellationToken cancellation)
    {
        FollowRequest? Describe(FollowTables? current)
        {
            FollowRequest? request = current is { Phase: not Phase.Independent } ? ChangeOf(current, revision: 0, change) : null;
            return request is null || request.Phase.New.Equals(current) ? null : request;
        }

        return ChangeInTurnAsync(Describe, request => ProposeAsync(request, cancellation));
    }

    /// <summary>Changes the newest tables, on the leader. Fails if phase, takeover or revision have changed since <paramref name="seen"/> was read.</summary>
    /// <param name="revision">0 for any.</param>
    public Task ChangePhaseAsync(FollowTables seen, long revision, Action<FollowTables> change, CancellationToken cancellation) =>
        ChangeInTurnAsync(current => ChangeOf(NewerOf(seen, current), revision, change), request => ProposeAsync(request, cancellation));

    /// <summary>Like <see cref="ChangePhaseAsync"/>, on any member.</summary>
    public async Task ChangePhaseAnywhereAsync(FollowTables seen, long revision, Action<FollowTables> change, CancellationToken cancellation)
    {
        await CatchUpAsync(cancellation);
        await ChangeInTurnAsync(
            current => ChangeOf(NewerOf(seen, current), revision, change), request => ProposeAnywhereAsync(request, cancellation));
    }

    /// <summary>Repeats a compaction of the source, on any member. Does nothing unless this cluster is a copy that lacks it.</summary>
    public async Task CompactAsync(long revision, CancellationToken cancellation)
    {
        if (machine.Follow.WriteError is not null && revision > Math.Max(0, CompactedRevision))
        {
            await ProposeAnywhereAsync(new FollowRequest { CompactRevision = revision }, cancellation);
            await CatchUpAsync(cancellation);
        }
    }

    public async Task RaiseAlarmAsync(AlarmType type, CancellationToken cancellation)
    {
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = MemberId, Alarm = type };
        await proposer.ProposeAsLeaderAsync<AlarmResponse>(new InternalRaftRequest { Alarm = alarm }, cancellation);
    }

    /// <summary>In another phase or takeover, returns the old tables, so that the state machine refuses their change.</summary>
    private static FollowTables NewerOf(FollowTables seen, FollowTables? current) =>
        current?.Phase == seen.Phase && current.TakeOverId == seen.TakeOverId ? current : seen;

    private static FollowRequest ChangeOf(FollowTables current, long revision, Action<FollowTables> change)
    {
        FollowTables changed = current.Clone();
        change(changed);
        return new FollowRequest { Phase = new PhaseChange { ExpectedPhase = current.Phase, ExpectedTakeOverId = current.TakeOverId, ExpectedRevision = revision, New = changed } };
    }

    private async Task ProposeAnywhereAsync(FollowRequest request, CancellationToken cancellation) =>
        await proposer.ProposeAsNodeAsync<FollowResponse>(new InternalRaftRequest { Follow = request }, cancellation);

    /// <summary>An entry replaces all tables. So each change of this member reads them only after the previous one was applied or has failed.</summary>
    /// <param name="describe">Returns null if there is nothing to change.</param>
    private async Task<bool> ChangeInTurnAsync(Func<FollowTables?, FollowRequest?> describe, Func<FollowRequest, Task> propose)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await Interlocked.Exchange(ref _lastChange, turn.Task);
            if (describe(Follow) is not { } request)
            {
                return false;
            }

            await propose(request);
            return true;
        }
        finally
        {
            turn.SetResult();
        }
    }
}
