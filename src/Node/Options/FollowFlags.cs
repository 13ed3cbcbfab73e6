using System.Security.Cryptography;
using WebEtcd.Cli;
using static WebEtcd.Cli.FlagText;
using static WebEtcd.Node.Options.FlagKind;

namespace WebEtcd.Node.Options;

/// <summary>The flags of a cluster that follows another one. They have no effect after this cluster has taken over.</summary>
internal static class FollowFlags
{
    private const string Section = "Following another cluster";

    public static IEnumerable<Flag> All()
    {
        yield return new(
            Section, Safety, "follow", "",
            "Client URLs of a source cluster to replicate: etcd 3.4 or later, or WebEtcd. This cluster is its standby until webetcd take-over. Give all members the same value.",
            (o, v) => o.Follow.Endpoints = v.Length == 0 ? [] : ParseUrls(v));
        yield return new(
            Section, Ordinary, "follow-forward-writes", "false",
            "This member forwards key and lease writes to the source, instead of refusing them.",
            (o, v) => o.Follow.ForwardsWrites = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Safety,
            "follow-read-only",
            "false",
            "This member only reads the source: it never fences it, and refuses takeovers.",
            (o, v) => o.Follow.IsReadOnly = ParseBoolean(v))
        { IsSwitch = true };
        yield return new(
            Section, Ordinary,
            "follow-compare-interval",
            "1m",
            "Minimum interval between a leader's scheduled comparisons of both histories; 0 for none. A large source is compared less often.",
            SetCompareInterval);
        yield return new(Section, Ordinary, "follow-user", "", "User with the root role at the source, as NAME:PASSWORD. Flags are visible in process lists, so set it as ETCD_FOLLOW_USER, or give only the name here and --follow-password-file.", SetUser) { IsSecret = true };
        yield return new(Section, Ordinary, "follow-password-file", "", "File with the password of --follow-user.", (o, v) => o.Follow.PasswordFile = PathOrNull(v));
        yield return new(
            Section, Safety, "follow-trusted-ca-file", "",
            "CA certificates for verifying the source, a PEM file. Default: the system's CAs.",
            (o, v) => o.Follow.TrustedCaFile = PathOrNull(v));
        yield return new(Section, Ordinary, "follow-cert-file", "", "Client certificate for the source, a PEM file.", (o, v) => o.Follow.CertFile = PathOrNull(v));
        yield return new(Section, Ordinary, "follow-key-file", "", "Key of --follow-cert-file, a PEM file.", (o, v) => o.Follow.KeyFile = PathOrNull(v));
    }

    private static string? PathOrNull(string text) => text.Length == 0 ? null : text;

    private static void SetCompareInterval(NodeOptions options, string text)
    {
        TimeSpan interval = ParseDuration(text);
        options.Follow.CompareInterval = interval >= TimeSpan.Zero ? interval : throw new FlagFormatException("must not be negative");
    }

    private static void SetUser(NodeOptions options, string text)
    {
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        options.Follow.User = text.Length == 0 ? null : RequireText(colon < 0 ? text : text[..colon]);
        options.Follow.Password = colon < 0 ? null : text[(colon + 1)..];
    }
}

/// <summary>Rules about the flags of <see cref="FollowFlags"/>.</summary>
internal static class FollowRules
{
    public static IEnumerable<string> Check(NodeOptions options)
    {
        FollowOptions follow = options.Follow;
        if (follow.Endpoints.Intersect(options.Member.ListenClientUrls.Concat(options.Member.AdvertiseClientUrls)).FirstOrDefault() is { } own)
        {
            yield return $"--follow names {own.OriginalString}, which is this member itself.";
        }

        if (follow.Endpoints.Select(url => url.Scheme).Distinct().Count() > 1)
        {
            yield return "--follow must be all http or all https.";
        }

        if (follow is { IsReadOnly: true, ForwardsWrites: true })
        {
            yield return "--follow-read-only never changes the source cluster, so it cannot be combined with --follow-forward-writes.";
        }

        if (follow is { User: not null, Password: null, PasswordFile: null })
        {
            yield return "--follow-user has no password; give NAME:PASSWORD in the variable ETCD_FOLLOW_USER, or --follow-password-file.";
        }

        if (follow is { User: null, PasswordFile: not null } or { Password: not null, PasswordFile: not null })
        {
            yield return "--follow-password-file needs the name of the user in --follow-user, without a password.";
        }

        if (follow.CertFile is null != follow.KeyFile is null)
        {
            yield return "--follow-cert-file and --follow-key-file belong together; only one is given.";
        }
        else if (follow.IsOn && FindFileProblem(follow) is { } problem)
        {
            yield return problem;
        }
    }

    private static string? FindFileProblem(FollowOptions follow)
    {
        try
        {
            if (follow.User is not null)
            {
                follow.ReadPassword();
            }

            new ClientTls(follow.TrustedCaFile, follow.CertFile, follow.KeyFile).Read();
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return $"--follow: a password or certificate file for the source cannot be used: {error.Message}";
        }
    }
}
