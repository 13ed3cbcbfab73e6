using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.SystemTests.Tls;

/// <summary>Issues certificates of the kind that kubeadm gives etcd: RSA with restricted usages, and keys in PKCS #1 files.</summary>
internal sealed class KubeadmAuthority : IDisposable
{
    private const int KeyBits = 2048;
    private const X509KeyUsageFlags Usages = X509KeyUsageFlags.KeyEncipherment | X509KeyUsageFlags.DigitalSignature;

    private static readonly Oid ForServers = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ForClients = new("1.3.6.1.5.5.7.3.2");

    private readonly X509Certificate2 _certificate;
    private readonly string _directory;

    public KubeadmAuthority(string directory)
    {
        _directory = directory;
        using var key = RSA.Create(KeyBits);
        CertificateRequest request = RequestOf("etcd-ca", key, isAuthority: true);
        _certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-10), DateTimeOffset.UtcNow.AddDays(10));
        File = Path.Combine(directory, "etcd-ca.crt");
        System.IO.File.WriteAllText(File, _certificate.ExportCertificatePem());
    }

    /// <summary>The file of the authority's own certificate.</summary>
    public string File { get; }

    /// <summary>Issues a certificate that names no host, and that no server can use.</summary>
    public TestCertificate IssueForClient(string name) => Issue(name, name, new X509EnhancedKeyUsageExtension([ForClients], false));

    public TestCertificate IssueForMember(string name, string port)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        names.AddIpAddress(IPAddress.IPv6Loopback);
        return Issue(name, $"{name}-{port}", new X509EnhancedKeyUsageExtension([ForServers, ForClients], false), names.Build());
    }

    public void Dispose() => _certificate.Dispose();

    private static CertificateRequest RequestOf(string name, RSA key, bool isAuthority)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(isAuthority ? Usages | X509KeyUsageFlags.KeyCertSign : Usages, true));
        return request;
    }

    private TestCertificate Issue(string name, string fileName, params X509Extension[] extensions)
    {
        using var key = RSA.Create(KeyBits);
        CertificateRequest request = RequestOf(name, key, isAuthority: false);
        foreach (X509Extension extension in extensions)
        {
            request.CertificateExtensions.Add(extension);
        }

        byte[] serial = [1, .. RandomNumberGenerator.GetBytes(7)];
        using X509Certificate2 certificate = request.Create(_certificate, _certificate.NotBefore, DateTimeOffset.UtcNow.AddDays(1), serial);
        var files = new TestCertificate(Path.Combine(_directory, fileName + ".crt"), Path.Combine(_directory, fileName + ".key"), serial);
        System.IO.File.WriteAllText(files.KeyFile, key.ExportRSAPrivateKeyPem());
        System.IO.File.WriteAllText(files.CertFile, certificate.ExportCertificatePem());
        return files;
    }
}
