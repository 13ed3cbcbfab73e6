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
                // Pieces cost a second pass over the events, so a response that needs little of the share is written whole.
                bool isWhole = large.Events.Count == 1 || HttpBuffers.SizeOf(large) <= buffers.Share.LimitBytes / 16;
                await (isWhole ? SendWholeAsync(large, exchange, cancellation) : SendPiecesAsync(session, large, exchange, cancellation));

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
            if (HttpBuffers.NeedsReserve(HttpBuffers.SizeOf(response), buffers))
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

    /// <summary>Each stream needs its own copy as text, so it waits for that memory.</summary>
    private static async Task SendWholeAsync(WatchResponse response, StreamExchange exchange, CancellationToken cancellation)
    {
        using HeldBytes? held = await HttpBuffers.ReserveAsync(exchange.Http, HttpBuffers.SizeOf(response), cancellation);
        using var output = JsonOutput.Rent();
        exchange.Write(output, response);
        await exchange.Output.SendAsync(output.WrittenMemory, cancellation);
    }

    /// <summary>Writes the text twice, because its length must be known before its first byte is sent.</summary>
    private static async Task SendPiecesAsync(IWatchSession session, WatchResponse response, StreamExchange exchange, CancellationToken cancellation)
    {
        using HeldBytes? held = await HttpBuffers.ReserveAsync(exchange.Http, HttpBuffers.PieceSizeOf(response), cancellation);
        using var output = JsonOutput.Rent();
        void MarkProgress()
        {
            held?.MarkProgress();
            session.MarkProgress();
        }

        long messageBytes = 0;
        for (int next = 0; next < response.Events.Count; messageBytes += output.Written.Length)
        {
            next = WritePiece(output, response, next);
            MarkProgress();
        }

        exchange.Count?.CountSent(response);
        for (int next = 0; next < response.Events.Count;)
        {
            next = WritePiece(output, response, next);
            await exchange.Output.SendPartAsync(output.WrittenMemory, messageBytes, cancellation);
            MarkProgress();
        }
    }

    /// <summary>Replaces the output with the piece that begins at an event. Returns the first event of the next piece.</summary>
    private static int WritePiece(JsonOutput output, WatchResponse response, int next)
    {
        output.Clear();
        if (next == 0)
        {
            // The events have the highest field number, so they come last.
            output.WriteRaw("{\"result\":"u8);
            output.BeginMessage(WatchResponseParts.WithoutEvents(response));
            output.WriteRaw("\"events\":["u8);
        }

        do
        {
            output.WriteWithoutCache(response.Events[next++]);
            output.WriteRaw(next < response.Events.Count ? ","u8 : "]}}"u8);
        }
        while (next < response.Events.Count && output.Written.Length < HttpBuffers.EventBatchBytes);

        return next;
    }
}
