using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>Words the results of <see cref="ChoiceRules"/> for <c>doctor</c>.</summary>
/// <param name="commandFlags">The flags that a restore needs to read the location, each after a blank.</param>
internal sealed class ChoiceText(ChainStore store, string commandFlags, bool hasKey)
{
    private IBackupPlace Place => store.Place;

    private string KeyMismatch => hasKey
        ? "it is not encrypted, although a --backup-key-file was given."
        : "it is encrypted, and no --backup-key-file was given.";

    /// <summary>Says why the end of a chain may not be what the user wants, and how to get either timeline.</summary>
    public static string Explain(ChainFork fork, ChainStore store) =>
        $"{store.AddressOf(fork.Beyond)} has revision {fork.Beyond.To.Revision}, but the chain ends with revision {fork.End.To.Revision} "
            + $"in {store.AddressOf(fork.End)}: they belong to different timelines. "
            + "This can happen when a clone of a data directory has used this backup location. "
            + $"The end of the chain is --at {fork.End.To.Revision}@{fork.End.To.Index}, and it may be the clone's state. "
            + "To restore the other timeline, move the file at the end of the chain out of the backup location, and repeat this command.";

    public DataCopy CopyOf(ChainStanding standing, ChainOffer offer)
    {
        string at = standing.LacksItsEnd || standing.Fork is not null ? $"{offer.End.Revision}@{offer.End.Index}" : "latest";
        return new DataCopy(CopyKind.Backup, NameOf(standing.Chain), offer.Summary, offer.End.Index)
        {
            RestoreArguments = CommandText.Of(Place.Address, "--chain", standing.Chain.Name, "--at", at) + commandFlags,
            IsUnchecked = offer.IsUnchecked,
        };
    }

    public DataCopy CopyOf(BackupStanding backup)
    {
        ClusterNote note = backup.Note;
        var summary = new CopySummary(note.Revision, note.RevisionTimeMs, note.KeyCount, Term: 0, note.Index);
        return new DataCopy(CopyKind.Backup, AddressOf(backup), summary, note.Index)
        {
            RestoreArguments = CommandText.Of(AddressOf(backup)) + commandFlags,
            IsUnchecked = backup.IsUnchecked,
        };
    }

    /// <summary>Returns null if all writes of the chain can be restored, or if it is replaced.</summary>
    public BackupFault? FaultOf(ChainStanding standing)
    {
        BackupChain chain = standing.Chain;
        if (!standing.LacksItsEnd)
        {
            return standing.Fork is { } fork ? new BackupFault(NameOf(chain), fork.Beyond.To.Revision, Explain(fork, store)) : null;
        }

        string reason = standing switch
        {
            { IsKeyMismatch: true } => KeyMismatch,
            { Route.Obstacles: [{ } obstacle, ..] } => obstacle.Problem,
            { End: null } => "it has no full backup.",
            _ => "a change file is missing.",
        };
        string extent = standing.End is { } end ? $"can be restored only up to revision {end.Revision}" : "cannot be restored";
        string text = $"The {NameOf(chain)} has changes up to revision {chain.End.Revision}"
            + (standing.Route is { Kind: RouteKind.Unread } route ? $". {RouteText.Explain(route, chain.End.Revision)}" : $", but {extent}: {reason}");
        return new BackupFault(NameOf(chain), chain.End.Revision, text)
        {
            IsInconclusive = standing.IsKeyMismatch || standing.Route is { Kind: RouteKind.Unread },
        };
    }

    public BackupFault FaultOf(BackupStanding backup)
    {
        FileVerdict verdict = backup.Problem!;
        string subject = $"The full backup {AddressOf(backup)} has revision {backup.Note.Revision}";
        string text = verdict switch
        {
            { Kind: Verdict.NotRead } => $"{subject}. {RouteText.Explain(verdict)} Older backups may lack its last changes.",

            // A wrong key fails for each file, so the older ones share one text.
            _ when !backup.IsNewest => $"Further full backups in {Place.Address} cannot be restored either.",
            _ => $"{subject}, but cannot be restored: {(verdict.IsKeyMismatch ? KeyMismatch : verdict.Problem)}",
        };
        return new BackupFault(AddressOf(backup), backup.Note.Revision, text)
        {
            IsInconclusive = verdict.IsKeyMismatch || verdict.Kind == Verdict.NotRead,
        };
    }

    public BackupFault NothingCompared(bool hasBackups) => BackupFault.OfPlace(
        hasBackups ? $"No backup in {Place.Address} was compared." : $"There is no backup in {Place.Address}.");

    public string ExplainUnnoted(string backup) =>
        $"{Place.AddressOf(backup)} has no backup note that identifies its cluster. 'webetcd snapshot status' shows its revision.";

    public IEnumerable<string> ExplainReplaced(IEnumerable<ChainStanding> chains, IEnumerable<BackupStanding> backups)
    {
        foreach (ChainStanding old in chains.Where(chain => chain.IsReplaced))
        {
            string reason = old.Successor is { } restore ? Explain(restore) : $"chain {old.Container!.Name} continues from it";
            yield return $"The {NameOf(old.Chain)} ends with revision {old.Chain.End.Revision}, and is treated as superseded: {reason}.";
        }

        foreach (BackupStanding old in backups.Where(backup => backup.Successor is not null))
        {
            yield return $"The full backup {AddressOf(old)} is treated as superseded: {Explain(old.Successor!)}.";
        }
    }

    private static string Explain(Succession succession) =>
        $"cluster {succession.Record.ClusterId:x} was restored from its revision {succession.Record.SourceRevision}. "
            + "If that restore was only a test, do not recover from that cluster, and choose a backup with 'webetcd snapshot list' instead";

    private string NameOf(BackupChain chain) => $"chain {chain.Name} in {Place.Address}";

    private string AddressOf(BackupStanding backup) => Place.AddressOf(backup.Note.Backup!);
}
