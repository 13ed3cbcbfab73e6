using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Client.Calls;

/// <summary>How a failed call can be handled.</summary>
internal enum CallFault
{
    /// <summary>The same call would fail again.</summary>
    Final,

    /// <summary>The member did not carry out the call. Retry it on another member, or later.</summary>
    NotExecuted,

    /// <summary>One side rejected the other's certificate. Try every other member once; waiting does not help.</summary>
    Untrusted,

    /// <summary>The member did not carry out the call, because the token is no longer valid.</summary>
    StaleToken,

    /// <summary>The response was lost: a read can be retried, a write may have been carried out.</summary>
    MaybeExecuted,
}

/// <summary>Classifies errors by etcd's error texts and by the exceptions of the transport.</summary>
internal static class CallFaults
{
    private const long RefusedStreamCode = 7;
    private static readonly string[] NotExecutedTexts = ["no leader", "rpc not supported for learner", "too many requests"];
    private static readonly string[] TokenTexts = ["invalid auth token", "revision of auth store is old", "user name is empty"];

    /// <summary>Whether an exception comes from the network or the server. Streams throw more types of exceptions than unary calls.</summary>
    public static bool IsFault(Exception error) => error is RpcException or OperationCanceledException or IOException or HttpRequestException or SocketException or InvalidOperationException;

    /// <summary>Converts an exception for which <see cref="IsFault"/> is true; null for a canceled call.</summary>
    public static RpcException? ToRpcException(Exception error) => error switch
    {
        RpcException rpcError => rpcError,
        OperationCanceledException => null,
        _ => new RpcException(new Status(StatusCode.Unavailable, error.Message, error)),
    };

    public static CallFault Classify(RpcException error)
    {
        string text = error.Status.Detail;
        if (TokenTexts.Any(tokenText => text.Contains(tokenText, StringComparison.Ordinal)))
        {
            return CallFault.StaleToken;
        }

        if (Causes(error).Any(cause => cause is AuthenticationException))
        {
            return CallFault.Untrusted;
        }

        if (Causes(error).Any(IsUnsent) || NotExecutedTexts.Any(notExecutedText => text.Contains(notExecutedText, StringComparison.Ordinal)))
        {
            return CallFault.NotExecuted;
        }

        // The gRPC library reports a broken connection with many different codes.
        return error.StatusCode is StatusCode.Unavailable or StatusCode.Cancelled or StatusCode.DeadlineExceeded || error.Status.DebugException is HttpRequestException or IOException
            ? CallFault.MaybeExecuted
            : CallFault.Final;
    }

    public static EtcdException ToException(RpcException error, Uri endpoint)
    {
        string text = Reason(error);
        EtcdErrorKind kind = KindOf(error, text);
        return kind == EtcdErrorKind.Compacted ? new EtcdCompactedException(0, error) : new EtcdException(kind, $"{text} ({endpoint.Authority})", error);
    }

    /// <summary>The message of the innermost exception, without the texts that the layers in between add.</summary>
    public static string Reason(RpcException error)
    {
        string text = Causes(error).LastOrDefault()?.Message ?? error.Status.Detail;
        return CertificateRefusalHandler.FindHint(error.Status.DebugException) is { } hint
            ? $"{text.TrimEnd('.')}. {hint.TrimEnd('.')}"
            : text;
    }

    private static IEnumerable<Exception> Causes(RpcException error)
    {
        for (Exception? cause = error.Status.DebugException; cause is not null; cause = cause.InnerException)
        {
            yield return cause;
        }
    }

    // There was no connection, or the server did not process the request (RFC 9113, section 8.7).
    private static bool IsUnsent(Exception error) => error is HttpProtocolException { ErrorCode: RefusedStreamCode }
        or HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError };

    private static EtcdErrorKind KindOf(RpcException error, string text) => error.StatusCode switch
    {
        _ when text.Contains("required revision has been compacted", StringComparison.Ordinal) => EtcdErrorKind.Compacted,
        _ when text.Contains("requested lease not found", StringComparison.Ordinal) => EtcdErrorKind.LeaseLost,
        _ when text.Contains("database space exceeded", StringComparison.Ordinal) => EtcdErrorKind.NoSpace,
        _ when text.Contains("authentication failed", StringComparison.Ordinal) || Classify(error) == CallFault.StaleToken => EtcdErrorKind.Unauthenticated,
        StatusCode.Unauthenticated => EtcdErrorKind.Unauthenticated,
        StatusCode.PermissionDenied => EtcdErrorKind.PermissionDenied,
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange or StatusCode.NotFound => EtcdErrorKind.InvalidRequest,
        _ when Classify(error) != CallFault.Final => EtcdErrorKind.Unavailable,
        _ => EtcdErrorKind.Other,
    };
}
