using System.Net.Sockets;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>Errors of TLS do not name the flags that help. All commands add them in the same way.</summary>
internal static class TlsHints
{
    /// <summary>Lets <see cref="Describe"/> recognize a member that refuses the client's certificate.</summary>
    public static HttpMessageHandler AddHints(this ClientTls tls, SocketsHttpHandler transport) =>
        new CertificateRefusalHandler(transport, tls.CertificateFile, "name it with --cert and --key-file");

    /// <summary>Describes a failed call, with a hint if TLS may be the cause.</summary>
    public static string Describe(Exception error, Uri member)
    {
        string text = ErrorText.Of(error);
        if (UrlText.IsSocket(member))
        {
            // The runtime adds the address of the request, which a socket does not use.
            text = text.Replace(" (localhost:80)", "", StringComparison.Ordinal).Replace(" (localhost:443)", "", StringComparison.Ordinal);
        }

        string? hint = CertificateRefusalHandler.FindHint(error) ?? FindHint(error, text, member);
        return hint is null ? text : $"{text.TrimEnd('.')}. {hint}";
    }

    private static string? FindHint(Exception error, string text, Uri member)
    {
        if (error is not HttpRequestException { StatusCode: null } failure)
        {
            return null;
        }

        bool wasClosed = failure.HttpRequestError == HttpRequestError.ResponseEnded
            || failure.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.Shutdown };
        if (wasClosed)
        {
            return UrlText.IsEncrypted(member) ? null : "If the member uses TLS, write https:// in its address.";
        }

        if (failure.GetBaseException() is WrongHostException)
        {
            return "Use a name that the certificate has. A member with --tls-secret-file adds the names of --tls-extra-names.";
        }

        bool isAboutTls = text.Contains("certificate", StringComparison.OrdinalIgnoreCase) || text.Contains("SSL", StringComparison.Ordinal);
        return isAboutTls ? "Pass the member's CA certificate with --cacert, and a client certificate with --cert and --key-file." : null;
    }
}
