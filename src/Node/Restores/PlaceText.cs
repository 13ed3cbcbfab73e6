using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Node.Startup;

namespace WebEtcd.Node.Restores;

/// <summary>Describes the backups of a place so that a person can choose one.</summary>
internal static class PlaceText
{
    private const int MaxCutBackups = 10;

    /// <summary>The chains whose names begin with a text.</summary>
    /// <exception cref="IOException">The place has no such chain.</exception>
    public static IReadOnlyList<BackupChain> FindChains(this PlaceListing place, string name, string address)
    {
        if (place.Chains.Count == 0)
        {
            string others = DescribeOtherBackups(place);
            string cut = DescribeCutBackups(place.CutBackups, address);
            throw new IOException(
                $"There is no continuous backup in {address}. Pass the --backup-dir of a member that ran with --backup-continuous."
                + (others.Length == 0 ? "" : $" Or restore a full backup by its name, without --at:\n{others}")
                + (cut.Length == 0 ? "" : $"\n{cut}"));
        }

        BackupChain[] named = [.. place.Chains.Where(chain => chain.Name.StartsWith(name, StringComparison.OrdinalIgnoreCase))];
        return named.Length > 0 ? named : throw new IOException(
            $"There is no chain '{name}'. The backup location covers:\n{Describe(place, place.Chains)}");
    }

    public static string Describe(PlaceListing place, IEnumerable<BackupChain> chains) =>
        string.Join('\n', chains.Select(chain => Describe(place, chain, chain.Periods)));

    /// <param name="periods">The periods of the chain, without its damaged files.</param>
    public static string Describe(PlaceListing place, BackupChain chain, IReadOnlyList<CoveredPeriod> periods)
    {
        List<string> covered = [.. periods.Select(period => $"  from {period.Start} to {period.End}")];
        if (!RestoreRules.IsCompleteToItsEnd(chain, periods))
        {
            covered.Add($"  changes up to {chain.End} cannot be restored: a change file or their full backup is missing");
        }

        List<string> lines = [$"chain {chain.Name}{(chain.Last.IsEncrypted ? ", encrypted" : "")}"];
        if (place.ClusterOf(chain) is { } cluster)
        {
            lines.Add($"  {Describe(cluster)}");
        }

        if (place.KeyCounts.TryGetValue(chain.Id, out long keyCount))
        {
            lines.Add($"  about {CountOf(keyCount, "key")} at its end");
        }

        lines.Add(string.Join("\n  gap\n", covered));
        return string.Join('\n', lines);
    }

    /// <summary>The line that marks the time between a chain and the older ones; null if they overlap, or if there is no older one.</summary>
    public static string? DescribeHoleBefore(BackupChain chain, IEnumerable<BackupChain> others)
    {
        if (chain.Periods is not [{ Start.TimeMs: long startMs }, ..])
        {
            return null;
        }

        long endMs = others.Where(other => other != chain)
            .SelectMany(static other => other.Periods)
            .Where(period => period.Start.TimeMs < startMs)
            .Select(static period => period.End.TimeMs)
            .DefaultIfEmpty(long.MaxValue)
            .Max();
        return endMs < startMs ? $"no chain covers the time from {BackupPosition.TextOf(endMs)} to {BackupPosition.TextOf(startMs)}" : null;
    }

    /// <summary>Describes the last full backup of each cluster, unless a chain continues it. Empty without such a backup.</summary>
    public static string DescribeOtherBackups(PlaceListing place)
    {
        List<string> lines =
        [
            .. place.Clusters.Where(cluster => cluster.Backups is [{ } last, ..] && place.ChainOf(last.Name) is null).Select(DescribeLastBackup),
        ];
        HashSet<string> noted = [.. place.Clusters.SelectMany(static cluster => cluster.BackupNames)];
        string? other = place.Backups.Where(name => !noted.Contains(name) && place.ChainOf(name) is null).MaxBy(static name => BackupName.TimeOf(name));
        if (other is not null)
        {
            lines.Add($"full backups of an unknown cluster\n  last full backup {other}");
        }

        return string.Join('\n', lines);
    }

    /// <summary>Empty without such a backup.</summary>
    public static string DescribeCutBackups(IReadOnlyList<string> names, string address) => names.Count == 0 ? "" : string.Join(
        '\n',
        names.TakeLast(MaxCutBackups).Select(name => $"  left out: {FileVerdict.OfCutBackup(name).Problem}").Prepend($"damaged full backups in {address}"));

    /// <param name="cluster">Has a full backup.</param>
    public static string DescribeLastBackup(SavedCluster cluster) => $"full backups of {Describe(cluster)}\n{Describe(cluster.Backups[0])}";

    public static string ListChoices(IEnumerable<string> commands) =>
        string.Join('\n', commands.Select(static command => $"  {command}").Prepend("The choices:"));

    /// <summary>The file or the flags that select a state in every command.</summary>
    public static string FlagsOf(RestoreRequest request) => request.File ?? $"--chain {request.Chain} --at {request.At!.Argument}";

    public static string CountOf(long count, string noun) => FormattableString.Invariant($"{count} {noun}{(count == 1 ? "" : "s")}");

    private static string Describe(SavedCluster cluster) => $"members {string.Join(", ", cluster.MemberNames.Where(static name => name.Length > 0))}"
        + (cluster.Restored is { } restored ? $"; restored with '{restored.ToArguments()}'" : "");

    private static string Describe(SavedFile file) => $"  last full backup {file.Name}: revision {file.Revision}, {CountOf(file.KeyCount, "key")}";
}
