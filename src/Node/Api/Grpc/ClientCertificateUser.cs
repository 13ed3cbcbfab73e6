using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Node.Clients;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>
/// Reads the user from a client's certificate, once for each connection. Use it only if <see cref="GrpcApiOptions.CertificatesNameUsers"/> is set.
/// </summary>
internal static class ClientCertificateUser
{
    // A JSON gateway sends this header. It calls with its own certificate on behalf of its clients.
    private const string GatewayHeader = "grpcgateway-accept";

    private const string CommonNameId = "2.5.4.3";

    /// <summary>Returns the common name in the client's certificate; null without a certificate or a name, and for calls from a JSON gateway.</summary>
    /// <param name="connection">Keeps the name, because the certificate of a connection never changes.</param>
    public static string? Of(HttpContext http, ClientConnection? connection = null)
    {
        string? name = connection?.CertificateName;
        if (name is null)
        {
            name = http.Request.IsHttps && http.Connection.ClientCertificate is { } certificate ? CommonName(certificate.SubjectName) : "";
            connection?.CertificateName = name;
        }

        return name.Length == 0 || http.Request.Headers.ContainsKey(GatewayHeader) ? null : name;
    }

    /// <summary>Returns the last common name of a subject, as etcd does; empty for a subject without a common name.</summary>
    internal static string CommonName(X500DistinguishedName subject)
    {
        string name = "";
        AsnReader parts = new AsnReader(subject.RawData, AsnEncodingRules.BER).ReadSequence();
        while (parts.HasData)
        {
            AsnReader attributes = parts.ReadSetOf(skipSortOrderValidation: true);
            while (attributes.HasData)
            {
                AsnReader attribute = attributes.ReadSequence();
                if (attribute.ReadObjectIdentifier() == CommonNameId && attribute.PeekTag() is { TagClass: TagClass.Universal } tag)
                {
                    name = attribute.ReadCharacterString((UniversalTagNumber)tag.TagValue);
                }
            }
        }

        return name;
    }
}
