using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>
/// Describes the latest states that a place can restore, one for each history, so that <see cref="CopyRules"/> can compare them. It reads the
/// files that such a restore needs, and falls back to an earlier state where one is unusable.
/// </summary>
internal sealed class SavedCopies
{
    private readonly ChainStore _store;
    private readonly BackupKey? _key;
    private readonly string _commandFlags;
    private readonly FileCheck _files;
    private readonly List<DataCopy> _copies = [];
    private readonly List<BackupFault> _faults = [];
    private readonly List<string> _problems = [];

    /// <summary>For each chain, the last state that it or its successor restores.</summary>
    private readonly Dictionary<BackupChain, BackupPosition> _ends = [];

    private SavedCopies(IBackupPlace place, BackupKey? key, string commandFlags)
    {
        _store = new ChainStore(place);
        _key = key;
        _commandFlags = commandFlags;
        _files = new FileCheck(_store, key);
    }

    private IBackupPlace Place => _store.Place;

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
        var reader = new SavedCopies(place, key, commandFlags);
        for (int listing = 1; ; listing++)
        {
            CopyListing found = await reader.ListAsync(revisions, deadline.Token, cancellation);
            cancellation.ThrowIfCancellationRequested();
            if (!reader._files.HasMissingFiles || listing == FileCheck.MaxListings)
            {
                return found;
            }
        }
    }

    private async Task<CopyListing> ListAsync(IReadOnlyList<long> revisions, CancellationToken deadline, CancellationToken cancellation)
    {
        _files.BeginListing();
        _problems.Clear();

        // A chain comes after those that may continue it.
        IReadOnlyList<BackupChain> listed = await _store.ListAsync(cancellation);
        BackupChain[] chains = [.. listed.OrderByDescending(chain => (chain.End.Index, chain.StartTimeMs, chain.Id))];
        HashSet<string> backups = [.. (await Place.ListAsync(cancellation)).Select(file => file.Name).Where(BackupName.IsBackup)];
        IReadOnlyList<StoredNote> notes = await new NoteStore(Place).ListAsync(refusal => _problems.Add(refusal.Message), cancellation);
        ClusterNote[] facts = [.. notes.Select(stored => stored.Note)];
        RestoreRecord[] records = [.. facts.Select(note => ParseRestore(note.Restore)).OfType<RestoreRecord>()];

        await CollectAsync(records);
        if (_copies.Count == 0 && records.Length > 0)
        {
            // The restored cluster has left nothing usable, so its source counts again.
            await CollectAsync([]);
        }

        IEnumerable<string?> known = facts.Select(note => note.Backup).Concat(chains.SelectMany(PlaceContent.BackupsOf));
        if (backups.Except(known).MaxBy(name => BackupName.TimeOf(name!)) is { } unnoted)
        {
            _problems.Add($"{Place.AddressOf(unnoted)} has no note of its cluster. 'webetcd snapshot status' shows its revision.");
        }

        if (_copies.Count + _faults.Count == 0)
        {
            _faults.Add(BackupFault.OfPlace(backups.Count == 0 ? $"There is no backup in {Place.Address}." : $"No backup in {Place.Address} was compared."));
        }

        return new CopyListing(_copies, _problems) { Faults = _faults };

        async Task CollectAsync(RestoreRecord[] restores)
        {
            _copies.Clear();
            _faults.Clear();
            _ends.Clear();
            foreach (BackupChain chain in chains)
            {
                if (IsContinued(chain, facts, restores))
                {
                    _ends[chain] = chain.End;
                }
                else if (await CheckAsync(chain, deadline) is { } period)
                {
                    _ends[chain] = period.End;
                    _copies.Add(await DescribeAsync(chain, period, revisions, cancellation));
                }
            }

            foreach (IEnumerable<ClusterNote> history in FindBackupsAfterChains(notes, backups))
            {
                await AddNewestSoundAsync(history.TakeWhile(note => !Array.Exists(restores, restore => restore.SourceBackup == note.Backup)), deadline);
            }
        }
    }

    /// <summary>Whether another chain, or a restored cluster, goes on from the end of a chain.</summary>
    private bool IsContinued(BackupChain chain, ClusterNote[] notes, RestoreRecord[] restores) =>
        _ends.Any(other => other.Value.Index >= chain.End.Index && Founding.Continues(notes, other.Key, chain))
        || Array.Exists(restores, restore => restore.SourceChain == chain.Id && restore.SourceRevision >= chain.End.Revision);

    /// <summary>Of each founding, the full backups of its present history, and those of the histories which it has left; the newest first.</summary>
    private IEnumerable<IEnumerable<ClusterNote>> FindBackupsAfterChains(IReadOnlyList<StoredNote> notes, HashSet<string> backups)
    {
        HashSet<string> disowned = [.. notes.SelectMany(stored => stored.Note.Disowned)];
        HashSet<string?> bases = [.. _ends.SelectMany(end => end.Key.Files.Where(file => file.To.Index <= end.Value.Index)).Select(file => file.Backup)];
        foreach (Founding founding in Founding.Group(notes.Select(stored => stored.Note)))
        {
            IEnumerable<IGrouping<bool, ClusterNote>> histories = notes
                .Where(stored => stored.Note.Backup is { } name && backups.Contains(name) && !bases.Contains(name) && founding.Notes.Contains(stored.Note))
                .GroupBy(stored => disowned.Contains(stored.Name), stored => stored.Note);
            foreach (IGrouping<bool, ClusterNote> history in histories)
            {
                bool IsInChain(ClusterNote note) => _ends.Any(end => founding.Chains.Contains(end.Key.Id)
                    && disowned.Contains(end.Key.Name) == history.Key
                    && end.Value.Revision >= note.Revision
                    && end.Value.Index >= note.Index);

                yield return history.OrderBy(note => note.Revision).ThenBy(note => note.Index).Reverse().TakeWhile(note => !IsInChain(note));
            }
        }
    }

    private async Task AddNewestSoundAsync(IEnumerable<ClusterNote> newestFirst, CancellationToken deadline)
    {
        foreach ((int number, ClusterNote note) in newestFirst.Index())
        {
            string address = Place.AddressOf(note.Backup!);
            (bool isChecked, string? problem) = await CheckAsync(note.Backup!, deadline);
            if (problem is null)
            {
                var summary = new CopySummary(note.Revision, note.RevisionTimeMs, note.KeyCount, Term: 0, note.Index);
                string arguments = CommandText.Of(address) + _commandFlags;
                _copies.Add(new DataCopy(CopyKind.Backup, address, summary, note.Index) { RestoreArguments = arguments, IsUnchecked = !isChecked });
                return;
            }

            // A wrong key fails for each file, so the older ones share one text.
            string text = number == 0
                ? $"The full backup {address} has revision {note.Revision}, but cannot be restored: {problem}"
                : $"Further full backups in {Place.Address} cannot be restored either.";
            _faults.Add(new BackupFault(address, note.Revision, text) { IsKeyMismatch = problem == FindMismatch(isEncrypted: _key is null) });
        }
    }

    private async Task<(bool IsChecked, string? Problem)> CheckAsync(string backup, CancellationToken deadline)
    {
        try
        {
            deadline.ThrowIfCancellationRequested();
            var reader = new StoredBackup(backup, isEncrypted => FindMismatch(isEncrypted) is { } mismatch ? throw new IOException(mismatch) : _key);
            return (true, await SoundBackups.ReadHashAsync(Place, backup, reader, deadline) is null ? "it is damaged." : null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            return deadline.IsCancellationRequested ? (false, null) : (true, error.Message);
        }
    }

    /// <summary>Returns the last period that can be restored, or null. Notes a fault if later writes cannot.</summary>
    private async Task<CoveredPeriod?> CheckAsync(BackupChain chain, CancellationToken deadline)
    {
        string? mismatch = FindMismatch(chain.Last.IsEncrypted);
        CoveredPeriod? period = mismatch is null ? await _files.FindLastPeriodAsync(chain, deadline) : null;
        if (period is null || period.End.Index < chain.End.Index)
        {
            string reason = mismatch
                ?? chain.Files.Select(_files.ProblemOf).FirstOrDefault(problem => problem is not null)
                ?? (period is null ? "it has no full backup." : "a piece is missing.");
            string extent = period is null ? "cannot be restored" : $"can be restored only up to revision {period.End.Revision}";
            string text = $"The {NameOf(chain)} has changes up to revision {chain.End.Revision}, but {extent}: {reason}";
            _faults.Add(new BackupFault(NameOf(chain), chain.End.Revision, text) { IsKeyMismatch = mismatch is not null });
        }

        return period;
    }

    private string? FindMismatch(bool isEncrypted) => (isEncrypted, _key) switch
    {
        (true, null) => "it is encrypted, and no --backup-key-file is given.",

        // A restore refuses it too, because such files may be forged.
        (false, not null) => "it is not encrypted, although a --backup-key-file is given.",
        _ => null,
    };

    private string NameOf(BackupChain chain) => $"chain {chain.Name} in {Place.Address}";

    private async Task<DataCopy> DescribeAsync(BackupChain chain, CoveredPeriod period, IReadOnlyList<long> revisions, CancellationToken cancellation)
    {
        BackupPosition end = period.End;
        var summary = new CopySummary(end.Revision, LastWriteMs: 0, KeyCount: -1, Term: 0, end.Index);
        ChainFile[] usable = [.. chain.Files.Where(file => _files.ProblemOf(file) is null).OrderByDescending(_files.IsChecked)];
        if (await TryReadAsync(usable.Where(file => file.To.Index == end.Index), file => _store.ReadHeaderAsync(file, _key, cancellation)) is { } header)
        {
            summary = summary with { LastWriteMs = header.ToRevisionTimeMs, KeyCount = header.HasKeyCount ? header.KeyCount : -1 };
        }

        // The time of a later revision would prove that the backup has a write which no restore reaches.
        Dictionary<long, long> times = [];
        foreach (long revision in revisions.Distinct().Where(revision => revision <= end.Revision))
        {
            IEnumerable<ChainFile> holders = usable.Where(file => file.To.Revision == revision)
                .Concat(usable.Where(file => file.From.Revision < revision && revision < file.To.Revision));
            if (await TryReadAsync(holders, file => ReadTimeAsync(file, revision, cancellation)) is > 0 and long timeMs)
            {
                times[revision] = timeMs;
            }
        }

        string at = end.Index < chain.End.Index ? $"{end.Revision}@{end.Index}" : "latest";
        return new DataCopy(CopyKind.Backup, NameOf(chain), summary, end.Index)
        {
            Times = times,
            RestoreArguments = CommandText.Of(Place.Address, "--chain", chain.Name, "--at", at) + _commandFlags,
            IsUnchecked = !period.FilesOfEnd.All(_files.IsChecked),
        };
    }

    /// <summary>Returns the result of the first file that can be read.</summary>
    private async Task<T?> TryReadAsync<T>(IEnumerable<ChainFile> files, Func<ChainFile, Task<T>> readAsync)
    {
        string? problem = null;
        foreach (ChainFile file in files)
        {
            try
            {
                return await readAsync(file);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidProtocolBufferException)
            {
                problem ??= $"The time of a revision could not be read: {error.Message}";
            }
        }

        if (problem is not null)
        {
            _problems.Add(problem);
        }

        return default;
    }

    /// <summary>Returns 0 if the file does not have the time of the revision.</summary>
    private async Task<long> ReadTimeAsync(ChainFile file, long revision, CancellationToken cancellation)
    {
        if (file.To.Revision == revision)
        {
            return (await _store.ReadHeaderAsync(file, _key, cancellation)).ToRevisionTimeMs;
        }

        await foreach (PieceFrame frame in _store.ReadAsync(file, _key, cancellation))
        {
            OriginBlockRow[] blocks = frame.Kind == FrameKind.Origins ? [OriginBlockRow.Parser.ParseFrom(frame.Message.Span)] : [];
            if (OriginSlices.Select(blocks, other => other == revision).FirstOrDefault() is { } block)
            {
                return block.LastTimeMs - block.Origins[0].ClockOffsetMs;
            }
        }

        return 0;
    }

    private static RestoreRecord? ParseRestore(byte[] record)
    {
        try
        {
            return record.Length == 0 ? null : RestoreRecord.Parser.ParseFrom(record);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
