using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Node.Tls;

/// <summary>A certificate on whose dates the node depends.</summary>
/// <param name="Use"><c>client</c> or <c>peer</c> for a port, <c>follow</c> for the connection to the followed cluster.</param>
/// <param name="Name">Names the certificate and its file in a message.</param>
internal sealed record WatchedCertificate(string Use, CertificateRole Role, string Name, string Subject, DateTimeOffset From, DateTimeOffset To)
{
    public static WatchedCertificate Of(X509Certificate2 certificate, string use, CertificateRole role, string name) =>
        new(use, role, name, certificate.Subject, certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());

    /// <param name="chain">The content of a certificate file: the own certificate, then its issuers.</param>
    public static IEnumerable<WatchedCertificate> OfChain(X509Certificate2Collection chain, string use, string file) =>
    [
        Of(chain[0], use, CertificateRole.Own, file),
        .. AuthoritiesInUse.IssuersOf([chain[0]], [.. chain.Skip(1)]).Select(issuer => OfIssuer(issuer, use, file)),
    ];

    public static WatchedCertificate OfIssuer(X509Certificate2 issuer, string use, string file) => issuer.Subject == issuer.Issuer
        ? Of(issuer, use, CertificateRole.Authority, $"the CA {issuer.Subject} in {file}")
        : Of(issuer, use, CertificateRole.Intermediate, $"the intermediate certificate {issuer.Subject} in {file}");
}

internal enum CertificateRole
{
    /// <summary>The node's certificate from a file, or from --auto-tls.</summary>
    Own,

    /// <summary>The node's certificate from the secret file. The node renews it.</summary>
    Issued,
    Intermediate,
    Authority,

    /// <summary>A generation of the secret file.</summary>
    Generation,

    /// <summary>A certificate of <c>webetcd tls client</c> on an open connection.</summary>
    User,
}

/// <summary>
/// Finds the authorities of a file that something depends on. A bundle often has authorities that have expired, and that nothing needs.
/// Thread-safe.
/// </summary>
internal sealed class AuthoritiesInUse
{
    private readonly ConcurrentDictionary<string, bool> _thumbprints = new(StringComparer.Ordinal);

    /// <summary>Returns the issuers of some certificates, and their issuers. An authority that was renewed with its key counts by its last end.</summary>
    public static List<X509Certificate2> IssuersOf(IEnumerable<X509Certificate2> certificates, X509Certificate2Collection authorities)
    {
        List<X509Certificate2> found = [];
        Queue<X509Certificate2> open = new(certificates);
        while (open.TryDequeue(out X509Certificate2? certificate))
        {
            IEnumerable<X509Certificate2> issuers = authorities.Where(authority => MayHaveIssued(authority, certificate))
                .OrderByDescending(authority => authority.NotAfter)
                .DistinctBy(authority => authority.GetPublicKeyString());
            foreach (X509Certificate2 issuer in issuers.Where(issuer => !found.Contains(issuer)))
            {
                found.Add(issuer);
                open.Enqueue(issuer);
            }
        }

        return found;
    }

    /// <summary>Remembers the authorities above an accepted certificate and its intermediate certificates.</summary>
    public void Note(IEnumerable<X509Certificate2> chain, X509Certificate2Collection authorities)
    {
        foreach (X509Certificate2 issuer in IssuersOf(chain, authorities))
        {
            _thumbprints[issuer.Thumbprint] = true;
        }
    }

    /// <summary>Returns the authorities above the node's own certificates and above accepted ones, and the authority that ends last.</summary>
    public IEnumerable<X509Certificate2> Of(X509Certificate2Collection authorities, IEnumerable<X509Certificate2> own) =>
        IssuersOf(own, authorities)
            .Concat(authorities.Where(authority => _thumbprints.ContainsKey(authority.Thumbprint) && !IsRenewed(authority, authorities)))
            .Append(authorities.MaxBy(authority => authority.NotAfter)!)
            .DistinctBy(authority => authority.Thumbprint);

    private static bool IsRenewed(X509Certificate2 authority, X509Certificate2Collection authorities) => authorities.Any(other =>
        other.Subject == authority.Subject && other.NotAfter > authority.NotAfter && other.GetPublicKeyString() == authority.GetPublicKeyString());

    /// <summary>Compares names, and the identifiers of keys where both certificates have one.</summary>
    private static bool MayHaveIssued(X509Certificate2 authority, X509Certificate2 certificate)
    {
        if (!certificate.Issuer.Equals(authority.Subject, StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        try
        {
            ReadOnlyMemory<byte>? wanted = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier;
            X509SubjectKeyIdentifierExtension? own = authority.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault();
            return wanted is null || own is null || wanted.Value.Span.SequenceEqual(own.SubjectKeyIdentifierBytes.Span);
        }
        catch (System.Security.Cryptography.CryptographicException)
        {
            return true;
        }
    }
}
