using Google.Protobuf;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Backups.Chains;

/// <summary>Reads the files of continuous backups for <c>snapshot list</c> and <c>doctor</c>, since a name shows neither damage nor a timeline.</summary>
internal sealed class FileCheck(ChainStore store, BackupKey? key)
{
    /// <summary>A running cluster may merge a listed file into a new one, so the place is listed again if a file is missing.</summary>
    public const int MaxListings = 3;

    /// <summary>A place may hold terabytes, and the result is needed in an outage.</summary>
    public static readonly TimeSpan UsualTime = TimeSpan.FromSeconds(20);

    /// <summary>The problem of each file that was read; null if it is intact. A later listing does not read these files again.</summary>
    private readonly Dictionary<ChainFile, string?> _results = [];

    /// <summary>Damage after the header of a base. A restore reads only that header, so the file has no problem.</summary>
    private readonly Dictionary<ChainFile, string> _harmlessDamage = [];

    /// <summary>The headers of the files that were read.</summary>
    private readonly Dictionary<ChainFile, PieceHeader> _headers = [];

    /// <summary>The chains of which the key has decrypted a file.</summary>
    private readonly HashSet<ulong> _decryptedChains = [];

    /// <summary>The files of the current listing that do not exist, with the message for each.</summary>
    private readonly Dictionary<ChainFile, string> _missing = [];

    public bool HasMissingFiles => _missing.Count > 0;

    public void BeginListing() => _missing.Clear();

    public string? ProblemOf(ChainFile file) => _results.GetValueOrDefault(file) ?? _missing.GetValueOrDefault(file);

    /// <summary>Null unless the file and its full backup were read, and can be used.</summary>
    public string? HarmlessDamageOf(ChainFile file) => IsIntact(file) ? _harmlessDamage.GetValueOrDefault(file) : null;

    public bool IsChecked(ChainFile file) => _results.ContainsKey(file) || _missing.ContainsKey(file);

    public bool HasDecrypted(BackupChain chain) => _decryptedChains.Contains(chain.Id);

    /// <summary>Files that are not read before the deadline stay unchecked.</summary>
    public async Task ReadAsync(IEnumerable<ChainFile> files, CancellationToken deadline)
    {
        try
        {
            foreach (ChainFile file in files.Where(file => !IsChecked(file)).TakeWhile(_ => !deadline.IsCancellationRequested))
            {
                await NoteProblemAsync(file, async () => _results[file] = await ReadAsync(file, deadline), deadline);
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // The caller asks which files were read.
        }
    }

    /// <summary>Returns the last period whose end needs no file with a problem; null for none. Unchecked files count by their names.</summary>
    public async Task<CoveredPeriod?> FindLastPeriodAsync(BackupChain chain, CancellationToken deadline)
    {
        // A restore finds its moment by the names, and these leave out the very first backup of some chains.
        while (chain.PeriodsWithout(file => ProblemOf(file) is not null) is [.., { } period] && period.End.Index >= chain.Periods[0].Start.Index)
        {
            ChainFile start = period.Bases[^1];
            await ReadAsync(period.FilesOfEnd.TakeWhile(_ => ProblemOf(start) is null), deadline);
            foreach ((ChainFile earlier, ChainFile piece) in period.FilesOfEnd.Zip(period.FilesOfEnd.Skip(1)))
            {
                if (await FindWrongLinkAsync(earlier, piece, deadline) is { } link)
                {
                    _results[piece] = link.Explain(store);
                    break;
                }
            }

            if (period.FilesOfEnd.All(file => ProblemOf(file) is null))
            {
                return period;
            }
        }

        return null;
    }

    /// <summary>Finds the files of another timeline that the last state does not need. Call it after the files were read.</summary>
    public async Task CheckEarlierLinksAsync(BackupChain chain, CancellationToken deadline)
    {
        IReadOnlyList<CoveredPeriod> periods = chain.PeriodsWithout(file => ProblemOf(file) is not null);
        IEnumerable<ChainFile> files = periods.SelectMany(period => period.Pieces.Concat(period.Bases)).Union(chain.FindLooseEnds());
        foreach (ChainFile file in files.Except(periods is [.., { } last] ? last.FilesOfEnd : []))
        {
            if (periods.Select(period => period.FindPieceAfter(file.To.Index)).FirstOrDefault(piece => piece is not null) is { } next
                && await FindWrongLinkAsync(file, next, deadline) is not null)
            {
                _results[file] = $"{store.AddressOf(file)} belongs to a different timeline than {store.AddressOf(next)}. "
                    + "This can happen when a clone of a data directory has used this backup location.";
            }
        }
    }

    /// <summary>Returns null unless both files are intact. If the deadline passes first, the piece counts as unchecked again.</summary>
    private async Task<ChainLink?> FindWrongLinkAsync(ChainFile earlier, ChainFile piece, CancellationToken deadline)
    {
        if (!IsIntact(earlier) || !IsIntact(piece))
        {
            return null;
        }

        long revision = earlier.To.Revision;
        long shownMs = ChainLink.MarkOf(revision, _headers[piece]);
        try
        {
            if (piece.From.Revision < revision && revision < piece.To.Revision)
            {
                await NoteProblemAsync(piece, async () => shownMs = await store.ReadMarkAsync(piece, revision, KeyOf(piece), deadline), deadline);
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            _results.Remove(piece);
        }

        return new ChainLink(earlier, _headers[earlier].ToRevisionTimeMs, piece, shownMs) is { IsWrong: true } link ? link : null;
    }

    private bool IsIntact(ChainFile file) => IsChecked(file) && ProblemOf(file) is null;

    private BackupKey? KeyOf(ChainFile file) => file.IsEncrypted ? key : null;

    private async Task NoteProblemAsync(ChainFile file, Func<Task> readAsync, CancellationToken cancellation)
    {
        try
        {
            await readAsync();
        }
        catch (FileNotFoundException error)
        {
            _missing[file] = error.Message;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidProtocolBufferException)
        {
            cancellation.ThrowIfCancellationRequested();
            _results[file] = error.Message;
        }
    }

    /// <summary>Reads a file, and for a base also its full backup. Returns a problem of that backup, or null.</summary>
    private async Task<string?> ReadAsync(ChainFile file, CancellationToken cancellation)
    {
        BackupKey? fileKey = KeyOf(file);
        PieceHeader? header = null;
        try
        {
            await foreach (PieceFrame frame in store.ReadAsync(file, fileKey, cancellation))
            {
                header ??= PieceHeader.Parser.ParseFrom(frame.Message.Span);
                _decryptedChains.Add(file.Chain);
            }
        }
        catch (DamagedPieceException error) when (file.Backup is not null && header is not null)
        {
            _harmlessDamage[file] = error.Message;
        }

        _headers[file] = header!;
        if (file.Backup is not { } name)
        {
            return null;
        }

        var reader = new StoredBackup(store.Place.AddressOf(name), fileKey);
        return await SoundBackups.ReadHashAsync(store.Place, name, reader, cancellation) is { } hash && header!.BackupSha256.Span.SequenceEqual(hash)
            ? null
            : $"{store.Place.AddressOf(name)} is damaged, or is not the full backup that the change files build on.";
    }
}
