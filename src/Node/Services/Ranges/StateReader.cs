using System.Diagnostics;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services.Ranges;

/// <summary>
/// Reads the state machine for requests of clients. An exception other than <see cref="EtcdException"/> means a damaged store or a broken invariant, which
/// affects more than one client: the node stops.
/// </summary>
/// <param name="memory">Limits reads whose records are all in memory at once; null for no limit.</param>
internal sealed class StateReader(EtcdStateMachine stateMachine, FailStop failStop, MemoryBudget? memory, TimeProvider time)
{
    public RunningReads? RunningReads { get; } = memory is null ? null : new RunningReads(memory, time);

    public Histogram HashDurations { get; } = Histogram.OfSeconds(0.01, 15);

    /// <summary>Whether hashes are computed on the caller's thread. For simulations.</summary>
    public bool HashesInline { get; init; }

    /// <summary>Revision of the last applied write.</summary>
    public long Revision => stateMachine.Kv.CurrentRevision;

    /// <summary>The most bytes of records that a response which is built whole may have now.</summary>
    public long MaxResponseBytes => memory?.Largest(Ceilings.Response) ?? long.MaxValue;

    /// <summary>False if all records together fit into a response. A small record takes up to four times its stored size there.</summary>
    public bool MayExceedResponse => stateMachine.Kv.SizeInUseBytes > MaxResponseBytes / 4;

    /// <summary>Null without a budget.</summary>
    public ReadPermit? CreatePermit() => RunningReads is null ? null : new ReadPermit(RunningReads);

    /// <summary>For reads that are small, or whose caller limits how many run at once.</summary>
    public RangeResponse Range(RangeRequest request) => Range(request, permit: null);

    public RangeResponse Range(RangeRequest request, ReadPermit? permit)
    {
        using RangeMeter? ofRange = memory is null || request.RangeEnd.IsEmpty ? null : new RangeMeter(memory, permit);
        IReadMeter? meter = (IReadMeter?)ofRange ?? permit;
        return ReadOrStopNode(static read => read.stateMachine.Range(read.request, read.meter), (stateMachine, request, meter));
    }

    public TxnResponse ReadOnlyTxn(TxnRequest request, ReadPermit? permit)
    {
        using RangeMeter? meter = memory is null ? null : new RangeMeter(memory, permit);
        return ReadOrStopNode(static read => read.stateMachine.ReadOnlyTxn(read.request, read.meter), (stateMachine, request, meter));
    }

    /// <summary>Returns the hash of the history up to a revision. This reads the whole history, which takes a minute with 30 GB.</summary>
    public Task<HashKVResponse> HashKvAsync(long revision, CancellationToken cancellation) => HashAsync(stateMachine.HashKv, revision, cancellation);

    /// <inheritdoc cref="StateMachine.Mvcc.MvccStore.HashSinceCompaction"/>
    public Task<HashKVResponse> HashSinceCompactionAsync(long revision, CancellationToken cancellation) =>
        HashAsync(stateMachine.Kv.HashSinceCompaction, revision, cancellation);

    /// <summary>Returns the hash with which members check that their stores are equal.</summary>
    public Task<HashKVResponse> HashKeptAsync(long revision, CancellationToken cancellation) => HashAsync(stateMachine.HashKept, revision, cancellation);

    public TResult Browse<TQuery, TResult>(TQuery query, Func<KeyBrowser, TQuery, TResult> read) =>
        ReadOrStopNode(static arguments => arguments.read(arguments.Browser, arguments.query), (stateMachine.Browser, query, read));

    /// <summary>The reason why the user may not run the transaction; null if allowed.</summary>
    public EtcdError? CheckPermissions(TxnRequest request, in AuthIdentity identity) => stateMachine.CheckPermissions(request, identity);

    public RangeAnswer OpenRange(RangeRequest request) => ReadOrStopNode(stateMachine.OpenRange, request);

    /// <summary>Runs a read, and stops the node if it fails unexpectedly.</summary>
    public TResult ReadOrStopNode<TArgument, TResult>(Func<TArgument, TResult> read, TArgument argument)
    {
        try
        {
            return read(argument);
        }
        catch (Exception error) when (error is not (EtcdException or OperationCanceledException))
        {
            failStop.Trip(error);
            throw;
        }
    }

    private async Task<HashKVResponse> HashAsync(Func<long, CancellationToken, HashKVResponse> hash, long revision, CancellationToken cancellation)
    {
        return HashesInline ? Compute() : await LongWork.RunAsync(Compute, cancellation);

        HashKVResponse Compute()
        {
            long startTimestamp = Stopwatch.GetTimestamp();
            HashKVResponse response = ReadOrStopNode(upTo => hash(upTo, cancellation), revision);
            HashDurations.Record(Stopwatch.GetElapsedTime(startTimestamp));
            return response;
        }
    }
}
