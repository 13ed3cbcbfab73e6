using System.Net;
using System.Net.Sockets;

namespace WebEtcd.Node.Options;

/// <summary>
/// Compares the peer URLs of members as etcd does: a name and its address are the same host, and so are two names of one address.
/// It resolves names only if the URLs differ as written. Not thread-safe.
/// </summary>
/// <param name="retries">How often to ask again for a name that does not resolve.</param>
/// <param name="resolve">Returns the addresses of a name; none if it does not resolve.</param>
/// <param name="pause">Waits before a retry.</param>
internal sealed class PeerUrlMatcher(int retries, Func<string, IPAddress[]> resolve, Action pause)
{
    private const int StartRetries = 30;

    private readonly Dictionary<string, IPAddress[]> _addresses = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The end of an error message about the last comparison: the names that did not resolve, or nothing.</summary>
    public string Remark => Unresolved is { Length: > 0 } names ? $"; {string.Join(" and ", names)} cannot be resolved" : "";

    private string[] Unresolved => [.. _addresses.Where(static entry => entry.Value.Length == 0).Select(static entry => entry.Key)];

    /// <summary>Waits half a minute for a name, since the name of a new pod or machine appears in DNS with a delay.</summary>
    public static PeerUrlMatcher ForStart() => new(StartRetries, ResolveByDns, static () => Thread.Sleep(TimeSpan.FromSeconds(1)));

    public static PeerUrlMatcher WithoutRetries() => new(0, ResolveByDns, static () => { });

    /// <summary>Returns the index of the candidate that has the same URLs; -1 if there is none.</summary>
    public int FindIndex(IReadOnlyCollection<Uri> urls, List<IReadOnlyCollection<Uri>> candidates)
    {
        int index = candidates.FindIndex(urls.ToHashSet().SetEquals);
        for (int attempt = 0; index < 0; attempt++)
        {
            _addresses.Clear();
            index = candidates.FindIndex(candidate => Contains(urls, candidate) && Contains(candidate, urls));
            if (index >= 0 || attempt == retries || Unresolved.Length == 0)
            {
                break;
            }

            pause();
        }

        return index;
    }

    private static IPAddress[] ResolveByDns(string name)
    {
        try
        {
            return Dns.GetHostAddresses(name);
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            return [];
        }
    }

    private bool Contains(IReadOnlyCollection<Uri> urls, IReadOnlyCollection<Uri> others) => others.All(other => urls.Any(url => AreSame(url, other)));

    private bool AreSame(Uri first, Uri second) =>
        first == second || (first.Scheme == second.Scheme && first.Port == second.Port && AddressesOf(first).Intersect(AddressesOf(second)).Any());

    private IPAddress[] AddressesOf(Uri url)
    {
        if (IPAddress.TryParse(url.IdnHost, out IPAddress? address))
        {
            return [address];
        }

        if (!_addresses.TryGetValue(url.IdnHost, out IPAddress[]? addresses))
        {
            addresses = resolve(url.IdnHost);
            _addresses[url.IdnHost] = addresses;
        }

        return addresses;
    }
}
