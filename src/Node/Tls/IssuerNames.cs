using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Node.Tls;

/// <summary>
/// Names the trusted authorities in a port's request for a certificate. A client then chooses among its certificates, and can tell why it
/// is rejected. Thread-safe.
/// </summary>
internal sealed class IssuerNames
{
    /// <summary>Some TLS libraries reject a long request. The names are never cut, because Go withholds a certificate whose issuer is missing.</summary>
    private const int MaxBytes = 8 * 1024;

    private const int LengthBytes = 2;

    private volatile Named? _last;

    /// <summary>Returns the port's own certificate, with the names of all authorities or of none.</summary>
    public SslStreamCertificateContext AddTo(CertificateFile own, X509Certificate2[] authorities)
    {
        // Windows can name only the authorities of a system store.
        if (OperatingSystem.IsWindows())
        {
            return own.Context;
        }

        if (_last is not { } last || last.Own != own.Context || !last.Authorities.SequenceEqual(authorities, ReferenceEqualityComparer.Instance))
        {
            _last = last = new Named(own.Context, authorities, Create(own, authorities));
        }

        return last.Context;
    }

    private static SslStreamCertificateContext Create(CertificateFile own, X509Certificate2[] authorities)
    {
        X509Certificate2[] distinct = [.. authorities.DistinctBy(one => Convert.ToHexString(one.SubjectName.RawData))];
        if (distinct.Sum(one => LengthBytes + one.SubjectName.RawData.Length) > MaxBytes || authorities.Any(IsPinned))
        {
            return own.Context;
        }

        // .NET builds the port's own chain with these authorities, and would end it at one of them. So they are added afterwards.
        X509Certificate2Collection named = [];
        var trust = SslCertificateTrust.CreateForX509Collection(named, sendTrustInHandshake: true);
        var context = SslStreamCertificateContext.Create(own.Context.TargetCertificate, [.. own.Chain.Skip(1)], offline: true, trust);
        named.AddRange(distinct);
        return context;
    }

    /// <summary>A CA file can list a client's own certificate. Its issuer is then missing from the names.</summary>
    private static bool IsPinned(X509Certificate2 trusted) =>
        trusted.Issuer != trusted.Subject && !trusted.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority);

    private sealed record Named(SslStreamCertificateContext Own, X509Certificate2[] Authorities, SslStreamCertificateContext Context);
}
