using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Backups.Verdicts;

/// <summary>Reads the files of continuous backups as a restore does, but writes nothing. <c>snapshot list</c> and <c>doctor</c> use it.</summary>
internal sealed class FileCheck(BackupFileReader reader)
{
    /// <summary>A running cluster may merge a listed file into a new one, so the place is listed again if a file is gone.</summary>
    public const int MaxListings = 3;

    /// <summary>A place may hold terabytes, and the result is needed in an outage.</summary>
    public static readonly TimeSpan UsualTime = TimeSpan.FromSeconds(20);

    /// <summary>The headers of the files that were read.</summary>
    private readonly Dictionary<ChainFile, PieceHeader> _headers = [];

    private IReadOnlyDictionary<ChainFile, FileStamp> _stamps = new Dictionary<ChainFile, FileStamp>();

    public BackupFileReader Reader => reader;

    /// <summary>The verdict on a base includes its full backup.</summary>
    public FileVerdicts Verdicts { get; } = new(reader.HasOpened);

    public void OnListed(IReadOnlyDictionary<ChainFile, FileStamp> stamps)
    {
        _stamps = stamps;
        Verdicts.OnListed(stamps.GetValueOrDefault);
    }

    public bool IsChecked(ChainFile file) => Verdicts.Of(file) is not null;

    /// <summary>Records why a file of the current listing cannot be used.</summary>
    public async Task RecordAsync(BackupChain chain, ChainFile file, FileVerdict verdict, CancellationToken cancellation)
    {
        Record(file, verdict);
        if (verdict is { Kind: Verdict.OtherKey, IsKeyMismatch: false })
        {
            await reader.ProbeKeyAsync(chain, file, cancellation);
        }
    }

    /// <summary>Files that are not read before the deadline stay unchecked.</summary>
    public async Task ReadAsync(BackupChain chain, IEnumerable<ChainFile> files, CancellationToken deadline)
    {
        try
        {
            foreach (ChainFile file in files.Where(file => !IsChecked(file)).TakeWhile(_ => !deadline.IsCancellationRequested))
            {
                await RecordAsync(chain, file, await JudgeAsync(file, deadline), deadline);
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // The caller asks which files were read.
        }
    }

    /// <summary>Judges the bases that were not read by the listed size of their full backup.</summary>
    public void LeaveOutUnchecked(BackupChain chain, IReadOnlyList<string> cutBackups)
    {
        foreach (ChainFile file in chain.Files.Where(file => !IsChecked(file) && cutBackups.Contains(file.Backup)))
        {
            Record(file, FileVerdict.OfCutBackup(reader.Store.Place.AddressOf(file.Backup!)));
        }
    }

    /// <summary>The route to the last state by the verdicts so far; null if the chain has no full backup.</summary>
    public RestoreRoute? RouteToEnd(BackupChain chain) =>
        chain.Periods is [.., { } last] ? RouteRules.Choose(chain, RestorePlan.ToEndOf(last), Verdicts.Of) : null;

    /// <summary>Plans, reads and plans again, until a plan has no unusable file. Unchecked files count by their names.</summary>
    public async Task CheckEndAsync(BackupChain chain, CancellationToken deadline)
    {
        while (RouteToEnd(chain)?.Plan is { } plan)
        {
            await ReadAsync(chain, plan.Files.TakeWhile(_ => !Verdicts.IsUnusable(plan.Base)), deadline);
            foreach ((ChainFile earlier, ChainFile piece) in plan.Files.Zip(plan.Pieces))
            {
                if (await FindWrongLinkAsync(earlier, piece, deadline) is { } link)
                {
                    Record(piece, FileVerdict.OfWrongLink(link, reader.Store));
                    break;
                }
            }

            if (!plan.Files.Any(Verdicts.IsUnusable))
            {
                break;
            }
        }
    }

    /// <summary>Finds the files of another timeline that the last state does not need. Call it after the files were read.</summary>
    public async Task CheckEarlierLinksAsync(BackupChain chain, CancellationToken deadline)
    {
        IReadOnlyList<CoveredPeriod> periods = chain.PeriodsWithout(Verdicts.IsUnusable);
        IEnumerable<ChainFile> files = periods.SelectMany(period => period.Pieces.Concat(period.Bases)).Union(chain.FindLooseEnds());
        foreach (ChainFile file in files.Except(periods is [.., { } last] ? last.FilesOfEnd : []))
        {
            if (periods.Select(period => period.FindPieceAfter(file.To.Index)).FirstOrDefault(piece => piece is not null) is { } next
                && await FindWrongLinkAsync(file, next, deadline) is not null)
            {
                string address = reader.Store.AddressOf(file);
                string problem = $"{address} belongs to a different timeline than {reader.Store.AddressOf(next)}. "
                    + "This can happen when a clone of a data directory has used this backup location.";
                Record(file, new FileVerdict(Verdict.Damaged, address, problem));
            }
        }
    }

    private void Record(ChainFile file, FileVerdict verdict) => Verdicts.Record(file, verdict, _stamps.GetValueOrDefault(file));

    /// <summary>Returns null unless both files are intact. If the deadline passes first, the piece counts as unchecked again.</summary>
    private async Task<ChainLink?> FindWrongLinkAsync(ChainFile earlier, ChainFile piece, CancellationToken deadline)
    {
        if (!Verdicts.IsIntact(earlier) || !Verdicts.IsIntact(piece))
        {
            return null;
        }

        long revision = earlier.To.Revision;
        long shownMs = ChainLink.MarkOf(revision, _headers[piece]);
        try
        {
            if (piece.From.Revision < revision && revision < piece.To.Revision)
            {
                shownMs = await reader.ReadMarkAsync(piece, revision, deadline);
            }
        }
        catch (UnusableFileException failure)
        {
            Record(piece, failure.Verdict);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            Verdicts.Forget(piece);
        }

        return new ChainLink(earlier, _headers[earlier].ToRevisionTimeMs, piece, shownMs) is { IsWrong: true } link ? link : null;
    }

    /// <summary>Reads a file, and for a base also its full backup.</summary>
    private async Task<FileVerdict> JudgeAsync(ChainFile file, CancellationToken cancellation)
    {
        PieceHeader? header = null;
        string harmlessDamage = "";
        try
        {
            try
            {
                await foreach (IMessage message in reader.ReadAsync(file, cancellation))
                {
                    header ??= (PieceHeader)message;
                }
            }
            catch (UnusableFileException failure) when (failure.Verdict.Kind == Verdict.Damaged && file.Backup is not null && header is not null)
            {
                // A restore reads only the header of a base.
                harmlessDamage = failure.Message;
            }

            _headers[file] = header!;
            await (file.Backup is null ? Task.CompletedTask : reader.CheckBackupAsync(file, header!, cancellation));
            return new FileVerdict(Verdict.Intact, reader.Store.AddressOf(file), harmlessDamage);
        }
        catch (UnusableFileException failure)
        {
            return failure.Verdict;
        }
    }
}
