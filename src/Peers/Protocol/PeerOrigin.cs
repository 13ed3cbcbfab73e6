using System.Net;
using System.Text;
using WebEtcd.Shared.Values;

namespace WebEtcd.Peers.Protocol;

/// <summary>Where the sender of a hello runs, by its own account.</summary>
/// <param name="Address">The local address of its connection. Behind NAT or a proxy, the receiver sees another one.</param>
/// <param name="UrlChecksums">Stand for the peer URLs in its settings, which would not fit into the hello.</param>
internal sealed record PeerOrigin(IPAddress Address, IReadOnlyList<string> UrlChecksums)
{
    private const int MaxUrls = 8;

    public string Text => string.Join(' ', UrlChecksums.Prepend(Address.ToString()));

    public static PeerOrigin Of(IPAddress address, IEnumerable<Uri> urls) => new(address, [.. urls.Take(MaxUrls).Select(ChecksumOf)]);

    /// <summary>Returns null for a text that does not begin with an address.</summary>
    public static PeerOrigin? Parse(string text)
    {
        string[] words = text.Split(' ');
        return IPAddress.TryParse(words[0], out IPAddress? address) ? new PeerOrigin(address, words[1..]) : null;
    }

    public bool Advertises(Uri url) => UrlChecksums.Contains(ChecksumOf(url));

    private static string ChecksumOf(Uri url) => $"{Crc32C.Compute(Encoding.UTF8.GetBytes($"{url.IdnHost}:{url.Port}")):x8}";
}
