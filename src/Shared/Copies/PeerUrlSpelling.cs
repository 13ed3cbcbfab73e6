namespace WebEtcd.Shared.Copies;

/// <summary>
/// A first start accepts any name of a member's address, and records the one in --initial-cluster. So a member that never moved may
/// advertise another text than its data has. A plan resolves no names, because DNS may be part of the disaster.
/// </summary>
internal static class PeerUrlSpelling
{
    /// <summary>
    /// True for equal URLs, for a host name beside an IP address, and for a short host name beside its full form. The name localhost
    /// stands only for a loopback address.
    /// </summary>
    public static bool MayBeSame(string one, string other)
    {
        if (!Uri.TryCreate(one, UriKind.Absolute, out Uri? first) || !Uri.TryCreate(other, UriKind.Absolute, out Uri? second))
        {
            return one == other;
        }

        return first.Scheme == second.Scheme && first.Port == second.Port
            && (MayName(first, second) || MayName(second, first) || Extends(first, second) || Extends(second, first));
    }

    private static bool MayName(Uri name, Uri address) => IsName(name) && !IsName(address) && (!name.IsLoopback || address.IsLoopback);

    private static bool IsName(Uri url) => url.HostNameType is not (UriHostNameType.IPv4 or UriHostNameType.IPv6);

    private static bool Extends(Uri full, Uri start) =>
        $"{full.Host}.".StartsWith($"{start.Host.TrimEnd('.')}.", StringComparison.OrdinalIgnoreCase);
}
