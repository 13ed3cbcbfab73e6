using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Testing.Tls;

/// <summary>A certificate with its key. It has no key identifiers, like those that OpenSSL 1.1 makes by default.</summary>
public sealed record MadeCertificate(X509Certificate2 Certificate, AsymmetricAlgorithm Key)
{
    public string Pem => Certificate.ExportCertificatePem() + "\n";

    public string KeyPem => Key.ExportPkcs8PrivateKeyPem() + "\n";

    /// <param name="name">The common name, or a whole subject such as <c>O=company</c>.</param>
    /// <param name="issuer">Null for a self-signed certificate.</param>
    public static MadeCertificate Create(string name, MadeCertificate? issuer, CertificateTraits traits)
    {
        AsymmetricAlgorithm key = traits.HasRsaKey ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X500DistinguishedName subject = new(name.Contains('=', StringComparison.Ordinal) ? name : $"CN={name}");
        CertificateRequest request = new(subject, new PublicKey(key), HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(traits.IsAuthority, traits.IsLast, 0, critical: true));
        if (!traits.IsAuthority)
        {
            SubjectAlternativeNameBuilder names = new();
            names.AddDnsName("node.example");
            names.AddIpAddress(IPAddress.Loopback);
            request.CertificateExtensions.Add(names.Build());
        }

        if (traits.Url is { } url)
        {
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension([url + "ocsp"], [url + "issuer.der"]));
            request.CertificateExtensions.Add(CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([url + "list.crl"]));
        }

        if (traits.Extension is { } extension)
        {
            request.CertificateExtensions.Add(extension);
        }

        if (traits.HasApplicationPolicies)
        {
            request.CertificateExtensions.Add(CreateApplicationPolicies());
        }

        DateTimeOffset end = DateTimeOffset.UtcNow.AddDays(traits.DaysLeft);
        byte[] serial = traits.Serial is { } number ? [number] : [1, .. RandomNumberGenerator.GetBytes(8)];
        X500DistinguishedName issuerName = issuer?.Certificate.SubjectName ?? subject;
        return new MadeCertificate(request.Create(issuerName, SignerOf(issuer?.Key ?? key), end.AddDays(-30), end, serial), key);
    }

    /// <summary>Returns this authority's list of revoked certificates, as DER.</summary>
    /// <param name="issuerName">The name in the list; null for the subject of this authority.</param>
    public byte[] Revoke(MadeCertificate[] revoked, string? issuerName = null)
    {
        CertificateRevocationListBuilder list = new();
        foreach (MadeCertificate one in revoked)
        {
            list.AddEntry(one.Certificate);
        }

        var keyId = X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([1]);
        X500DistinguishedName name = issuerName is null ? Certificate.SubjectName : new X500DistinguishedName(issuerName);
        return list.Build(name, SignerOf(Key), 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256, keyId);
    }

    private static X509Extension CreateApplicationPolicies()
    {
        AsnWriter writer = new(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach (string purpose in (string[])["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"])
            {
                using (writer.PushSequence())
                {
                    writer.WriteObjectIdentifier(purpose);
                }
            }
        }

        return new X509Extension("1.3.6.1.4.1.311.21.10", writer.Encode(), critical: false);
    }

    private static X509SignatureGenerator SignerOf(AsymmetricAlgorithm key) => key is RSA rsa
        ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
        : X509SignatureGenerator.CreateForECDsa((ECDsa)key);
}

public sealed record CertificateTraits
{
    public bool IsAuthority { get; init; }

    /// <summary>Whether an authority must not issue other authorities.</summary>
    public bool IsLast { get; init; }

    public bool HasRsaKey { get; init; }

    /// <summary>A certificate is valid in the 30 days before its end.</summary>
    public int DaysLeft { get; init; } = 10;

    public byte? Serial { get; init; }

    /// <summary>The start of the URLs of the issuer's certificate, OCSP responder and revocation list.</summary>
    public string? Url { get; init; }

    /// <summary>Whether Microsoft's Application Policies extension permits servers and clients.</summary>
    public bool HasApplicationPolicies { get; init; }

    public X509Extension? Extension { get; init; }
}
