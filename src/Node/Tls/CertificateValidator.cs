using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Tls;

/// <summary>Verifies certificates of clients, members and servers. Thread-safe.</summary>
/// <param name="kind">The authority of <paramref name="secret"/> that this port trusts.</param>
internal sealed class CertificateValidator(TlsOptions options, ILogger logger, SecretFile? secret = null, AuthorityKind kind = default)
{
    private const int MaxCalledHosts = 256;

    private readonly AuthoritiesInUse _inUse = new();

    /// <summary>Repeats a handshake's check for revocation with another list. An entry lives as long as the certificate of its connection.</summary>
    private readonly ConditionalWeakTable<X509Certificate2, Predicate<RevocationList>> _revocationChecks = [];

    /// <summary>The host names by which this node has called members.</summary>
    private readonly ConcurrentDictionary<string, bool> _calledHosts = new(StringComparer.OrdinalIgnoreCase);

    private readonly ReloadedFile<X509Certificate2Collection>? _authorities =
        options.TrustedCaFile is { } path ? new ReloadedFile<X509Certificate2Collection>([path], CertificatePair.ParseAuthorities, logger) : null;

    private readonly ReloadedFile<RevocationList>? _revocationList = options.CrlFile is { } path ? new ReloadedFile<RevocationList>([path], RevocationList.Parse, logger) : null;

    public Func<IPAddress, IReadOnlyList<string>> ReverseLookup { get; init; } = CertificateAddress.HostNamesOf;

    public Func<string, IPAddress[]> Lookup { get; init; } = CertificateAddress.AddressesOf;

    /// <summary>For each file, why it cannot be used now; null if it can.</summary>
    public IEnumerable<string?> FileProblems => [_authorities?.Problem, _revocationList?.Problem];

    /// <summary>Reads the file; null without one. The result is the same object until the file changes.</summary>
    public RevocationList? ReadRevocationList() => _revocationList?.Current;

    /// <summary>Returns whether a list revokes the certificate of a finished handshake; null if no list applies to it.</summary>
    public Predicate<RevocationList>? RevocationCheckOf(X509Certificate2 certificate) =>
        _revocationChecks.TryGetValue(certificate, out Predicate<RevocationList>? check) ? check : null;

    /// <exception cref="IOException">A file cannot be used; the message has its name and the reason.</exception>
    public void Check()
    {
        _ = _authorities?.Current;
        _ = _revocationList?.Current;
    }

    /// <summary>Returns why the certificate of an incoming connection is rejected; null if it is accepted.</summary>
    /// <param name="address">The remote address, to compare with the names in the certificate; null to skip this comparison.</param>
    public string? FindClientProblem(X509Certificate2? certificate, X509Chain? chain, IPAddress? address)
    {
        if (certificate is null)
        {
            return "it shows none";
        }

        // Each member can issue any name, so names and addresses would prove nothing, and they fail behind NAT.
        if (kind == AuthorityKind.Members && IsJudgedBySecret(certificate))
        {
            return FindTrustProblem(certificate, chain, KeyPurpose.Client);
        }

        return FindTrustProblem(certificate, chain, KeyPurpose.Client)
            ?? FindNameProblem(certificate)
            ?? (address is null || HasNameList ? null : CertificateAddress.FindProblem(certificate, address, HostNamesOf));
    }

    /// <summary>Returns why the certificate of the server of an outgoing connection is rejected; null if it is accepted.</summary>
    public string? FindServerProblem(X509Certificate2? certificate, X509Chain? chain, string host)
    {
        if (_calledHosts.Count >= MaxCalledHosts)
        {
            _calledHosts.Clear();
        }

        _calledHosts[host] = true;
        if (options is { Auto: true, TrustedCaFile: null } && (secret is null || !options.RequiresCertificate))
        {
            // Generated certificates cannot be verified. Unlike in etcd, this also holds if the node has a certificate file.
            return null;
        }

        if (certificate is null)
        {
            return "it shows none";
        }

        return FindTrustProblem(certificate, chain, KeyPurpose.Server)
            ?? (IsJudgedBySecret(certificate) || certificate.MatchesHostname(host, allowCommonName: false) ? null : $"it is not for {host}");
    }

    /// <summary>Whether only the secret file decides about a certificate. That holds for all that name it as their origin.</summary>
    public bool IsJudgedBySecret(X509Certificate2 certificate) =>
        secret is not null && (_authorities is null || AuthorityName.Parse(certificate.Issuer)?.SecretId == secret.Read().Id);

    /// <summary>Returns the trusted authorities that the port depends on, without those of the secret file.</summary>
    /// <param name="own">The port's own certificates and their intermediate certificates.</param>
    public IEnumerable<X509Certificate2> FindAuthoritiesInUse(IEnumerable<X509Certificate2> own) =>
        ReadOtherAuthorities() is { Count: > 0 } authorities ? _inUse.Of(authorities, own) : [];

    /// <summary>Returns all authorities that the port trusts. They are the same objects until a file changes.</summary>
    public X509Certificate2[] ReadAuthorities()
    {
        IEnumerable<X509Certificate2> ofSecret = (secret?.Read().Generations ?? []).Select(generation => generation.Of(kind).Certificate);
        return [.. ReadOtherAuthorities() ?? [], .. ofSecret];
    }

    private bool HasNameList => options.AllowedCommonNames.Count > 0 || options.AllowedHostnames.Count > 0;

    /// <summary>The system returns only one name of an address, so the names of the members that have this address count too.</summary>
    private IEnumerable<string> HostNamesOf(IPAddress address) =>
        ReverseLookup(address).Concat(_calledHosts.Keys.Where(host => Lookup(host).Contains(address)));

    /// <summary>
    /// Returns the trusted authorities without those of the secret file; null without a file of authorities. So a <c>ca.pem</c> among them
    /// cannot keep an ended generation, not even for a certificate that spells its issuer in another way.
    /// </summary>
    private X509Certificate2Collection? ReadOtherAuthorities()
    {
        X509Certificate2Collection? all = _authorities?.Current;
        return all is null || secret?.Last.Id is not { } id ? all : [.. all.Where(one => AuthorityName.Parse(one.Subject)?.SecretId != id)];
    }

    private string? FindTrustProblem(X509Certificate2 certificate, X509Chain? received, string purpose)
    {
        if (IsJudgedBySecret(certificate))
        {
            return FindSecretProblem(certificate, secret!.Read(), purpose);
        }

        X509Certificate2Collection? authorities = ReadOtherAuthorities();
        X509Certificate2Collection sent = received?.ChainPolicy.ExtraStore ?? [];
        string? problem = Verify(certificate, sent, authorities, purpose);
        if (problem is null && authorities is not null)
        {
            _inUse.Note([certificate, .. sent], authorities);
        }

        return problem;
    }

    private string? FindSecretProblem(X509Certificate2 certificate, ClusterSecret current, string purpose)
    {
        if (AuthorityName.Parse(certificate.Issuer) is not { } issuer)
        {
            return $"it does not come from --tls-secret-file; its issuer is {CertificateTrust.Printable(certificate.Issuer)}";
        }

        return current.FindIssuerProblem(issuer, kind)
            ?? Verify(certificate, [], [current.Find(issuer)!.Certificate], purpose)
            ?? (kind == AuthorityKind.Clients && UserCertificate.Of(certificate, issuer) is var user && current.Notes.IsWithdrawn(user)
                ? $"it was revoked (user {CertificateTrust.Printable(user.User)}, serial number {user.Serial})"
                : null);
    }

    private string? Verify(X509Certificate2 certificate, X509Certificate2Collection sent, X509Certificate2Collection? authorities, string purpose)
    {
        if (ReadRevocationList() is not { } revoked)
        {
            return CertificateTrust.FindProblem(certificate, sent, authorities, purpose);
        }

        List<ChainLink[]> chains = [];
        IEnumerable<ChainLink> trusted = (authorities ?? []).Select(ChainLink.Of);
        _revocationChecks.AddOrUpdate(certificate, later => chains.Exists(chain => later.ContainsAny(chain, trusted)));
        return CertificateTrust.FindProblem(certificate, sent, authorities, purpose, chain =>
        {
            chains.Add([.. chain.Select(ChainLink.Of)]);
            return revoked.ContainsAny(chains[^1], trusted);
        });
    }

    private string? FindNameProblem(X509Certificate2 certificate)
    {
        // Not GetNameInfo, which returns another part of the subject, or a host name, if there is no common name.
        if (options.AllowedCommonNames.Count > 0
            && !options.AllowedCommonNames.Contains(UserCertificate.CommonName(certificate.SubjectName), StringComparer.Ordinal))
        {
            return "its common name is not in the list of allowed common names";
        }

        return options.AllowedHostnames.Count == 0 || options.AllowedHostnames.Any(name => certificate.MatchesHostname(name, allowCommonName: false))
            ? null
            : "it is not issued for an allowed host name";
    }
}

/// <summary>etcd's rule for members: a certificate with host names or addresses is valid only for connections from these hosts.</summary>
internal static class CertificateAddress
{
    private const string Wildcard = "*.";

    /// <summary>Returns why a certificate is not valid for a member at this address; null if it is valid, or if it has no host names and addresses.</summary>
    /// <param name="hostNamesOf">Returns the host names of an address, by reverse DNS.</param>
    public static string? FindProblem(X509Certificate2 certificate, IPAddress address, Func<IPAddress, IEnumerable<string>> hostNamesOf)
    {
        X509SubjectAlternativeNameExtension? names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        IPAddress[] addresses = [.. names?.EnumerateIPAddresses() ?? []];
        string[] hosts = [.. names?.EnumerateDnsNames() ?? []];
        IPAddress unmappedAddress = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        if ((addresses.Length == 0 && hosts.Length == 0) || addresses.Contains(unmappedAddress) || hosts.Any(host => !IsWildcard(host) && AddressesOf(host).Contains(unmappedAddress)))
        {
            return null;
        }

        // To compare a wildcard, look up the host name of the address.
        return hosts.Length > 0 && hostNamesOf(unmappedAddress).Any(name => hosts.Any(host => Matches(host, name.TrimEnd('.'))))
            ? null
            : $"it is not issued for the address {unmappedAddress} or a host name of that address";
    }

    public static IReadOnlyList<string> HostNamesOf(IPAddress address)
    {
        try
        {
            IPHostEntry entry = Dns.GetHostEntry(address);
            return [entry.HostName, .. entry.Aliases];
        }
        catch (SocketException)
        {
            return [];
        }
    }

    private static bool IsWildcard(string host) => host.StartsWith(Wildcard, StringComparison.Ordinal);

    private static bool Matches(string host, string name) => IsWildcard(host)
        ? name.EndsWith(host[1..], StringComparison.OrdinalIgnoreCase)
        : name.Equals(host, StringComparison.OrdinalIgnoreCase);

    public static IPAddress[] AddressesOf(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];
        }
    }
}
