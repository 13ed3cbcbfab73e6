using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using Microsoft.AspNetCore.Http.Features;
using WebEtcd.Http2;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Spans;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>
/// Handles gRPC requests before routing. Without TLS, all HTTP/2 requests are gRPC. With TLS the content type decides, because browsers use HTTP/2 too.
/// </summary>
internal sealed class GrpcMiddleware(
    RequestDelegate next, GrpcMethodTable table, GrpcApiOptions options, ILogger logger, CancellationToken stopping)
{
    private readonly TimeSpan _slowCallTime = options.SlowCall;
    private readonly int _maxCalls = options.MaxCallsPerConnection;

    /// <summary>Null to log no slow calls.</summary>
    public SlowCallLog? SlowCalls { get; init; }

    /// <summary>Null while tracing is off.</summary>
    public RequestSpans? Spans { get; init; }

    /// <summary>Null to refuse no call for the lack of a leader.</summary>
    public INodeHealth? Node { get; init; }

    /// <summary>Null if all addresses serve all calls.</summary>
    public HealthOnlyConnections? HealthOnly { get; init; }

    public Task InvokeAsync(HttpContext http)
    {
        HttpRequest request = http.Request;
        string? contentType = request.ContentType;
        bool isGrpc = GrpcContentType.IsGrpc(contentType);
        if (!HttpProtocol.IsHttp2(request.Protocol))
        {
            return isGrpc && table.TryFind(request.Path.Value ?? "", out _) ? NotFoundAsync(http.Response) : next(http);
        }

        // The :scheme header may describe the client's connection to a proxy. Set the scheme by whether this connection is encrypted.
        bool isEncrypted = http.Features.Get<ITlsConnectionFeature>() is not null;
        if (request.IsHttps != isEncrypted)
        {
            request.Scheme = isEncrypted ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        }

        if (!isGrpc)
        {
            return request.IsHttps
                ? next(http)
                : RefuseNonGrpcAsync(http, GrpcProtocolErrors.BadContentType(contentType ?? ""));
        }

        if (http.Features is StreamContext { IsHeaderTooLarge: true })
        {
            return RespondWithError(http.Response, StatusCodes.Status200OK, GrpcProtocolErrors.MetadataTooLarge);
        }

        string? timeoutText = request.Headers.GrpcTimeout;
        TimeSpan? timeout = timeoutText is null ? null : GrpcTimeout.Parse(timeoutText);
        if (timeoutText is not null && timeout is null)
        {
            return RespondWithError(http.Response, StatusCodes.Status400BadRequest, GrpcProtocolErrors.BadTimeout(timeoutText));
        }

        if (!HttpMethods.IsPost(request.Method))
        {
            return RespondWithError(http.Response, StatusCodes.Status405MethodNotAllowed, GrpcProtocolErrors.NotPost(request.Method));
        }

        if (timeout == TimeSpan.Zero)
        {
            return RespondWithError(http.Response, StatusCodes.Status200OK, EtcdErrors.ContextDeadlineExceeded);
        }

        string path = request.Path.Value ?? "";
        if (!table.TryFind(path, out GrpcMethod? method))
        {
            return RespondWithError(http.Response, StatusCodes.Status200OK, table.Unknown(path));
        }

        if (HealthOnly?.Restricts(http) == true && !path.StartsWith($"/{HealthBinding.Name}/", StringComparison.Ordinal))
        {
            return RespondWithError(http.Response, StatusCodes.Status200OK, HealthOnlyConnections.Refusal);
        }

        string? encoding = request.Headers.GrpcEncoding;
        if (encoding is not (null or "identity" or GzipMessages.Name))
        {
            return RespondWithError(http.Response, StatusCodes.Status200OK, GrpcProtocolErrors.UnknownEncoding(encoding));
        }

        if (http.Features.Get<IClientPeerFeature>() is ClientConnection connection && connection.OpenCalls >= _maxCalls)
        {
            return RespondWithError(http.Response, StatusCodes.Status200OK, GrpcProtocolErrors.TooManyCalls(_maxCalls));
        }

        IConnectionMemory? memory = http.Features.Get<IConnectionMemory>();
        CallKind kind = !method.IsLasting ? CallKind.Request : method.Kind == GrpcMethodKind.Unary ? CallKind.Waiting : CallKind.Stream;
        int bytes = 0;
        if (memory is not null && !memory.TryBeginCall(kind, out bytes))
        {
            EtcdError refusal = kind == CallKind.Stream ? MemoryErrors.NoRoomForStream : MemoryErrors.NoRoomForCall;
            return RespondWithError(http.Response, StatusCodes.Status200OK, refusal);
        }

        return RunAsync(http, method, timeout, new AdmittedCall(memory, kind, bytes));
    }

    private async Task RunAsync(HttpContext http, GrpcMethod method, TimeSpan? timeout, AdmittedCall admission)
    {
        using AdmittedCall admitted = admission;
        method.Statistics.OnStarted();
        table.Clients.Count(http.Request.Headers[ClientVersions.Header], method.Kind);
        using Activity? span = method.StartSpan(Spans, http);
        using var call = new GrpcCall(http, method, timeout, options, stopping);
        EtcdError? failure = null;
        try
        {
            await LeaderRequirement.CheckAsync(call.Context, Node);
            await method.HandleAsync(call);

            // The handler of such a stream returns without an exception when its client cancels.
            failure = method.Kind == GrpcMethodKind.DuplexStream && call.IsClientGone ? GrpcFailure.Canceled : null;
        }
        catch (Exception e)
        {
            failure = ClientReleaseErrors.Adapt(GrpcFailure.From(e, call, logger), method.Kind, http.Request.Headers[ClientVersions.Header]);
        }

        if (call.IsServerStopping && failure is not null)
        {
            await call.ResetIfStalledAsync();
        }

        call.Finish(failure);
        RequestSpans.SetRpcResult(span, failure?.Code ?? StatusCode.Ok);
        if (method.Kind == GrpcMethodKind.Unary && _slowCallTime > TimeSpan.Zero && call.Elapsed is var duration && duration > _slowCallTime)
        {
            SlowCalls?.Add(call.Path, call.Context.Peer, duration);
        }
    }

    private static Task RespondWithError(HttpResponse response, int httpStatus, EtcdError error)
    {
        response.StatusCode = httpStatus;
        response.ContentType = GrpcContentType.Plain;
        response.Headers.GrpcStatus = ((int)error.Code).ToString(CultureInfo.InvariantCulture);
        response.Headers.GrpcMessage = GrpcStatusText.Encode(error.Message);
        if (error.Detail is { } detail)
        {
            response.Headers[GrpcCall.DetailTrailer] = GrpcStatusText.Encode(detail);
        }

        return Task.CompletedTask;
    }

    /// <summary>Responds to a request that is not gRPC: reads the whole body first, as HTTP servers do, and then sends a readable text.</summary>
    private async Task RefuseNonGrpcAsync(HttpContext http, EtcdError error)
    {
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        try
        {
            await http.Request.BodyReader.CopyToAsync(Stream.Null, reading.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The body of a stream may never end, and must not hold up the stop.
        }
        catch (Exception bodyError) when (bodyError is IOException or OperationCanceledException)
        {
            // The client has aborted the request.
            return;
        }

        await RespondWithError(http.Response, StatusCodes.Status415UnsupportedMediaType, error);
        if (!HttpMethods.IsHead(http.Request.Method))
        {
            http.Response.ContentType = "text/plain; charset=utf-8";
            http.Response.BodyWriter.Write("HTTP/2 without TLS serves only gRPC here. Use HTTP/1.1 for the JSON API and the dashboard.\n"u8);
        }
    }

    private static Task NotFoundAsync(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status404NotFound;
        response.ContentType = "text/plain; charset=utf-8";
        response.Headers.XContentTypeOptions = "nosniff";
        return response.WriteAsync("404 page not found\n");
    }

    private readonly struct AdmittedCall(IConnectionMemory? memory, CallKind kind, int bytes) : IDisposable
    {
        public void Dispose() => memory?.EndCall(kind, bytes);
    }
}

/// <summary>
/// Status codes that depend on the client's release. Go clients try the next endpoint only if they know code and text from their own release, and etcd 3.6 has
/// changed the codes of some errors.
/// </summary>
internal static class ClientReleaseErrors
{
    private static readonly Version FirstReleaseWithNewCodes = new(3, 6);
    private static readonly EtcdError[] ChangedErrors = [EtcdErrors.NotSupportedForLearner, EtcdErrors.NotCapable, EtcdErrors.ClusterVersionUnavailable];

    /// <summary>Returns the error with the status code that the client's release of etcd uses.</summary>
    /// <param name="error">The error with the code of etcd 3.5.</param>
    /// <param name="kind">Streams keep the code of 3.5: clients of all releases open a stream again after Unavailable, and give up after FailedPrecondition.</param>
    /// <param name="clientVersion">The header <see cref="ClientVersions.Header"/>; null if the client did not send it.</param>
    public static EtcdError Adapt(EtcdError error, GrpcMethodKind kind, string? clientVersion) =>
        kind == GrpcMethodKind.Unary && Array.IndexOf(ChangedErrors, error) >= 0 && Version.TryParse(clientVersion, out Version? version) && version >= FirstReleaseWithNewCodes
            ? error with { Code = StatusCode.FailedPrecondition }
            : error;
}

/// <summary>The content types that mean gRPC: <c>application/grpc</c>, alone or followed by <c>+</c> or <c>;</c>.</summary>
internal static class GrpcContentType
{
    public const string Plain = "application/grpc";

    public static bool IsGrpc(string? contentType) =>
        contentType is not null
        && contentType.StartsWith(Plain, StringComparison.OrdinalIgnoreCase)
        && (contentType.Length == Plain.Length || contentType[Plain.Length] is '+' or ';');
}
