using System.Diagnostics;
using Microsoft.Extensions.Primitives;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Spans;

/// <summary>
/// Creates the spans of client requests. It exists only while tracing is enabled. A span has fixed names and codes, and never a path, a
/// message or other text of a request, which may contain keys. The caller disposes the span.
/// </summary>
internal sealed class RequestSpans(ActivitySource source)
{
    public const string SourceName = "WebEtcd";

    /// <summary>The error code of a REST request that has ended without its whole response, as when the client disconnects.</summary>
    public const string Aborted = "aborted";

    /// <summary>The length that W3C Trace Context asks to pass on. Without a limit, clients could fill the memory of the export queue.</summary>
    private const int MaxTraceStateLength = 512;

    private const string ErrorType = "error.type";

    /// <summary>The names that gRPC's specification gives its status codes, by number.</summary>
    private static readonly string[] StatusNames =
    [
        "OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS", "PERMISSION_DENIED",
        "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS",
        "UNAUTHENTICATED",
    ];

    public static string NameOf(StatusCode code) => (uint)code < StatusNames.Length ? StatusNames[(int)code] : "UNKNOWN";

    /// <summary>Starts a span that is named as in etcd, such as <c>etcdserverpb.KV/Put</c>.</summary>
    public Activity? StartRpc(string service, string method, IHeaderDictionary headers)
    {
        Activity? span = Start($"{service}/{method}", headers);
        if (span is { IsAllDataRequested: true })
        {
            span.SetTag("rpc.system", "grpc").SetTag("rpc.service", service).SetTag("rpc.method", method);
            span.SetTag("rpc.system.name", "grpc");
        }

        return span;
    }

    /// <param name="route">The template of the route.</param>
    public Activity? StartRest(string route, HttpRequest request)
    {
        string method = HttpMethods.GetCanonicalizedValue(request.Method);
        Activity? span = Start($"{method} {route}", request.Headers);
        if (span is { IsAllDataRequested: true })
        {
            span.SetTag("http.request.method", method).SetTag("http.route", route);

            // Not the request's own text, which a client of HTTP/2 chooses freely.
            span.SetTag("url.scheme", request.IsHttps ? Uri.UriSchemeHttps : Uri.UriSchemeHttp);
        }

        return span;
    }

    /// <summary>As in etcd, only the codes that blame the server mark the span as failed.</summary>
    public static void SetRpcResult(Activity? span, StatusCode code)
    {
        if (span is not { IsAllDataRequested: true })
        {
            return;
        }

        span.SetTag("rpc.grpc.status_code", (int)code).SetTag("rpc.response.status_code", NameOf(code));
        if (code is StatusCode.Unknown or StatusCode.DeadlineExceeded or StatusCode.Unimplemented
            or StatusCode.Internal or StatusCode.Unavailable or StatusCode.DataLoss)
        {
            span.SetStatus(ActivityStatusCode.Error);
        }
    }

    /// <summary>Drops the span if the response was a stream of events, which lasts as long as its client wants.</summary>
    /// <param name="problemCode">The stable word of an error, such as <c>key_not_found</c>.</param>
    public static void SetRestResult(Activity? span, HttpResponse response, string? problemCode)
    {
        if (span is not { IsAllDataRequested: true })
        {
            return;
        }

        if (response.ContentType?.StartsWith("text/event-stream", StringComparison.Ordinal) == true)
        {
            span.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
            return;
        }

        span.SetTag(ErrorType, problemCode);
        if (problemCode == Aborted && !response.HasStarted)
        {
            // No status was sent.
            return;
        }

        span.SetTag("http.response.status_code", response.StatusCode);
        if (response.StatusCode >= StatusCodes.Status500InternalServerError)
        {
            span.SetStatus(ActivityStatusCode.Error);
        }
    }

    private Activity? Start(string name, IHeaderDictionary headers)
    {
        // Only the caller's header may give the span a parent.
        Activity.Current = null;
        return source.StartActivity(name, ActivityKind.Server, FindParent(headers));
    }

    /// <summary>Clients of etcd's JSON gateway send metadata with a prefix. An invalid header starts a new trace.</summary>
    private static ActivityContext FindParent(IHeaderDictionary headers)
    {
        bool isPlain = headers.TraceParent.Count > 0;
        StringValues parent = isPlain ? headers.TraceParent : headers["Grpc-Metadata-Traceparent"];
        if (parent.Count == 0)
        {
            return default;
        }

        string state = (isPlain ? headers.TraceState : headers["Grpc-Metadata-Tracestate"]).ToString();
        string? keptState = state.Length is > 0 and <= MaxTraceStateLength ? state : null;
        return ActivityContext.TryParse(parent[0], keptState, isRemote: true, out ActivityContext context) ? context : default;
    }
}
