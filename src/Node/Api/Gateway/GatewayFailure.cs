using Microsoft.AspNetCore.Connections;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>Converts exceptions of a call to errors of the API.</summary>
internal static class GatewayFailure
{
    private static readonly EtcdError Canceled = new(StatusCode.Canceled, "context canceled");
    private static readonly EtcdError Internal = new(StatusCode.Internal, "internal error; the server's log has the details");

    /// <summary>Returns the error to send; null if the client has closed the connection.</summary>
    public static EtcdError? Of(Exception exception, HttpContext http, GatewayCall? call, ILogger logger)
    {
        switch (exception)
        {
            case EtcdException e:
                return e.Error;
            case JsonDecodeException e:
                return new EtcdError(StatusCode.InvalidArgument, e.Message);
            case BadHttpRequestException { StatusCode: StatusCodes.Status408RequestTimeout }:
                return new EtcdError(StatusCode.InvalidArgument, "The body of the request arrived too slowly. Send it again, without a pause.");
            case BadHttpRequestException e:
                return new EtcdError(StatusCode.InvalidArgument, e.Message);
        }

        if (http.RequestAborted.IsCancellationRequested || exception is ConnectionResetException or ConnectionAbortedException)
        {
            return null;
        }

        if (exception is IOException && IsBodyAborted(http))
        {
            return null;
        }

        if (exception is OperationCanceledException)
        {
            return call switch
            {
                { IsServerStopping: true } => EtcdErrors.Stopped,
                { IsExpired: true } => EtcdErrors.ContextDeadlineExceeded,
                _ => Canceled,
            };
        }

        GatewayLog.CallFailed(logger, exception, http.Request.Path);
        return Internal;
    }

    /// <summary>
    /// When an HTTP/2 stream is reset, the body's reader can throw before <see cref="HttpContext.RequestAborted"/> is cancelled. Kestrel
    /// throws a plain <see cref="IOException"/>, as a disk does, but from then on also in every other method of the reader.
    /// </summary>
    private static bool IsBodyAborted(HttpContext http)
    {
        try
        {
            http.Request.BodyReader.CancelPendingRead();
            return false;
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            return true;
        }
    }
}

internal static partial class GatewayLog
{
    [LoggerMessage(Level = LogLevel.Error, Message = "REST call {Path} failed unexpectedly")]
    public static partial void CallFailed(ILogger logger, Exception exception, string path);
}
