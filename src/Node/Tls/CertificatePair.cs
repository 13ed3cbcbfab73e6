using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Tls;

/// <summary>Reads or generates a certificate with its key and intermediate certificates.</summary>
internal static class CertificatePair
{
    /// <param name="files">Two PEM files: first the certificates, beginning with the server's own, then its key.</param>
    public static CertificateFile Parse(byte[][] files) =>
        new(PemFiles.ParseWithKey(PemFiles.Decode(files[0]), PemFiles.Decode(files[1])), ParseAuthorities(files));

    /// <summary>Reads the certificates of authorities, as PEM.</summary>
    /// <exception cref="CryptographicException">The file contains no certificate.</exception>
    public static X509Certificate2Collection ParseAuthorities(byte[][] files) => PemFiles.ParseCertificates(PemFiles.Decode(files[0]));

    /// <param name="names">Host names and addresses for which the certificate is valid.</param>
    public static SslStreamCertificateContext SelfSigned(IEnumerable<string> names, int years, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("O=WebEtcd", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(HostNames.ToExtension(names.Append("localhost")));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(KeyPurpose.Server), new Oid(KeyPurpose.Client)], critical: false));
        return PemFiles.CreateContext(request.CreateSelfSigned(now.AddMinutes(-5), now.AddYears(years)), []);
    }
}

/// <param name="Chain">All certificates of the file. The context leaves out a root.</param>
internal sealed record CertificateFile(SslStreamCertificateContext Context, X509Certificate2Collection Chain);
