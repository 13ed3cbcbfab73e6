using WebEtcd.Logic.Work;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Storage;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Services.Restoring;

/// <summary>Reads folders from the backups in this member's place, and from uploaded ones.</summary>
internal sealed class BackupReadService(
    BackupOptions options,
    EtcdStateMachine stateMachine,
    StateReader reader,
    KeyReadBarrier reads,
    ReadIndexCoordinator quorum,
    Authorizer authorizer,
    NodeStorage storage,
    Ledger ledger) : IBackupReadService, IDisposable
{
    /// <summary>A page of etcd has up to four values, of 1.5 MiB each by default. They must fit also with a small heap.</summary>
    private const long MinPageLimitBytes = 8L << 20;

    /// <summary>One backup is read at a time, which bounds the temporary files. Its upload needs no grant.</summary>
    private readonly SemaphoreSlim _oneRead = new(1);

    private readonly IBackupPlace? _place = options.Directory.Length == 0 ? null : BackupPlaces.Open(options.Directory, options.S3);

    public async ValueTask<BackupList> ListAsync(CallContext context)
    {
        await RequireConfirmedRootAsync(context);
        if (_place is null)
        {
            return new BackupList("", []);
        }

        try
        {
            IEnumerable<ListedBackup> backups = (await _place.ListAsync(context.Cancellation))
                .Where(file => BackupName.IsBackup(BackupName.Unpacked(file.Name)) && !file.Name.StartsWith('.'))
                .Select(file => new ListedBackup(file.Name, BackupName.FindTime(file.Name) ?? file.ChangedAt, file.Bytes));
            return new BackupList(_place.Address, [.. backups.OrderByDescending(backup => backup.TakenAt)]);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new EtcdException(StatusCode.FailedPrecondition, $"The backups in {_place.Address} cannot be listed: {error.Message}");
        }
    }

    public async ValueTask<BackupComparison> CompareAsync(BackupQuery query, CallContext context)
    {
        // Only listed names are opened, so a name cannot lead out of the place.
        BackupList list = await ListAsync(context);
        if (!list.Backups.Any(backup => backup.Name == query.Name))
        {
            throw new EtcdException(StatusCode.NotFound, _place is null
                ? "This member has no --backup-dir. Ask the member that took the backup, or upload the file."
                : $"{list.Place} has no backup “{query.Name}”. It may have been pruned, or saved in another location. "
                    + "Choose another backup, or upload the file.");
        }

        return await ReadAsync(query, context, async () =>
        {
            await using Stream stored = await _place!.OpenAsync(query.Name, context.Cancellation);
            return await CreateOpener(query, requiresEncryption: options.KeyFile is not null).OpenAsync(stored, context.Cancellation);
        });
    }

    public async ValueTask<BackupComparison> CompareUploadAsync(BackupQuery query, Stream upload, CallContext context)
    {
        await RequireConfirmedRootAsync(context);
        return await ReadAsync(query, context, () => CreateOpener(query, requiresEncryption: false).OpenAsync(upload, context.Cancellation));
    }

    public void Dispose() => _oneRead.Dispose();

    /// <summary>
    /// A backup can be newer than this member's state, so the users in that state do not protect it. The quorum is needed also while
    /// authentication is off here, because this member may have missed <c>auth enable</c>.
    /// </summary>
    private async ValueTask RequireConfirmedRootAsync(CallContext context)
    {
        await reads.WaitForStateAsync(context);
        await quorum.ConfirmAsync(context);
        await authorizer.RequireRootAsync(context);
    }

    private BackupOpener CreateOpener(BackupQuery query, bool requiresEncryption)
    {
        return new BackupOpener(query.Name, storage.Scratch, FindKey) { RequiresEncryption = requiresEncryption };

        BackupKey? FindKey()
        {
            if (!string.IsNullOrWhiteSpace(query.Secret))
            {
                return BackupKey.OfText(query.Secret);
            }

            return options.KeyFile is null ? null : BackupKey.Read(options.KeyFile);
        }
    }

    private async Task<BackupComparison> ReadAsync(BackupQuery query, CallContext context, Func<Task<IDiskFile>> open)
    {
        await _oneRead.WaitAsync(context.Cancellation);
        try
        {
            // Deriving a key takes long, and must not block the circuit of a page.
            using IDiskFile file = await Task.Run(open, context.Cancellation);
            await reads.WaitAsync(context);
            BackupComparison comparison = await ledger.RunAsync(
                WorkKind.Backup, () => LongWork.RunAsync(() => Compare(query, file, context.Cancellation), context.Cancellation), context);

            // The caller may have lost the role meanwhile, or authentication may have been enabled.
            await RequireConfirmedRootAsync(context);
            return comparison;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or StorageException)
        {
            throw new EtcdException(StatusCode.InvalidArgument, error.Message);
        }
        finally
        {
            _oneRead.Release();
        }
    }

    private BackupComparison Compare(BackupQuery query, IDiskFile file, CancellationToken cancellation)
    {
        if (!BackupHash.HasWholeSectors(file))
        {
            throw new IOException($"{query.Name} is incomplete, or is not a backup of etcd or WebEtcd.");
        }

        bool hasHash = BackupHash.IsThere(file);
        if (hasHash)
        {
            BackupHash.Verify(file);
        }

        long maxBytes = ledger.Memory.Largest(Ceilings.Differences);
        var backup = new BackupReader(file, Math.Max(maxBytes, MinPageLimitBytes));
        long backupRevision = backup.CurrentRevision();
        var comparer = new BackupComparer(query, reader.Range, HasLease, maxBytes);
        IReadOnlyList<BackupDifference> differences = comparer.Compare(() => backup.History(raftIndex: 0), cancellation);
        return new BackupComparison(backupRevision, comparer.Revision, hasHash, differences);
    }

    private bool HasLease(long lease) => stateMachine.Leases.Lookup(lease, 0, withKeys: false) is not null;
}
