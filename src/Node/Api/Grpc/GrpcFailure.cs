using System.Text;
using WebEtcd.Http2;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>Converts exceptions to gRPC statuses.</summary>
internal static class GrpcFailure
{
    public static readonly EtcdError Canceled = new(StatusCode.Canceled, "context canceled");
    private static readonly EtcdError Unexpected = new(StatusCode.Unknown, "etcdserver: unexpected failure, see the log of the server");

    /// <summary>Returns the error for the client, and logs unexpected exceptions.</summary>
    public static EtcdError From(Exception exception, GrpcCall call, ILogger logger)
    {
        switch (exception)
        {
            case EtcdException expected:
                return expected.Error;

            // The error depends on the reason for the cancellation, not on the interrupted operation.
            case OperationCanceledException when call.IsDeadlinePassed:
                return EtcdErrors.ContextDeadlineExceeded;
            case OperationCanceledException when call.IsServerStopping:
                return EtcdErrors.Stopped;
            case OperationCanceledException:
                return Canceled;
            default:
                GrpcLog.UnexpectedFailure(logger, call.Path, call.Context.Peer, exception);
                return Unexpected;
        }
    }

    /// <summary>
    /// Returns the HTTP/2 error code for a response that is aborted in the middle of a message. Clients turn REFUSED_STREAM into "unavailable" and repeat the call, so only
    /// reads may be aborted in this way.
    /// </summary>
    public static Http2Error ResetCodeOf(StatusCode code) => code switch
    {
        StatusCode.Unavailable or StatusCode.ResourceExhausted => Http2Error.RefusedStream,
        StatusCode.Canceled or StatusCode.DeadlineExceeded => Http2Error.Cancel,
        _ => Http2Error.Internal,
    };
}

/// <summary>Errors for invalid requests. Most have the texts of Go's gRPC server, which clients may compare.</summary>
internal static class GrpcProtocolErrors
{
    public static readonly EtcdError Truncated = new(StatusCode.Internal, "unexpected EOF");
    public static readonly EtcdError NoRequest = new(StatusCode.Internal, "cardinality violation: received no request message from non-client-streaming RPC");
    public static readonly EtcdError CompressedFlagWithoutEncoding = new(StatusCode.Internal, "grpc: compressed flag set with identity or empty encoding");

    public static readonly EtcdError MetadataTooLarge =
        new(StatusCode.ResourceExhausted, $"grpc: the metadata is larger than {Http2Input.MaxHeaderListBytes} bytes; send less, or a shorter token");

    public static EtcdError TooLarge(long size, int limit) =>
        new(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({size} vs. {limit})");

    public static EtcdError TooLargeDecompressed(int limit) =>
        new(StatusCode.ResourceExhausted, $"grpc: received message after decompression larger than max {limit}");

    public static EtcdError UnknownFormat(byte flag) => new(StatusCode.Internal, $"grpc: received unexpected payload format {flag}");

    public static EtcdError UnknownEncoding(string encoding) =>
        new(StatusCode.Unimplemented, $"grpc: Decompressor is not installed for grpc-encoding \"{encoding}\"");

    public static EtcdError BadCompression(string reason) => new(StatusCode.Internal, $"grpc: failed to decompress the received message: {reason}");

    public static EtcdError Malformed(string reason) => new(StatusCode.Internal, $"grpc: error unmarshalling request: {reason}");

    public static EtcdError UnknownService(string service) => new(StatusCode.Unimplemented, $"unknown service {service}");

    public static EtcdError UnknownMethod(string method, string service) => new(StatusCode.Unimplemented, $"unknown method {method} for service {service}");

    public static EtcdError MalformedPath(string path) => new(StatusCode.Unimplemented, $"malformed method name: \"{path}\"");

    public static EtcdError BadContentType(string contentType) => new(StatusCode.InvalidArgument, $"invalid gRPC request content-type \"{contentType}\"");

    public static EtcdError NotPost(string method) => new(StatusCode.Internal, $"Received a HEADERS frame with :method \"{method}\" which should be POST");

    public static EtcdError TooManyCalls(int limit) =>
        new(StatusCode.ResourceExhausted, $"etcdserver: too many calls are open on this connection ({limit}): end some, or open another connection");

    public static EtcdError BadTimeout(string text) =>
        new(StatusCode.Internal, $"grpc-timeout is \"{text}\", but must be 1 to 8 digits and one of the units H, M, S, m, u and n");
}

/// <summary>The percent-encoding of the trailer <c>grpc-message</c>.</summary>
internal static class GrpcStatusText
{
    /// <summary>Encodes a message: percent signs, and bytes of the UTF-8 text outside the printable ASCII range, become <c>%XX</c>.</summary>
    public static string Encode(string message)
    {
        foreach (char c in message)
        {
            if (!IsPlain(c))
            {
                return EncodeBytes(Encoding.UTF8.GetBytes(message));
            }
        }

        return message;
    }

    private static bool IsPlain(int c) => c is >= ' ' and <= '~' and not '%';

    private static string EncodeBytes(byte[] bytes)
    {
        var text = new StringBuilder(bytes.Length + 16);
        foreach (byte b in bytes)
        {
            if (IsPlain(b))
            {
                text.Append((char)b);
            }
            else
            {
                text.Append('%').Append(Convert.ToHexString([b]));
            }
        }

        return text.ToString();
    }
}

internal static partial class GrpcLog
{
    [LoggerMessage(1, LogLevel.Error, "call of {Path} by {Peer} failed unexpectedly")]
    public static partial void UnexpectedFailure(ILogger logger, string path, string peer, Exception error);

    [LoggerMessage(3, LogLevel.Warning, "call of {Path} by {Peer} took {DurationMs} ms")]
    public static partial void SlowCall(ILogger logger, string path, string peer, long durationMs);

    [LoggerMessage(4, LogLevel.Warning, "slow calls of the last {Seconds} s that were not logged: {Count}; the longest took {DurationMs} ms")]
    public static partial void SlowCallsLeftOut(ILogger logger, int seconds, int count, long durationMs);

    [LoggerMessage(2, LogLevel.Warning, "gRPC service {Service} has no implementation in this node; its methods are unknown to clients")]
    public static partial void ServiceMissing(ILogger logger, string service);
}
