using WebEtcd.Node.Audit;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services.Ranges;

/// <summary>The response to a range request, whose keys are read while they are sent. See <see cref="RangeAnswer"/>.</summary>
internal sealed class RangeReply(RangeAnswer answer, ResponseHeader header, StateReader reader, LargeReadLimiter limiter) : IDisposable, IAuditedResponse
{
    private const int MaxBytesWithoutSlot = 32 * 1024;

    private LargeReadSlot? _slot;

    public ResponseHeader Header { get; } = header;

    /// <inheritdoc cref="RangeAnswer.Count"/>
    public long Count => answer.Count;

    /// <inheritdoc cref="RangeAnswer.HasMore"/>
    public bool HasMore => answer.HasMore;

    public bool IsLastPiece => answer.IsLastPiece;

    /// <summary>Before the first piece: whether the response may be written at once, without a slot.</summary>
    public bool IsSmall => IsLastPiece && WireBytes <= MaxBytesWithoutSlot;

    /// <inheritdoc cref="RangeAnswer.WireBytes"/>
    public int WireBytes => checked((int)answer.WireBytes);

    /// <inheritdoc cref="RangeAnswer.Measure"/>
    public long Measure() => reader.ReadOrStopNode(static answer => answer.Measure(), answer);

    /// <inheritdoc cref="RangeAnswer.MoveNext"/>
    public bool MoveNext() => reader.ReadOrStopNode(static answer => answer.MoveNext(), answer);

    /// <inheritdoc cref="RangeAnswer.Read"/>
    public void Read(IKeyValueVisitor visitor) => reader.ReadOrStopNode(
        static arguments =>
        {
            arguments.answer.Read(arguments.visitor);
            return true;
        },
        (answer, visitor));

    /// <summary>
    /// Waits until this response may read its next piece. Call <see cref="EndTurn"/> after reading it. The first call also
    /// waits for a slot.
    /// </summary>
    /// <exception cref="EtcdException">The response lost its slot because its client was idle.</exception>
    public async ValueTask BeginTurnAsync(CancellationToken cancellation)
    {
        _slot ??= await limiter.TakeSlotAsync(cancellation, WireBytes);
        await SendAsync(_ => new ValueTask(limiter.BeginTurnAsync(_slot)));
    }

    public void EndTurn()
    {
        _slot?.Fit(WireBytes);
        limiter.End();
    }

    /// <summary>Sends a piece, however long the client takes to read it.</summary>
    /// <exception cref="EtcdException">The response lost its slot because its client was idle.</exception>
    public async ValueTask SendAsync(Func<CancellationToken, ValueTask> send)
    {
        LargeReadSlot slot = _slot ?? throw new InvalidOperationException("Call BeginTurnAsync before sending a piece.");
        try
        {
            await send(slot.Cancellation);
        }
        catch (OperationCanceledException) when (slot.IsEnded)
        {
            throw new EtcdException(EtcdErrors.TooManyRequests);
        }
    }

    public void Dispose()
    {
        _slot?.Dispose();
        answer.Dispose();
    }
}

/// <summary>Serves ranges in pieces, for APIs that send them while they are read.</summary>
internal interface IRangeSource
{
    /// <summary>
    /// Opens a range that has the same result as <see cref="IKeyValueService.RangeAsync"/>. Only for requests for which
    /// <see cref="StateMachine.Mvcc.RangeAnswer.Fits"/> is true.
    /// </summary>
    /// <exception cref="EtcdException">The error that etcd returns for the request.</exception>
    ValueTask<RangeReply> OpenRangeAsync(RangeRequest request, CallContext context);

    /// <summary>Like <see cref="OpenRangeAsync"/>, with the rules of <c>KV.RangeStream</c>.</summary>
    /// <exception cref="EtcdException">The error that etcd returns for the request.</exception>
    ValueTask<RangeReply> OpenRangeStreamAsync(RangeRequest request, CallContext context);

    /// <summary>Answers a <c>KV.RangeStream</c> that cannot be read in pieces: that of one key, or one with a sort target.</summary>
    /// <exception cref="EtcdException">The request is invalid, or the sorted keys are too large for one chunk.</exception>
    ValueTask<RangeResponse> ReadSingleChunkAsync(RangeRequest request, CallContext context);
}
