using System.Net;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Security;

/// <summary>
/// The origins of members, from the client URLs that they advertise. They go into the Content-Security-Policy header, so only the parsed scheme, host and port are
/// used.
/// </summary>
internal static class MemberOrigins
{
    /// <summary>Maximum number of origins, to limit the size of the header.</summary>
    public const int MaxCount = 32;

    public static IEnumerable<string> Of(IEnumerable<string> clientUrls) => clientUrls.Select(OriginOf).OfType<string>().Distinct(StringComparer.Ordinal);

    /// <summary>The origins to which a page of the serving member can move.</summary>
    public static IEnumerable<(string Origin, MemberView Member)> OfOthers(ClusterView view) => view.Members
        .Where(member => member.MemberId != view.ServingMemberId)
        .SelectMany(member => Of(member.ClientUrls).Select(origin => (origin, member)))
        .Take(MaxCount);

    /// <summary>Whether a member advertises this origin. All names of the own machine count as the same host.</summary>
    public static bool IsMember(ClusterView view, string origin) => Uri.TryCreate(origin, UriKind.Absolute, out Uri? url)
        && view.Members.SelectMany(member => member.ClientUrls).Any(advertised => Uri.TryCreate(advertised, UriKind.Absolute, out Uri? member)
            && member.Scheme == url.Scheme && member.Port == url.Port && (member.IdnHost == url.IdnHost || (member.IsLoopback && url.IsLoopback)));

    /// <summary>Whether the origin is on the machine of the browser.</summary>
    public static bool IsLoopback(string origin) => Uri.TryCreate(origin, UriKind.Absolute, out Uri? url) && url.IsLoopback;

    private static string? OriginOf(string url)
    {
        // Content-Security-Policy cannot express IPv6 addresses, and browsers cannot connect to 0.0.0.0.
        bool isUsable = Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed)
            && (parsed.Scheme == Uri.UriSchemeHttp || parsed.Scheme == Uri.UriSchemeHttps)
            && parsed.HostNameType is UriHostNameType.Dns or UriHostNameType.IPv4
            && (!IPAddress.TryParse(parsed.IdnHost, out IPAddress? address) || !address.Equals(IPAddress.Any));
        return isUsable ? $"{parsed!.Scheme}://{parsed.IdnHost}:{parsed.Port}" : null;
    }
}
