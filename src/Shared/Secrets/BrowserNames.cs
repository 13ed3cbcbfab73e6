using System.Formats.Asn1;
using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Shared.Secrets;

/// <summary>
/// The hosts for which a browser trusts the cluster: host names, wildcards, addresses and ranges of addresses. Immutable.
/// <para>
/// A browser refuses a certificate if one of its names is outside the constraints. Each member's certificate names loopback, so loopback
/// is always included. That also constrains host names, IPv4 and IPv6 alike: RFC 5280 leaves a kind of name free if no subtree has it.
/// </para>
/// </summary>
internal sealed class BrowserNames
{
    private const string NameConstraintsId = "2.5.29.30";
    private const string Localhost = "localhost";
    private const string Wildcard = "*.";
    private const int MaxNames = 100;
    private const int MinPrefixBits = 8;

    private static readonly Asn1Tag DnsNameTag = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag AddressTag = new(TagClass.ContextSpecific, 7);

    private readonly IPNetwork[] _networks;

    /// <summary>Host names that count without the names below them.</summary>
    private readonly string[] _hosts;

    /// <summary>Domains with a leading dot. All names below them count.</summary>
    private readonly string[] _domains;

    private BrowserNames(string[] chosen)
    {
        Chosen = chosen;
        string[] all = [.. chosen.Union(["127.0.0.1", "::1"])];
        string[] names = [.. all.Where(name => ToNetwork(name) is null)];
        _networks = [.. all.Select(ToNetwork).OfType<IPNetwork>()];

        // All names below localhost mean the browser's own machine too (RFC 6761, section 6.3).
        _domains = [.. names.Where(IsWildcard).Select(name => name[1..]).Union([$".{Localhost}"])];
        _hosts = [.. names.Where(name => !IsWildcard(name) && !IsInDomain(name)).Union([Localhost])];
    }

    public static BrowserNames Loopback { get; } = new([]);

    /// <summary>The names that the operator has given, in ASCII and lower case.</summary>
    public IReadOnlyList<string> Chosen { get; }

    /// <exception cref="FormatException">A name cannot be used; the message has the reason.</exception>
    public static BrowserNames Parse(IEnumerable<string> names)
    {
        var parsed = new BrowserNames([.. names.Select(Normalize).Distinct()]);
        if (parsed.Chosen.Count > MaxNames)
        {
            throw new FormatException($"there are more than {MaxNames} names; use a wildcard such as *.etcd.example.com, or a range");
        }

        foreach (string host in parsed.HostsWithoutDomain)
        {
            if (parsed._hosts.Concat(parsed._domains).Any(other => other.EndsWith($".{host}", StringComparison.Ordinal)))
            {
                throw new FormatException($"a browser cannot trust {host} and only some names below it; add *.{host} to trust all of them");
            }
        }

        return parsed;
    }

    /// <summary>Whether a browser accepts this host, or this wildcard, in a certificate.</summary>
    public bool Covers(string host)
    {
        string name = Spell(host);
        return IPAddress.TryParse(name, out IPAddress? address)
            ? _networks.Any(network => network.Contains(address))
            : _hosts.Contains(name) || IsInDomain(name);
    }

    /// <summary>
    /// A permitted host name also permits all names below it, so a machine named <c>dev</c> would open a whole top-level domain.
    /// Those names are therefore excluded.
    /// </summary>
    public X509Extension ToNameConstraints()
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            WriteSubtrees(writer, 0, [.. _hosts, .. _domains], _networks);
            WriteSubtrees(writer, 1, [.. HostsWithoutDomain.Select(host => $".{host}")], []);
        }

        return new X509Extension(NameConstraintsId, writer.Encode(), critical: true);
    }

    public override string ToString() => string.Join(", ", Chosen.Union([Localhost, "127.0.0.1", "::1"]));

    private IEnumerable<string> HostsWithoutDomain => _hosts.Where(host => !_domains.Contains($".{host}"));

    private bool IsInDomain(string name) => _domains.Any(domain => name.EndsWith(domain, StringComparison.Ordinal));

    private static bool IsWildcard(string name) => name.StartsWith(Wildcard, StringComparison.Ordinal);

    private static string Normalize(string name)
    {
        if (IPNetwork.TryParse(name, out IPNetwork range))
        {
            return range.PrefixLength >= MinPrefixBits ? range.ToString() : throw new FormatException($"{name} is too wide a range");
        }

        if (!HostNames.IsValid(name))
        {
            throw new FormatException($"{name} is no host name, address or range of addresses; leave out scheme and port");
        }

        string spelled = Spell(name);
        bool isTopLevel = IsWildcard(spelled) && !spelled[Wildcard.Length..].Contains('.', StringComparison.Ordinal);
        return isTopLevel ? throw new FormatException($"{name} is a whole top-level domain; name the hosts instead") : spelled;
    }

    /// <summary>Spells a host as a certificate does.</summary>
    private static string Spell(string host)
    {
        string name = host.Trim('[', ']').TrimEnd('.');
        return IPAddress.TryParse(name, out IPAddress? address)
            ? new IPAddress(address.GetAddressBytes()).ToString()
            : new IdnMapping().GetAscii(name).ToLowerInvariant();
    }

    private static IPNetwork? ToNetwork(string name) =>
        IPNetwork.TryParse(name, out IPNetwork range) ? range
        : IPAddress.TryParse(name, out IPAddress? address) ? new IPNetwork(address, address.GetAddressBytes().Length * 8)
        : null;

    /// <param name="field">0 for the permitted subtrees, 1 for the excluded ones.</param>
    private static void WriteSubtrees(AsnWriter writer, int field, string[] names, IPNetwork[] networks)
    {
        if (names.Length == 0)
        {
            return;
        }

        using AsnWriter.Scope subtrees = writer.PushSequence(new Asn1Tag(TagClass.ContextSpecific, field));
        foreach (string name in names)
        {
            using AsnWriter.Scope subtree = writer.PushSequence();
            writer.WriteCharacterString(UniversalTagNumber.IA5String, name, DnsNameTag);
        }

        foreach (IPNetwork network in networks)
        {
            byte[] address = network.BaseAddress.GetAddressBytes();
            IEnumerable<byte> mask = address.Select((_, i) => (byte)(0xFF00 >> Math.Clamp(network.PrefixLength - (8 * i), 0, 8)));
            using AsnWriter.Scope subtree = writer.PushSequence();
            writer.WriteOctetString([.. address, .. mask], AddressTag);
        }
    }
}
