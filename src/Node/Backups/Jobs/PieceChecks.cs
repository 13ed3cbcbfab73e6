using System.Collections.Concurrent;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>
/// The files of chains that this process has read to their end, and the result. A later listing then shows without another read whether
/// a file was cut or changed. Thread-safe.
/// </summary>
internal sealed class PieceChecks(ChainStore store)
{
    private readonly ConcurrentDictionary<ChainFile, Result> _results = new();
    private volatile bool _hasNewDamage;

    /// <summary>Whether damage was found since the last <see cref="Compare"/>.</summary>
    public bool HasNewDamage => _hasNewDamage;

    public bool IsIntact(ChainFile file) => _results.TryGetValue(file, out Result? result) && result.IsIntact;

    /// <summary>Records a file that was saved and read back.</summary>
    public void RecordSaved(ChainFile file, long bytes) => _results[file] = new Result(bytes, ChangedAt: null, IsIntact: true);

    /// <summary>Compares a listing with the results. Returns whether a file, or the full backup of a base, is damaged.</summary>
    public Predicate<ChainFile> Compare(PlaceContent content)
    {
        _hasNewDamage = false;
        HashSet<ChainFile> damaged = [.. content.ChainFiles.Keys.Where(file => file.Backup is { } backup && content.IsCut(backup))];
        foreach ((ChainFile file, Result result) in _results)
        {
            if (!content.ChainFiles.TryGetValue(file, out StoredFile? stored))
            {
                _results.TryRemove(file, out _);
            }
            else if (result.IsIntact && stored.Bytes != result.Bytes)
            {
                _results[file] = new Result(stored.Bytes, stored.ChangedAt, IsIntact: false);
                damaged.Add(file);
            }
            else if (stored.Bytes != result.Bytes || stored.ChangedAt != (result.ChangedAt ?? stored.ChangedAt))
            {
                // It was written again, and may be damaged or mended.
                _results.TryRemove(file, out _);
            }
            else if (result.IsIntact)
            {
                _results[file] = result with { ChangedAt = stored.ChangedAt };
            }
            else
            {
                damaged.Add(file);
            }
        }

        return damaged.Contains;
    }

    /// <summary>Reads those of the files that have no result yet. Returns whether all are intact.</summary>
    /// <exception cref="IOException">A file cannot be read. That says nothing about its content.</exception>
    public async Task<bool> CheckAsync(PlaceContent content, IReadOnlyList<ChainFile> files, BackupKey? key, CancellationToken cancellation)
    {
        foreach (ChainFile file in files.Where(file => !_results.ContainsKey(file)))
        {
            StoredFile stored = content.ChainFiles[file];
            try
            {
                await store.ReadAsync(file, key, cancellation).CountAsync(cancellation);
                _results[file] = new Result(stored.Bytes, stored.ChangedAt, IsIntact: true);
            }
            catch (DamagedPieceException)
            {
                _results[file] = new Result(stored.Bytes, stored.ChangedAt, IsIntact: false);
                _hasNewDamage = true;
            }
            catch (FileNotFoundException)
            {
                // Another member has merged it, or it is lost. A listing shows which.
                _hasNewDamage = true;
            }
        }

        return files.All(IsIntact);
    }

    /// <param name="ChangedAt">Null until the file has been listed.</param>
    private sealed record Result(long Bytes, DateTimeOffset? ChangedAt, bool IsIntact);
}
