using System.Runtime.CompilerServices;
using Google.Protobuf;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Background;

/// <summary>
/// Writes the files of a continuous backup, and recognizes those of this cluster. One task calls the methods. Merging and pruning run
/// beside it, so that they never delay the next piece.
/// </summary>
internal sealed partial class PieceWriter(
    ChainStore store,
    EtcdStateMachine machine,
    NodeStorage storage,
    ConsensusState consensus,
    ResponseHeaders self,
    MemoryBudget memory,
    MonotonicClock clock,
    ILogger<PieceWriter> logger) : IDisposable
{
    /// <summary>An upload that makes no progress for this long is given up.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);

    private readonly HistoryTail _history = new(machine.Kv);
    private readonly PieceEncoder _encoder = new(new HistoryTail(machine.Kv), consensus.Pressure);
    private PieceRun _run = new(storage.Scratch);
    private Task _merging = Task.CompletedTask;
    private Task _pruning = Task.CompletedTask;
    private bool _hasDeletedUnfinished;

    /// <summary>Null for no encryption.</summary>
    public BackupKey? Key { get; private set; }

    /// <summary>Null for a bucket.</summary>
    public PieceSpace? Space { get; } =
        store.Files is DirectoryPlace directory ? new PieceSpace(() => directory.FreeBytes, () => storage.Scratch.FreeBytes) : null;

    /// <summary>While true, a listing may show a merged piece that is deleted again because it cannot be read back.</summary>
    public bool IsMerging => !_merging.IsCompleted;

    /// <summary>Size of the last piece.</summary>
    public long LastBytes { get; private set; }

    /// <summary>Ends with the merge and the pruning that are under way. Never fails.</summary>
    public Task Cleanup => Task.WhenAll(_merging, _pruning);

    /// <summary>Reads the key file again. Returns whether it had another secret before.</summary>
    public bool RefreshKey(string? keyFile)
    {
        BackupKey? key = keyFile is null ? null : BackupKey.Read(keyFile);
        if (key is null || Key?.HasSecretOf(key) == true)
        {
            return false;
        }

        bool isReplaced = Key is not null;
        Key = key;
        TakeRun().Dispose();
        return isReplaced;
    }

    /// <summary>Whether this cluster wrote the file with the present key, and still has the history that leads to it.</summary>
    public async Task<bool> IsOwnAsync(ChainFile file, CancellationToken cancellation)
    {
        if (file.IsEncrypted != Key is not null)
        {
            return false;
        }

        try
        {
            PieceHeader saved = await store.ReadHeaderAsync(file, Key, cancellation);
            PieceHeader own = HeaderAt(file.To);
            return saved.DirectoryIds.Intersect(own.DirectoryIds).Any()
                && (saved.ToRevisionTimeMs == own.ToRevisionTimeMs || saved.ToRevisionTimeMs == 0 || own.ToRevisionTimeMs == 0);
        }
        catch (DamagedPieceException)
        {
            return false;
        }
    }

    /// <summary>Saves all changes after a position, and returns the position after them.</summary>
    /// <exception cref="HistoryLostException">The changes are no longer known.</exception>
    public async Task<BackupPosition> SavePieceAsync(ulong chain, BackupPosition from, CancellationToken cancellation)
    {
        JournalSlice slice = machine.Journal!.Read(from.Index) ?? throw new HistoryLostException();
        if (slice.Revision > from.Revision && !_history.Reaches(from.Revision))
        {
            throw new HistoryLostException();
        }

        var to = new BackupPosition(slice.Index, slice.Revision, clock.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var piece = new ChainFile(chain, from, to, self.MemberId, Key is not null);
        PieceHeader header = HeaderAt(to);
        await SaveAsync(piece, header, _encoder.EncodeAsync(from.Revision, slice, cancellation), cancellation);
        if (!_run.TryEndPiece(piece, header) || _run.IsFull)
        {
            Merge(cancellation);
        }

        return to;
    }

    public Task SaveBaseAsync(ulong chain, SavedBackup backup, CancellationToken cancellation)
    {
        PieceHeader header = HeaderAt(backup.Position);
        header.BackupSha256 = ByteString.CopyFrom(backup.Sha256.Span);
        var file = new ChainFile(chain, backup.Position, backup.Position, self.MemberId, Key is not null, backup.Name);
        return SaveAsync(file, header, AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), cancellation);
    }

    /// <summary>Begins to delete the obsolete files, also those of former clusters, whose full backups are pruned like any other.</summary>
    /// <param name="keepCount">Number of full backups that each member keeps.</param>
    public void Prune(IReadOnlyList<BackupChain> chains, BackupChain? own, int keepCount, CancellationToken cancellation)
    {
        DateTimeOffset now = clock.Time.GetUtcNow();
        int firstBase = own?.FindFirstCountingBase(machine.Membership.Members.Select(member => member.Name), keepCount) ?? 0;
        if (_pruning.IsCompleted && chains.SelectMany(chain => chain.FindObsolete(now, chain == own ? firstBase : 0)).ToArray() is [_, ..] obsolete)
        {
            _pruning = CleanUpAsync(() => store.DeleteAsync(obsolete, cancellation), cancellation);
        }
    }

    public void Dispose() => _run.Dispose();

    private async Task SaveAsync(ChainFile file, PieceHeader header, IAsyncEnumerable<ReadOnlyMemory<byte>> body, CancellationToken cancellation)
    {
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        stall.CancelAfter(StallTimeout);

        // The backup must not wait behind clients, or it would never catch up with them.
        memory.Responses.Take(2 * PieceEncoder.PartBytes);
        try
        {
            await store.SaveAsync(file, header, ObserveAsync(body, stall, stall.Token), Key, verifies: false, stall.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"{store.Place.Address} has accepted no data for {StallTimeout.TotalSeconds:0} s.");
        }
        finally
        {
            memory.Responses.Release(2 * PieceEncoder.PartBytes);
        }

        if (!_hasDeletedUnfinished)
        {
            _hasDeletedUnfinished = true;
            await CleanUpAsync(() => store.DeleteUnfinishedAsync(self.MemberId, cancellation), cancellation);
        }
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ObserveAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> body, CancellationTokenSource stall, [EnumeratorCancellation] CancellationToken cancellation)
    {
        LastBytes = 0;
        _run.BeginPiece();
        await foreach (ReadOnlyMemory<byte> part in body.WithCancellation(cancellation))
        {
            stall.CancelAfter(StallTimeout);
            Space?.Take(part.Length, clock.NowMs);
            LastBytes += part.Length;
            _run.Write(part.Span);
            yield return part;
        }
    }

    private PieceHeader HeaderAt(BackupPosition position)
    {
        IEnumerable<ulong> directories = machine.Membership.Members.Select(member => member.DirectoryId)
            .Concat(storage.Identities.Others.Values)
            .Append(storage.Identities.Own);
        return new PieceHeader
        {
            DirectoryIds = { directories.Where(id => id != 0).Distinct() },
            ToRevisionTimeMs = _history.TimeMsOf(position.Revision),
        };
    }

    private PieceRun TakeRun()
    {
        PieceRun run = _run;
        _run = new PieceRun(storage.Scratch);
        return run;
    }

    private void Merge(CancellationToken cancellation)
    {
        PieceRun run = TakeRun();
        if (run.Count < 2 || IsMerging)
        {
            run.Dispose();
            return;
        }

        BackupKey? key = Key;
        _merging = CleanUpAsync(SaveAndDisposeAsync, cancellation);

        async Task SaveAndDisposeAsync()
        {
            using (run)
            {
                await run.SaveAsync(store, key, cancellation);
            }
        }
    }

    private async Task CleanUpAsync(Func<Task> work, CancellationToken cancellation)
    {
        try
        {
            await Task.Run(work, CancellationToken.None);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            if (!cancellation.IsCancellationRequested)
            {
                NotCleanedUp(BackupPlanner.ReasonOf(error));
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot merge or delete files of the continuous backup; they stay: {Reason}")]
    private partial void NotCleanedUp(string reason);
}
