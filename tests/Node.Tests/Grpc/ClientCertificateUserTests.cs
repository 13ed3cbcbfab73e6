using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Clients;

namespace WebEtcd.Node.Tests.Grpc;

public sealed class ClientCertificateUserTests
{
    [Theory]
    [InlineData("CN=alice", "alice")]
    [InlineData("CN=alice,O=team,C=DE", "alice")]
    [InlineData("O=team,CN=bob", "bob")]
    [InlineData("CN=\"Müller, Ü\"", "Müller, Ü")]
    [InlineData("O=root", null)]
    [InlineData("", null)]
    public void The_common_name_is_found_wherever_it_stands(string subject, string? expected)
    {
        using X509Certificate2 certificate = Issue(subject);
        Assert.Equal(expected, ClientCertificateUser.Of(Request(certificate)));
    }

    [Fact]
    public void The_last_of_several_common_names_counts_also_in_a_part_with_several_values()
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach ((string type, string value)[] part in new (string, string)[][] { [("2.5.4.3", "first")], [("2.5.4.3", "carol"), ("2.5.4.10", "team")] })
            {
                using (writer.PushSetOf())
                {
                    foreach ((string type, string value) in part)
                    {
                        using (writer.PushSequence())
                        {
                            writer.WriteObjectIdentifier(type);
                            writer.WriteCharacterString(UniversalTagNumber.UTF8String, value);
                        }
                    }
                }
            }
        }

        Assert.Equal("carol", Shared.Secrets.UserCertificate.CommonName(new X500DistinguishedName(writer.Encode())));
    }

    [Fact]
    public void A_call_that_a_gateway_passes_on_is_not_the_gateways()
    {
        using X509Certificate2 certificate = Issue("CN=root");
        HttpContext http = Request(certificate);
        http.Request.Headers["grpcgateway-accept"] = "*/*";
        Assert.Null(ClientCertificateUser.Of(http));
    }

    [Fact]
    public void A_connection_keeps_the_name_but_each_call_says_whether_a_gateway_sent_it()
    {
        using X509Certificate2 certificate = Issue("CN=root");
        var connection = new ClientConnection(1, "127.0.0.1:1", DateTimeOffset.UnixEpoch);
        HttpContext passedOn = Request(certificate);
        passedOn.Request.Headers["grpcgateway-accept"] = "*/*";
        Assert.Null(ClientCertificateUser.Of(passedOn, connection));
        Assert.Equal("root", ClientCertificateUser.Of(new DefaultHttpContext(), connection));
        Assert.Null(ClientCertificateUser.Of(passedOn, connection));
    }

    [Fact]
    public void There_is_no_user_without_a_certificate_or_without_TLS()
    {
        using X509Certificate2 certificate = Issue("CN=root");
        HttpContext http = Request(certificate);
        http.Request.Scheme = "http";
        Assert.Null(ClientCertificateUser.Of(http));
        http.Request.Scheme = "https";
        http.Connection.ClientCertificate = null;
        Assert.Null(ClientCertificateUser.Of(http));
    }

    private static DefaultHttpContext Request(X509Certificate2 certificate)
    {
        var http = new DefaultHttpContext();
        http.Request.Scheme = "https";
        http.Connection.ClientCertificate = certificate;
        return http;
    }

    private static X509Certificate2 Issue(string subject)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest(subject, key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
