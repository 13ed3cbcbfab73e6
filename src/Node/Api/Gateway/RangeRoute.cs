using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>Handles reads. Large responses are read and written in pieces, so that a slow client keeps only one piece in memory.</summary>
internal sealed class RangeRoute(
    RouteDescription description,
    IKeyValueService keys,
    IRangeSource source,
    GatewayApiOptions options,
    ILogger logger) : UnaryRoute<RangeRequest, RangeResponse>(description, keys.RangeAsync, options, logger)
{
    protected override async ValueTask RespondAsync(HttpContext http, RangeRequest request, CallContext context, CountedCall? countedCall)
    {
        if (!RangeAnswer.Fits(request) || HttpMethods.IsHead(http.Request.Method))
        {
            await base.RespondAsync(http, request, context, countedCall);
            return;
        }

        using RangeReply reply = await source.OpenRangeAsync(request, context);
        using var output = JsonOutput.Rent();
        output.WriteRaw("{\"header\":"u8);
        output.WriteMessage(reply.Header);
        output.WriteByte((byte)',');
        if (!reply.IsSmall)
        {
            await WritePiecesAsync(http, output, reply, countedCall, context.Cancellation);
            return;
        }

        bool hasKeys = reply.MoveNext();
        countedCall?.CountSent(RangeWriter.HeaderBytes(reply) + reply.WireBytes + RangeWriter.EndBytes(reply));
        countedCall?.End(StatusCode.Ok);
        if (hasKeys)
        {
            output.WriteRaw("\"kvs\":["u8);
            reply.Read(output);
            output.WriteClosingBracket((byte)']');
            output.WriteByte((byte)',');
        }

        WriteEnd(output, reply);
        await GatewayResponse.WriteAsync(http, output, http.RequestAborted);
    }

    private static async ValueTask WritePiecesAsync(HttpContext http, JsonOutput output, RangeReply reply, CountedCall? countedCall, CancellationToken cancellation)
    {
        output.WriteRaw("\"kvs\":["u8);
        bool hasPiece = true;
        long wireBytes = RangeWriter.HeaderBytes(reply) + RangeWriter.EndBytes(reply);
        while (hasPiece)
        {
            await reply.BeginTurnAsync(cancellation);
            try
            {
                hasPiece = reply.MoveNext();
                if (hasPiece)
                {
                    wireBytes += reply.WireBytes;
                    reply.Read(output);
                }
            }
            finally
            {
                reply.EndTurn();
            }

            if (hasPiece)
            {
                // Keep the last comma in the buffer, because the closing bracket may have to replace it.
                await reply.SendAsync(token => GatewayResponse.WritePartAsync(http, output.WrittenMemory[..^1], token));
                output.Clear();
                output.WriteByte((byte)',');
            }
        }

        output.WriteClosingBracket((byte)']');
        output.WriteByte((byte)',');
        WriteEnd(output, reply);
        countedCall?.CountSent(wireBytes);
        await reply.SendAsync(token => GatewayResponse.WritePartAsync(http, output.WrittenMemory, token));
    }

    private static void WriteEnd(JsonOutput output, RangeReply reply)
    {
        if (reply.HasMore)
        {
            output.WriteRaw("\"more\":true,"u8);
        }

        if (reply.Count != 0)
        {
            output.WriteRaw("\"count\":"u8);
            output.WriteQuotedNumber(reply.Count);
            output.WriteByte((byte)',');
        }

        output.WriteClosingBracket((byte)'}');
    }
}
