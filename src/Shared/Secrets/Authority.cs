using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Shared.Secrets;

/// <summary>An authority of the secret file, with its key. Not thread-safe.</summary>
internal sealed record Authority(AuthorityName Name, X509Certificate2 Certificate, ECDsa Key)
{
    /// <summary>Certificates are valid from this long before they are made, for machines whose clocks are behind.</summary>
    public static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    private const int SerialBytes = 16;

    public DateTimeOffset End => Certificate.NotAfter.ToUniversalTime();

    public static ECDsa CreateKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public static Authority Create(AuthorityName name, DateTimeOffset now, DateTimeOffset end)
    {
        ECDsa key = CreateKey();
        CertificateRequest request = CreateAuthorityRequest(new X500DistinguishedName(name.Subject), key);
        return new Authority(name, Sign(request, request.SubjectName, key, now, end), key);
    }

    /// <summary>
    /// Returns a second certificate of this authority, for browsers: the same name and key, but only for servers with these names.
    /// A browser takes the constraints from the certificate that it has, so they also bind a thief of the key.
    /// </summary>
    public X509Certificate2 ConstrainTo(BrowserNames names)
    {
        CertificateRequest request = CreateAuthorityRequest(Certificate.SubjectName, Key);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(KeyPurpose.Server)], critical: false));
        request.CertificateExtensions.Add(names.ToNameConstraints());
        return Sign(request, request.SubjectName, Key, Certificate.NotBefore.ToUniversalTime() + Backdating, End);
    }

    /// <summary>
    /// Issues the certificate of a port. That of the client port is for servers only and has no common name, so it can never be a user.
    /// </summary>
    /// <param name="hosts">Host names and addresses.</param>
    public X509Certificate2 IssueForNode(ECDsa key, IEnumerable<string> hosts, DateTimeOffset now, DateTimeOffset end)
    {
        bool isMember = Name.Kind == AuthorityKind.Members;
        var subject = new X500DistinguishedName(isMember ? "OU=peer port, O=WebEtcd" : "OU=client port, O=WebEtcd");
        CertificateRequest request = CreateRequest(subject, key, isMember ? [KeyPurpose.Server, KeyPurpose.Client] : [KeyPurpose.Server]);
        request.CertificateExtensions.Add(HostNames.ToExtension(hosts));
        return Sign(request, Certificate.SubjectName, Key, now, end);
    }

    /// <summary>Issues the certificate of a user. It is for clients only and has no host name, so it can never be a server.</summary>
    public X509Certificate2 IssueForUser(ECDsa key, string user, DateTimeOffset now, DateTimeOffset end)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(user);
        return Sign(CreateRequest(subject.Build(), key, [KeyPurpose.Client]), Certificate.SubjectName, Key, now, end);
    }

    private static CertificateRequest CreateAuthorityRequest(X500DistinguishedName subject, ECDsa key)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var keyId = new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, hasPathLengthConstraint: true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(keyId);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(keyId));
        return request;
    }

    private CertificateRequest CreateRequest(X500DistinguishedName subject, ECDsa key, string[] purposes)
    {
        OidCollection usages = [];
        foreach (string purpose in purposes)
        {
            usages.Add(new Oid(purpose));
        }

        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(Certificate, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        return request;
    }

    private static X509Certificate2 Sign(CertificateRequest request, X500DistinguishedName issuer, ECDsa key, DateTimeOffset now, DateTimeOffset end) =>
        request.Create(issuer, X509SignatureGenerator.CreateForECDsa(key), now - Backdating, end, RandomNumberGenerator.GetBytes(SerialBytes));
}

internal enum AuthorityKind
{
    /// <summary>Signs the certificates of the peer port.</summary>
    Members,

    /// <summary>Signs the certificates of the client port, and those of users.</summary>
    Clients,
}

/// <summary>
/// The subject of an authority. Each certificate repeats it as its issuer, so a refusal can say where the certificate comes from.
/// </summary>
/// <param name="SecretId">Random; the same in all generations of a secret file.</param>
/// <param name="GenerationId">Random; differs between two generations that were made from the same file and have the same number.</param>
internal sealed partial record AuthorityName(AuthorityKind Kind, string SecretId, int Generation, string GenerationId)
{
    private const int IdDigits = 8;

    public string Subject => string.Create(
        CultureInfo.InvariantCulture,
        $"CN=WebEtcd {(Kind == AuthorityKind.Members ? "members" : "clients")} {SecretId} generation {Generation} {GenerationId}");

    public static string CreateId() => RandomNumberGenerator.GetHexString(IdDigits, lowercase: true);

    /// <summary>Returns null for the name of any other authority.</summary>
    public static AuthorityName? Parse(string subject) => Pattern().Match(subject) is { Success: true, Groups: var parts }
        ? new AuthorityName(
            parts[1].Value == "members" ? AuthorityKind.Members : AuthorityKind.Clients,
            parts[2].Value,
            int.Parse(parts[3].Value, CultureInfo.InvariantCulture),
            parts[4].Value)
        : null;

    [GeneratedRegex(@"^CN=WebEtcd (members|clients) ([0-9a-f]{8}) generation ([1-9][0-9]{0,8}) ([0-9a-f]{8})\z")]
    private static partial Regex Pattern();
}

/// <summary>The hosts for which a certificate is valid.</summary>
internal static class HostNames
{
    /// <summary>Whether the text is an address, a host name, or a wildcard such as <c>*.example.com</c>.</summary>
    public static bool IsValid(string host)
    {
        try
        {
            ToExtension([host]);
            return Uri.CheckHostName(host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host) != UriHostNameType.Unknown;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    public static X509Extension ToExtension(IEnumerable<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts.Select(host => host.Trim('[', ']').TrimEnd('.')).Distinct(StringComparer.OrdinalIgnoreCase))
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        return names.Build();
    }
}
