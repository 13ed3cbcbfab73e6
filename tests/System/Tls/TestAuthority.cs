using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.SystemTests.Tls;

/// <summary>A certificate authority for one test, with its certificates as PEM files in a directory.</summary>
internal sealed class TestAuthority : IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _certificate;
    private readonly string _directory;

    public TestAuthority(string directory, string name = "ca")
    {
        _directory = directory;
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        _certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-10), DateTimeOffset.UtcNow.AddDays(10));
        File = Path.Combine(directory, name + ".pem");
        System.IO.File.WriteAllText(File, _certificate.ExportCertificatePem());
    }

    /// <summary>The file of the authority's own certificate.</summary>
    public string File { get; }

    /// <summary>Issues a certificate for loopback, for servers and clients, which is valid for an hour by default.</summary>
    public TestCertificate Issue(string commonName, TimeSpan? validFor = null, string hostName = "localhost", bool isForLoopback = true) =>
        IssueFor(new X500DistinguishedName($"CN={commonName}"), commonName, validFor, hostName, isForLoopback);

    public TestCertificate IssueFor(X500DistinguishedName subject, string fileName, TimeSpan? validFor = null, string hostName = "localhost", bool isForLoopback = true)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(hostName);
        if (isForLoopback)
        {
            names.AddIpAddress(IPAddress.Loopback);
        }
        return Sign(subject, fileName, validFor, names);
    }

    /// <summary>Issues a certificate without host names, which a node can compare with an address without DNS.</summary>
    public TestCertificate IssueForAddress(string commonName, IPAddress address)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(address);
        return Sign(new X500DistinguishedName($"CN={commonName}"), commonName, validFor: null, names);
    }

    private TestCertificate Sign(X500DistinguishedName subject, string fileName, TimeSpan? validFor, SubjectAlternativeNameBuilder names)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")], false));
        byte[] serial = RandomNumberGenerator.GetBytes(12);
        serial[0] = 1;
        using X509Certificate2 certificate = request.Create(_certificate, DateTimeOffset.UtcNow.AddDays(-5), DateTimeOffset.UtcNow + (validFor ?? TimeSpan.FromHours(1)), serial);
        var made = new TestCertificate(Path.Combine(_directory, fileName + ".pem"), Path.Combine(_directory, fileName + ".key"), serial);
        System.IO.File.WriteAllText(made.KeyFile, key.ExportPkcs8PrivateKeyPem());
        System.IO.File.WriteAllText(made.CertFile, certificate.ExportCertificatePem());
        return made;
    }

    /// <summary>Writes the list of revoked certificates.</summary>
    public string Revoke(string file, params TestCertificate[] revoked)
    {
        var list = new CertificateRevocationListBuilder();
        foreach (TestCertificate certificate in revoked)
        {
            list.AddEntry(certificate.Serial);
        }
        using X509Certificate2? signer = _certificate.HasPrivateKey ? null : _certificate.CopyWithPrivateKey(_key);
        string path = Path.Combine(_directory, file);
        System.IO.File.WriteAllText(path, PemEncoding.WriteString("X509 CRL", list.Build(signer ?? _certificate, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256)));
        return path;
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _key.Dispose();
    }
}

/// <summary>The files of a certificate and its key.</summary>
internal sealed record TestCertificate(string CertFile, string KeyFile, byte[] Serial);
