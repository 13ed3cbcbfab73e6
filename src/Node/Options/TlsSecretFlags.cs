using System.Security.Authentication;
using WebEtcd.Cli;
using WebEtcd.Shared.Secrets;
using WebEtcd.Shared.Values;
using static WebEtcd.Cli.FlagText;
using static WebEtcd.Node.Options.FlagKind;

namespace WebEtcd.Node.Options;

/// <summary>The flags with which a node issues its own certificates, their defaults and their rules.</summary>
internal static class TlsSecretFlags
{
    /// <summary>The commands that a refusal to listen without TLS shows.</summary>
    public const string Commands = """
          webetcd tls init secrets
          webetcd --tls-secret-file secrets/secret.pem --root-password-file secrets/root.password ...
        """;

    private const string Section = "TLS";

    /// <summary>The dates of a certificate are whole seconds.</summary>
    private static readonly TimeSpan MinLifetime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(365);

    public static IEnumerable<Flag> All()
    {
        yield return new(
            Section, Safety,
            "tls-secret-file",
            "",
            "The secret.pem from 'webetcd tls init'. The node issues and renews its certificates for both ports, and accepts only members "
                + "with the same file. URLs are then https by default, and default listen URLs follow the advertised URLs.",
            (o, v) => o.ClientTls.SecretFile = o.PeerTls.SecretFile = v.Length == 0 ? null : v);
        yield return new(
            Section, Safety,
            "tls-extra-names",
            "",
            "Host names and addresses for issued certificates besides those of the URLs, such as that of a load balancer.",
            (o, v) => o.ClientTls.ExtraNames = o.PeerTls.ExtraNames = [.. ParseList(v).Select(ParseHost)]);
        yield return new(
            Section, Safety,
            "tls-certificate-lifetime",
            "48h",
            "Validity of issued certificates. The node renews them halfway through.",
            (o, v) => o.ClientTls.IssuedLifetime = o.PeerTls.IssuedLifetime = ParseLifetime(v)) { IsDuration = true, EmptyIsDefault = true };
    }

    /// <summary>Sets the defaults that differ with a secret file.</summary>
    public static void Complete(NodeOptions options, IReadOnlySet<string> setFlags, List<EffectiveOption> effective)
    {
        if (options.PeerTls.SecretFile is null)
        {
            return;
        }

        // With --peer-auto-tls, the members that have not moved to the file yet have no certificate that could be verified.
        if (options.PeerTls is { Auto: false, ClientCertAuth: false })
        {
            options.PeerTls.ClientCertAuth = true;
            effective[IndexOf("peer-client-cert-auth")] = new EffectiveOption("peer-client-cert-auth", "true", OptionOrigin.Default);
        }

        MemberOptions member = options.Member;
        (member.ListenClientUrls, member.AdvertiseClientUrls) =
            CompletePort("listen-client-urls", member.ListenClientUrls, "advertise-client-urls", member.AdvertiseClientUrls);
        (member.ListenPeerUrls, member.InitialAdvertisePeerUrls) =
            CompletePort("listen-peer-urls", member.ListenPeerUrls, "initial-advertise-peer-urls", member.InitialAdvertisePeerUrls);

        (IReadOnlyList<Uri>, IReadOnlyList<Uri>) CompletePort(string listenFlag, IReadOnlyList<Uri> listen, string advertiseFlag, IReadOnlyList<Uri> advertised)
        {
            if (!setFlags.Contains(advertiseFlag) && (!setFlags.Contains(listenFlag) || listen.Any(UrlText.IsEncrypted)))
            {
                advertised = UseDefault(advertiseFlag, advertised.Select(url => new Uri($"https://{url.Host}:{url.Port}")));
            }

            if (!setFlags.Contains(listenFlag) && advertised.Count > 0 && advertised.All(url => url.Scheme == Uri.UriSchemeHttps))
            {
                listen = UseDefault(listenFlag, advertised.Select(url => NodeOptionsRules.IsLoopback(url) ? url : new Uri($"https://0.0.0.0:{url.Port}")));
            }

            return (listen, advertised);
        }

        Uri[] UseDefault(string flag, IEnumerable<Uri> urls)
        {
            // An address and the wildcard cannot both listen on one port.
            Uri[] distinct = [.. urls.OrderBy(NodeOptionsRules.IsLoopback).DistinctBy(url => url.Port)];
            effective[IndexOf(flag)] = new EffectiveOption(flag, string.Join(',', UrlText.Of(distinct)), OptionOrigin.Default);
            return distinct;
        }

        int IndexOf(string flag) => effective.FindIndex(option => option.Name == flag);
    }

    /// <summary>Returns an error message for each broken rule.</summary>
    public static IEnumerable<string> Check(NodeOptions options)
    {
        if (options.PeerTls.SecretFile is not { } file)
        {
            return [];
        }

        List<string> errors = [];
        try
        {
            ClusterSecret.Read(file);
        }
        catch (IOException error)
        {
            errors.Add($"--tls-secret-file: {error.Message}");
        }

        if (options.PeerTls is { TrustedCaFile: null, Auto: false } peer && (peer.CertFile ?? peer.ClientCertFile) is { } own)
        {
            errors.Add($"The members would reject {own}, which is not from --tls-secret-file: remove the flags of peer certificates, "
                + "or pass their CA certificate with --peer-trusted-ca-file.");
        }

        if (FindSuiteProblem(options) is { } problem && options.PeerTls.Protocols == SslProtocols.Tls12)
        {
            errors.Add(problem);
        }

        return errors;
    }

    /// <summary>Returns messages about combinations of options that are allowed but probably unintended.</summary>
    public static IEnumerable<string> Warnings(NodeOptions options)
    {
        if (options.ClientTls.ExtraNames.Count > 0 && (options.ClientTls.SecretFile is null || options.ClientTls.CertFile is not null))
        {
            yield return "--tls-extra-names has no effect on the client port without --tls-secret-file, or with --cert-file.";
        }

        if (options.PeerTls.SecretFile is not { } file)
        {
            yield break;
        }

        if (!OperatingSystem.IsWindows() && File.Exists(file) && File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherRead))
        {
            yield return $"--tls-secret-file {file} can be read by all users of this machine: run chmod o-r on it.";
        }

        if (FindSuiteProblem(options) is { } problem && options.PeerTls.Protocols.HasFlag(SslProtocols.Tls13))
        {
            yield return problem;
        }

        if (!options.PeerTls.RequiresCertificate)
        {
            yield return "With --peer-auto-tls, this node does not verify members. Remove that flag when all members have --tls-secret-file.";
        }
    }

    /// <summary>A cluster that has moved from RSA certificates may allow only their suites.</summary>
    private static string? FindSuiteProblem(NodeOptions options)
    {
        bool lacksSuite = options.PeerTls.CipherSuites is { Count: > 0 } suites
            && !suites.Any(suite => suite.ToString().StartsWith("TLS_ECDHE_ECDSA_", StringComparison.Ordinal));
        return lacksSuite && (options.ClientTls.CertFile is null || options.PeerTls.CertFile is null)
            ? "--cipher-suites has no suite for the ECDSA keys of --tls-secret-file, so handshakes with TLS 1.2 fail: "
                + "add TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256."
            : null;
    }

    private static string ParseHost(string text) =>
        HostNames.IsValid(text) ? text : throw new FlagFormatException($"must be host names or IP addresses, without scheme and port, not {text}");

    private static TimeSpan ParseLifetime(string text) => ParseDuration(text) is var lifetime && lifetime >= MinLifetime && lifetime <= MaxLifetime
        ? lifetime
        : throw new FlagFormatException("must be from 2s to 8760h");
}
