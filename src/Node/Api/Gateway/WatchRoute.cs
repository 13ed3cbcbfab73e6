using System.Buffers.Text;
using System.Threading.Channels;
using Google.Protobuf.Reflection;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Gateway;

/// <summary><c>/v3/watch</c>: one loop reads requests, another sends responses. The watch stays open after the client's last request.</summary>
internal sealed class WatchRoute(RouteDescription description, IWatchService watches, GatewayApiOptions options, ILogger logger, CancellationToken stopping)
    : StreamRoute(description, options, logger, stopping)
{
    public override MessageDescriptor Request => WatchRequest.Descriptor;

    public override MessageDescriptor Response => WatchResponse.Descriptor;

    public override bool HasRequestStream => true;

    protected override async Task ExchangeAsync(StreamExchange exchange)
    {
        using var exchangeEnd = CancellationTokenSource.CreateLinkedTokenSource(exchange.Context.Cancellation);
        await using IWatchSession session = watches.Open(exchange.Context);
        await using CancellationTokenRegistration onEvicted = session.Evicted.Register(exchange.Http.Abort);
        Task requests = ReadRequestsAsync(exchange, session, exchangeEnd);
        try
        {
            await SendResponsesAsync(session, exchange, exchangeEnd.Token);
        }
        catch (OperationCanceledException) when (!exchange.Context.Cancellation.IsCancellationRequested)
        {
            // The other loop has failed. Awaiting it throws its exception.
            await requests;
        }
        finally
        {
            await exchangeEnd.CancelAsync();
            await requests.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task ReadRequestsAsync(StreamExchange exchange, IWatchSession session, CancellationTokenSource exchangeEnd)
    {
        bool isFirst = true;
        try
        {
            while (await exchange.NextAsync<WatchRequest>(exchangeEnd.Token) is { } request)
            {
                isFirst = false;
                await session.SendAsync(request, exchangeEnd.Token);
            }
        }
        catch (JsonDecodeException) when (!isFirst)
        {
            // Invalid JSON after the first message counts as the end of the input.
        }
        catch
        {
            // Ends the other loop, which then reports this failure.
            _ = exchangeEnd.CancelAsync();
            throw;
        }
    }

    private static async Task SendResponsesAsync(IWatchSession session, StreamExchange exchange, CancellationToken cancellation)
    {
        ChannelReader<WatchResponse> responses = session.Responses;
        ClientBuffers buffers = HttpBuffers.MemoryOf(exchange.Http).Responses;
        while (await responses.WaitToReadAsync(cancellation))
        {
            if (await SendSmallAsync(responses, exchange, buffers, cancellation) is { } large)
            {
                await SendPiecesAsync(session, large, exchange, buffers, cancellation);

                // The variable lives on while the stream is idle.
                large = null;
            }
        }
    }

    /// <summary>Sends waiting responses together. Returns the large response that has ended the batch, if there is one.</summary>
    private static async ValueTask<WatchResponse?> SendSmallAsync(
        ChannelReader<WatchResponse> responses, StreamExchange exchange, ClientBuffers buffers, CancellationToken cancellation)
    {
        using var output = JsonOutput.Rent();
        int batchBytes = buffers.IsTight ? 1 : HttpBuffers.EventBatchBytes;
        WatchResponse? large = null;
        while (output.Written.Length < batchBytes && responses.TryRead(out WatchResponse? response))
        {
            if (HttpBuffers.NeedsPieces(response, buffers))
            {
                large = response;
                break;
            }

            if (output.Written.Length > 0)
            {
                output.WriteByte((byte)'\n');
            }

            exchange.Write(output, response);
        }

        if (output.Written.Length > 0)
        {
            ValueTask send = exchange.Output.SendAsync(output.WrittenMemory, cancellation);
            await buffers.CountUntilSent(send, output.Written.Length, send.IsCompleted ? null : exchange.Http.Abort);
        }

        return large;
    }

    /// <summary>A client that reads slowly holds only one piece, and each piece counts as its progress.</summary>
    private static async Task SendPiecesAsync(
        IWatchSession session, WatchResponse response, StreamExchange exchange, ClientBuffers buffers, CancellationToken cancellation)
    {
        // The length must be known before the first byte is sent. Only a modest response may make its events keep their text.
        IEnumerable<TextPart> parts = PartsOf(response, usesCache: HttpBuffers.SizeOf(response) <= buffers.Share.LimitBytes / 16);
        long messageBytes = 0;
        foreach (TextPart part in parts)
        {
            messageBytes += part.Encoding == PartEncoding.Base64 ? Base64.GetMaxEncodedToUtf8Length(part.Bytes.Length) : part.Bytes.Length;
            session.MarkProgress();
        }

        exchange.Count?.CountSent(response);
        using TextPieces pieces = new(parts);
        for (long remaining = messageBytes; remaining > 0;)
        {
            using var piece = JsonOutput.Rent();
            int bytes = pieces.WriteNext(piece, HttpBuffers.PieceBytesOf(buffers));
            remaining -= bytes;
            ValueTask send = exchange.Output.SendPartAsync(piece.WrittenMemory, messageBytes, cancellation);
            await buffers.CountUntilSent(send, bytes, send.IsCompleted ? null : exchange.Http.Abort);
            session.MarkProgress();
        }
    }

    private static IEnumerable<TextPart> PartsOf(WatchResponse response, bool usesCache)
    {
        // The events have the highest field number, so they come last.
        using var text = JsonOutput.Rent();
        text.WriteRaw("{\"result\":"u8);
        text.BeginMessage(WatchResponseParts.WithoutEvents(response));
        text.WriteRaw("\"events\":["u8);
        yield return new TextPart(text.WrittenMemory);
        for (int i = 0; i < response.Events.Count; i++)
        {
            EventOutline outline = new(response.Events[i], showsText: false);
            text.Clear();
            if (usesCache)
            {
                text.WriteMessage(outline.Event);
            }
            else
            {
                text.WriteWithoutCache(outline.Event);
            }

            text.WriteRaw(i < response.Events.Count - 1 ? ","u8 : "]}}"u8);
            foreach (TextPart part in outline.Fill(text.WrittenMemory))
            {
                yield return part;
            }
        }
    }
}
