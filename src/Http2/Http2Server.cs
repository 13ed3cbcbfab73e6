using Microsoft.AspNetCore.Connections;

namespace WebEtcd.Http2;

/// <summary>
/// Serves gRPC on HTTP/2 connections. Calls run without middleware, frames are not passed between threads, and idle streams hold almost
/// no memory.
/// </summary>
internal sealed class Http2Server : IDisposable
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>Copies of <see cref="ConnectionTimeouts.NextCheckMs"/>, so that a tick touches no idle connection.</summary>
    private readonly Dictionary<Http2Connection, long> _nextChecksMs = [];
    private readonly RequestDelegate _application;
    private readonly ILogger _logger;
    private readonly ITimer _timer;

    public Http2Server(RequestDelegate application, TimeProvider time, ILogger logger)
    {
        _application = application;
        _logger = logger;
        _timer = time.CreateTimer(static state => ((Http2Server)state!).CheckTimeouts(), this, TickInterval, TickInterval);
    }

    /// <param name="transport">With TLS, its features include the <see cref="RecordWriter"/> below the TLS stream.</param>
    /// <param name="fallback">Gets the requests that are not gRPC; null to pass all requests to the application.</param>
    public async Task ServeAsync(ConnectionContext transport, Http2Options options, Http2Fallback? fallback = null)
    {
        var connection = new Http2Connection(transport, options, _application, _logger, fallback);
        connection.Timeouts.BecameDue = () => Reschedule(connection);
        lock (_gate)
        {
            _nextChecksMs.Add(connection, 0);
        }

        try
        {
            await connection.RunAsync();
        }
        finally
        {
            lock (_gate)
            {
                _nextChecksMs.Remove(connection);
            }
        }
    }

    public void Dispose() => _timer.Dispose();

    private void CheckTimeouts()
    {
        long nowMs = Environment.TickCount64;
        List<Http2Connection> due = [];
        lock (_gate)
        {
            foreach ((Http2Connection connection, long nextCheckMs) in _nextChecksMs)
            {
                if (nowMs > nextCheckMs)
                {
                    due.Add(connection);
                }
            }
        }

        foreach (Http2Connection connection in due)
        {
            connection.CheckTimeouts(nowMs);
            Reschedule(connection);
        }
    }

    private void Reschedule(Http2Connection connection)
    {
        lock (_gate)
        {
            if (_nextChecksMs.ContainsKey(connection))
            {
                _nextChecksMs[connection] = connection.Timeouts.NextCheckMs;
            }
        }
    }
}

/// <summary>Limits and timeouts of an HTTP/2 connection.</summary>
/// <param name="MaxStreams">Maximum number of open streams per connection.</param>
/// <param name="StreamWindowBytes">Flow-control window of a stream for the client's data.</param>
/// <param name="ConnectionWindowBytes">Flow-control window of the connection for the client's data.</param>
/// <param name="MaxUnsentBytes">Bytes in the send buffer of a connection above which its further requests are not read.</param>
/// <param name="PingDelay">Time without received data after which the client gets a ping.</param>
/// <param name="PingTimeout">Time limit for the answer to a ping.</param>
/// <param name="IdleTimeout">Time after which a connection without calls is closed.</param>
internal sealed record Http2Options(
    int MaxStreams, int StreamWindowBytes, int ConnectionWindowBytes, long MaxUnsentBytes, TimeSpan PingDelay, TimeSpan PingTimeout, TimeSpan IdleTimeout);
