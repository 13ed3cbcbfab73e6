using System.Security.Authentication;

namespace WebEtcd.Node.Following;

/// <summary>Says which flag to set for common errors of the source, because the errors themselves do not.</summary>
internal static class SourceHints
{
    private static readonly string[] AsksForCertificate = ["certificate required", "bad certificate", "SslStream", "error - 5"];

    /// <summary>Returns a sentence that follows the reason of an error, or an empty text.</summary>
    public static string For(Uri member, string reason, Exception? cause)
    {
        bool usesTls = member.Scheme == Uri.UriSchemeHttps;
        return cause switch
        {
            _ when !usesTls && reason.Contains("ended prematurely", StringComparison.Ordinal) => "If it uses TLS, write https:// in --follow.",
            AuthenticationException when (reason.Contains("UntrustedRoot", StringComparison.Ordinal) || reason.Contains("PartialChain", StringComparison.Ordinal)) => "Name its authority with --follow-trusted-ca-file.",
            _ when usesTls && AsksForCertificate.Any(text => reason.Contains(text, StringComparison.Ordinal)) => "It may require a client certificate: set --follow-cert-file and --follow-key-file.",
            _ when reason.Contains("user name not found", StringComparison.Ordinal) || reason.Contains("user name is empty", StringComparison.Ordinal) => "Authentication is on there: name a user with --follow-user.",
            _ when reason.Contains("permission denied", StringComparison.Ordinal) => "The user of --follow-user needs the role root there.",
            _ when reason.Contains("invalid user ID or password", StringComparison.Ordinal) =>
                "Give this cluster the current password of --follow-user, in --follow-password-file or with a restart. "
                    + "Until then, changed users and passwords do not arrive.",
            _ => "",
        };
    }
}
