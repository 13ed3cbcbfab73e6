using WebEtcd.Node.Clients;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>
/// Reads the user from a client's certificate, once for each connection. Use it only if <see cref="GrpcApiOptions.CertificatesNameUsers"/> is set.
/// </summary>
internal static class ClientCertificateUser
{
    // A JSON gateway sends this header. It calls with its own certificate on behalf of its clients.
    private const string GatewayHeader = "grpcgateway-accept";

    /// <summary>Returns the common name in the client's certificate; null without a certificate or a name, and for calls from a JSON gateway.</summary>
    /// <param name="connection">Keeps the name, because the certificate of a connection never changes.</param>
    public static string? Of(HttpContext http, ClientConnection? connection = null)
    {
        string? name = connection?.CertificateName;
        if (name is null)
        {
            name = http.Request.IsHttps && http.Connection.ClientCertificate is { } certificate
                ? UserCertificate.CommonName(certificate.SubjectName)
                : "";
            connection?.CertificateName = name;
        }

        return name.Length == 0 || http.Request.Headers.ContainsKey(GatewayHeader) ? null : name;
    }
}
