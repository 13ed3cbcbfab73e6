using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Options;

/// <summary>
/// Rules about --initial-cluster. As in etcd, they apply only to a member without data, and to a restore. Afterwards the log contains
/// the members, and the flag may be out of date.
/// </summary>
internal static class FirstStartRules
{
    private const string DnsReplacement =
        " To find three members by DNS, give --join https://NAME:2380 --cluster-size 3, where NAME resolves to all their addresses."
        + " Clients can keep their SRV records.";

    /// <summary>Returns an error message for each broken rule. Blocks while names are resolved.</summary>
    public static IEnumerable<string> Check(NodeOptions options, PeerUrlMatcher matcher)
    {
        string name = options.Member.Name;
        IReadOnlyList<Uri> advertised = options.Member.InitialAdvertisePeerUrls;
        Uri[] listed = [.. options.Cluster.InitialCluster.Where(member => member.Name == name).Select(member => member.PeerUrl)];
        if (listed.Length == 0)
        {
            yield return $"--initial-cluster does not contain this member, '{name}'.";
        }
        else if (!options.Cluster.JoinExisting && matcher.FindIndex(listed, [advertised]) < 0)
        {
            yield return $"--initial-cluster gives '{name}' other URLs ({Join(listed)}) than --initial-advertise-peer-urls ({Join(advertised)})"
                + $"{matcher.Remark}. Give both the URLs at which the other members reach this one.";
        }

        foreach (IGrouping<Uri, InitialMember> same in options.Cluster.InitialCluster.GroupBy(member => member.PeerUrl).Where(group => group.Count() > 1))
        {
            yield return $"--initial-cluster gives {same.Key.OriginalString} to {string.Join(" and ", same.Select(member => member.Name))}.";
        }
    }

    /// <exception cref="BadOptionsException">A rule is broken.</exception>
    public static void Require(NodeOptions options, PeerUrlMatcher matcher)
    {
        if (string.Join(' ', Check(options, matcher)) is { Length: > 0 } errors)
        {
            throw new BadOptionsException(ConfigFileAdvice.AddTo(errors, options));
        }
    }

    /// <summary>For a member without data: an error message if its settings leave it to discovery to find the others; otherwise null.</summary>
    public static string? FindDiscoveryProblem(NodeOptions options) => options.Cluster.DiscoverySettings is { Count: > 0 } places
        ? $"{string.Join(" and ", places)}: Discovery is not supported, and this member has no data that names its cluster. "
            + "Remove that setting: only --initial-cluster or --join can find the other members."
            + (options.Cluster.AsksForDnsDiscovery ? DnsReplacement : "")
        : null;

    private static string Join(IEnumerable<Uri> urls) => string.Join(',', UrlText.Of(urls));
}

/// <summary>An error in the options that shows only when the data directory is open.</summary>
internal sealed class BadOptionsException(string message) : IOException(message);
