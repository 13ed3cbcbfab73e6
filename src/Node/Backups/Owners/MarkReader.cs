using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>Reads the marks by which <see cref="CopyRules"/> compares chains. A mark that cannot be read is unknown.</summary>
/// <param name="onProblem">Gets the reason why none of the files with a mark could be read.</param>
internal sealed class MarkReader(FileCheck files, Action<string> onProblem)
{
    private readonly HashSet<ulong> _failedChains = [];

    /// <summary>Whether a mark of a chain could not be read, although neither another key nor a pruning explains that.</summary>
    public bool HasFailed(BackupChain chain) => _failedChains.Contains(chain.Id);

    /// <summary>Describes the state at the end of a file.</summary>
    public async Task<CopySummary> SummarizeAsync(BackupChain chain, ChainFile last, CancellationToken cancellation)
    {
        BackupPosition end = last.To;
        IEnumerable<ChainFile> holders = UsableFiles(chain).Where(file => file.To.Index == end.Index && file.To.Revision == end.Revision);
        PieceHeader? header = await ReadEachAsync(holders.OrderBy(file => file != last), file => files.Reader.ReadHeaderAsync(file, cancellation))
            .FirstOrDefaultAsync(cancellation);
        return new CopySummary(end.Revision, header?.ToRevisionTimeMs ?? 0, header is { HasKeyCount: true } ? header.KeyCount : -1, Term: 0, end.Index);
    }

    /// <summary>Returns 0 if no file has the mark of the revision, or if files of two timelines have different ones.</summary>
    public async Task<long> ReadMarkAsync(BackupChain chain, long revision, CancellationToken cancellation)
    {
        // In a time without writes, many files end with the same revision. The one that has made it is enough.
        ChainFile[] usable = [.. UsableFiles(chain)];
        IEnumerable<ChainFile> holders = usable.Where(file => file.From.Revision < revision && revision <= file.To.Revision)
            .Union(usable.Where(file => file.To.Revision == revision).Take(1));
        long[] marks = await ReadEachAsync(holders, file => files.Reader.ReadMarkAsync(file, revision, cancellation))
            .Where(markMs => markMs > 0)
            .Distinct()
            .ToArrayAsync(cancellation);
        return marks is [long only] ? only : 0;
    }

    /// <summary>Damage to an encrypted file counts as another key, since it may be the only file of its chain that is read here.</summary>
    private static bool IsExcused(ChainFile file, FileVerdict verdict) =>
        verdict.Kind is Verdict.Gone or Verdict.OtherKey || (verdict.Kind == Verdict.Damaged && file.IsEncrypted);

    private IEnumerable<ChainFile> UsableFiles(BackupChain chain) => chain.Files.Where(file => !files.Verdicts.IsUnusable(file));

    /// <summary>Returns the result of each file that can be read.</summary>
    private async IAsyncEnumerable<T> ReadEachAsync<T>(IEnumerable<ChainFile> holders, Func<ChainFile, Task<T>> readAsync)
    {
        string? problem = null;
        ChainFile? failed = null;
        bool isAnyRead = false;
        foreach (ChainFile file in holders)
        {
            T result;
            try
            {
                result = await readAsync(file);
            }
            catch (UnusableFileException error)
            {
                problem ??= $"The time of a revision could not be read: {error.Message}";
                failed = IsExcused(file, error.Verdict) ? failed : file;
                continue;
            }

            isAnyRead = true;
            yield return result;
        }

        if (problem is not null && !isAnyRead)
        {
            onProblem(problem);
            if (failed is not null)
            {
                _failedChains.Add(failed.Chain);
            }
        }
    }
}
