using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Spans;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>
/// Counts gateway calls as calls of the corresponding gRPC method. etcd's gateway is a gRPC client of its own server, so existing dashboards and alerts look
/// for gateway calls in the gRPC metrics and spans.
/// </summary>
internal sealed class GatewayCounter(GrpcMethod method, ClientVersions clients, RequestSpans? spans)
{
    public Activity? StartSpan(HttpContext http) => method.StartSpan(spans, http);

    public CountedCall Begin()
    {
        method.Statistics.OnStarted();
        clients.Count(null, method.Kind);
        return new CountedCall(method.Statistics);
    }
}

/// <summary>Adds one gateway call to the statistics of its gRPC method. Sizes are the sizes of the protobuf messages, not of their JSON.</summary>
internal sealed class CountedCall(GrpcMethodStatistics statistics)
{
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private int _ended;

    public void CountReceived(IMessage request) => statistics.OnReceived(FrameHeader.Size + request.CalculateSize());

    public void CountSent(IMessage response) => CountSent(response.CalculateSize());

    public void CountSent(long messageBytes) => statistics.OnSent(FrameHeader.Size + messageBytes);

    /// <summary>Counts the end of the gateway call, once. Call this before the client can see the end of the response.</summary>
    public void End(StatusCode code)
    {
        if (Interlocked.Exchange(ref _ended, 1) == 0)
        {
            statistics.OnFinished(code, _startedAt);
        }
    }

    public static StatusCode CodeOf(Exception exception) => exception switch
    {
        EtcdException expected => expected.Error.Code,
        OperationCanceledException or JsonDecodeException => StatusCode.Canceled,
        _ => StatusCode.Unknown,
    };
}
