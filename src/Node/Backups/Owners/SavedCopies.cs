using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Shared.Copies;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>
/// Reads the facts by which <see cref="ChoiceRules"/> compares the backups of a location, for <c>doctor</c>,
/// <c>snapshot list</c> and <c>--at latest</c>. A location may hold terabytes, so replaced backups are not checked.
/// </summary>
internal sealed class SavedCopies
{
    private readonly ChainStore _store;
    private readonly BackupKey? _key;
    private readonly FileCheck _files;
    private readonly List<string> _problems = [];
    private readonly List<BackupFault> _unreadNotes = [];

    /// <summary>Reads the marks of offered states, and reports errors.</summary>
    private readonly MarkReader _marks;

    /// <summary>Reads the marks of chains that may turn out to be replaced, whose errors are not worth a report.</summary>
    private readonly MarkReader _quietMarks;

    private bool _hasGoneBackup;

    private SavedCopies(IBackupPlace place, BackupKey? key)
    {
        _store = new ChainStore(place);
        _key = key;
        _files = new FileCheck(new BackupFileReader(_store, key));
        _marks = new MarkReader(_files, _problems.Add);
        _quietMarks = new MarkReader(_files, static _ => { });
    }

    /// <summary>Describes the latest state of each timeline that the location can restore.</summary>
    /// <param name="commandFlags">The flags that a restore needs to read the place, each after a blank.</param>
    /// <param name="revisions">The revisions whose times are wanted.</param>
    /// <param name="checkDeadline">Ends the check of files. A backup that was not read by then is marked as unchecked.</param>
    /// <exception cref="IOException">The place cannot be listed.</exception>
    public static async Task<CopyListing> ReadAsync(
        IBackupPlace place,
        BackupKey? key,
        string commandFlags,
        IReadOnlyList<long> revisions,
        CancellationToken checkDeadline,
        CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(checkDeadline, cancellation);
        var reader = new SavedCopies(place, key);
        var text = new ChoiceText(reader._store, commandFlags, hasKey: key is not null);
        for (int listing = 1; ; listing++)
        {
            Scope scope = await reader.ListAsync(cancellation) with { CheckDeadline = deadline.Token };
            CopyListing found = await reader.DescribeAsync(scope, revisions, text, cancellation);
            cancellation.ThrowIfCancellationRequested();
            if (!(reader._files.Verdicts.HasGoneFiles || reader._hasGoneBackup) || listing == FileCheck.MaxListings)
            {
                return found;
            }
        }
    }

    /// <summary>Compares chains for <c>--at latest</c>. Files count by their names, since the restore or the list reads them anyway.</summary>
    /// <param name="chains">At least one.</param>
    public static async Task<ChainVerdict> CompareAsync(
        IBackupPlace place, BackupKey? key, IReadOnlyList<BackupChain> chains, IEnumerable<ClusterNote> notes, CancellationToken cancellation)
    {
        if (chains is [{ } only])
        {
            return new ChainVerdict(chains, only, []);
        }

        var reader = new SavedCopies(place, key);
        var scope = new Scope(chains, new Lineage(notes), Notes: [], Backups: []);
        Standings byNames = await reader.ReadStandingsAsync(scope, cancellation);
        ChainVerdict verdict = ChoiceRules.Judge(chains, byNames.Chains);
        if (verdict.Rivals.Count > 0 || byNames.Chains.Count(chain => chain.Offer is not null) <= 1)
        {
            return verdict;
        }

        // Chains that have parted end with the same write. Only their links show whether one also has the writes of a clone.
        Standings byFiles = await reader.ReadStandingsAsync(scope with { CheckDeadline = cancellation }, cancellation);
        return ChoiceRules.Judge(chains, byFiles.Chains);
    }

    private async Task<Scope> ListAsync(CancellationToken cancellation)
    {
        _problems.Clear();
        _unreadNotes.Clear();
        _hasGoneBackup = false;
        StampedChains listing = await _store.ListAsync(cancellation);
        _files.OnListed(listing.Stamps);
        (IReadOnlyList<StoredNote> notes, IReadOnlyList<FileVerdict> unusable) = await new NoteStore(_store.Place).ListReadableAsync(cancellation);
        _problems.AddRange(unusable.Where(note => !note.HasFailed).Select(note => note.Problem));

        // Such a note may name a newer backup, or show that a restored cluster is only a copy.
        _unreadNotes.AddRange(unusable.Where(note => note.HasFailed).Select(note => BackupFault.OfPlace(RouteText.Explain(note))));
        var lineage = new Lineage(notes.Select(stored => stored.Note));
        return new Scope(listing.Chains, lineage, notes, [.. listing.BackupNames])
        {
            CutBackups = new PlaceContent(listing, notes).FindCutBackups(),
        };
    }

    private async Task<CopyListing> DescribeAsync(
        Scope scope, IReadOnlyList<long> revisions, ChoiceText text, CancellationToken cancellation)
    {
        (List<ChainStanding> chains, List<BackupStanding> backups) = await ReadStandingsAsync(scope, cancellation);
        List<DataCopy> copies = [];
        foreach (ChainStanding chain in chains.Where(chain => chain.Offer is not null))
        {
            // The time of a later revision would prove that the backup has a write which no restore reaches.
            Dictionary<long, long> times = [];
            foreach (long revision in revisions.Distinct().Where(revision => revision <= chain.End!.Revision))
            {
                long markMs = await _marks.ReadMarkAsync(chain.Chain, revision, cancellation);
                if (ChoiceRules.IsProof(chain.Chain, revision, markMs, chains, scope.Lineage))
                {
                    times[revision] = markMs;
                }
            }

            copies.Add(text.CopyOf(chain, chain.Offer!) with { Times = times });
        }

        copies.AddRange(backups.Where(backup => backup is { Problem: null, Successor: null }).Select(backup => text.CopyOf(backup)));
        List<BackupFault> faults =
        [
            .. chains.Select(text.FaultOf).OfType<BackupFault>(),
            .. backups.Where(backup => backup.Problem is not null).Select(text.FaultOf),
            .. _unreadNotes,
        ];
        if (copies.Count + faults.Count == 0)
        {
            faults.Add(text.NothingCompared(hasBackups: scope.Backups.Count > 0));
        }

        if (scope.NewestUnnoted is { } unnoted)
        {
            _problems.Add(text.ExplainUnnoted(unnoted));
        }

        return new CopyListing(copies, [.. _problems.Distinct(), .. text.ExplainReplaced(chains, backups)]) { Faults = faults };
    }

    /// <summary>If a restored cluster has left nothing usable, its source counts again, and the comparison is repeated.</summary>
    private async Task<Standings> ReadStandingsAsync(Scope scope, CancellationToken cancellation)
    {
        List<Succession> successions = [.. scope.Lineage.FindSuccessions(scope.Chains)];
        while (true)
        {
            List<ChainStanding> chains = [];
            foreach (BackupChain chain in ChoiceRules.FurthestFirst(scope.Chains))
            {
                chains.Add(successions.Find(restore => restore.Record.SourceChain == chain.Id) is { } successor
                    ? new ChainStanding(chain) { Successor = successor }
                    : await ReadChainAsync(chain, chains, scope, cancellation));
            }

            List<BackupStanding> backups = await ReadBackupsAsync(scope, chains, successions);
            if (successions.RemoveAll(succession => !ChoiceRules.Holds(succession, chains, backups)) == 0)
            {
                return new Standings(chains, backups);
            }
        }
    }

    /// <param name="further">The chains that may contain this one.</param>
    private async Task<ChainStanding> ReadChainAsync(
        BackupChain chain, List<ChainStanding> further, Scope scope, CancellationToken cancellation)
    {
        if (await FindContainerAsync(chain, further, scope.Lineage, cancellation) is { } container)
        {
            return new ChainStanding(chain) { Container = container };
        }

        if (scope.CheckDeadline is { } deadline)
        {
            if (IsKeyMismatch(chain.Last.IsEncrypted))
            {
                return new ChainStanding(chain) { IsKeyMismatch = true };
            }

            await _files.CheckEndAsync(chain, deadline);
            _files.LeaveOutUnchecked(chain, scope.CutBackups);
        }

        RestoreRoute? route = _files.RouteToEnd(chain);
        return new ChainStanding(chain)
        {
            Route = route,
            Offer = route?.Plan is not { } plan ? null : new ChainOffer(
                plan.End, await _marks.SummarizeAsync(chain, plan.LastFile, cancellation), IsUnchecked: !plan.Files.All(_files.IsChecked)),
        };
    }

    private async Task<BackupChain?> FindContainerAsync(
        BackupChain chain, List<ChainStanding> further, Lineage lineage, CancellationToken cancellation)
    {
        CopySummary? end = null;
        foreach (ChainStanding standing in further.Where(standing => ChoiceRules.MayContain(standing, chain, lineage)))
        {
            BackupChain other = standing.Chain;
            end ??= await _quietMarks.SummarizeAsync(chain, chain.EndFile, cancellation);
            long markMs = await _quietMarks.ReadMarkAsync(other, chain.End.Revision, cancellation);
            CopySummary otherEnd = standing.Offer?.Summary ?? await _quietMarks.SummarizeAsync(other, other.EndFile, cancellation);
            bool hasFailed = _quietMarks.HasFailed(chain) || _quietMarks.HasFailed(other) || _marks.HasFailed(other);
            if (ChoiceRules.Contains(new ChainOverlap(end, otherEnd, markMs, hasFailed), lineage.AreOfOneFounding(chain, other)))
            {
                return other;
            }
        }

        return null;
    }

    /// <summary>Reads the full backups of each timeline, from the newest one to the first that has no problem.</summary>
    private async Task<List<BackupStanding>> ReadBackupsAsync(Scope scope, List<ChainStanding> chains, List<Succession> successions)
    {
        List<BackupStanding> backups = [];
        foreach (Founding founding in scope.Lineage.Foundings)
        {
            foreach (ClusterNote[] timeline in ChoiceRules.FindBackupsAfterChains(founding, scope.Notes, scope.Backups, chains))
            {
                foreach ((int number, ClusterNote note) in timeline.Index())
                {
                    var backup = new BackupStanding(founding, note, IsNewest: number == 0);
                    backups.Add(successions.Find(restore => restore.Record.SourceBackup == note.Backup) is { } successor
                        ? backup with { Successor = successor }
                        : await CheckAsync(backup, scope));
                    if (backups[^1].Problem is null)
                    {
                        break;
                    }
                }
            }
        }

        return backups;
    }

    private async Task<BackupStanding> CheckAsync(BackupStanding backup, Scope scope)
    {
        string name = backup.Note.Backup!;
        if (scope.CutBackups.Contains(name))
        {
            return backup with { Problem = FileVerdict.OfCutBackup(_store.Place.AddressOf(name)) };
        }

        ChainFile? start = scope.Chains.SelectMany(chain => chain.Files).FirstOrDefault(file => file.Backup == name);
        CancellationToken deadline = scope.CheckDeadline.GetValueOrDefault();
        try
        {
            deadline.ThrowIfCancellationRequested();
            FileVerdict verdict = await _files.Reader.JudgeBackupAsync(name, start, deadline);
            _hasGoneBackup |= verdict.Kind == Verdict.Gone;
            return verdict.Kind == Verdict.Intact ? backup : backup with { Problem = verdict };
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            return backup with { IsUnchecked = true };
        }
    }

    /// <summary>With a key, a restore refuses files that are not encrypted, because they may be forged.</summary>
    private bool IsKeyMismatch(bool isEncrypted) => isEncrypted ? _key is null : _key is not null;

    /// <summary>What is compared.</summary>
    /// <param name="Backups">The names of the full backups.</param>
    private sealed record Scope(
        IReadOnlyList<BackupChain> Chains, Lineage Lineage, IReadOnlyList<StoredNote> Notes, HashSet<string> Backups)
    {
        /// <summary>Ends the check of files. With null, the files of chains count by their names.</summary>
        public CancellationToken? CheckDeadline { get; init; }

        public IReadOnlyList<string> CutBackups { get; init; } = [];

        public string? NewestUnnoted => Backups
            .Except(Notes.Select(stored => stored.Note.Backup).OfType<string>())
            .Except(Chains.SelectMany(PlaceContent.BackupsOf))
            .MaxBy(name => BackupName.TimeOf(name));
    }

    private sealed record Standings(List<ChainStanding> Chains, List<BackupStanding> Backups);
}
