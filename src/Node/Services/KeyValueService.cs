using System.Diagnostics;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.StateMachine.Txn;

namespace WebEtcd.Node.Services;

/// <summary>Keys and transactions: validates requests, makes reads linearizable, and proposes writes.</summary>
internal sealed class KeyValueService(
    StateReader reader,
    Proposer proposer,
    ReadIndexCoordinator reads,
    ResponseHeaders headers,
    QuotaCheck quota,
    CompactionWorker compaction,
    TrafficMeter traffic,
    LearnerGuard learnerGuard,
    Authorizer authorizer,
    LargeReadLimiter largeReads,
    int maxTxnOps,
    SlowRequestRecorder? slowRequests = null) : IKeyValueService, IRangeSource
{
    private const int FirstChunkKeys = 10;
    private const int MaxChunkKeys = 1000;
    private const int ChunkBytes = 1024 * 1024;

    private PreviousValuesCheck PreviousValues => field ??= new PreviousValuesCheck(reader, OpenPermittedAsync, quota.Memory);

    public async ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context)
    {
        ThrowIfError(RequestValidator.Check(request));
        long start = Stopwatch.GetTimestamp();
        reads.RequireServing(context);
        if (!request.Serializable)
        {
            learnerGuard.RequireVoter();
            await reads.WaitForKeysAsync(context);
        }

        RangeResponse response = authorizer.IsOn ? await ReadAsync(request, context) : reader.Range(request);
        headers.Fill(response.Header);
        long end = RecordRead(traffic.Ranges, start, context);
        slowRequests?.OnReadEnded("range", !request.Serializable, start, end);
        return response;
    }

    public ValueTask<RangeReply> OpenRangeAsync(RangeRequest request, CallContext context)
    {
        ThrowIfError(RequestValidator.Check(request));
        return OpenAsync(request, context);
    }

    public ValueTask<RangeReply> OpenRangeStreamAsync(RangeRequest request, CallContext context)
    {
        ThrowIfError(RequestValidator.CheckStream(request));
        return OpenAsync(request, context);
    }

    public async ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context)
    {
        learnerGuard.RequireVoter();
        ThrowIfError(RequestValidator.Check(request));
        long start = Stopwatch.GetTimestamp();
        var entry = new InternalRaftRequest { Put = request };
        quota.Check(entry);
        PutResponse response = await proposer.ProposeAsync<PutResponse>(entry, context);
        headers.Fill(response.Header);
        traffic.Writes.Record(start, traffic.Puts.Record(start));
        return response;
    }

    public async ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context)
    {
        learnerGuard.RequireVoter();
        ThrowIfError(RequestValidator.Check(request));
        long start = Stopwatch.GetTimestamp();
        await PreviousValues.CheckAsync(request, context);
        DeleteRangeResponse response = await proposer.ProposeAsync<DeleteRangeResponse>(new InternalRaftRequest { DeleteRange = request }, context);
        headers.Fill(response.Header);
        traffic.Writes.Record(start, traffic.Puts.Record(start));
        return response;
    }

    public async ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context)
    {
        learnerGuard.RequireVoter();
        reads.RequireServing(context);
        ThrowIfError(RequestValidator.Check(request, context.RunStep is null ? maxTxnOps : int.MaxValue));
        long start = Stopwatch.GetTimestamp();
        TxnResponse response;

        // A step of a run changes the table of runs, even if it has no operation.
        bool isRead = context.RunStep is null && TxnKind.IsReadOnly(request);
        if (isRead)
        {
            if (!TxnKind.IsSerializable(request))
            {
                await reads.WaitForKeysAsync(context);
            }

            response = authorizer.IsOn ? await ReadAsync(request, context) : reader.ReadOnlyTxn(request);
        }
        else
        {
            var entry = new InternalRaftRequest { Txn = request, RunStep = context.RunStep };
            quota.Check(entry);
            await PreviousValues.CheckAsync(request, context);
            response = await proposer.ProposeAsync<TxnResponse>(entry, context);
            traffic.Writes.Record(start);
        }

        headers.Fill(response.Header);
        long end = isRead ? RecordRead(traffic.Txns, start, context) : traffic.Txns.Record(start);
        if (isRead)
        {
            slowRequests?.OnReadEnded("read-only txn", !TxnKind.IsSerializable(request), start, end);
        }

        return response;
    }

    public async ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context)
    {
        learnerGuard.RequireVoter();
        await authorizer.RequireRootAsync(context);
        CompactionResponse response = await proposer.ProposeAsync<CompactionResponse>(new InternalRaftRequest { Compaction = request }, context);
        if (request.Physical)
        {
            await compaction.WaitUntilFinishedAsync(context.Cancellation);
        }

        headers.Fill(response.Header);
        return response;
    }

    public async IAsyncEnumerable<RangeStreamResponse> RangeStreamAsync(RangeRequest request, CallContext context)
    {
        ThrowIfError(RequestValidator.CheckStream(request));
        reads.RequireServing(context);
        if (!request.Serializable)
        {
            learnerGuard.RequireVoter();
            await reads.WaitForKeysAsync(context);
        }

        RangeRequest chunkRequest = request.Clone();
        long remaining = request.Limit <= 0 ? long.MaxValue : request.Limit;
        long chunkKeys = FirstChunkKeys;
        (long Revision, long Count)? firstChunk = null;
        while (true)
        {
            chunkRequest.Limit = Math.Min(chunkKeys, remaining);
            RangeResponse response = authorizer.IsOn ? await ReadAsync(chunkRequest, context) : reader.Range(chunkRequest);
            firstChunk ??= (response.Header.Revision, response.Count);
            remaining -= response.Kvs.Count;

            // All later chunks must read the revision of the first chunk.
            chunkRequest.Revision = chunkRequest.Revision > 0 ? chunkRequest.Revision : firstChunk.Value.Revision;
            bool isLast = !response.More || remaining <= 0;
            if (isLast)
            {
                // A client starts its watch after the revision in this header. A revision later than that of the first chunk would make it miss writes.
                response.Header.Revision = firstChunk.Value.Revision;
                headers.Fill(response.Header);
                response.Count = firstChunk.Value.Count;
                yield return new RangeStreamResponse { RangeResponse = response };
                yield break;
            }

            chunkRequest.Key = Google.Protobuf.ByteString.CopyFrom([.. response.Kvs[^1].Key.Span, 0]);
            response.Header = null;
            response.Count = 0;
            response.More = false;
            yield return new RangeStreamResponse { RangeResponse = response };
            chunkKeys = ChunkKeysFor(response);
        }
    }

    /// <summary>Returns the timestamp of the end. Reads of pages are left out, because an open page must not appear as load in its own charts.</summary>
    private static long RecordRead(LatencyRecorder recorder, long start, CallContext context) =>
        context.IsFromPage ? Stopwatch.GetTimestamp() : recorder.Record(start);

    private async ValueTask<RangeReply> OpenAsync(RangeRequest request, CallContext context)
    {
        long start = Stopwatch.GetTimestamp();
        reads.RequireServing(context);
        if (!request.Serializable)
        {
            learnerGuard.RequireVoter();
            await reads.WaitForKeysAsync(context);
        }

        RangeAnswer answer = await OpenPermittedAsync(request, context);
        long end = RecordRead(traffic.Ranges, start, context);
        slowRequests?.OnReadEnded("range", !request.Serializable, start, end);
        return new RangeReply(answer, headers.At(answer.Revision), reader, largeReads);
    }

    private ValueTask<RangeAnswer> OpenPermittedAsync(RangeRequest request, CallContext context) =>
        authorizer.IsOn ? OpenForCallerAsync(request, context) : new ValueTask<RangeAnswer>(reader.OpenRange(request));

    private ValueTask<RangeAnswer> OpenForCallerAsync(RangeRequest request, CallContext context) => authorizer.ReadAsync(
        context,
        (reader, request),
        static (arguments, state, identity) => state.CheckRead(identity, arguments.request.Key, arguments.request.RangeEnd),
        static (arguments, _) => arguments.reader.OpenRange(arguments.request));

    // Static delegates, so that calls without authentication allocate nothing.
    private ValueTask<RangeResponse> ReadAsync(RangeRequest request, CallContext context) => authorizer.ReadAsync(
        context,
        (reader, request),
        static (arguments, state, identity) => state.CheckRead(identity, arguments.request.Key, arguments.request.RangeEnd),
        static (arguments, _) => arguments.reader.Range(arguments.request));

    private ValueTask<TxnResponse> ReadAsync(TxnRequest request, CallContext context) => authorizer.ReadAsync(
        context,
        (reader, request),
        static (arguments, _, identity) => arguments.reader.CheckPermissions(arguments.request, identity),
        static (arguments, _) => arguments.reader.ReadOnlyTxn(arguments.request));

    /// <summary>Returns how many keys fit into the next chunk if they are as large as the keys in the previous chunk.</summary>
    private static long ChunkKeysFor(RangeResponse previousChunk) =>
        Math.Clamp((long)ChunkBytes * previousChunk.Kvs.Count / Math.Max(1, previousChunk.CalculateSize()), 1, MaxChunkKeys);

    private static void ThrowIfError(EtcdError? error)
    {
        if (error is not null)
        {
            throw new EtcdException(error);
        }
    }
}
