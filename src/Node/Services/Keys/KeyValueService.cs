using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.StateMachine.Txn;

namespace WebEtcd.Node.Services.Keys;

/// <summary>Keys and transactions: validates requests, makes reads linearizable, and proposes writes.</summary>
internal sealed class KeyValueService(
    StateReader reader,
    Proposer proposer,
    KeyReadBarrier reads,
    ResponseHeaders headers,
    QuotaCheck quota,
    CompactionWorker compaction,
    TrafficMeter traffic,
    LearnerGuard learnerGuard,
    Authorizer authorizer,
    LargeReadLimiter largeReads,
    LimitOptions limits,
    SlowRequestRecorder? slowRequests,
    MemoryGate? gate) : IKeyValueService, IRangeSource
{
    private const int MaxSortedStreamBytes = 1024 * 1024;

    private PreviousValuesCheck PreviousValues => field ??= new PreviousValuesCheck(reader, OpenPermittedAsync, quota.Memory);

    public async ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context)
    {
        ThrowIfError(RequestValidator.Check(request));
        long start = Stopwatch.GetTimestamp();
        reads.RequireServing(context);
        if (request.Serializable)
        {
            await reads.WaitForStateAsync(context);
        }
        else
        {
            await learnerGuard.RequireVoterAsync(context);
            await reads.WaitAsync(context);
        }

        RangeResponse response = await ReadWholeAsync(
            request, static (service, request, permit, context) => service.ReadAsync(request, permit, context), context);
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

    public async ValueTask<RangeResponse> ReadSingleChunkAsync(RangeRequest request, CallContext context)
    {
        ThrowIfError(RequestValidator.CheckStream(request));
        RangeResponse response = await RangeAsync(request, context);
        return response.Kvs.Count <= 1 || response.CalculateSize() <= MaxSortedStreamBytes ? response : throw new EtcdException(
            StatusCode.Unimplemented,
            $"RangeStream does not support custom sort orders for more than {MaxSortedStreamBytes >> 20} MiB: omit the sort target, or use Range");
    }

    public async ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context)
    {
        await learnerGuard.RequireProposerAsync(context);
        ThrowIfError(RequestValidator.Check(request));
        long start = Stopwatch.GetTimestamp();
        var entry = new InternalRaftRequest { Put = request };
        quota.Check(entry);
        PutResponse response = await proposer.ProposeAsync<PutResponse>(entry, context);
        headers.Fill(response.Header);
        traffic.Writes.Record(start + entry.LimitDelayTicks, traffic.Puts.Record(start));
        return response;
    }

    public async ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context)
    {
        await learnerGuard.RequireProposerAsync(context);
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
        // A step of a run changes the table of runs, even if it has no operation.
        bool isRead = context.RunStep is null && TxnKind.IsReadOnly(request);
        await (isRead ? learnerGuard.RequireVoterAsync(context) : learnerGuard.RequireProposerAsync(context));
        reads.RequireServing(context);
        ThrowIfError(RequestValidator.Check(request, context.RunStep is null ? limits.MaxTxnOps : int.MaxValue));
        long start = Stopwatch.GetTimestamp();
        TxnResponse response;
        if (isRead)
        {
            if (!TxnKind.IsSerializable(request))
            {
                await reads.WaitAsync(context);
            }

            response = await ReadWholeAsync(
                request, static (service, request, permit, context) => service.ReadAsync(request, permit, context), context);
        }
        else
        {
            var entry = new InternalRaftRequest { Txn = request, RunStep = context.RunStep };
            quota.Check(entry);
            await PreviousValues.CheckAsync(request, context);
            response = await proposer.ProposeAsync<TxnResponse>(entry, context);
            traffic.Writes.Record(start + entry.LimitDelayTicks);
        }

        headers.Fill(response.Header);
        long end = isRead ? RecordRead(traffic.ReadTxns, start, context) : traffic.WriteTxns.Record(start);
        if (isRead)
        {
            slowRequests?.OnReadEnded("read-only txn", !TxnKind.IsSerializable(request), start, end);
        }

        return response;
    }

    public async ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context)
    {
        await learnerGuard.RequireProposerAsync(context);
        await authorizer.RequireRootAsync(context);
        CompactionResponse response = await proposer.ProposeAsync<CompactionResponse>(new InternalRaftRequest { Compaction = request }, context);
        if (request.Physical)
        {
            await compaction.WaitUntilFinishedAsync(context.Cancellation);
        }

        headers.Fill(response.Header);
        return response;
    }

    /// <summary>Returns the timestamp of the end. Reads of pages are left out, because an open page must not appear as load in its own charts.</summary>
    private static long RecordRead(LatencyRecorder recorder, long start, CallContext context) =>
        context.IsFromPage ? Stopwatch.GetTimestamp() : recorder.Record(start);

    /// <summary>Runs a read whose records are all in memory at once. If it finds the memory of running reads used up, it waits and begins again.</summary>
    private async ValueTask<TResponse> ReadWholeAsync<TRequest, TResponse>(
        TRequest request, Func<KeyValueService, TRequest, ReadPermit?, CallContext, ValueTask<TResponse>> read, CallContext context)
        where TResponse : IMessage
    {
        TResponse response;
        ValueTask passing;
        using (ReadPermit? permit = reader.CreatePermit())
        {
            try
            {
                response = await read(this, request, permit, context);
            }
            catch (EtcdException) when (permit is { MustWait: true })
            {
                await permit.WaitAsync(context.Cancellation);
                response = await read(this, request, permit, context);
            }

            // The permit lasts while the gate measures the heap, where threads queue up. It ends before a page waits at the gate.
#pragma warning disable CA2012 // It is awaited once, below.
            passing = PassGateAsync(response, context);
#pragma warning restore CA2012
        }

        await passing;
        return response;
    }

    private ValueTask PassGateAsync(IMessage response, CallContext context) =>
        gate is { IsGuarded: true } ? gate.PassAsync(response.CalculateSize(), context) : ValueTask.CompletedTask;

    private async ValueTask<RangeReply> OpenAsync(RangeRequest request, CallContext context)
    {
        long start = Stopwatch.GetTimestamp();
        reads.RequireServing(context);
        if (request.Serializable)
        {
            await reads.WaitForStateAsync(context);
        }
        else
        {
            await learnerGuard.RequireVoterAsync(context);
            await reads.WaitAsync(context);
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
    private ValueTask<RangeResponse> ReadAsync(RangeRequest request, ReadPermit? permit, CallContext context) => !authorizer.IsOn
        ? new ValueTask<RangeResponse>(reader.Range(request, permit))
        : authorizer.ReadAsync(
            context,
            (reader, request, permit),
            static (arguments, state, identity) => state.CheckRead(identity, arguments.request.Key, arguments.request.RangeEnd),
            static (arguments, _) => arguments.reader.Range(arguments.request, arguments.permit));

    private ValueTask<TxnResponse> ReadAsync(TxnRequest request, ReadPermit? permit, CallContext context) => !authorizer.IsOn
        ? new ValueTask<TxnResponse>(reader.ReadOnlyTxn(request, permit))
        : authorizer.ReadAsync(
            context,
            (reader, request, permit),
            static (arguments, _, identity) => arguments.reader.CheckPermissions(arguments.request, identity),
            static (arguments, _) => arguments.reader.ReadOnlyTxn(arguments.request, arguments.permit));

    private static void ThrowIfError(EtcdError? error)
    {
        if (error is not null)
        {
            throw new EtcdException(error);
        }
    }
}
