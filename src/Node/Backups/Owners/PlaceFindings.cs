using System.Globalization;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>A place as one member sees it.</summary>
/// <param name="Prefixes">Of this member's backups.</param>
/// <param name="OtherPrefixes">Of the other members' backups.</param>
/// <param name="OwnSince">The earliest time at which this cluster is known to have used the place.</param>
/// <param name="FirstNames">The full backups, and the last file of each chain, in this process's first listing.</param>
/// <param name="EmptyAt">The last time at which the cluster had no write yet; null if that is unknown, or if it was restored.</param>
internal sealed record PlaceView(
    IBackupPlace Place,
    Ownership Ownership,
    string[] Prefixes,
    string[] OtherPrefixes,
    DateTimeOffset OwnSince,
    IReadOnlySet<string> FirstNames,
    DateTimeOffset? EmptyAt);

/// <summary>Reports the backups of other clusters and histories in a member's place, and own full backups that were cut.</summary>
internal static class PlaceFindings
{
    public const string NewClusterTitle = "This new cluster has found the backups of another one";
    public const string LaterTitle = "The backups have writes that this cluster lacks";
    public const string SharedTitle = "Another cluster writes to the place of the backups";
    public const string KeptTitle = "Backups of another cluster are kept";
    public const string CutTitle = "A full backup is damaged";

    /// <summary>After this time without a write, another cluster counts as stopped.</summary>
    private static readonly TimeSpan LiveTime = TimeSpan.FromDays(1);

    /// <summary>A bucket with very many pieces takes long to list.</summary>
    private static readonly TimeSpan MaxListingTime = TimeSpan.FromMinutes(3);

    /// <param name="wait">How long the oldest open listing has lasted.</param>
    public static IEnumerable<Finding> OfListing(IBackupPlace place, TimeSpan wait)
    {
        if (wait >= MaxListingTime)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.BackupFailed,
                "The place of the backups does not answer",
                $"This member has been waiting for {Units.AgeInSentence(wait)} to list the files in {place.Address}.",
                $"Check the disk or the network of {place.Address}. Backups resume when it responds.");
        }
    }

    /// <param name="commandFlags">The flags that a restore needs to read the place, each after a blank.</param>
    public static IEnumerable<Finding> Of(PlaceView view, int keepCount, string commandFlags, DateTimeOffset now)
    {
        string address = view.Place.Address;
        ForeignState[] states = [.. FindBackups(view), .. FindChains(view)];
        ForeignState? later = states.Where(state => state.HasLostWrites).MaxBy(state => (state.Revision, state.At));
        if (later is not null)
        {
            long ownRevision = view.Ownership.Revision;
            string difference = later.Revision > ownRevision
                ? $"at least {later.Revision - ownRevision} more than this cluster, which was at revision {ownRevision} at the last check"
                : "their writes differ from those that this cluster has made since";
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.BackupsHaveLostWrites,
                LaterTitle,
                $"In {address}, {later.Description} has revisions of this cluster up to {later.Revision}, as of {TextOf(later.At)}: "
                    + $"{difference}. Either the cluster was restarted with --force-new-cluster from a member that was behind, "
                    + "or its disks were rolled back, or a clone of a data directory has used this backup location. "
                    + "These backups are never deleted automatically.",
                $"Run {RecoverySteps.Doctor}, which compares the cluster with the backups and prints a recovery plan. "
                    + "A restore discards the writes that only this cluster has. "
                    + "To keep this cluster's data instead, move those backups to another location: "
                    + $"the full backups that this finding names, and the files in the '{ChainStore.Folder}' folder whose names begin with "
                    + "the name of their chain.")
            {
                IsNotifiedAtOnce = true,
            };
        }

        ForeignState? lost = states
            .Where(state => !state.HasLostWrites && state.Revision != 1 && state.BeganAt <= view.EmptyAt)
            .Where(state => !view.Ownership.Content.IsCut(state.FileName))
            .MaxBy(state => (state.Revision, state.At));
        if (lost is not null)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.BackupsOfLostCluster,
                NewClusterTitle,
                $"This cluster was bootstrapped empty, but {address} holds data that another cluster saved, as of {TextOf(lost.At)}. "
                    + "The original data directories may be lost or not mounted. This cluster never deletes those backups.",
                "To get that data back, stop all members, and mount their original data directories. "
                    + "Or restore each member into an empty directory with this command, adding the member's --data-dir, --wal-dir, "
                    + $"--name and cluster flags: webetcd snapshot restore {lost.Arguments}{commandFlags}\n"
                    + "If the data is not needed, move those backups away or give this cluster another --backup-dir.");
        }

        ForeignState? live = states.Where(state => IsLive(view, state, now)).MaxBy(state => state.At);
        if (live is not null)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.BackupPlaceShared,
                SharedTitle,
                $"Another cluster saved {live.Description} in {address} at {TextOf(live.At)}, "
                    + "while this cluster was using the same backup location. "
                    + "Neither cluster deletes the other's backups, but a restore could pick the wrong ones.",
                "Give each cluster its own --backup-dir. A common cause is a test cluster that was started with this cluster's flags. "
                    + "This finding clears a day after the other cluster's last write, or when its backups are moved away.");
        }

        IReadOnlyList<NamedBackup> named = PruningRules.BackupsNamed(view.Ownership, view.Prefixes);
        if (later is null && lost is null && live is null && states.Length > 0 && named.Count(backup => backup.Owner == Owner.Own) >= keepCount)
        {
            ForeignState newest = states.MaxBy(state => state.At)!;
            yield return new Finding(
                FindingLevel.Advice,
                FindingCodes.ForeignBackupsKept,
                KeptTitle,
                $"{address} holds backups that this cluster did not create, or cannot verify as its own. "
                    + $"The newest is {newest.Description}, from {TextOf(newest.At)}. They are never deleted automatically.",
                "They may contain writes that this cluster lacks. Run 'webetcd snapshot list' on that location to see their cluster and "
                    + $"revisions. If you do not need them, delete them, together with the files in the '{ChainStore.Folder}' folder whose "
                    + "names begin with the name of their chain.");
        }

        if (named.FirstOrDefault(backup => backup is { Owner: Owner.Own, IsCut: true }) is { } cut)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.BackupCut,
                CutTitle,
                $"The size of {view.Place.AddressOf(cut.File.Name)} has changed since it was saved, so it no longer counts as a backup.",
                $"Check the disk of {address} and any other programs that write there, and then move the file elsewhere.");
        }
    }

    private static bool IsLive(PlaceView view, ForeignState state, DateTimeOffset now)
    {
        // Clocks may differ, so a time near the beginning counts only if the file has appeared since.
        bool hasAppeared = !view.FirstNames.Contains(state.FileName);
        DateTimeOffset since = hasAppeared ? view.OwnSince - WallClock.Tolerance : view.OwnSince + WallClock.Tolerance;
        return (hasAppeared || !state.HasLostWrites)
            && (state.Owner == Owner.Other || (hasAppeared && state.HasOwnName))
            && state.At > since
            && (now - state.At).Duration() < LiveTime;
    }

    private static IEnumerable<ForeignState> FindBackups(PlaceView view)
    {
        PlaceContent content = view.Ownership.Content;
        foreach (string name in content.Backups.Keys.Order(StringComparer.Ordinal))
        {
            // A backup without a note, such as one that an old release has left, may be another member's if it has that member's prefix.
            Owner owner = view.Ownership.OwnerOf(name);
            bool mayBeOwn = owner == Owner.Own || (owner == Owner.Unknown && BackupName.TimeOfOwn(name, view.OtherPrefixes) is not null);
            if (!mayBeOwn && BackupName.TimeOf(name) is { } takenAt)
            {
                long revision = content.Notes.FirstOrDefault(stored => stored.Note.Backup == name)?.Note.Revision
                    ?? content.ChainFiles.Keys.FirstOrDefault(file => file.Backup == name)?.To.Revision
                    ?? 0;
                yield return new ForeignState(name, name, owner, takenAt, takenAt, revision, CommandText.Of(view.Place.AddressOf(name)))
                {
                    HasOwnName = BackupName.TimeOfOwn(name, view.Prefixes) is not null,
                    HasLostWrites = view.Ownership.HasLostWrites(name),
                };
            }
        }
    }

    private static IEnumerable<ForeignState> FindChains(PlaceView view)
    {
        foreach (BackupChain chain in view.Ownership.Content.Chains)
        {
            Owner owner = view.Ownership.OwnerOf(chain);
            if (owner != Owner.Own && chain.Periods is [.., { } period])
            {
                // A chain of unknown owner may be that of a founder that has not announced itself yet.
                DateTimeOffset beganAt = owner == Owner.Other ? period.Start.Time : period.End.Time;
                string arguments = $"{CommandText.Of(view.Place.Address)} --chain {chain.Name} --at latest";
                yield return new ForeignState($"chain {chain.Name}", chain.Last.Name, owner, beganAt, period.End.Time, period.End.Revision, arguments)
                {
                    HasLostWrites = view.Ownership.HasLostWrites(chain),
                };
            }
        }
    }

    private static string TextOf(DateTimeOffset moment) => moment.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>A state that can be restored from a full backup or a chain that is not this cluster's.</summary>
    /// <param name="Revision">0 if unknown.</param>
    /// <param name="Arguments">Select it in a restore.</param>
    private sealed record ForeignState(
        string Description, string FileName, Owner Owner, DateTimeOffset BeganAt, DateTimeOffset At, long Revision, string Arguments)
    {
        public bool HasOwnName { get; init; }

        /// <inheritdoc cref="Ownership.HasLostWrites(BackupChain)"/>
        public bool HasLostWrites { get; init; }
    }
}
