using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Standby;

/// <summary>A backup of the source. Dispose it to delete the file.</summary>
internal sealed record SourceBackup(StateTables Tables, IEnumerable<RevisionRecord> History, IDisposable File) : IDisposable
{
    /// <summary>Returns the revision to which etcdutl has raised the source; 0 for none. Reads a part of the file.</summary>
    public Func<long> FindRaisedRevision { get; init; } = static () => 0;

    public void Dispose() => File.Dispose();
}

/// <summary>Gets backups of the source.</summary>
internal interface ISourceBackups
{
    /// <param name="receivedShare">From 0 to 1.</param>
    /// <exception cref="FollowSourceException">The source does not answer, or its backup is damaged.</exception>
    Task<SourceBackup> DownloadAsync(IProgress<double>? receivedShare, CancellationToken cancellation);
}

/// <summary>Downloads backups into the data directory.</summary>
internal sealed class ScratchBackups(IFollowSource source, ScratchFiles scratch) : ISourceBackups
{
    public async Task<SourceBackup> DownloadAsync(IProgress<double>? receivedShare, CancellationToken cancellation)
    {
        string path = scratch.NewPath();
        var file = new DeletedFile(path);
        try
        {
            await source.SaveBackupAsync(path, receivedShare, cancellation);
            file.Content = BackupFile.Open(path);

            // The source has checked the bytes that arrived, not those that the disk returns.
            BackupHash.Verify(file.Content);
            var reader = new BackupReader(file.Content);
            StateTables tables = reader.Tables();
            return new SourceBackup(tables, reader.History(raftIndex: 0), file)
            {
                FindRaisedRevision = () => reader.RaisedRevision(tables.ScheduledCompactRevision),
            };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or StorageException)
        {
            file.Dispose();
            throw new FollowSourceException($"The backup of {source.Name} cannot be used: {error.Message}", error);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private sealed class DeletedFile(string path) : IDisposable
    {
        public BackupFile? Content { get; set; }

        public void Dispose()
        {
            Content?.Dispose();
            File.Delete(path);
        }
    }
}
