using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Values;
using WebEtcd.Storage;

namespace WebEtcd.Node.Hosting;

/// <summary>Printed after a start in a terminal: the addresses, the data directory, and a first command to try.</summary>
internal static class StartupBanner
{
    public static string Of(NodeOptions options)
    {
        IEnumerable<Uri> urls = options.Member.ListenClientUrls.Except(options.Member.HealthOnlyUrls);
        Uri url = urls.OrderBy(UrlText.IsSocket).ThenBy(UrlText.IsEncrypted).First();
        bool isSocket = UrlText.IsSocket(url);
        string address = isSocket ? $"{(UrlText.IsEncrypted(url) ? Uri.UriSchemeHttps : Uri.UriSchemeHttp)}://localhost" : UrlText.Of(ReachableUrl(url));
        string curlOptions = (isSocket ? $"--unix-socket {UrlText.SocketPath(url)} " : "") + (UrlText.IsEncrypted(url) ? $"--cacert {AuthorityFileOf(options.ClientTls)} " : "");
        curlOptions += options.Security.RootPasswordFile is null ? "" : "-u root ";
        string dashboardLine = options.Dashboard.Enabled && !isSocket ? $"  Dashboard  {address}/ui\n" : "";
        return $"""

            WebEtcd {ApiVersion.WebEtcd} is running.

            {dashboardLine}  Data       {Path.GetFullPath(options.Storage.DataDir)}
              Try        curl {curlOptions}-X PUT -d hello {address}/api/v1/keys/greeting
              Stop       Ctrl+C

            """;
    }

    private static string AuthorityFileOf(TlsOptions tls) =>
        tls is { SecretFile: { } secret, CertFile: null } ? Path.Combine(Path.GetDirectoryName(secret) ?? "", "ca.pem") : "CA.pem";

    /// <summary>Replaces 0.0.0.0 and [::], which browsers cannot open, with localhost.</summary>
    private static Uri ReachableUrl(Uri url) => AnyAddress.IsHostOf(url) ? new UriBuilder(url) { Host = "localhost" }.Uri : url;
}

/// <summary>Explains how to start a second node on the same machine.</summary>
internal static class SecondNode
{
    private const string Hint =
        "Another node may run on this machine. A second node needs its own name and addresses, for example: webetcd --name n2"
        + " --listen-client-urls http://localhost:12379 --advertise-client-urls http://localhost:12379"
        + " --listen-peer-urls http://localhost:12380 --initial-advertise-peer-urls http://localhost:12380";

    /// <summary>Returns the explanation if the start failed because a port or the data directory is in use; otherwise null.</summary>
    public static string? HintFor(Exception? failure) => failure switch
    {
        null => null,
        AddressInUseException or SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } or StorageException { IsInUse: true } => Hint,
        _ => HintFor(failure.InnerException),
    };
}
