using System.Runtime.CompilerServices;
using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>
/// Writes the files of a continuous backup, and reads each one back. One task calls the methods. Merging, checking and pruning run beside
/// it, so that they never delay the next piece.
/// </summary>
internal sealed partial class PieceWriter(
    ChainStore store,
    BackupKeyFile keyFile,
    EtcdStateMachine machine,
    IBackupMember member,
    WritePressure pressure,
    MemoryBudget memory,
    MonotonicClock clock,
    ILogger logger) : IDisposable
{
    /// <summary>An upload that makes no progress for this long is given up.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);

    private readonly HistoryTail _history = new(machine.Kv);
    private readonly PieceEncoder _encoder = new(new HistoryTail(machine.Kv), pressure);
    private PieceRun _run = new(member.Scratch);
    private Task _merging = Task.CompletedTask;
    private Task _pruning = Task.CompletedTask;
    private bool _hasDeletedUnfinished;
    private BackupKey? _key;

    /// <summary>The file whose saving has failed, and that a bucket may have nevertheless.</summary>
    private UnreadFile? _unread;

    private volatile string? _checkProblem;
    private volatile string? _deletionProblem;

    public string Address => store.Place.Address;

    public PieceChecks Checks { get; } = new(store);

    /// <summary>Why the files of other members or earlier processes cannot be read; null if they can.</summary>
    public string? CheckProblem => _checkProblem;

    /// <summary>Why obsolete files cannot be deleted; null if they can.</summary>
    public string? DeletionProblem => _deletionProblem;

    /// <summary>Null for a bucket.</summary>
    public PieceSpace? Space { get; } =
        store.Files is DirectoryPlace directory ? new PieceSpace(() => directory.FreeBytes, () => member.Scratch.FreeBytes) : null;

    /// <summary>Size of the last piece.</summary>
    public long LastBytes { get; private set; }

    /// <summary>Ends with the merge, the check and the pruning that are under way. Never fails.</summary>
    public Task Cleanup => Task.WhenAll(_merging, _pruning);

    /// <summary>Reads the key file again. Returns whether it had another secret before.</summary>
    public bool RefreshKey()
    {
        BackupKey? before = _key;
        _key = keyFile.Read();
        if (before is null || before == _key)
        {
            return false;
        }

        TakeRun().Dispose();
        return true;
    }

    /// <summary>Reads the file of a failed attempt. Call it before the next attempt, so that a lasting failure leaves only one file.</summary>
    /// <returns>The file if it is intact after all.</returns>
    /// <exception cref="IOException">It still cannot be read, or the bucket has lost it.</exception>
    public async Task<ChainFile?> RetryReadBackAsync(CancellationToken cancellation)
    {
        if (_unread is not { } unread)
        {
            return null;
        }

        TimeSpan? sinceUpload = unread.UploadedAtMs is { } atMs ? TimeSpan.FromMilliseconds(clock.NowMs - atMs) : null;
        bool? isIntact = await store.RetryReadBackAsync(unread.File, unread.Key, sinceUpload, cancellation);
        _unread = null;
        if (isIntact != true)
        {
            // No failure has been reported for a file that was only late so far.
            return unread.IsLate ? throw new IOException($"{store.AddressOf(unread.File)} was uploaded, but is missing or damaged.") : null;
        }

        if (unread.File.Backup is null)
        {
            AddToRun(unread.File, unread.Header, cancellation);
        }

        return unread.File;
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
        var piece = new ChainFile(chain, from, to, member.Identity.MemberId, _key is not null);
        PieceHeader header = HeaderAt(to, machine.Kv.KeyCount);
        header.FromRevisionTimeMs = _history.TimeMsOf(from.Revision);
        await SaveAsync(piece, header, _encoder.EncodeAsync(from.Revision, slice, cancellation), cancellation);
        AddToRun(piece, header, cancellation);
        return to;
    }

    public Task SaveBaseAsync(ulong chain, SavedBackup backup, CancellationToken cancellation)
    {
        PieceHeader header = HeaderAt(backup.Position, backup.KeyCount);
        header.BackupSha256 = ByteString.CopyFrom(backup.Sha256.Span);
        var file = new ChainFile(chain, backup.Position, backup.Position, member.Identity.MemberId, _key is not null, backup.Name);
        return SaveAsync(file, header, AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), cancellation);
    }

    /// <summary>
    /// Begins to read the files that this process has not checked, and then to delete the obsolete ones. Those stay unless all needed
    /// files are intact, because they may be the only good copy. Call it only while <see cref="Cleanup"/> is completed.
    /// </summary>
    public void CheckAndPrune(PlaceContent content, IReadOnlyList<ChainFile> needed, IReadOnlyList<ChainFile> obsolete, CancellationToken cancellation)
    {
        if (obsolete.Count == 0 && needed.All(Checks.IsIntact))
        {
            _checkProblem = _deletionProblem = null;
            return;
        }

        BackupKey? key = _key;
        _pruning = RunAsync();

        async Task RunAsync()
        {
            bool areIntact = false;
            _checkProblem = await CleanUpAsync(async () => areIntact = await Checks.CheckAsync(content, needed, key, cancellation), cancellation);
            if (areIntact)
            {
                _deletionProblem = obsolete.Count == 0 ? null : await CleanUpAsync(() => store.DeleteAsync(obsolete, cancellation), cancellation);
            }
        }
    }

    public void Dispose() => _run.Dispose();

    private async Task SaveAsync(ChainFile file, PieceHeader header, IAsyncEnumerable<ReadOnlyMemory<byte>> body, CancellationToken cancellation)
    {
        using var stall = new CancellationTokenSource(StallTimeout, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stall.Token, cancellation);

        // The backup must not wait behind clients, or it would never catch up with them.
        memory.Responses.Take(2 * PieceEncoder.PartBytes);
        try
        {
            _unread = store.Files is DirectoryPlace ? null : new UnreadFile(file, header, _key);
            long bytes = await store.SaveAsync(
                file, header, ObserveAsync(body, stall, either.Token), _key, () => stall.CancelAfter(StallTimeout), either.Token);
            _unread = null;
            Checks.RecordSaved(file, bytes);
        }
        catch (UnreadFileException error)
        {
            _unread = new UnreadFile(file, header, _key, clock.NowMs, error.IsLate);
            throw;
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
            await CleanUpAsync(() => store.DeleteUnfinishedAsync(file.Chain, file.Writer, cancellation), cancellation);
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

    private PieceHeader HeaderAt(BackupPosition position, long keyCount)
    {
        TermMark mark = PlaceSurveyor.TermMarkAt(machine, position.Index);
        return new PieceHeader
        {
            DirectoryIds = { PlaceSurveyor.DirectoriesOf(member, machine) },
            ToRevisionTimeMs = _history.TimeMsOf(position.Revision),
            TermMarkIndex = mark.Index,
            TermMarkValue = mark.Value,
            KeyCount = keyCount,
        };
    }

    private PieceRun TakeRun()
    {
        PieceRun run = _run;
        _run = new PieceRun(member.Scratch);
        return run;
    }

    private void AddToRun(ChainFile piece, PieceHeader header, CancellationToken cancellation)
    {
        if (!_run.TryEndPiece(piece, header) || _run.IsFull)
        {
            Merge(cancellation);
        }
    }

    private void Merge(CancellationToken cancellation)
    {
        // If the small pieces cannot be deleted, a merged one would only double their size.
        PieceRun run = TakeRun();
        if (run.Count < 2 || !_merging.IsCompleted || _deletionProblem is not null || _checkProblem is not null)
        {
            run.Dispose();
            return;
        }

        BackupKey? key = _key;
        _merging = CleanUpAsync(SaveAndDisposeAsync, cancellation);

        async Task SaveAndDisposeAsync()
        {
            using (run)
            {
                Checks.RecordSaved(run.Merged!, await run.SaveAsync(store, key, cancellation));
            }
        }
    }

    /// <summary>Lets the caller go on first. Returns why the work has failed; null if it has not.</summary>
    private async Task<string?> CleanUpAsync(Func<Task> work, CancellationToken cancellation)
    {
        try
        {
            await Task.Yield();
            await work();
            return null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            string reason = BackupPlanner.ReasonOf(error);
            if (!cancellation.IsCancellationRequested)
            {
                NotCleanedUp(logger, reason);
            }

            return reason;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message =
        "Cannot merge, verify or delete files of the continuous backup, so they are kept: {Reason}")]
    private static partial void NotCleanedUp(ILogger logger, string reason);

    /// <param name="UploadedAtMs">When the bucket confirmed the upload, by the monotonic clock; null if it has not.</param>
    /// <param name="IsLate">See <see cref="UnreadFileException.IsLate"/>.</param>
    private sealed record UnreadFile(ChainFile File, PieceHeader Header, BackupKey? Key, long? UploadedAtMs = null, bool IsLate = false);
}
