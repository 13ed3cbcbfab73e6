using System.Security.Authentication;

namespace WebEtcd.Node.Standby;

/// <summary>Says which flag to set for common errors of the source, because the errors themselves do not.</summary>
internal static class SourceHints
{
    private static readonly Sentences OfFollow = new(
        UseTls: "If it uses TLS, write https:// in --follow.",
        UseNoTls: "If it uses no TLS, write http:// in --follow.",
        NameAuthority: "Pass its CA certificate with --follow-trusted-ca-file.",
        GiveCertificate: "set --follow-cert-file and --follow-key-file",
        NameUser: "The source has authentication enabled: pass a user with --follow-user.",
        NeedsRoot: "The user in --follow-user needs the root role at the source.",
        WrongPassword: "Give this cluster the current password of --follow-user, in --follow-password-file or with a restart. "
            + "Until then, changes to users and passwords are not replicated.");

    private static readonly Sentences OfConsole = new(
        UseTls: "If it uses TLS, write https:// before the endpoint.",
        UseNoTls: "If it uses no TLS, write http:// before the endpoint.",
        NameAuthority: "Pass its CA certificate with --cacert.",
        GiveCertificate: "set --cert and --key",
        NameUser: "The cluster has authentication enabled: pass a user with the root role in --user.",
        NeedsRoot: "The console needs a user with the root role: set --user.",
        WrongPassword: "Check --user and its password.");

    /// <summary>How to give the source a client certificate.</summary>
    public static string CertificateStep(bool isConsole) => (isConsole ? OfConsole : OfFollow).GiveCertificate;

    /// <summary>Returns a sentence that follows the reason of an error, or an empty text.</summary>
    /// <param name="isConsole">Whether to name the flags of <c>webetcd console</c> instead of the server's.</param>
    public static string For(Uri member, string reason, Exception? cause, bool isConsole = false)
    {
        Sentences hints = isConsole ? OfConsole : OfFollow;
        bool usesTls = member.Scheme == Uri.UriSchemeHttps;
        return cause switch
        {
            _ when !usesTls && Mentions("ended prematurely") => hints.UseTls,
            AuthenticationException when Mentions("UntrustedRoot") || Mentions("PartialChain") => hints.NameAuthority,
            _ when usesTls && Mentions("unexpected EOF") => hints.UseNoTls,
            _ when Mentions("user name not found") || Mentions("user name is empty") => hints.NameUser,
            _ when Mentions("permission denied") => hints.NeedsRoot,
            _ when Mentions("invalid user ID or password") => hints.WrongPassword,
            _ => "",
        };

        bool Mentions(string text) => reason.Contains(text, StringComparison.Ordinal);
    }

    private sealed record Sentences(
        string UseTls, string UseNoTls, string NameAuthority, string GiveCertificate, string NameUser, string NeedsRoot, string WrongPassword);
}
