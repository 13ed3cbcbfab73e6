using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Shared.Connections;

/// <summary>
/// Verifies certificates by etcd's rules, for the server, the commands and the .NET client: each certificate in the file of authorities
/// is trusted, root or not; all issuers of one name are tried; nothing is downloaded. .NET alone trusts only roots and tries one issuer,
/// so this class lists the possible paths and lets .NET verify each of them. Thread-safe.
/// </summary>
internal static class CertificateTrust
{
    /// <summary>Most issuers that are tried for one certificate, as in Go. The other side chooses the certificates that it sends.</summary>
    private const int MaxIssuersTried = 100;

    private const int MaxNameCharacters = 200;
    private const string Revoked = "it was revoked";
    private const string NameConstraints = "2.5.29.30";
    private const string AnyPurpose = "2.5.29.37.0";
    private const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Returns a policy that downloads nothing. Without a policy, SslStream calls the issuer's URL in a certificate.</summary>
    /// <param name="roots">The trusted roots; null for those of the system.</param>
    public static X509ChainPolicy CreateOfflinePolicy(X509Certificate2Collection? roots)
    {
        X509ChainPolicy policy = new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (roots is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(roots);
        }

        return policy;
    }

    /// <summary>Returns why a certificate is not trusted; null if it is trusted. Host names are not compared.</summary>
    /// <param name="sent">The intermediate certificates that came with it.</param>
    /// <param name="authorities">The trusted certificates; null for the roots of the system.</param>
    /// <param name="purpose">One of <see cref="KeyPurpose"/>.</param>
    /// <param name="isRevoked">Gets the certificate and its issuers, and returns whether one of them is revoked.</param>
    public static string? FindProblem(
        X509Certificate2 certificate,
        X509Certificate2Collection sent,
        X509Certificate2Collection? authorities,
        string purpose,
        Func<IReadOnlyList<X509Certificate2>, bool>? isRevoked = null)
    {
        if (authorities is null)
        {
            return Verify(certificate, sent, trusted: null, purpose, isRevoked);
        }

        // Two questions, so that further certificates of the other side's choice can never undo a revocation.
        bool IsRevoked(IReadOnlyList<X509Certificate2> chain) =>
            isRevoked is not null
            && (isRevoked(WithIssuers(chain, authorities)) || isRevoked(WithIssuers(chain, [.. authorities, .. sent.Take(MaxIssuersTried)])));

        string? firstProblem = null;
        foreach (X509Certificate2[] path in FindPaths(certificate, sent, authorities))
        {
            string? problem = FindDateProblem(path) ?? VerifyPath(path, purpose, IsRevoked);
            if (problem is null or Revoked)
            {
                return problem;
            }

            firstProblem ??= problem;
        }

        // .NET finds a few more paths: it knows the intermediate certificates of the system, and ignores extra spaces in names.
        string? lastProblem = Verify(certificate, [.. sent.Take(MaxIssuersTried), .. authorities], authorities, purpose, IsRevoked);
        return lastProblem is null or Revoked
            ? lastProblem
            : firstProblem ?? $"no trusted CA has issued it; its issuer is {Printable(certificate.Issuer)}";
    }

    /// <summary>
    /// Returns why the extended key usages of a verified chain do not permit a purpose; null if they do. .NET ignores them in a certificate
    /// that has Microsoft's Application Policies, which some CAs copy from the request unchecked.
    /// </summary>
    public static string? FindUsageProblem(IEnumerable<X509Certificate2> chain, string purpose) => chain
        .SelectMany(certificate => certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>())
        .All(usages => usages.EnhancedKeyUsages.Cast<Oid>().Any(usage => usage.Value == purpose || usage.Value == AnyPurpose))
            ? null
            : DescribeWrongUsage(purpose);

    private static string DescribeWrongUsage(string purpose) =>
        $"it is not meant for {(purpose == KeyPurpose.Client ? "clients" : "servers")} (extended key usage)";

    /// <summary>Lists the paths from a certificate to a trusted one by names alone, shortest first.</summary>
    private static IEnumerable<X509Certificate2[]> FindPaths(
        X509Certificate2 certificate, X509Certificate2Collection sent, X509Certificate2Collection authorities)
    {
        X509Certificate2[] issuers = [.. authorities, .. sent.Take(MaxIssuersTried).Where(one => !Contains(authorities, one))];
        Queue<X509Certificate2[]> paths = new();
        paths.Enqueue([certificate]);
        int tried = 0;
        while (paths.TryDequeue(out X509Certificate2[]? path))
        {
            if (Contains(authorities, path[^1]))
            {
                yield return path;
                continue;
            }

            foreach (X509Certificate2 issuer in issuers.Where(one => HasIssuerName(path[^1], one) && !Contains(path, one)))
            {
                if (++tried <= MaxIssuersTried)
                {
                    paths.Enqueue([.. path, issuer]);
                }
            }
        }
    }

    /// <summary>Adds the authorities above a path, since revoking one of them revokes all certificates below it.</summary>
    private static List<X509Certificate2> WithIssuers(IReadOnlyList<X509Certificate2> path, X509Certificate2Collection authorities)
    {
        List<X509Certificate2> all = [.. path];
        for (int i = path.Count - 1; i < all.Count; i++)
        {
            X509Certificate2 below = all[i];
            if (!HasIssuerName(below, below))
            {
                all.AddRange([.. authorities.Where(one => HasIssuerName(below, one) && !Contains(all, one))]);
            }
        }

        return all;
    }

    /// <summary>OpenSSL does not check the dates of the last certificate of a path that ends below the root.</summary>
    private static string? FindDateProblem(X509Certificate2[] path)
    {
        DateTime now = DateTime.UtcNow;
        for (int i = 0; i < path.Length; i++)
        {
            string name = i == 0 ? "it" : $"its CA {Printable(path[i].Subject)}";
            DateTime from = path[i].NotBefore.ToUniversalTime();
            DateTime to = path[i].NotAfter.ToUniversalTime();
            if (now < from || now > to)
            {
                return now < from ? $"{name} is not valid before {from:u}" : $"{name} expired on {to:u}";
            }
        }

        return null;
    }

    private static string? VerifyPath(X509Certificate2[] path, string purpose, Func<IReadOnlyList<X509Certificate2>, bool> isRevoked)
    {
        X509Certificate2 certificate = path[0];
        X509Certificate2 trusted = path[^1];

        // Revocation is checked on the chain that .NET has verified, which may use the system's certificates instead of the path's.
        string? problem = Verify(certificate, [.. path[1..]], [trusted], purpose, isRevoked);

        // OpenSSL takes a certificate with the subject of its authority for self-signed, and does not look for that authority.
        if (problem is not (null or Revoked) && path.Length == 2 && HasIssuerName(certificate, certificate))
        {
            bool isIssued = IsUnrestrictedAuthority(trusted) && IsSignedBy(certificate, trusted);
            if (isIssued)
            {
                problem = Verify(certificate, [], [certificate], purpose) ?? Verify(trusted, [], [trusted], purpose);
                return problem is null && isRevoked(path) ? Revoked : problem;
            }
        }

        return problem;
    }

    /// <param name="trusted">The chain must reach one of these certificates; null for the roots of the system.</param>
    private static string? Verify(
        X509Certificate2 certificate,
        X509Certificate2Collection issuers,
        X509Certificate2Collection? trusted,
        string purpose,
        Func<IReadOnlyList<X509Certificate2>, bool>? isRevoked = null)
    {
        using X509Chain chain = new() { ChainPolicy = CreateOfflinePolicy(trusted) };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(purpose));
        chain.ChainPolicy.ExtraStore.AddRange(issuers);
        X509Certificate2[] elements = [];
        try
        {
            bool isValid = chain.Build(certificate);
            elements = [.. chain.ChainElements.Select(element => element.Certificate)];
            int trustedIndex = trusted is null ? -1 : Array.FindIndex(elements, element => Contains(trusted, element));
            bool reachesTrusted = trustedIndex >= 0;
            X509ChainStatus[] faults = [.. chain.ChainStatus.Where(status => !reachesTrusted || (status.Status & ~NoRoot) != 0)];
            if (faults.Any(status => status.Status.HasFlag(X509ChainStatusFlags.NotValidForUsage)))
            {
                return DescribeWrongUsage(purpose);
            }

            if (faults.Length > 0 || !(isValid || reachesTrusted))
            {
                return string.Join("; ", faults.Select(status => status.StatusInformation.Trim().TrimEnd('.')).Distinct().DefaultIfEmpty("it is not valid"));
            }

            // Nobody vouches for the certificates above the trusted one.
            X509Certificate2[] verified = reachesTrusted ? elements[..(trustedIndex + 1)] : elements;
            return FindUsageProblem(verified, purpose) ?? FindDateProblem(verified) ?? (isRevoked?.Invoke(verified) == true ? Revoked : null);
        }
        catch (CryptographicException error)
        {
            return error.Message;
        }
        finally
        {
            Array.ForEach(elements, element => element.Dispose());
        }
    }

    /// <summary>Whether a trusted certificate may issue any certificate. Those of version 1 have no extensions that could say so.</summary>
    private static bool IsUnrestrictedAuthority(X509Certificate2 authority) =>
        (authority.Version == 1 || authority.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority))
        && authority.Extensions.OfType<X509KeyUsageExtension>().All(usage => usage.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign))
        && authority.Extensions[NameConstraints] is null;

    /// <summary>Tries each algorithm that Go accepts for the issuer's key, so the certificate's own choice need not be parsed.</summary>
    private static bool IsSignedBy(X509Certificate2 certificate, X509Certificate2 issuer)
    {
        try
        {
            AsnReader parts = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.DER).ReadSequence();
            byte[] signed = parts.ReadEncodedValue().ToArray();
            parts.ReadEncodedValue(); // algorithm of the signature
            byte[] signature = parts.ReadBitString(out _);
            using RSA? rsa = issuer.GetRSAPublicKey();
            using ECDsa? ecdsa = issuer.GetECDsaPublicKey();
            HashAlgorithmName[] hashes = [HashAlgorithmName.SHA256, HashAlgorithmName.SHA384, HashAlgorithmName.SHA512];
            return hashes.Any(hash =>
                ecdsa?.VerifyData(signed, signature, hash, DSASignatureFormat.Rfc3279DerSequence) == true
                || rsa?.VerifyData(signed, signature, hash, RSASignaturePadding.Pkcs1) == true
                || rsa?.VerifyData(signed, signature, hash, RSASignaturePadding.Pss) == true);
        }
        catch (Exception error) when (error is AsnContentException or CryptographicException)
        {
            return false;
        }
    }

    /// <summary>Compares names as text, since an issuer may encode its name in another way than its own certificate does.</summary>
    private static bool HasIssuerName(X509Certificate2 certificate, X509Certificate2 issuer) =>
        certificate.Issuer.Equals(issuer.Subject, StringComparison.OrdinalIgnoreCase);

    /// <summary>Compares all bytes. Equals of certificates compares only issuer and serial number, which a forged one can copy.</summary>
    private static bool Contains(IEnumerable<X509Certificate2> certificates, X509Certificate2 certificate) =>
        certificates.Any(one => one.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));

    /// <summary>Makes a name of the other side's choice fit for a log line.</summary>
    public static string Printable(string name) =>
        string.Concat(name.Take(MaxNameCharacters).Select(character => char.IsControl(character) ? ' ' : character));
}

/// <summary>Object identifiers of extended key usages.</summary>
internal static class KeyPurpose
{
    public const string Server = "1.3.6.1.5.5.7.3.1";
    public const string Client = "1.3.6.1.5.5.7.3.2";
}
