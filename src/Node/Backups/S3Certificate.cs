using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Node.Backups;

/// <summary>Verifies the certificate of an S3 store with the system's CAs, and explains a rejection.</summary>
internal static class S3Certificate
{
    private const X509ChainStatusFlags UnknownIssuer = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <exception cref="RejectedException">The certificate is rejected. The error for the result "false" would not have the reason.</exception>
    public static bool Verify(object stream, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None)
        {
            return ServerTrust.FindUsageProblem(chain!) is null ? true : throw new RejectedException(Explain(X509ChainStatusFlags.NotValidForUsage));
        }

        X509ChainStatusFlags faults = (chain?.ChainStatus ?? []).Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
        throw new RejectedException(errors == SslPolicyErrors.RemoteCertificateNameMismatch
            ? $"is not for {((SslStream)stream).TargetHostName}; use a host name of the certificate in the endpoint"
            : Explain(faults));
    }

    private static string Explain(X509ChainStatusFlags faults)
    {
        if ((faults & UnknownIssuer) != 0)
        {
            return $"is not from a trusted CA ({faults}); add the CA to the system's trust store, or on Linux set SSL_CERT_FILE to its PEM file";
        }

        return faults.HasFlag(X509ChainStatusFlags.NotTimeValid)
            ? "has expired or is not valid yet; renew it, or correct the clock of this machine"
            : $"is not valid ({faults}); give the store a valid server certificate";
    }

    public sealed class RejectedException(string predicate) : AuthenticationException($"the store's certificate {predicate}");
}
