using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Node.Tls;

namespace WebEtcd.Node.Tests.Hosting;

/// <summary>Certificates for a member at 192.0.2.7, whose DNS name is m1.peers.test.</summary>
public sealed class CertificateAddressTests
{
    [Theory]
    [InlineData(true, "")]
    [InlineData(true, "uri:spiffe://cluster/m1")]
    [InlineData(true, "192.0.2.7")]
    [InlineData(true, "*.peers.test")]
    [InlineData(true, "*.other.test", "*.peers.test")]
    [InlineData(true, "198.51.100.1", "m1.peers.test")]
    [InlineData(true, "M1.Peers.Test")]
    [InlineData(false, "198.51.100.1")]
    [InlineData(false, "*.other.test")]
    [InlineData(false, "*.m1.peers.test")]
    [InlineData(false, "m2.peers.test")]
    [InlineData(false, "uri:spiffe://cluster/m1", "198.51.100.1")]
    public void A_certificate_is_valid_for_the_hosts_in_it(bool isGood, params string[] names)
    {
        using X509Certificate2 certificate = With(names);
        foreach (string address in new[] { "192.0.2.7", "::ffff:192.0.2.7" })
        {
            Assert.Equal(isGood, CertificateAddress.FindProblem(certificate, IPAddress.Parse(address), _ => ["m1.peers.test."]) is null);
        }
    }

    private static X509Certificate2 With(string[] names)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=m1", key, HashAlgorithmName.SHA256);
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (string name in names.Where(name => name.Length > 0))
        {
            if (name.StartsWith("uri:", StringComparison.Ordinal))
            {
                alternatives.AddUri(new Uri(name[4..]));
            }
            else if (IPAddress.TryParse(name, out IPAddress? address))
            {
                alternatives.AddIpAddress(address);
            }
            else
            {
                alternatives.AddDnsName(name);
            }
        }

        if (names is not [""])
        {
            request.CertificateExtensions.Add(alternatives.Build());
        }

        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
