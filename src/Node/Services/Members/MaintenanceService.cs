using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Services.Members;

/// <summary>Status, alarms, defragmentation, hashes, backups and leadership transfer of this member.</summary>
internal sealed class MaintenanceService(
    EtcdStateMachine stateMachine,
    StateReader reader,
    Proposer proposer,
    ReadIndexCoordinator reads,
    KeyReadBarrier keys,
    StateBarrier barrier,
    ResponseHeaders headers,
    ConsensusState state,
    CompactionWorker compaction,
    FailStop failStop,
    NodeStorage storage,
    StoreSize size,
    LeadershipTransfer transfer,
    LearnerGuard learnerGuard,
    BackupStream backup,
    DowngradeJob downgrade,
    IEventSink events,
    Authorizer authorizer) : IMaintenanceService
{
    /// <summary>Every user may read the status, because clients take the supported features from it.</summary>
    public async ValueTask<StatusResponse> StatusAsync(StatusRequest request, CallContext context)
    {
        await authorizer.RequireLocalUserAsync(context);
        var response = new StatusResponse
        {
            Header = headers.At(stateMachine.Kv.CurrentRevision),
            Version = ApiVersion.EtcdServer,
            DbSize = size.Bytes,
            DbSizeInUse = size.InUseBytes,
            DbSizeQuota = stateMachine.QuotaBytes,
            Leader = state.LeaderId,
            RaftIndex = state.CommitIndex,
            RaftAppliedIndex = state.AppliedIndex,
            RaftTerm = state.Term,
            IsLearner = learnerGuard.IsLearner,
            DowngradeInfo = downgrade.Describe(),
        };
        if (state.Leader.IsLost)
        {
            response.Errors.Add(EtcdErrors.NoLeader.Message);
        }

        foreach (AlarmMember alarm in stateMachine.Alarms.Get(AlarmType.None))
        {
            string member = alarm.MemberID == 0 ? "" : $"memberID:{alarm.MemberID} ";
            response.Errors.Add($"{member}alarm:{alarm.Alarm.ToString().ToUpperInvariant()} ");
        }

        return response;
    }

    public async ValueTask<AlarmResponse> AlarmAsync(AlarmRequest request, CallContext context)
    {
        await learnerGuard.RequireProposerAsync(context);
        if (request.Action == AlarmRequest.Types.AlarmAction.Get)
        {
            await authorizer.RequireUserAsync(context);
        }
        else
        {
            await authorizer.RequireRootAsync(context);
        }

        AlarmResponse response = await proposer.ProposeAsync<AlarmResponse>(new InternalRaftRequest { Alarm = request }, context);
        response.Header = headers.Fill(response.Header);
        return response;
    }

    /// <summary>Deletes all compacted values and deletions from the disk. Reads and writes continue meanwhile.</summary>
    public async ValueTask<DefragmentResponse> DefragmentAsync(DefragmentRequest request, CallContext context)
    {
        await learnerGuard.RequireVoterAsync(context);
        await authorizer.RequireRootAsync(context);
        long bytesBefore = size.Bytes;
        await compaction.PurgeAsync(context.Cancellation);

        // The next checkpoints, which are due then, free the disk space.
        for (Task next = storage.NextFreeing; storage.HasFreeableSpace; next = storage.NextFreeing)
        {
            await failStop.WaitAsync(next, context.Cancellation);
        }

        long freedBytes = Math.Max(0, bytesBefore - size.Bytes);
        events.Add(
            ClusterEventKind.Defragmented,
            $"Defragmentation freed {Units.Bytes(freedBytes)}; the store now has {Units.Bytes(size.Bytes)}, with {Units.Bytes(size.InUseBytes)} in use");
        return new DefragmentResponse();
    }

    public async ValueTask<HashResponse> HashAsync(HashRequest request, CallContext context)
    {
        HashKVResponse hash = await HashKvAsync(new HashKVRequest(), context);
        return new HashResponse { Header = hash.Header, Hash = hash.Hash };
    }

    public async ValueTask<HashKVResponse> HashKvAsync(HashKVRequest request, CallContext context)
    {
        await learnerGuard.RequireVoterAsync(context);
        await authorizer.RequireRootAsync(context);
        if (request.Revision == 0)
        {
            // The hash of the latest revision must include all acknowledged writes. A given revision has the same hash on every member, so it needs no
            // linearizable read.
            await reads.WaitAsync(context.Cancellation);
        }

        // A page compares the hash of one member's latest revision with that of the same revision on another member.
        HashKVResponse response = await (context.IsFromPage
            ? reader.HashSinceCompactionAsync(request.Revision, context.Cancellation)
            : reader.HashKvAsync(request.Revision, context.Cancellation));
        response.Header = headers.Fill(response.Header);
        return response;
    }

    public async ValueTask<MoveLeaderResponse> MoveLeaderAsync(MoveLeaderRequest request, CallContext context)
    {
        await learnerGuard.RequireVoterAsync(context);
        await authorizer.RequireRootAsync(context);
        if (context.IsFromPage)
        {
            // A follower forwards the transfer of a page, and the leader does not check the caller.
            await barrier.CatchUpAsync(context);
            await authorizer.RequireRootAsync(context);
        }

        await transfer.MoveAsync(request.TargetID, context.IsFromPage, context.Cancellation);
        return new MoveLeaderResponse();
    }

    public async ValueTask<DowngradeResponse> DowngradeAsync(DowngradeRequest request, CallContext context)
    {
        await learnerGuard.RequireProposerAsync(context);
        await authorizer.RequireRootAsync(context);
        return await downgrade.ExecuteAsync(request, context);
    }

    /// <summary>
    /// Streams a state with all writes that were acknowledged before the call. A member that has no leader, as after a divergence, gives
    /// the state that it has applied, because a backup is needed most then. Works on a learner too.
    /// </summary>
    public async IAsyncEnumerable<SnapshotResponse> SnapshotAsync(SnapshotRequest request, CallContext context)
    {
        await keys.WaitForStateAsync(context);
        await reads.WaitWhileLeaderExistsAsync(context.Cancellation);
        await authorizer.RequireRootAsync(context);
        await foreach (SnapshotResponse response in backup.ReadAsync(context.Cancellation))
        {
            yield return response;
        }
    }
}
