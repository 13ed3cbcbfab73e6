using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Options;

/// <summary>Derives the advertised URLs that a setup for etcd may leave out.</summary>
internal static class AdvertisedDefaults
{
    private const string PeerFlag = "initial-advertise-peer-urls";
    private const string ClientFlag = "advertise-client-urls";

    public static void Complete(NodeOptions options, IReadOnlySet<string> setFlags, List<EffectiveOption> effective)
    {
        MemberOptions member = options.Member;
        Uri[] listed = [.. options.Cluster.InitialCluster.Where(entry => entry.Name == member.Name).Select(entry => entry.PeerUrl)];
        if (!setFlags.Contains(PeerFlag) && !options.Join.IsOn && listed.Length > 0 && Array.TrueForAll(listed, IsServed))
        {
            member.InitialAdvertisePeerUrls = Use(PeerFlag, listed);
            member.ArePeerUrlsDerived = true;
        }

        // On the command line, etcd too requires both flags.
        if (options.ConfigFile is not null && setFlags.Contains("listen-client-urls") && !setFlags.Contains(ClientFlag))
        {
            member.AdvertiseClientUrls = Use(ClientFlag, [.. member.ListenClientUrls.Select(WithoutWildcard).Distinct()]);
        }

        bool IsServed(Uri url) =>
            member.ListenPeerUrls.Any(listen => IsWildcard(listen) && listen.Scheme == url.Scheme && listen.Port == url.Port);

        Uri[] Use(string flag, Uri[] urls)
        {
            effective[effective.FindIndex(option => option.Name == flag)] = new(flag, string.Join(',', UrlText.Of(urls)), OptionOrigin.Default);
            return urls;
        }
    }

    private static bool IsWildcard(Uri url) => !UrlText.IsSocket(url) && url.Host is "0.0.0.0" or "[::]";

    private static Uri WithoutWildcard(Uri url) =>
        IsWildcard(url) ? new Uri($"{url.Scheme}://{FindOwnAddress()?.ToString() ?? "localhost"}:{url.Port}") : url;

    /// <summary>The IPv4 address of the first interface with a gateway; null if the system lists no such interface.</summary>
    private static IPAddress? FindOwnAddress()
    {
        try
        {
            return NetworkInterface.GetAllNetworkInterfaces()
                .Where(network => network.OperationalStatus != OperationalStatus.Down)
                .Select(network => network.GetIPProperties())
                .Where(properties => properties.GatewayAddresses.Any(gateway => IsIPv4(gateway.Address)))
                .SelectMany(properties => properties.UnicastAddresses.Select(unicast => unicast.Address))
                .FirstOrDefault(IsIPv4);
        }
        catch (Exception error) when (error is NetworkInformationException or IOException or UnauthorizedAccessException)
        {
            return null;
        }

        static bool IsIPv4(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork && !address.Equals(IPAddress.Any);
    }
}
