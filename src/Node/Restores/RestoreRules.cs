using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Restores;

internal enum LatestOutcome
{
    /// <summary>There is one chain, or the user has named one.</summary>
    OnlyChain,

    /// <summary>Each other chain is a predecessor of the newest one, never had a key, or has no full backup.</summary>
    Successor,

    /// <summary>Another chain may have what the user wants: an empty cluster, a test copy or another restore has used the place.</summary>
    Unclear,

    /// <summary>The newest chain belongs to a restored cluster that still waits for this member, which must get the state of the others.</summary>
    RestoreUnderWay,

    /// <summary>A file that the last state of the chain needs is missing.</summary>
    Incomplete,
}

/// <param name="Chain">The newest chain. It is restored only with the first two outcomes.</param>
internal sealed record LatestChoice(LatestOutcome Outcome, BackupChain Chain);

internal enum BumpOutcome
{
    /// <summary>No earlier restore has used the revisions that the default gives.</summary>
    Default,

    /// <summary>The default would give out revisions again.</summary>
    Raised,

    /// <summary>The other members were restored to this revision with this number, and wait for this member.</summary>
    AsOtherMembers,

    /// <summary>The user has given the number.</summary>
    Given,

    /// <summary>The user has given a number that gives out revisions again.</summary>
    GivenTooLow,
}

/// <param name="Bump">The number that is added to the restored revision.</param>
/// <param name="SafeBump">The number that the rules choose if the user gives none.</param>
internal sealed record BumpChoice(BumpOutcome Outcome, long Bump, long SafeBump);

/// <summary>What a restore chooses by itself. The rules are pure; the simulation overrides them to plant bugs.</summary>
internal class RestoreRules
{
    /// <summary>
    /// Many more revisions than a store writes between a backup and its loss. Clients may have seen revisions that are newer than the
    /// backup, and must never see such a revision again with other content.
    /// </summary>
    public const long DefaultBump = 1_000_000_000;

    private const long EmptyRevision = 1;

    public static bool IsCompleteToItsEnd(BackupChain chain, IReadOnlyList<CoveredPeriod> periods) =>
        periods is [.., { } last] && last.End.Index >= chain.End.Index;

    /// <summary>The newest full backup that was taken after the end of a chain and belongs to no chain; null for none.</summary>
    public static string? FindNewerBackup(PlaceListing place, BackupChain chain)
    {
        // Names have whole seconds, so only its revision shows a backup from the last moment of the chain.
        IReadOnlyList<SavedFile> noted = place.ClusterOf(chain)?.Backups ?? [];
        bool IsNewer(string name) =>
            BackupName.TimeOf(name) > chain.End.Time || noted.Any(file => file.Name == name && file.Revision > chain.End.Revision);

        return place.Backups.Where(name => IsNewer(name) && place.ChainOf(name) is null).MaxBy(static name => BackupName.TimeOf(name));
    }

    /// <summary>Chooses the chain for <c>--at latest</c>.</summary>
    /// <param name="chains">The chains that the user allows, the newest first; at least one.</param>
    /// <param name="founders">Null if no member is restored.</param>
    public virtual LatestChoice ChooseLatest(PlaceListing place, IReadOnlyList<BackupChain> chains, Founders? founders)
    {
        // A chain without a full backup is no rival. But if it has come further than all others, none of these has the latest state.
        BackupChain furthest = chains.OrderByDescending(chain => chain.End.Revision).ThenBy(chain => chain.Periods.Count == 0).First();
        BackupChain[] rivals = furthest.Periods.Count == 0 ? [furthest] : [.. chains.Where(chain => chain.Periods.Count > 0)];

        // A member with the old key may have saved the last change a moment later than one with the new key.
        IReadOnlyList<ClusterNote> notes = place.ClusterOf(rivals[0])?.Notes ?? [];
        BackupChain newest = rivals
            .Where(chain => chain == rivals[0] || (Founding.Continues(notes, chain, rivals[0]) && chain.Periods[^1].End.Index >= rivals[0].End.Index))
            .MaxBy(chain => (chain.End.Revision, chain.End.Index, chain.StartTimeMs, chain.Id))!;
        HashSet<BackupChain> line = FindPredecessors(place, newest);
        LatestOutcome outcome = chains switch
        {
            _ when founders is not null && place.ClusterOf(newest)?.Awaits(founders) == true => LatestOutcome.RestoreUnderWay,
            _ when rivals.Any(chain => !line.Contains(chain) && chain.End.Revision > EmptyRevision) => LatestOutcome.Unclear,
            _ when !IsCompleteToItsEnd(newest, newest.Periods) => LatestOutcome.Incomplete,
            [_] => LatestOutcome.OnlyChain,
            _ => LatestOutcome.Successor,
        };
        return new LatestChoice(outcome, newest);
    }

    /// <summary>Chooses how far the revisions of the restored cluster are raised.</summary>
    /// <param name="revision">The last restored revision.</param>
    /// <param name="given">The value of --bump-revision; null if it is not given.</param>
    public virtual BumpChoice ChooseBump(PlaceListing place, long revision, long? given, Founders founders)
    {
        // Whole multiples, so that all hosts get the same number while a cluster still writes. Half of one is left for unsaved revisions.
        long highest = place.HighestRevision;
        long safe = (((Math.Max(0, highest - revision) + (DefaultBump / 2)) / DefaultBump) + 1) * DefaultBump;

        // Only the last restore can be completed: the revisions of an earlier one are below those that clients have seen since.
        SavedCluster? last = place.Clusters.Where(static cluster => cluster.Restored is not null).MaxBy(static cluster => cluster.Restored!.StartRevision);
        long? ofOthers = last is { Restored: { } record } && record.SourceRevision == revision && last.Awaits(founders)
            ? record.StartRevision - revision
            : null;
        return given switch
        {
            { } bump when bump == 0 || bump == ofOthers || revision + bump >= highest => new BumpChoice(BumpOutcome.Given, bump, safe),
            { } bump => new BumpChoice(BumpOutcome.GivenTooLow, bump, safe),
            null when ofOthers is { } bump => new BumpChoice(BumpOutcome.AsOtherMembers, bump, safe),
            null => new BumpChoice(safe == DefaultBump ? BumpOutcome.Default : BumpOutcome.Raised, safe, safe),
        };
    }

    /// <summary>The ID by which members accept or refuse each other.</summary>
    /// <param name="foundedId">The ID that an empty cluster gets from the same flags.</param>
    public virtual ulong ChooseClusterId(ulong foundedId, byte[] stateHash) => ClusterIds.RestoredClusterId(stateHash);

    /// <summary>
    /// A chain, the earlier chains of its cluster, and in the same way the chain that this cluster was restored from. That one counts only
    /// if its cluster has not lived on: otherwise the restored cluster is a copy.
    /// </summary>
    private static HashSet<BackupChain> FindPredecessors(PlaceListing place, BackupChain newest)
    {
        HashSet<BackupChain> found = [];
        BackupChain? next = newest;
        while (next is { } chain && found.Add(chain) && place.ClusterOf(chain) is { } cluster)
        {
            found.UnionWith(place.Chains.Where(other => cluster.Chains.Contains(other.Id) && Precedes(other, chain, cluster.Notes)));
            next = place.Chains.FirstOrDefault(source => source.Id == cluster.Restored?.SourceChain && !HasLivedOn(place, source, cluster.Restored));
        }

        return found;
    }

    /// <summary>An idle cluster adds no revision, but it notes the restored cluster when it finds it in its place.</summary>
    private static bool HasLivedOn(PlaceListing place, BackupChain source, RestoreRecord restore) =>
        source.End.Revision > restore.SourceEndRevision || place.ClusterOf(source)?.SeenRestores.Contains(restore.ClusterId) == true;

    /// <summary>A cluster begins another chain with another key. A copy of its data directory writes one beside the original's instead.</summary>
    private static bool Precedes(BackupChain earlier, BackupChain later, IReadOnlyList<ClusterNote> notes)
    {
        bool hasEndedBefore = earlier.End.Revision <= later.End.Revision
            && later.Periods is [{ } first, ..]
            && !WallClock.IsInFuture(earlier.End.Time, first.Start.Time);
        return (hasEndedBefore && !Founding.HasLeft(notes, later, earlier)) || Founding.Continues(notes, later, earlier);
    }
}
