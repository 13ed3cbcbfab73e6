using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Protos.Backups;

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

    /// <summary>A full backup is proven to be newer than the end of the newest chain, and is taken in its place.</summary>
    FullBackup,

    /// <summary>A full backup is newer, but it or the chain is of another timeline, or the chain's cluster was restored twice.</summary>
    DisputedBackup,
}

/// <param name="Chain">The newest chain. It is restored only with the first two outcomes.</param>
internal sealed record LatestChoice(LatestOutcome Outcome, BackupChain Chain)
{
    /// <summary>The full backups that are newer than the chain, the newest first: the last one of each cluster and timeline.</summary>
    public IReadOnlyList<NewerBackup> Backups { get; init; } = [];

    /// <summary>The record of the restore, with <see cref="LatestOutcome.RestoreUnderWay"/>.</summary>
    public RestoreRecord? UnfinishedRestore { get; init; }
}

internal enum BumpOutcome
{
    /// <summary>No earlier restore has used the revisions that the default gives.</summary>
    Default,

    /// <summary>The default would give out revisions again.</summary>
    Raised,

    /// <summary>The only founder begins at the revision that the clock gives, which is above those of all earlier restores.</summary>
    ByClock,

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

    /// <summary>More than a cluster writes on average, so the clock stays ahead of each restored cluster.</summary>
    private const long RevisionsPerMillisecond = 100;

    /// <summary>Whatever a wrong clock says, revisions stay below 2^53, where JSON numbers are exact.</summary>
    private const long MaxClockRevision = 1L << 52;

    private static readonly DateTimeOffset s_clockEpoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static bool IsCompleteToItsEnd(BackupChain chain, IReadOnlyList<CoveredPeriod> periods) =>
        periods is [.., { } last] && last.End.Index >= chain.End.Index;

    /// <summary>For a remark: the last full backup that is or seems newer than a chain, and belongs to no chain; null for none.</summary>
    public static string? FindNewerBackup(PlaceListing place, BackupChain chain) => place.Backups.Except(place.CutBackups)
        .Where(name => place.Ranking.Compare(name, chain).Age == BackupAge.Newer && place.ChainOf(name) is null)
        .MaxBy(static name => BackupName.FindTime(name));

    /// <summary>The chain that the restore of a full backup replaces: the one that continues it, or the last one that it contains.</summary>
    public static BackupChain? FindReplacedChain(PlaceListing place, string backup) => place.ChainOf(backup)
        ?? ChoiceRules.FurthestFirst(place.Chains)
            .FirstOrDefault(chain => place.Ranking.Compare(backup, chain) is { IsProven: true, Age: not BackupAge.Older });

    /// <summary>The full backup to try if a newer one cannot be restored; null if none is newer than what the chain can restore.</summary>
    public static NewerBackup? FindNextBackup(PlaceListing place, BackupChain chain, string failed) => place
        .FindNewerBackups(chain, chain.Periods is [.., { } last] ? last.End : new BackupPosition(0, 0, 0))
        .FirstOrDefault(backup => backup.Name != failed && backup.Rank.IsProven);

    /// <summary>What <c>--at latest</c> restores without <c>--chain</c>: the newest chain, or a full backup that is newer.</summary>
    /// <inheritdoc cref="ChooseLatest"/>
    public virtual LatestChoice ChooseLatestOfAll(PlaceListing place, ChainVerdict verdict, Founders? founders)
    {
        LatestChoice ofChains = ChooseLatest(place, verdict, founders);
        BackupChain chain = ofChains.Chain;
        NewerBackup[] newer = [.. place.FindNewerBackups(chain, chain.End).DistinctBy(backup => (backup.Founding, backup.Rank.IsProven))];
        bool hasUnreadNote = place.UnusableNotes.Any(static note => note.HasFailed);
        if (newer is not [{ } newest, ..])
        {
            // The note that was not read may be that of a newer file.
            bool isInDoubt = ofChains.Outcome == LatestOutcome.OnlyChain && hasUnreadNote && FindNewerBackup(place, chain) is not null;
            return isInDoubt ? ofChains with { Outcome = LatestOutcome.UnreadNote } : ofChains;
        }

        bool IsDisputed(NewerBackup backup) =>
            !backup.Rank.IsProven || (backup != newest && !place.Ranking.HasReplaced(newest.Founding, backup.Founding));
        RestoreRecord? unfinished = ofChains.UnfinishedRestore
            ?? FindUnfinishedRestore(place.Clusters.FirstOrDefault(cluster => cluster.Notes.Contains(newest.Note)), founders);
        LatestOutcome outcome = unfinished is not null ? LatestOutcome.RestoreUnderWay
            : verdict.Rivals.Count > 0 ? LatestOutcome.Unclear
            : verdict.Fork is not null ? LatestOutcome.Forked
            : Array.Exists(newer, IsDisputed) ? LatestOutcome.DisputedBackup
            : hasUnreadNote ? LatestOutcome.UnreadNote
            : LatestOutcome.FullBackup;
        return new LatestChoice(outcome, chain) { Backups = newer, UnfinishedRestore = unfinished };
    }

    /// <summary>Whether <c>--at latest</c> restores the newest chain of a comparison.</summary>
    /// <param name="founders">Null if no member is restored.</param>
    public virtual LatestChoice ChooseLatest(PlaceListing place, ChainVerdict verdict, Founders? founders)
    {
        BackupChain newest = verdict.Newest;
        RestoreRecord? unfinished = FindUnfinishedRestore(place.ClusterOf(newest), founders);
        LatestOutcome outcome = verdict.Chains switch
        {
            _ when unfinished is not null => LatestOutcome.RestoreUnderWay,
            _ when !IsCompleteToItsEnd(newest, newest.Periods) => LatestOutcome.Incomplete,
            _ when verdict.Rivals.Count > 0 => LatestOutcome.Unclear,
            _ when verdict.Fork is not null => LatestOutcome.Forked,
            [_] => LatestOutcome.OnlyChain,
            _ when place.UnusableNotes.Any(static note => note.HasFailed) => LatestOutcome.UnreadNote,
            _ => LatestOutcome.Successor,
        };
        return new LatestChoice(outcome, newest) { UnfinishedRestore = unfinished };
    }

    /// <inheritdoc cref="TimeRules"/>
    public virtual TimeChoice ChooseRevision(IReadOnlyList<PeriodTimes> periods, long timeMs) => TimeRules.Choose(periods, timeMs);

    /// <summary>Whether a restore may go on with the piece of a link.</summary>
    public virtual bool Accepts(ChainLink link) => !link.IsWrong;

    /// <summary>Chooses how far the revisions of the restored cluster are raised.</summary>
    /// <param name="revision">The last restored revision.</param>
    /// <param name="given">The value of --bump-revision; null if it is not given.</param>
    public virtual BumpChoice ChooseBump(PlaceListing place, long revision, long? given, Founders founders, DateTimeOffset now)
    {
        // Whole multiples, so that all hosts get the same number while a cluster still writes. Half of one is left for unsaved revisions.
        long highest = place.HighestRevision;
        long safe = (((Math.Max(0, highest - revision) + (DefaultBump / 2)) / DefaultBump) + 1) * DefaultBump;

        // Several founders must get the same number from commands that run at different times.
        long clockRevision = Math.Min(RevisionsPerMillisecond * (long)(now - s_clockEpoch).TotalMilliseconds, MaxClockRevision);
        bool isByClock = founders.Ids.Count == 1 && clockRevision > revision + safe;
        safe = isByClock ? clockRevision - revision : safe;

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
            null when isByClock => new BumpChoice(BumpOutcome.ByClock, safe, safe),
            null => new BumpChoice(safe == DefaultBump ? BumpOutcome.Default : BumpOutcome.Raised, safe, safe),
        };
    }

    /// <summary>The ID by which members accept or refuse each other.</summary>
    /// <param name="foundedId">The ID that an empty cluster gets from the same flags.</param>
    public virtual ulong ChooseClusterId(ulong foundedId, byte[] stateHash) => ClusterIds.RestoredClusterId(stateHash);

    private static RestoreRecord? FindUnfinishedRestore(SavedCluster? cluster, Founders? founders) =>
        founders is not null && cluster?.Awaits(founders) == true ? cluster.Restored : null;
}
