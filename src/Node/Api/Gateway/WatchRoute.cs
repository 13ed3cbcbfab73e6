using System.Threading.Channels;
using Google.Protobuf.Reflection;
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
            await SendResponsesAsync(session.Responses, exchange, exchangeEnd.Token);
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

    private static async Task SendResponsesAsync(ChannelReader<WatchResponse> responses, StreamExchange exchange, CancellationToken cancellation)
    {
        ClientBuffers buffers = HttpBuffers.MemoryOf(exchange.Http).Responses;
        while (await responses.WaitToReadAsync(cancellation))
        {
            if (await SendSmallAsync(responses, exchange, buffers, cancellation) is { } large)
            {
                await SendLargeAsync(large, exchange, cancellation);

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
            if (response.PayloadBytes > HttpBuffers.MaxUncountedBytes)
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

    /// <summary>Each stream needs its own copy as text, since clients expect a message in one chunk. So it waits for that memory.</summary>
    private static async Task SendLargeAsync(WatchResponse response, StreamExchange exchange, CancellationToken cancellation)
    {
        using IDisposable? held = await HttpBuffers.ReserveAsync(exchange.Http, response.PayloadBytes, cancellation);
        using var output = JsonOutput.Rent();
        exchange.Write(output, response);
        await exchange.Output.SendAsync(output.WrittenMemory, cancellation);
    }
}
