using System.IO.Pipelines;
using System.Net.WebSockets;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>
/// Serves the API over WebSockets, with a JSON message in each text frame. Requests for unknown paths are upgraded too, and receive the error in a frame,
/// as in etcd.
/// </summary>
internal sealed class WebSocketGateway(GatewayApiOptions options, ILogger<WebSocketGateway> logger, IHostApplicationLifetime lifetime)
{
    private const int FrameBytes = 4096;
    private static readonly TimeSpan CloseWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CloseWaitAtShutdown = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FrameWait = TimeSpan.FromSeconds(1);
    private static readonly EtcdError NotFound = new(StatusCode.NotFound, "Not Found");

    public async Task InvokeAsync(HttpContext http, GatewayRoute? route)
    {
        if (!http.WebSockets.IsWebSocketRequest)
        {
            await GatewayResponse.WriteErrorAsync(http, new EtcdError(StatusCode.InvalidArgument, "malformed WebSocket handshake"));
            return;
        }

        GatewayCall? call = null;
        try
        {
            call = GatewayCall.Open(http, GatewayCall.Gateway, stopping: lifetime.ApplicationStopping);
        }
        catch (EtcdException e)
        {
            await GatewayResponse.WriteErrorAsync(http, e.Error);
            return;
        }

        using (call)
        {
            string? protocol = http.WebSockets.WebSocketRequestedProtocols.FirstOrDefault();
            using WebSocket socket = await http.WebSockets.AcceptWebSocketAsync(protocol);
            await ServeAsync(http, socket, route, call);
        }
    }

    private async Task ServeAsync(HttpContext http, WebSocket socket, GatewayRoute? route, GatewayCall call)
    {
        // clientGone is canceled when the client has disconnected, callEnd also when the call is canceled. With two tokens, the connection stays open until the client has
        // received the error of a failed call.
        using var clientGone = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        using var callEnd = CancellationTokenSource.CreateLinkedTokenSource(clientGone.Token, call.Context.Cancellation);
        WebSocketOutput output = new(socket, FrameWait);
        Pipe pipe = new();
        Task receiving = ReceiveAsync(socket, pipe.Writer, clientGone);
        try
        {
            CallContext context = new()
            {
                Token = call.Context.Token,
                RequireLeader = call.Context.RequireLeader,
                Peer = call.Context.Peer,
                Origin = call.Context.Origin,
                Api = call.Context.Api,
                Cancellation = callEnd.Token,
            };
            using JsonMessageReader input = new(pipe.Reader, options, context.Peer);
            await (route is null
                ? Task.FromException(new EtcdException(NotFound))
                : route.RunAsync(new StreamExchange(http, input, output, context)));
            await CloseAsync(socket, http.RequestAborted);
        }
        catch (Exception e) when (!clientGone.IsCancellationRequested)
        {
            await SendErrorAsync(http, output, socket, e, call);
        }
        catch (Exception) when (clientGone.IsCancellationRequested)
        {
            await CloseAsync(socket, http.RequestAborted);
        }
        finally
        {
            // Wait until the client has closed its side of the connection. Otherwise the client could lose the last frames.
            TimeSpan timeout = lifetime.ApplicationStopping.IsCancellationRequested ? CloseWaitAtShutdown : CloseWait;
            await receiving.WaitAsync(timeout, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await clientGone.CancelAsync();
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await pipe.Reader.CompleteAsync();
        }
    }

    private async Task SendErrorAsync(HttpContext http, WebSocketOutput output, WebSocket socket, Exception exception, GatewayCall call)
    {
        EtcdError? error = lifetime.ApplicationStopping.IsCancellationRequested ? EtcdErrors.Stopped : GatewayFailure.Of(exception, http, call, logger);
        if (error is not null && await EndOfStreamError.TrySendAsync(output, error, output.HasStarted, http.RequestAborted))
        {
            await CloseAsync(socket, http.RequestAborted);
        }
    }

    // A Close frame of the client ends the call: a WebSocket cannot be half open, so the client could not receive the events of a watch.
    private static async Task ReceiveAsync(WebSocket socket, PipeWriter writer, CancellationTokenSource clientGone)
    {
        try
        {
            while (true)
            {
                ValueWebSocketReceiveResult frame = await socket.ReceiveAsync(writer.GetMemory(FrameBytes), clientGone.Token);
                if (frame.MessageType == WebSocketMessageType.Close)
                {
                    break;
                }

                writer.Advance(frame.Count);
                if (frame.EndOfMessage)
                {
                    writer.GetSpan(1)[0] = (byte)'\n';
                    writer.Advance(1);
                }

                await writer.FlushAsync(clientGone.Token);
            }
        }
        finally
        {
            await writer.CompleteAsync();
            await clientGone.CancelAsync();
        }
    }

    /// <summary>Sends a Close frame. If it answers the client's Close frame, it repeats the client's status code (RFC 6455, section 5.5.1). Never throws.</summary>
    private static async Task CloseAsync(WebSocket socket, CancellationToken aborted)
    {
        if (socket.State is not (WebSocketState.Open or WebSocketState.CloseReceived))
        {
            return;
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        timeout.CancelAfter(CloseWait);
        try
        {
            await socket.CloseOutputAsync(socket.CloseStatus ?? WebSocketCloseStatus.NormalClosure, null, timeout.Token);
        }
        catch (Exception error) when (error is WebSocketException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The client has closed the connection without waiting for the answer.
        }
    }
}
