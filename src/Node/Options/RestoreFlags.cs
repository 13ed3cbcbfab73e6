using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Options;

/// <summary>What a printed <c>snapshot restore</c> needs to know of the member that prints it. Flags with their default are left out.</summary>
/// <param name="knownOthers">The names of further members, which the options may lack.</param>
internal sealed class RestoreFlags(NodeOptions options, IReadOnlyList<string> knownOthers)
{
    /// <summary>A restore refuses this value. Without the flag, it would make each member a cluster of its own.</summary>
    public const string UnknownMembers = "MEMBERS";

    private IEnumerable<string> ListedNames => options.Cluster.InitialCluster.Select(member => member.Name);

    private bool ListsAllMembers => !(options.Join.IsOn && options.Join.ClusterSize > 1) && knownOthers.All(ListedNames.Contains);

    /// <summary>Sentences for a member of several, each followed by a blank; empty for a single member.</summary>
    public string Explain(string source)
    {
        string rule = $"All members must restore the same {source}, with one --initial-cluster that lists every member. ";
        return !ListsAllMembers ? $"{rule}Replace {UnknownMembers} with that list of NAME=PEER_URL, separated by commas. "
            : ListedNames.Any(name => name != options.Member.Name) ? $"{rule}If the cluster has grown, add the members that it lacks. "
            : "";
    }

    public string Of(string dataDirectory, string? logDirectory)
    {
        HashSet<string> given = [.. options.Effective().Where(option => option.Origin != OptionOrigin.Default).Select(option => option.Name)];
        string members = string.Join(',', options.Cluster.InitialCluster.Select(member => $"{member.Name}={UrlText.Of(member.PeerUrl)}"));
        string peerUrls = string.Join(',', UrlText.Of(options.Member.InitialAdvertisePeerUrls));
        (string Name, string? Value)[] flags =
        [
            ("data-dir", dataDirectory),
            ("wal-dir", logDirectory),
            ("name", given.Contains("name") ? options.Member.Name : null),
            ("initial-advertise-peer-urls", peerUrls == "http://localhost:2380" ? null : peerUrls),
            ("initial-cluster", !ListsAllMembers ? UnknownMembers : given.Contains("initial-cluster") ? members : null),
            ("initial-cluster-token", given.Contains("initial-cluster-token") ? options.Cluster.InitialClusterToken : null),
        ];
        return CommandText.Of(flags.Where(flag => flag.Value is not null).SelectMany(flag => new[] { $"--{flag.Name}", flag.Value! }));
    }
}
