using System.Diagnostics;
using WebEtcd.Node.Spans;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>A gRPC method with its handler.</summary>
internal abstract class GrpcMethod(string service, string name, GrpcMethodKind kind)
{
    /// <summary>Full name of the service, for example <c>etcdserverpb.KV</c>.</summary>
    public string Service { get; } = service;

    public string Name { get; } = name;

    public GrpcMethodKind Kind { get; } = kind;

    /// <summary>Whether a call may stay open for as long as its client wants.</summary>
    public bool IsLasting { get; set; } = kind == GrpcMethodKind.DuplexStream;

    /// <summary>Whether a stopping member ends the call; see <see cref="LongCalls"/>. Other calls may finish.</summary>
    public virtual bool EndsAtStop => Kind != GrpcMethodKind.Unary || IsLasting;

    /// <summary>The path of the method's requests: <c>/service/method</c>.</summary>
    public string Path { get; } = $"/{service}/{name}";

    public GrpcMethodStatistics Statistics { get; } = new();

    public abstract Type RequestType { get; }

    /// <summary>Streams and health probes get no span.</summary>
    /// <param name="spans">Null while tracing is off.</param>
    public Activity? StartSpan(RequestSpans? spans, HttpContext http) =>
        spans is null || Kind != GrpcMethodKind.Unary || Service == HealthBinding.Name ? null : spans.StartRpc(Service, Name, http.Request.Headers);

    /// <summary>Handles one call. Throws if the call fails.</summary>
    public abstract ValueTask HandleAsync(GrpcCall call);
}

/// <summary>The kinds of methods. They differ in whether client and server may send several messages.</summary>
internal enum GrpcMethodKind
{
    Unary,
    ServerStream,
    DuplexStream,
}

/// <summary>Counters of one method since the start of the process. Thread-safe.</summary>
internal sealed class GrpcMethodStatistics
{
    private readonly long[] _handled = new long[(int)StatusCode.Unauthenticated + 1];
    private long _started;
    private long _received;
    private long _sent;
    private long _receivedBytes;
    private long _sentBytes;

    public long Started => Volatile.Read(ref _started);

    public long MessagesReceived => Volatile.Read(ref _received);

    public long MessagesSent => Volatile.Read(ref _sent);

    /// <summary>Number of received bytes, including frame headers.</summary>
    public long BytesReceived => Volatile.Read(ref _receivedBytes);

    public long BytesSent => Volatile.Read(ref _sentBytes);

    /// <summary>Durations of calls; null unless extensive metrics are enabled.</summary>
    public Histogram? Durations { get; set; }

    public long Handled(StatusCode code) => Volatile.Read(ref _handled[(int)code]);

    public void OnStarted() => Interlocked.Increment(ref _started);

    public void OnReceived(long bytes)
    {
        Interlocked.Increment(ref _received);
        Interlocked.Add(ref _receivedBytes, bytes);
    }

    public void OnSent(long bytes)
    {
        Interlocked.Increment(ref _sent);
        Interlocked.Add(ref _sentBytes, bytes);
    }

    public void OnFinished(StatusCode code, long startTimestamp)
    {
        Interlocked.Increment(ref _handled[(int)code]);
        Durations?.Record(Stopwatch.GetElapsedTime(startTimestamp));
    }
}
