using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WebEtcd.Http2;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.ClientPort;

/// <summary>Limits and timeouts of the client port.</summary>
public sealed class ClientPortOptions
{
    /// <summary>Time in which a new connection must send its first bytes, which show whether it is HTTP/1.1 or HTTP/2. Default 10 s.</summary>
    public TimeSpan FirstBytesTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Maximum number of connections that have sent nothing yet; a further connection closes the oldest. Default 1024.</summary>
    public int MaxPendingConnections { get; set; } = 1024;

    /// <summary>Length of the queue of connections that the operating system has accepted and the server has not. Default 4096.</summary>
    public int Backlog { get; set; } = 4096;

    /// <summary>
    /// Maximum number of open client connections, of all protocols together; further connections wait in the queue of the operating system. Default null: as
    /// many as the node's limit of open files allows.
    /// </summary>
    public int? MaxConnections { get; set; }

    /// <summary>
    /// Maximum number of HTTP/2 streams of a connection; clients wait before they open more. Default: twice the number of calls that are served
    /// (<see cref="Api.Grpc.GrpcApiOptions.MaxCallsPerConnection"/>), so that a client with too many calls gets an error instead of waiting. The protection against streams
    /// that are opened only to be reset uses this number too.
    /// </summary>
    public int MaxStreamsPerConnection { get; set; } = 2 * Options.LimitOptions.MaxCallsPerConnection;

    /// <summary>Flow-control window of a stream, for data from the client; also the receive buffer of a connection. Default 1 MiB.</summary>
    public int InitialStreamWindowBytes { get; set; } = 1024 * 1024;

    /// <summary>Flow-control window of a connection, for data from the client. Default 8 MiB.</summary>
    public int InitialConnectionWindowBytes { get; set; } = 8 * 1024 * 1024;

    /// <summary>
    /// Bytes in the send buffer of an HTTP/2 connection above which its further requests are not read. Only headers can exceed the usual size of that
    /// buffer. Values below 1 MiB or above 16 MiB count as these. Default 16 MiB.
    /// </summary>
    public long MaxUnsentBytesPerConnection { get; set; } = 16 * 1024 * 1024;

    /// <summary>Whether the transport and the kernel keep only a few KiB for a client that reads slowly. Default off.</summary>
    public bool HasSmallSendBuffers { get; set; }

    /// <summary>Time without traffic after which the server pings an HTTP/2 client. Default 60 s.</summary>
    public TimeSpan KeepAlivePingDelay { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>Time in which a client must answer a ping before its connection is closed. Default 20 s.</summary>
    public TimeSpan KeepAlivePingTimeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>How long a connection without a request in progress stays open. Default 1 h.</summary>
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromHours(1);

    /// <summary>How long the headers of one request may take. Default 30 s.</summary>
    public TimeSpan RequestHeadersTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Number of I/O queues for the connections; each handles its packets in batches. Default: half of the threads. Measured on two processors, one queue is
    /// as fast as two queues, and both are faster than 0 (no queue).
    /// </summary>
    public int IoQueueCount { get; set; } = Math.Max(1, PoolThreads.Count / 2);

    /// <summary>Holds no receive buffer (4 KiB) for an idle connection, at the cost of one more system call for each packet.</summary>
    public bool WaitForDataBeforeAllocatingBuffer { get; set; }

    /// <summary>Adds connection middleware to an address without TLS. Called once for HTTP/1.1, and once for HTTP/2.</summary>
    internal Action<EndPoint, ListenOptions>? ConfigurePlainAddress { get; set; }

    internal Http2Options ToHttp2Options() => new(
        MaxStreamsPerConnection,
        InitialStreamWindowBytes,
        InitialConnectionWindowBytes,
        MaxUnsentBytesPerConnection,
        KeepAlivePingDelay,
        KeepAlivePingTimeout,
        IdleTimeout);
}
