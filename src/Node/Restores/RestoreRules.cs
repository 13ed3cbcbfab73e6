using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Startup;

namespace WebEtcd.Node.Restores;

internal enum LatestOutcome
{
    /// <summary>There is one chain, or the user has named one.</summary>
    OnlyChain,

    /// <summary>The newest chain has replaced or contains each other one that can be restored.</summary>
    Successor,

    /// <summary>Another chain may have what the user wants: another cluster, a clone, a test copy or another restore has used the place.</summary>
    Unclear,

    /// <summary>The newest chain looks like the successor of the others, but a note that was not read may show that it is only a copy.</summary>
    UnreadNote,

    /// <summary>The newest chain belongs to a restored cluster that still waits for this member, which must get the state of the others.</summary>
    RestoreUnderWay,

    /// <summary>A file that the last state of the chain needs is missing.</summary>
    Incomplete,

    /// <summary>Another timeline has written a higher revision into the chain than its end has.</summary>
    Forked,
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

    public static bool IsCompleteToItsEnd(BackupChain chain, IReadOnlyList<CoveredPeriod> periods) =>
        periods is [.., { } last] && last.End.Index >= chain.End.Index;

    /// <summary>The newest full backup that was taken after the end of a chain and belongs to no chain; null for none.</summary>
    public static string? FindNewerBackup(PlaceListing place, BackupChain chain)
    {
        // Names have whole seconds, so only its revision shows a backup from the last moment of the chain.
        IReadOnlyList<SavedFile> noted = place.ClusterOf(chain)?.Backups ?? [];
        bool IsNewer(string name) =>
            BackupName.TimeOf(name) > chain.End.Time || noted.Any(file => file.Name == name && file.Revision > chain.End.Revision);

        // A backup with a wrong date stays when the changes after it are pruned.
        IEnumerable<string> earlier = (place.ClusterOf(chain)?.Notes ?? [])
            .Where(note => chain.Periods is [{ } first, ..] && note.Index < first.Start.Index && !note.Disowned.Contains(chain.Name))
            .Select(note => note.Backup)
            .OfType<string>();
        return place.Backups.Except(earlier).Except(place.CutBackups)
            .Where(name => IsNewer(name) && place.ChainOf(name) is null)
            .MaxBy(static name => BackupName.TimeOf(name));
    }

    /// <summary>Whether <c>--at latest</c> restores the newest chain of a comparison.</summary>
    /// <param name="founders">Null if no member is restored.</param>
    public virtual LatestChoice ChooseLatest(PlaceListing place, ChainVerdict verdict, Founders? founders)
    {
        BackupChain newest = verdict.Newest;
        LatestOutcome outcome = verdict.Chains switch
        {
            _ when founders is not null && place.ClusterOf(newest)?.Awaits(founders) == true => LatestOutcome.RestoreUnderWay,
            _ when !IsCompleteToItsEnd(newest, newest.Periods) => LatestOutcome.Incomplete,
            _ when verdict.Rivals.Count > 0 => LatestOutcome.Unclear,
            _ when verdict.Fork is not null => LatestOutcome.Forked,
            [_] => LatestOutcome.OnlyChain,
            _ when place.UnusableNotes.Any(static note => note.HasFailed) => LatestOutcome.UnreadNote,
            _ => LatestOutcome.Successor,
        };
        return new LatestChoice(outcome, newest);
    }

    /// <inheritdoc cref="TimeRules"/>
    public virtual TimeChoice ChooseRevision(IReadOnlyList<PeriodTimes> periods, long timeMs) => TimeRules.Choose(periods, timeMs);

    /// <summary>Whether a restore may go on with the piece of a link.</summary>
    public virtual bool Accepts(ChainLink link) => !link.IsWrong;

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
}
