using WebEtcd.Node.Options;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Restores;

/// <summary>Takes the settings of the member to restore from its configuration file.</summary>
internal static class MemberFile
{
    private static readonly string[] Taken = ["name", "data-dir", "wal-dir", "initial-cluster", "initial-cluster-token", "initial-advertise-peer-urls"];

    /// <summary>Returns the settings of the file, followed by the flags of the command, which override them.</summary>
    public static List<string> Merge(string path, IReadOnlyList<string> flags, List<string> errors, List<string> warnings)
    {
        NodeOptionsResult parsed = NodeOptionsParser.Parse([$"--config-file={path}"], new Dictionary<string, string?>());
        errors.AddRange(parsed.Errors);
        if (parsed.Options is not { } node)
        {
            return [.. flags];
        }

        bool IsGiven(string name) => flags.Any(flag => flag.StartsWith($"--{name}=", StringComparison.Ordinal));

        foreach ((string name, string? directory) in new[] { ("data-dir", (string?)node.Storage.DataDir), ("wal-dir", node.Storage.WalDir) })
        {
            if (directory is not null && !Path.IsPathFullyQualified(directory) && !IsGiven(name))
            {
                errors.Add($"In {path}, {name} is '{directory}', which depends on where the member is started. "
                    + $"Pass its absolute path with --{name}.");
            }
        }

        if (node.Member.ArePeerUrlsDerived && !IsGiven("initial-advertise-peer-urls"))
        {
            // A restored member has data, so its start does not check the URL.
            warnings.Add($"This restores the member '{node.Member.Name}' at {string.Join(',', UrlText.Of(node.Member.InitialAdvertisePeerUrls))}, "
                + $"by the name in {path}. If that is another machine, correct the name and restore again before you start the member.");
        }

        List<string> merged = [$"--initial-advertise-peer-urls={string.Join(',', UrlText.Of(node.Member.InitialAdvertisePeerUrls))}"];
        merged.AddRange(node.Effective()
            .Where(option => Taken.Contains(option.Name) && option.Origin != OptionOrigin.Default)
            .Select(option => $"--{option.Name}={option.Value}"));
        bool listsMembers = node.Join.IsOn || merged.Exists(flag => flag.StartsWith("--initial-cluster=", StringComparison.Ordinal));
        if (node.Cluster.DiscoverySettings.Count > 0 && !listsMembers && !IsGiven("initial-cluster"))
        {
            // Each member would be restored as a cluster of its own.
            errors.Add($"{path} uses discovery to find the members, which is not supported. List them in --initial-cluster.");
        }

        if (node.Join.ClusterSize > 1 && node.Join.IsOn && !IsGiven("initial-cluster"))
        {
            if (FindFounders(node) is { } founders)
            {
                merged.Add($"--initial-cluster={founders}");
            }
            else
            {
                errors.Add($"In {path}, join does not list the peer URL of each of the {node.Join.ClusterSize} members. "
                    + "List them in --initial-cluster.");
            }
        }

        return [.. merged, .. flags];
    }

    /// <summary>The ID of a founder follows from its URL, so the other members get their addresses as names.</summary>
    private static string? FindFounders(NodeOptions node)
    {
        Uri[] urls = [.. node.Join.Urls.Distinct()];
        return urls.Length == node.Join.ClusterSize && node.Member.InitialAdvertisePeerUrls is [Uri own] && urls.Contains(own)
            ? string.Join(',', urls.Select(url => $"{(url == own ? node.Member.Name : url.Authority)}={UrlText.Of(url)}"))
            : null;
    }
}
