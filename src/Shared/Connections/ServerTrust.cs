using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Shared.Connections;

/// <summary>Makes an HTTP client verify servers by the rules of <see cref="CertificateTrust"/>.</summary>
internal static class ServerTrust
{
    private const string Rejected = "the server's certificate is rejected";

    private const X509ChainStatusFlags RevocationFaults =
        X509ChainStatusFlags.Revoked | X509ChainStatusFlags.RevocationStatusUnknown | X509ChainStatusFlags.OfflineRevocation;

    /// <param name="authorities">The trusted certificates; null for the roots of the system.</param>
    public static SslClientAuthenticationOptions CreateOptions(X509Certificate2Collection? authorities) => new()
    {
        CertificateChainPolicy = CertificateTrust.CreateOfflinePolicy(authorities),
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
        {
            // An exception, since the error for the result "false" would not have the reason.
            if (FindProblem(certificate as X509Certificate2, chain, errors, authorities) is { } problem)
            {
                throw new AuthenticationException($"{Rejected}: {problem}");
            }

            return errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                ? throw new WrongHostException($"{Rejected}: it is not for {((SslStream)stream).TargetHostName}")
                : true;
        },
    };

    /// <summary>Returns why a chain that .NET has accepted is not for a server; null if it is.</summary>
    public static string? FindUsageProblem(X509Chain chain) =>
        CertificateTrust.FindUsageProblem(chain.ChainElements.Select(element => element.Certificate), KeyPurpose.Server);

    private static string? FindProblem(
        X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, X509Certificate2Collection? authorities)
    {
        if (certificate is null || chain is null)
        {
            return "it shows none";
        }

        if (!errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            return FindUsageProblem(chain);
        }

        // Revocation is checked only if a program has asked its .NET client for that.
        X509ChainStatusFlags faults = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
        string? problem = (faults & RevocationFaults) != 0 ? "it has not passed the check for revocation"
            : authorities is null ? "the system does not trust it"
            : CertificateTrust.FindProblem(certificate, chain.ChainPolicy.ExtraStore, authorities, KeyPurpose.Server);
        return problem is null ? null : $"{problem} ({faults})";
    }
}

/// <summary>The certificate of a server is trusted, but lacks the name that the client has asked for.</summary>
internal sealed class WrongHostException(string message) : AuthenticationException(message);
