using System.Buffers;
using Google.Protobuf;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.StateMachine.Txn;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>
/// <c>KV.Range</c>. Writes large responses while it reads them: the length is known before the first key is written, and a slow client keeps only one piece in memory.
/// </summary>
internal sealed class RangeMethod(string service, IKeyValueService keys, IRangeSource source) : GrpcMethod(service, "Range", GrpcMethodKind.Unary)
{
    private readonly Func<RangeRequest, CallContext, ValueTask<RangeResponse>> _readWhole = keys.RangeAsync;

    public override Type RequestType => typeof(RangeRequest);

    public override async ValueTask HandleAsync(GrpcCall call)
    {
        RangeRequest request = EmptyRangeEnds.Resolve(await call.ReadSingleAsync(RangeRequest.Parser));
        if (call.IsCompressed || !RangeAnswer.Fits(request))
        {
            RangeResponse response = await _readWhole(request, call.Context);
            ValueTask send = call.RespondAsync(_readWhole, request, response);
#pragma warning disable IDE0059 // The variable may live on during the wait for memory.
            response = null!;
#pragma warning restore IDE0059
            await send;
            return;
        }

        using RangeReply reply = await source.OpenRangeAsync(request, call.Context);
        if (reply.IsSmall && !call.MustCount(reply.WireBytes))
        {
            // Do not flush: headers, message and trailers are sent together at the end of the call.
            reply.MoveNext();
            RangeWriter writer = BeginMessage(call, reply, reply.WireBytes);
            writer.WritePiece(reply);
            writer.WriteEnd(reply);
            call.EndMessage();
            return;
        }

        await WritePiecesAsync(call, reply);
    }

    private static RangeWriter BeginMessage(GrpcCall call, RangeReply reply, long keyBytes)
    {
        long size = RangeWriter.HeaderBytes(reply) + keyBytes + RangeWriter.EndBytes(reply);
        if (size > int.MaxValue)
        {
            throw new EtcdException(StatusCode.ResourceExhausted, $"trying to send message larger than max ({size} vs. {int.MaxValue})");
        }

        var writer = new RangeWriter(call.BeginMessage((int)size));
        writer.WriteHeader(reply);
        return writer;
    }

    private static async ValueTask WritePiecesAsync(GrpcCall call, RangeReply reply)
    {
        CancellationToken cancellation = call.Context.Cancellation;
        RangeWriter? writer = null;
        bool hasPiece = true;
        while (hasPiece)
        {
            await reply.BeginTurnAsync(cancellation);
            try
            {
                writer ??= BeginMessage(call, reply, reply.Measure());
                hasPiece = reply.MoveNext();
                if (hasPiece)
                {
                    writer.WritePiece(reply);
                }
            }
            finally
            {
                reply.EndTurn();
            }

            await reply.SendAsync(call.FlushAsync);
        }

        writer!.WriteEnd(reply);
        call.EndMessage();
    }
}

/// <summary>
/// Handles a <c>range_end</c> that a client sends without content. In etcd it means the end of all keys, as "\0" does, while a missing <c>range_end</c> means a
/// single key; clients whose libraries write empty fields rely on that. Applies only to reads, because log entries do not store the difference.
/// </summary>
internal static class EmptyRangeEnds
{
    private static readonly ByteString OpenEnd = ByteString.CopyFrom(0);

    public static RangeRequest Resolve(RangeRequest request)
    {
        if (request.HasEmptyRangeEnd)
        {
            request.RangeEnd = OpenEnd;
        }

        return request;
    }

    public static TxnRequest Resolve(TxnRequest request)
    {
        if (!TxnKind.IsReadOnly(request))
        {
            return request;
        }

        foreach (Compare compare in request.Compare)
        {
            if (compare.HasEmptyRangeEnd)
            {
                compare.RangeEnd = OpenEnd;
            }
        }

        foreach (RequestOp operation in request.Success.Concat(request.Failure))
        {
            Resolve(operation.RequestRange);
        }

        return request;
    }
}

/// <summary>
/// <c>KV.RangeStream</c>: each piece of the response is one message. The message with the last key also has the fields <c>header</c>,
/// <c>more</c> and <c>count</c>, because Kubernetes stops reading when its page is full.
/// </summary>
internal sealed class RangeStreamMethod(string service, IRangeSource source) : GrpcMethod(service, "RangeStream", GrpcMethodKind.ServerStream)
{
    private const byte ResponseTag = (1 << 3) | 2;

    public override Type RequestType => typeof(RangeRequest);

    /// <summary>etcd's Go client repeats a <c>Range</c> at another member, but never this call.</summary>
    public override bool EndsAtStop => false;

    public override async ValueTask HandleAsync(GrpcCall call)
    {
        RangeRequest request = EmptyRangeEnds.Resolve(await call.ReadSingleAsync(RangeRequest.Parser));
        CancellationToken cancellation = call.Context.Cancellation;
        if (!RangeAnswer.Fits(request))
        {
            await call.RespondAsync(ReadSingleChunkAsync, request, await ReadSingleChunkAsync(request, call.Context));
            return;
        }

        using RangeReply reply = await source.OpenRangeStreamAsync(request, call.Context);
        if (reply.IsSmall && !call.MustCount(reply.WireBytes))
        {
            // Do not flush: headers, message and trailers are sent together at the end of the call.
            reply.MoveNext();
            WriteMessage(call, reply, isLast: true);
            return;
        }

        bool isLast = false;
        while (!isLast)
        {
            await reply.BeginTurnAsync(cancellation);
            try
            {
                reply.MoveNext();
                isLast = reply.IsLastPiece;
                WriteMessage(call, reply, isLast);
            }
            finally
            {
                reply.EndTurn();
            }

            await reply.SendAsync(call.FlushAsync);
        }
    }

    private async ValueTask<RangeStreamResponse> ReadSingleChunkAsync(RangeRequest request, CallContext context) =>
        new() { RangeResponse = await source.ReadSingleChunkAsync(request, context) };

    private static void WriteMessage(GrpcCall call, RangeReply reply, bool isLast)
    {
        int size = reply.WireBytes + (isLast ? RangeWriter.HeaderBytes(reply) + RangeWriter.EndBytes(reply) : 0);
        int totalSize = KeyValueWire.LengthBytes(size);
        ArrayBufferWriter<byte>? uncompressed = call.IsCompressed ? new(totalSize) : null;
        IBufferWriter<byte> output = uncompressed is null ? call.BeginMessage(totalSize) : uncompressed;
        Span<byte> target = output.GetSpan(totalSize - size);
        target[0] = ResponseTag;
        output.Advance(KeyValueWire.WriteVarint(target, 1, (uint)size));
        var writer = new RangeWriter(output);
        if (isLast)
        {
            writer.WriteHeader(reply);
        }

        writer.WritePiece(reply);
        if (isLast)
        {
            writer.WriteEnd(reply);
        }

        if (uncompressed is null)
        {
            call.EndMessage();
        }
        else
        {
            call.WriteCompressed(uncompressed.WrittenSpan);
        }
    }
}

/// <summary>Writes the parts of a <c>RangeResponse</c> into a response body.</summary>
internal sealed class RangeWriter(IBufferWriter<byte> output)
{
    private const byte HeaderTag = (1 << 3) | 2;
    private const byte MoreTag = 3 << 3;
    private const byte CountTag = 4 << 3;

    private readonly WireKeys _keys = new();

    /// <summary>Length of the field <c>header</c>.</summary>
    public static int HeaderBytes(RangeReply reply) => KeyValueWire.LengthBytes(reply.Header.CalculateSize());

    /// <summary>Length of the fields after the keys.</summary>
    public static int EndBytes(RangeReply reply) => KeyValueWire.NumberBytes(reply.HasMore ? 1 : 0) + KeyValueWire.NumberBytes(reply.Count);

    public void WriteHeader(RangeReply reply)
    {
        int size = reply.Header.CalculateSize();
        int totalSize = KeyValueWire.LengthBytes(size);
        Span<byte> target = output.GetSpan(totalSize);
        target[0] = HeaderTag;
        int position = KeyValueWire.WriteVarint(target, 1, (uint)size);
        reply.Header.WriteTo(target.Slice(position, size));
        output.Advance(totalSize);
    }

    public void WritePiece(RangeReply reply)
    {
        int size = reply.WireBytes;
        _keys.Begin(output.GetMemory(size)[..size]);
        reply.Read(_keys);
        if (_keys.Length != size)
        {
            throw new InvalidOperationException($"The keys of a range response have {_keys.Length} bytes instead of {size}.");
        }

        output.Advance(size);
    }

    public void WriteEnd(RangeReply reply)
    {
        int size = EndBytes(reply);
        if (size > 0)
        {
            Span<byte> target = output.GetSpan(size);
            KeyValueWire.WriteNumber(target, KeyValueWire.WriteNumber(target, 0, MoreTag, reply.HasMore ? 1 : 0), CountTag, reply.Count);
            output.Advance(size);
        }
    }
}

/// <summary>Writes keys as the field <c>kvs</c> of a range response. The caller provides enough memory.</summary>
internal sealed class WireKeys : IKeyValueVisitor
{
    private const byte KeysTag = (2 << 3) | 2;

    private Memory<byte> _memory;

    /// <summary>Number of bytes written since <see cref="Begin"/>.</summary>
    public int Length { get; private set; }

    public void Begin(Memory<byte> memory)
    {
        _memory = memory;
        Length = 0;
    }

    public void Visit(in KeyValueView keyValue)
    {
        Span<byte> target = _memory.Span[Length..];
        target[0] = KeysTag;
        int size = KeyValueWire.MessageBytes(keyValue);
        int position = KeyValueWire.WriteVarint(target, 1, (uint)size);
        Length += position + KeyValueWire.Write(target.Slice(position, size), keyValue);
    }
}
