using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Tls;

/// <summary>
/// The certificate that a port issues for itself. It is renewed when it is asked for, so a handshake gets a valid one even after the
/// process was paused, or the clock has jumped. Thread-safe.
/// </summary>
internal sealed class IssuedCertificate(SecretFile file, AuthorityKind kind, IReadOnlyList<string> hosts, TimeSpan lifetime, TimeProvider time)
{
    private readonly Lock _lock = new();

    /// <summary>Exists only in memory. It stays through renewals, since <see cref="OpenConnections"/> recognizes a member by it.</summary>
    private readonly ECDsa _key = Authority.CreateKey();
    private Issued? _issued;

    public SslStreamCertificateContext Current
    {
        get
        {
            lock (_lock)
            {
                Authority authority = file.Read().Signing.Of(kind);
                DateTimeOffset now = time.GetUtcNow();
                if (_issued is null || _issued.Authority != authority.Name || now < _issued.At || now - _issued.At >= lifetime / 2)
                {
                    // A certificate drops the fraction of its last second.
                    using X509Certificate2 certificate = authority.IssueForNode(_key, hosts, now, now + lifetime + TimeSpan.FromSeconds(1));
                    _issued = new Issued(PemFiles.CreateContext(certificate.CopyWithPrivateKey(_key), []), authority.Name, now);
                }

                return _issued.Context;
            }
        }
    }

    private sealed record Issued(SslStreamCertificateContext Context, AuthorityName Authority, DateTimeOffset At);
}
