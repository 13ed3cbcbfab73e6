using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace WebEtcd.Node.Api;

/// <summary>
/// Keeps a request body that is still open after its response from holding up the stop. With HTTP/1.1, Kestrel reads such a body to its end
/// before it closes the connection, and its timeout for that does not fire during a stop. With HTTP/2, the response ends the stream.
/// </summary>
internal static class UnreadBodies
{
    /// <summary>Lets the response reach its client, because bytes that are not in the socket yet are discarded.</summary>
    private static readonly TimeSpan CloseDelay = TimeSpan.FromSeconds(1);

    private static readonly object DrainKey = new();

    /// <summary>Call it before any middleware that can respond.</summary>
    public static void UseUnreadBodyLimit(this IApplicationBuilder app) => app.Use(static next => http =>
    {
        if (!HttpProtocol.IsHttp2(http.Request.Protocol) && http.Features.Get<IConnectionItemsFeature>() is { } connection)
        {
            OnRequest(http, connection.Items);
        }

        return next(http);
    });

    private static void OnRequest(HttpContext http, IDictionary<object, object?> connection)
    {
        if (connection.TryGetValue(DrainKey, out object? drain))
        {
            // The previous body has ended, and this request gets the whole time of the stop.
            ((Drain)drain!).End();
        }

        if (http.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true })
        {
            http.Response.OnCompleted(static state => OnResponseSent((HttpContext)state), http);
        }
    }

    private static Task OnResponseSent(HttpContext http)
    {
        // This check turns true at the end of any body, even of a body without trailers.
        if (!http.Request.CheckTrailersAvailable())
        {
            IDictionary<object, object?> connection = http.Features.GetRequiredFeature<IConnectionItemsFeature>().Items;
            if (!connection.TryGetValue(DrainKey, out object? drain))
            {
                drain = connection[DrainKey] = new Drain(http.Features);
            }

            ((Drain)drain!).Begin();
        }

        return Task.CompletedTask;
    }

    /// <summary>Closes a connection that is asked to close while Kestrel reads the rest of a body. Kestrel calls it from one thread at a time.</summary>
    private sealed class Drain
    {
        private readonly IConnectionLifetimeFeature _connection;
        private readonly Socket? _socket;
        private readonly CancellationToken _closeRequested;
        private CancellationTokenRegistration _onCloseRequested;
        private ITimer? _timer;
        private bool _isShutDown;

        public Drain(IFeatureCollection features)
        {
            _connection = features.GetRequiredFeature<IConnectionLifetimeFeature>();
            _socket = features.Get<IConnectionSocketFeature>()?.Socket;
            _closeRequested = features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;

            // A connection that closes in order may still send a large response to a slow client.
            features.GetRequiredFeature<IConnectionCompleteFeature>().OnCompleted(
                _ =>
                {
                    End();
                    return Task.CompletedTask;
                },
                this);
        }

        public void Begin() => _onCloseRequested = _closeRequested.Register(CloseLater);

        public void End()
        {
            // Waits for a running callback, so no timer starts afterwards.
            _onCloseRequested.Dispose();
            _timer?.Dispose();
        }

        private void CloseLater() => _timer = TimeProvider.System.CreateTimer(_ => Close(), state: null, CloseDelay, CloseDelay);

        /// <summary>
        /// An abort resets the connection, and curl then fails to end its upload before it has read the response. So an abort follows
        /// only if the orderly shutdown has not ended the connection.
        /// </summary>
        private void Close()
        {
            if (_socket is null || Interlocked.Exchange(ref _isShutDown, true))
            {
                _connection.Abort();
                return;
            }

            try
            {
                _socket.Shutdown(SocketShutdown.Both);
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                // The connection has ended meanwhile.
            }
        }
    }
}
