using WebEtcd.Shared.Foundation;
using static WebEtcd.Cli.FlagText;
using static WebEtcd.Node.Options.FlagKind;

namespace WebEtcd.Node.Options;

/// <summary>The flags with which members found, join and leave a cluster by themselves.</summary>
internal static class JoinFlags
{
    private const string Section = "Cluster";
    private const int MaxClusterSize = 31;

    public static IEnumerable<Flag> All()
    {
        yield return new(
            Section, Safety,
            "join",
            "",
            "Peer URLs of all members, or one name for all their addresses. "
                + "The member bootstraps, joins or resumes automatically; a quorum replaces it if it loses its data.",
            (o, v) => o.Join.Urls = v.Length == 0 ? [] : ParseUrls(v));
        yield return new(
            Section, Ordinary,
            "cluster-size",
            "",
            "Number of members, for --join. If it is lowered on all members, those whose names sort last are removed.",
            (o, v) => o.Join.ClusterSize = v.Length == 0 ? 0 : ParseCount(v, 1, MaxClusterSize));
    }

    /// <summary>Returns an error message for each broken rule.</summary>
    public static IEnumerable<string> Check(NodeOptions options, IReadOnlySet<string> setFlags)
    {
        JoinOptions join = options.Join;
        if (!join.IsOn)
        {
            // Start scripts of etcd clusters use the name ETCD_CLUSTER_SIZE for their own purposes.
            if (join.ClusterSize > 0 && !setFlags.Contains("initial-cluster"))
            {
                yield return "--cluster-size needs --join: the peer URLs of the members.";
            }

            yield break;
        }

        if (join.ClusterSize == 0)
        {
            yield return "--join needs --cluster-size: the number of members, such as 3.";
        }

        if (setFlags.Contains("initial-cluster"))
        {
            yield return "--join replaces --initial-cluster; give only one of them.";
        }

        (string, IReadOnlyList<Uri>)[] urlFlags = [("join", join.Urls), ("initial-advertise-peer-urls", options.Member.InitialAdvertisePeerUrls)];
        foreach ((string flag, IReadOnlyList<Uri> urls) in urlFlags)
        {
            foreach (Uri url in urls.Where(IsUnreachable))
            {
                yield return $"--{flag} {url.OriginalString} is not an address that other members can connect to.";
            }
        }
    }

    /// <summary>Returns messages about combinations of options that are allowed but probably unintended.</summary>
    public static IEnumerable<string> Warnings(NodeOptions options, IReadOnlySet<string> setFlags)
    {
        if (options.Join is { IsOn: false, ClusterSize: > 0 } && setFlags.Contains("initial-cluster"))
        {
            yield return "--cluster-size has no effect without --join.";
        }

        // No error: while a cluster changes to TLS, its members differ.
        string scheme = options.Member.InitialAdvertisePeerUrls[0].Scheme;
        if (options.Join.IsOn && options.Join.Urls.All(url => url.Scheme != scheme))
        {
            yield return $"--initial-advertise-peer-urls begins with {scheme}://, but no URL of --join does.";
        }
    }

    private static bool IsUnreachable(Uri url) => url.Port == 0 || AnyAddress.IsHostOf(url);
}

internal sealed class JoinOptions
{
    public IReadOnlyList<Uri> Urls { get; set; } = [];

    /// <summary>0 without --join.</summary>
    public int ClusterSize { get; set; }

    public bool IsOn => Urls.Count > 0;
}
