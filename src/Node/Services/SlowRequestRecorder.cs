using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Spans;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Apply;
using WebEtcd.Storage;

namespace WebEtcd.Node.Services;

/// <summary>
/// Records the slowest requests that this member received, with the steps that took their time. Services report every request, so other requests cost only a
/// comparison. Records are made on another thread, so that no response waits for them. Never records keys or values.
/// </summary>
/// <param name="askLeader">Asks a member for its part of the entry at an index; returns null if the member does not know it.</param>
internal sealed class SlowRequestRecorder(
    WriteTrace trace,
    ReadIndexCoordinator reads,
    ConsensusState state,
    Func<ulong, ulong, Task<SlowRequest?>> askLeader,
    NodeIdentity identity,
    TimeProvider time)
{
    public SlowRequestLog Writes { get; } = new();

    public SlowRequestLog Reads { get; } = new();

    /// <summary>The recorded requests of the last hour, in no order.</summary>
    public IReadOnlyList<SlowRequest> All()
    {
        // In minutes without requests, earlier ones are not dropped.
        DateTimeOffset since = time.GetUtcNow() - TimeSpan.FromMinutes(SlowRequestLog.MinutesKept);
        return [.. Writes.All().Concat(Reads.All()).Where(request => request.At >= since)];
    }

    /// <summary>Call when the caller of a proposal continues with the result. A sampled request gets the same steps in its span.</summary>
    public void OnWriteEnded(Proposal proposal, ApplyResult result)
    {
        long endTimestamp = Stopwatch.GetTimestamp();
        if (WriteSteps.CurrentSpan is { } span)
        {
            WriteSteps.AddTo(span, trace.Describe(proposal, endTimestamp));
        }

        if (Writes.IsSlow(proposal.ArrivedAt, endTimestamp))
        {
            QueueWrite(proposal, result, endTimestamp);
        }
    }

    /// <param name="isLinearizable">Whether the read waited for a confirmation of the leader.</param>
    public void OnReadEnded(string kind, bool isLinearizable, long startTimestamp, long endTimestamp)
    {
        if (Reads.IsSlow(startTimestamp, endTimestamp))
        {
            QueueRead(kind, isLinearizable, startTimestamp, endTimestamp);
        }
    }

    // A method of its own: otherwise every write would allocate the object that holds the variables of the lambda.
    private void QueueWrite(Proposal proposal, ApplyResult result, long endTimestamp)
    {
        DateTimeOffset endedAt = time.GetUtcNow();
        SlowRequest outcome = new() { Kind = KindOf(proposal.Request), Revision = RevisionOf(result.Response), Error = result.Error?.Message ?? "" };
        _ = Task.Run(() => RecordWriteAsync(proposal, outcome, endedAt, endTimestamp));
    }

    private async Task RecordWriteAsync(Proposal proposal, SlowRequest outcome, DateTimeOffset endedAt, long endTimestamp)
    {
        // At the begin of a minute, many requests are queued before the first ones are recorded.
        if (!Writes.IsSlow(proposal.ArrivedAt, endTimestamp))
        {
            return;
        }

        SlowRequest request = trace.Describe(proposal, endTimestamp);
        request = request with { At = endedAt - request.Duration, Kind = outcome.Kind, Revision = outcome.Revision, Error = outcome.Error };
        Writes.Add(request, endTimestamp);
        if (request.Steps.FirstOrDefault(step => step.Kind == RequestStepKind.Leader) is { MemberId: > 0 } way
            && await askLeader(way.MemberId, proposal.AppliedIndex) is { } leaderPart)
        {
            Writes.Replace(request, WriteTrace.Join(request, leaderPart));
        }
    }

    private void QueueRead(string kind, bool isLinearizable, long startTimestamp, long endTimestamp)
    {
        DateTimeOffset endedAt = time.GetUtcNow();
        _ = Task.Run(() => RecordRead(kind, isLinearizable, endedAt, startTimestamp, endTimestamp));
    }

    private void RecordRead(string kind, bool isLinearizable, DateTimeOffset endedAt, long startTimestamp, long endTimestamp)
    {
        if (!Reads.IsSlow(startTimestamp, endTimestamp))
        {
            return;
        }

        ulong self = identity.MemberId;
        RequestSteps steps = new(startTimestamp);
        if (isLinearizable && reads.FindRound(startTimestamp) is { } round && round.AppliedAt <= endTimestamp)
        {
            trace.AddRaftThreadWait(steps, round.RequestedAt, RequestStepKind.ReadQueue, self);
            steps.AddUntil(round.LeaderChangedAt, RequestStepKind.NoLeader);
            trace.AddRaftThreadWait(steps, round.ConfirmedAt, RequestStepKind.ReadIndex, state.LeaderId);
            steps.AddUntil(round.AppliedAt, RequestStepKind.AppliedIndex, self);
        }

        steps.AddUntil(endTimestamp, RequestStepKind.Read, self);
        TimeSpan duration = steps.SinceStart(endTimestamp);
        Reads.Add(new SlowRequest { MemberId = self, At = endedAt - duration, Kind = kind, Duration = duration, Steps = steps.Steps }, endTimestamp);
    }

    private static string KindOf(InternalRaftRequest request) => request switch
    {
        { Put: not null } => "put",
        { Txn: not null } => "txn",
        { DeleteRange: not null } => "delete",
        { LeaseGrant: not null } => "lease grant",
        { LeaseRevoke: not null } => "lease revoke",
        { LeaseCheckpoint: not null } => "lease checkpoint",
        { Compaction: not null } => "compaction",
        { Authenticate: not null } => "login",
        _ => "administration",
    };

    private static long RevisionOf(IMessage? response) => response switch
    {
        PutResponse put => put.Header?.Revision ?? 0,
        DeleteRangeResponse { Deleted: > 0 } delete => delete.Header?.Revision ?? 0,
        TxnResponse txn when txn.Responses.Any(operation => operation.ResponsePut is not null || operation.ResponseDeleteRange is { Deleted: > 0 }) => txn.Header?.Revision ?? 0,
        _ => 0,
    };
}
