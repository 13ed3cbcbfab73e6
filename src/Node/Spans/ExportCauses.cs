using System.Net;
using System.Security.Authentication;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Spans;

/// <summary>Describes a failed export: what was observed, and the setting that most likely explains it.</summary>
internal sealed class ExportCauses(ExportSettings settings)
{
    public const string NoResponse = "the collector has not responded in time. Check its address, and that no firewall blocks it";

    private const string CheckHeaders = "Check the credentials in OTEL_EXPORTER_OTLP_HEADERS";
    private const int MinSecretLength = 4;

    /// <summary>The words of the headers' values, longest first. A collector may quote a key that it rejects.</summary>
    private readonly string[] _secrets = settings.Headers is null ? [] :
    [
        .. ExportSettings.ParseHeaders(settings.Headers)
            .SelectMany(header => header.Value.Split(' '))
            .Where(word => word.Length >= MinSecretLength)
            .OrderByDescending(word => word.Length),
    ];

    private string OtherProtocol => settings.UsesGrpc
        ? "If the collector expects OTLP over HTTP, usually on port 4318, give its URL and set OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf"
        : "If the collector expects gRPC, usually on port 4317, set OTEL_EXPORTER_OTLP_PROTOCOL=grpc";

    private string OtherTls => settings.UsesTls
        ? "If it requires a client certificate, check OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"
        : "If it expects TLS, give an https:// address";

    public string OfError(Exception error)
    {
        if (error is HttpRequestException { HttpRequestError: HttpRequestError.ProxyTunnelError })
        {
            // The error's own text has the proxy's URL, with its password.
            return "the proxy has not connected to the collector. Check HTTPS_PROXY, its credentials, and NO_PROXY";
        }

        string advice = (error as HttpRequestException)?.HttpRequestError switch
        {
            HttpRequestError.NameResolutionError => "Check the collector's host name",
            HttpRequestError.ConnectionError => "Check that the collector runs at this address",
            HttpRequestError.SecureConnectionError when IsRejectedCertificate(error) => "Check the host name and OTEL_EXPORTER_OTLP_CERTIFICATE",
            HttpRequestError.SecureConnectionError => $"If the collector has no TLS, give an http:// address. {OtherTls}",
            _ => $"{OtherProtocol}. {OtherTls}",
        };
        return $"{Quote(error.GetBaseException().Message)}. {advice}";
    }

    public string OfHttpStatus(HttpStatusCode status) => $"the collector responds with HTTP status {(int)status}" + (int)status switch
    {
        >= 300 and < 400 => ", a redirect that is not followed. Give the collector's final URL, and check that no proxy asks for a sign-in",
        401 or 403 => $". {CheckHeaders}",
        404 when !settings.UsesGrpc => ". Check the path of its URL, which is usually /v1/traces",
        400 or 404 or 405 or 415 or 505 => $". {OtherProtocol}. {OtherTls}",
        _ => "",
    };

    /// <param name="code">Null if the response has no gRPC status.</param>
    public string OfGrpcStatus(StatusCode? code, string? message)
    {
        if (code is not { } known)
        {
            return $"the response has no gRPC status. {OtherProtocol}";
        }

        string detail = string.IsNullOrEmpty(message) ? "" : $" ({Quote(Uri.UnescapeDataString(message))})";
        return $"the collector responds with {RequestSpans.NameOf(known)}{detail}" + known switch
        {
            StatusCode.Unauthenticated or StatusCode.PermissionDenied => $". {CheckHeaders}",
            StatusCode.Unimplemented => ". Check that it receives traces at this address, and supports the compression",
            _ => "",
        };
    }

    /// <summary>A response that is not TLS has the same type of error as a certificate that fails its validation.</summary>
    private static bool IsRejectedCertificate(Exception error) =>
        error.GetBaseException() is AuthenticationException rejection
        && rejection.Message.Contains("certificate", StringComparison.OrdinalIgnoreCase);

    private string Quote(string text) =>
        CertificateTrust.Printable(_secrets.Aggregate(text, static (all, secret) => all.Replace(secret, "***", StringComparison.Ordinal)))
            .TrimEnd('.', ' ');
}
