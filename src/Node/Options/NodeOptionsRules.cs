using System.Net;
using System.Security.Authentication;
using WebEtcd.Node.Backups;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Options;

/// <summary>Rules about several options, most of them etcd's.</summary>
internal static class NodeOptionsRules
{
    private const int MinHeartbeatsPerElection = 5;

    /// <summary>Returns an error message for each broken rule.</summary>
    public static IEnumerable<string> Check(NodeOptions options, IReadOnlySet<string> setFlags) =>
        CheckTiming(options.Raft).Concat(CheckAddresses(options, setFlags)).Concat(JoinFlags.Check(options, setFlags))
            .Concat(CheckExposure(options)).Concat(BackupRules.Check(options.Backups, setFlags)).Concat(TlsRules.Check(options))
            .Concat(FollowRules.Check(options)).Concat(LabelText.Check(options.Cluster.Label));

    private static IEnumerable<string> CheckTiming(RaftOptions raft)
    {
        if (raft.ElectionTimeoutMs < MinHeartbeatsPerElection * raft.HeartbeatIntervalMs)
        {
            yield return $"--election-timeout {raft.ElectionTimeoutMs} must be at least {MinHeartbeatsPerElection} times --heartbeat-interval {raft.HeartbeatIntervalMs}.";
        }
    }

    private static IEnumerable<string> CheckAddresses(NodeOptions options, IReadOnlySet<string> setFlags)
    {
        MemberOptions member = options.Member;
        if (options.ConfigFile is null && setFlags.Contains("listen-client-urls") && !setFlags.Contains("advertise-client-urls"))
        {
            yield return "--advertise-client-urls is required when --listen-client-urls is set.";
        }

        foreach (Uri url in member.ListenClientUrls.Intersect(member.ListenPeerUrls))
        {
            yield return $"--listen-client-urls and --listen-peer-urls both name {url.OriginalString}.";
        }

        ILookup<bool, Uri> clientUrls = member.ListenClientUrls.ToLookup(UrlText.IsEncrypted);
        foreach (Uri plain in clientUrls[false])
        {
            if (clientUrls[true].FirstOrDefault(encrypted => ShareAnAddress(plain, encrypted)) is { } other)
            {
                yield return $"--listen-client-urls has {plain.OriginalString} and {other.OriginalString}, "
                    + "but one address cannot serve clients both with and without TLS. Give one of them another port.";
            }
        }
    }

    private static bool ShareAnAddress(Uri first, Uri second)
    {
        if (UrlText.IsSocket(first) || UrlText.IsSocket(second))
        {
            return UrlText.IsSocket(first) && UrlText.IsSocket(second) && UrlText.SocketPath(first) == UrlText.SocketPath(second);
        }

        static bool Covers(Uri wide, Uri narrow) =>
            wide.Host == narrow.Host || wide.Host is "0.0.0.0" or "[::]" || (wide.Host == "localhost" && narrow.Host is "127.0.0.1" or "[::1]");
        return first.Port == second.Port && first.Port != 0 && (Covers(first, second) || Covers(second, first));
    }

    private static IEnumerable<string> CheckExposure(NodeOptions options)
    {
        foreach (string error in RootPassword.Check(options))
        {
            yield return error;
        }

        if (options.Security.AllowInsecureListen)
        {
            yield break;
        }

        string[] open = [.. FindOpen("listen-client-urls", options.Member.ListenClientUrls), .. FindOpen("listen-peer-urls", options.Member.ListenPeerUrls)];
        if (open.Length > 0)
        {
            string remedy = options.ClientTls.SecretFile is null
                ? $"For TLS and authentication, write https:// in the URLs, and run:\n{TlsSecretFlags.Commands}\n"
                : "Write https:// in the URLs. ";
            yield return $"{string.Join(" and ", open)} {(open.Length == 1 ? "is" : "are")} open to other machines without TLS. {remedy}"
                + "Or listen on a loopback address. If only trusted programs reach the ports, give --allow-insecure-listen to accept that.";
        }

        static IEnumerable<string> FindOpen(string flag, IReadOnlyList<Uri> urls) =>
            urls.Where(url => url.Scheme == Uri.UriSchemeHttp && !IsLoopback(url)).Select(url => $"--{flag} {url.OriginalString}");
    }

    internal static bool IsLoopback(Uri url) =>
        url.Host == "localhost" || (IPAddress.TryParse(url.Host.Trim('[', ']'), out IPAddress? address) && IPAddress.IsLoopback(address));
}

/// <summary>Rules about scheduled backups. Error messages do not repeat rejected URLs, since they may contain secret keys.</summary>
internal static class BackupRules
{
    public static IEnumerable<string> Check(BackupOptions backups, IReadOnlySet<string> setFlags)
    {
        // The other backup flags also serve a node that only reads backups.
        if (setFlags.Contains("backup-keep") && backups is { Schedule: null, IsContinuous: false })
        {
            yield return "--backup-keep is given, but nothing saves backups. Add --backup-schedule or --backup-continuous, or remove it.";
        }

        if (backups.Directory.Length == 0 && (backups.Schedule is not null || backups.IsContinuous))
        {
            string flag = backups.Schedule is null ? "--backup-continuous" : "--backup-schedule";
            yield return $"{flag} needs --backup-dir: a directory for the backups, best on another disk, or s3://bucket/folder.";
        }

        if (S3Address.IsS3(backups.Directory) && S3Address.Parse(backups.Directory) is null)
        {
            yield return "--backup-dir must be a path, or like s3://bucket/folder, without keys.";
        }

        if (backups.S3Endpoint is { } endpoint && !IsEndpoint(endpoint))
        {
            yield return "--backup-s3-endpoint must be a URL like https://minio.example:9000, without keys and without the bucket.";
        }

        if (backups.KeyFile is { } file && FindKeyFileProblem(file) is { } problem)
        {
            yield return $"--backup-key-file: {problem}";
        }
    }

    public static IEnumerable<string> CheckVariables(BackupOptions backups, IReadOnlyDictionary<string, string?> env)
    {
        if (S3Address.IsS3(backups.Directory)
            && backups.S3Endpoint is null
            && S3Connection.FindIgnoredEndpoint(name => env.GetValueOrDefault(name), "--backup-s3-endpoint") is { } problem)
        {
            yield return problem;
        }
    }

    internal static bool IsEndpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https" && url is { UserInfo.Length: 0, AbsolutePath: "/", Query.Length: 0, Fragment.Length: 0 };

    private static string? FindKeyFileProblem(string keyFile)
    {
        try
        {
            BackupKey.Read(keyFile);
            return null;
        }
        catch (IOException error)
        {
            return error.Message;
        }
    }
}

internal static class TlsRules
{
    public static IEnumerable<string> Check(NodeOptions options)
    {
        MemberOptions member = options.Member;
        return CheckFiles(options.ClientTls, "")
            .Concat(CheckFiles(options.PeerTls, "peer-"))
            .Concat(CheckAddresses(options.ClientTls, "", "listen-client-urls", member.ListenClientUrls))
            .Concat(CheckAddresses(options.ClientTls, "", "listen-metrics-urls", options.Metrics.ListenUrls))
            .Concat(CheckAddresses(options.PeerTls, "peer-", "listen-peer-urls", member.ListenPeerUrls))
            .Concat(CheckAuthority(options.ClientTls, "", member.ListenClientUrls))
            .Concat(CheckAuthority(options.PeerTls, "peer-", member.ListenPeerUrls))
            .Concat(CheckAllowedNames(options.ClientTls, "client"))
            .Concat(CheckAllowedNames(options.PeerTls, "peer"))
            .Concat(CheckPeers(options))
            .Concat(TlsSecretFlags.Check(options))
            .Concat(CheckVersions(options.ClientTls))
            .Concat(CheckCipherSuites(options, OperatingSystem.IsLinux()));
    }

    /// <summary>Returns a client URL at which only authentication keeps other machines from the keys, if the node must insist on it.</summary>
    public static Uri? FindUrlThatNeedsUsers(NodeOptions options) =>
        options is { ClientTls.RequiresCertificate: false, Security.AllowInsecureListen: false }
            ? options.Member.ListenClientUrls.FirstOrDefault(url => !UrlText.IsSocket(url) && !NodeOptionsRules.IsLoopback(url))
            : null;

    /// <summary>Refuses a list that would be ignored, since the operator relies on it to turn off weak suites.</summary>
    internal static IEnumerable<string> CheckCipherSuites(NodeOptions options, bool isLinux)
    {
        if (!isLinux && options.ClientTls.CipherSuites.Count > 0 && (options.ClientTls.IsConfigured || options.PeerTls.IsConfigured))
        {
            yield return "--cipher-suites works only on Linux; remove it, and choose the suites in the settings of the operating system.";
        }
    }

    /// <summary>Returns messages about combinations of options that are allowed but probably unintended.</summary>
    public static IEnumerable<string> Warnings(NodeOptions options)
    {
        MemberOptions member = options.Member;
        foreach ((TlsOptions tls, string prefix, IReadOnlyList<Uri> urls) in new[] { (options.ClientTls, "", member.ListenClientUrls), (options.PeerTls, "peer-", member.ListenPeerUrls) })
        {
            foreach (Uri url in urls.Where(url => tls.IsConfigured && !UrlText.IsEncrypted(url)))
            {
                string flags = tls.SecretFile is null ? $"--{prefix}cert-file or --{prefix}auto-tls" : "--tls-secret-file";
                yield return $"{flags} is given, but {url.OriginalString} is not encrypted.";
            }

            // With a secret file, the client port asks for an optional certificate, and compares its names.
            bool checksCertificates = tls.RequiresCertificate || (tls == options.ClientTls && tls.SecretFile is not null);
            if (!checksCertificates && tls.AllowedCommonNames.Count + tls.AllowedHostnames.Count > 0)
            {
                yield return $"The allowed names of certificates have no effect, since none is required: give --{prefix}client-cert-auth.";
            }
        }

        // Only a warning, since this port serves no keys, and Prometheus usually runs on another machine.
        foreach (Uri url in options.Metrics.ListenUrls.Where(url => url.Scheme == Uri.UriSchemeHttp && !NodeOptionsRules.IsLoopback(url)))
        {
            if (!options.Security.AllowInsecureListen)
            {
                yield return $"--listen-metrics-urls {url.OriginalString} shows metrics and health to other machines without TLS.";
            }
        }

        if (options.Security.AllowInsecureListen && FindOpenPeerPort(options) is { } openPort)
        {
            yield return openPort + ".";
        }

        // Only a warning, since clusters whose certificates cannot be verified run with these flags.
        if (options.PeerTls is { Auto: true, CertFile: not null, TrustedCaFile: null })
        {
            yield return "--peer-auto-tls generates no certificate, since --peer-cert-file is given, but this node still does not verify "
                + "the members that it connects to: give --peer-trusted-ca-file.";
        }

        if (options.PeerTls.TrustedCaFile is { } authorities && authorities == options.ClientTls.TrustedCaFile)
        {
            yield return "--trusted-ca-file and --peer-trusted-ca-file name the same CAs: a client could use its certificate to connect as "
                + "a member.";
        }
    }

    private static IEnumerable<string> CheckFiles(TlsOptions tls, string prefix)
    {
        if ((tls.CertFile is null) != (tls.KeyFile is null))
        {
            yield return $"--{prefix}cert-file and --{prefix}key-file belong together; only one is given.";
        }

        if ((tls.ClientCertFile is null) != (tls.ClientKeyFile is null))
        {
            string flag = prefix.Length == 0 ? "client" : "peer-client";
            yield return $"--{flag}-cert-file and --{flag}-key-file belong together; only one is given.";
        }
    }

    private static IEnumerable<string> CheckAddresses(TlsOptions tls, string prefix, string flag, IReadOnlyList<Uri> urls)
    {
        if (!tls.IsConfigured && urls.FirstOrDefault(UrlText.IsEncrypted) is { } url)
        {
            yield return $"--{flag} {url.OriginalString} needs --{prefix}cert-file and --{prefix}key-file, or --{prefix}auto-tls, "
                + "or --tls-secret-file, whose file 'webetcd tls init DIR' writes.";
        }

        // The secret file turns --peer-client-cert-auth on, also while a cluster without TLS moves to the file.
        bool isImplied = prefix.Length > 0 && tls is { SecretFile: not null, TrustedCaFile: null };
        if (tls.RequiresCertificate && !isImplied && urls.Count > 0 && !urls.Any(UrlText.IsEncrypted) && flag != "listen-metrics-urls")
        {
            yield return $"--{prefix}client-cert-auth or --{prefix}trusted-ca-file is given, but no address in --{flag} is https, so no certificate would be required.";
        }
    }

    /// <summary>A port without TLS gets the error of <see cref="CheckAddresses"/> instead.</summary>
    private static IEnumerable<string> CheckAuthority(TlsOptions tls, string prefix, IReadOnlyList<Uri> urls)
    {
        if (tls is { ClientCertAuth: true, TrustedCaFile: null, SecretFile: null } && urls.Any(UrlText.IsEncrypted))
        {
            yield return $"--{prefix}client-cert-auth needs a CA. The system's CAs are not used, since they also issue certificates to "
                + $"strangers. Name the CA that signs the certificates in --{prefix}trusted-ca-file.";
        }
    }

    private static IEnumerable<string> CheckAllowedNames(TlsOptions tls, string port)
    {
        if (tls is { AllowedCommonNames.Count: > 0, AllowedHostnames.Count: > 0 })
        {
            yield return $"--{port}-cert-allowed-cn and --{port}-cert-allowed-hostname cannot be given together.";
        }
    }

    private static IEnumerable<string> CheckPeers(NodeOptions options)
    {
        if (options.Member.ListenPeerUrls.Select(url => url.Scheme).Distinct().Count() > 1)
        {
            yield return "--listen-peer-urls must be all http or all https.";
        }

        if (!options.Security.AllowInsecureListen && FindOpenPeerPort(options) is { } openPort)
        {
            yield return $"{openPort}; give --peer-client-cert-auth and --peer-trusted-ca-file, or --allow-insecure-listen to accept that.";
        }
    }

    private static string? FindOpenPeerPort(NodeOptions options) =>
        !options.PeerTls.RequiresCertificate
        && options.Member.ListenPeerUrls.FirstOrDefault(url => url.Scheme == Uri.UriSchemeHttps && !NodeOptionsRules.IsLoopback(url)) is { } openPort
            ? $"--listen-peer-urls {openPort.OriginalString} requires no certificate: any machine that can reach it can connect as a member"
            : null;

    private static IEnumerable<string> CheckVersions(TlsOptions tls)
    {
        if (tls.Protocols == SslProtocols.None)
        {
            yield return "--tls-min-version is above --tls-max-version.";
        }
        else if (tls.Protocols == SslProtocols.Tls13 && tls.CipherSuites.Count > 0)
        {
            yield return "--cipher-suites is for TLS 1.2, which --tls-min-version TLS1.3 forbids.";
        }
    }
}
