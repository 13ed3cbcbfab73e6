using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Shared.Connections;

/// <summary>Makes an HTTP client verify servers by the rules of <see cref="CertificateTrust"/>.</summary>
internal static class ServerTrust
{
    private const X509ChainStatusFlags RevocationFaults =
        X509ChainStatusFlags.Revoked | X509ChainStatusFlags.RevocationStatusUnknown | X509ChainStatusFlags.OfflineRevocation;

    /// <param name="authorities">The trusted certificates; null for the roots of the system.</param>
    public static SslClientAuthenticationOptions CreateOptions(X509Certificate2Collection? authorities) => new()
    {
        CertificateChainPolicy = CertificateTrust.CreateOfflinePolicy(authorities),
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        RemoteCertificateValidationCallback = authorities is null ? null : (stream, certificate, chain, errors) =>
        {
            // An exception, since the error for the result "false" would not have the reason.
            string? problem = FindProblem((SslStream)stream, certificate as X509Certificate2, chain, errors, authorities);
            return problem is null ? true : throw new AuthenticationException($"the server's certificate is rejected: {problem}");
        },
    };

    private static string? FindProblem(
        SslStream stream, X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, X509Certificate2Collection authorities)
    {
        if (certificate is null || chain is null)
        {
            return "it shows none";
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            // Revocation is checked only if a program has asked its .NET client for that.
            X509ChainStatusFlags faults = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
            string? problem = (faults & RevocationFaults) != 0
                ? "it has not passed the check for revocation"
                : CertificateTrust.FindProblem(certificate, chain.ChainPolicy.ExtraStore, authorities, KeyPurpose.Server);
            if (problem is not null)
            {
                return $"{problem} ({faults})";
            }
        }

        return errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) ? $"it is not for {stream.TargetHostName}" : null;
    }
}
