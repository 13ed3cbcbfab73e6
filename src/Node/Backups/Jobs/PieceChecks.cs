using System.Collections.Concurrent;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>
/// The files of chains that this process has read to their end, and their verdicts. A later listing then shows without another read whether
/// a file was cut or changed. A member reads no full backups for this, so its verdict on a base leaves out the backup. Thread-safe.
/// </summary>
internal sealed class PieceChecks(ChainStore store)
{
    /// <summary>A member checks only the chain that it writes, so its key is the right one.</summary>
    private readonly FileVerdicts _verdicts = new(hasOpened: static _ => true);

    /// <summary>The size that each intact file had when it was read.</summary>
    private readonly ConcurrentDictionary<ChainFile, long> _intactBytes = new();

    private volatile bool _hasNewDamage;

    /// <summary>Whether damage was found since the last <see cref="Compare"/>.</summary>
    public bool HasNewDamage => _hasNewDamage;

    public bool IsIntact(ChainFile file) => _verdicts.IsIntact(file);

    /// <summary>Records a file that was saved and read back.</summary>
    public void RecordSaved(ChainFile file, long bytes) => RecordIntact(file, bytes, stamp: null);

    /// <summary>Compares a listing with the verdicts. Returns whether a file, or the full backup of a base, is damaged.</summary>
    public Predicate<ChainFile> Compare(PlaceContent content)
    {
        _hasNewDamage = false;
        foreach ((ChainFile file, long bytes) in _intactBytes)
        {
            FileStamp? stamp = StampOf(content, file);
            if (stamp?.File.Bytes == bytes)
            {
                continue;
            }

            _intactBytes.TryRemove(file, out _);
            if (stamp is not null)
            {
                string address = store.AddressOf(file);
                _verdicts.Record(file, new FileVerdict(Verdict.Damaged, address, $"{address} is damaged: its size has changed."), stamp);
            }
        }

        _verdicts.OnListed(file => StampOf(content, file));
        HashSet<ChainFile> damaged =
        [
            .. content.ChainFiles.Keys.Where(file => _verdicts.IsUnusable(file) || (file.Backup is { } backup && content.IsCut(backup))),
        ];
        return damaged.Contains;
    }

    /// <summary>Reads those of the files that have no verdict yet. Returns whether all are intact.</summary>
    /// <exception cref="IOException">A file cannot be read. That says nothing about its content.</exception>
    public async Task<bool> CheckAsync(PlaceContent content, IReadOnlyList<ChainFile> files, BackupKey? key, CancellationToken cancellation)
    {
        var reader = new BackupFileReader(store, key);
        foreach (ChainFile file in files.Where(file => _verdicts.Of(file) is null))
        {
            FileStamp stamp = StampOf(content, file)!;
            try
            {
                await reader.ReadAsync(file, cancellation).CountAsync(cancellation);
                RecordIntact(file, stamp.File.Bytes, stamp);
            }
            catch (UnusableFileException failure) when (failure.Verdict.Kind != Verdict.NotRead)
            {
                // A file that is gone was merged by another member, or is lost. A listing shows which.
                if (failure.Verdict.IsLasting)
                {
                    _verdicts.Record(file, failure.Verdict, stamp);
                }

                _hasNewDamage = true;
            }
        }

        return files.All(IsIntact);
    }

    private static FileStamp? StampOf(PlaceContent content, ChainFile file) =>
        content.ChainFiles.TryGetValue(file, out StoredFile? stored) ? new FileStamp(stored, Backup: null) : null;

    private void RecordIntact(ChainFile file, long bytes, FileStamp? stamp)
    {
        _verdicts.Record(file, new FileVerdict(Verdict.Intact, store.AddressOf(file)), stamp);
        _intactBytes[file] = bytes;
    }
}
