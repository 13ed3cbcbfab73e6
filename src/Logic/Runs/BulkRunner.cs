using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>
/// Applies a plan in transactions of bounded size. Each transaction compares the revisions of its keys with those in the plan, so changes that others made meanwhile are
/// neither lost nor overwritten. It writes with the rights of the user, so masks and the read-only mode apply too. All transactions carry one <see cref="RunMark"/>.
/// </summary>
internal sealed class BulkRunner(IKeyValueService keys, BulkPlan plan)
{
    private readonly List<RecordedChange> _changes = [];
    private readonly List<byte[]> _skippedKeys = [];

    /// <summary>Null until the first transaction is sent.</summary>
    public RunMark? Mark { get; private set; }

    /// <summary>The acknowledged changes, for an undo. The history cannot name them in a console or a copy, whose source records no marks.</summary>
    public IReadOnlyList<RecordedChange> Changes => _changes;

    /// <summary>The keys that <see cref="BulkProgress.Skipped"/> counts; for a copy, their targets.</summary>
    public IReadOnlyList<byte[]> SkippedKeys => _skippedKeys;

    public BulkProgress Progress { get; private set; } = new(plan.Writes.Count);

    public bool IsRunning { get; private set; }

    /// <summary>The user stopped the run before its end.</summary>
    public bool IsStopped { get; private set; }

    /// <summary>The error that ended the run early; null when there was none.</summary>
    public EtcdError? Failure { get; private set; }

    /// <summary><see cref="Failure"/> in the words of pages.</summary>
    public string? Error { get; private set; }

    /// <summary>Runs to the end, or until it is canceled. A canceled run still waits for its current transaction, so that <see cref="Progress"/> is exact.</summary>
    /// <param name="changed">Called after each batch.</param>
    public async Task RunAsync(Func<Task> changed, CallContext call)
    {
        IsRunning = true;
        try
        {
            // Deletions come last, so that the undo of a move has restored the old keys before it deletes their copies.
            PlannedKey[] writes = [.. plan.Writes.OrderBy(key => key.Change == PlannedChange.Deleted)];
            foreach (ArraySegment<PlannedKey> batch in ConditionalWrites.Batches(writes, key => key.ValueBytes))
            {
                Mark ??= RunMark.Create(plan.Kind, await ReadRevisionAsync(batch[0].Key, call));
                CallContext uncanceled = call.InRun(Mark).WithCancellation(CancellationToken.None);
                await ConditionalWrites.WriteAsync(batch, plannedKeys => TryWriteAsync(plannedKeys, uncanceled), AddToProgress, call.Cancellation);
                await changed();
            }
        }
        catch (OperationCanceledException) when (call.Cancellation.IsCancellationRequested)
        {
            IsStopped = true;
        }
        catch (EtcdException error)
        {
            (Failure, Error) = (error.Error, ErrorText.Of(error));
        }
        finally
        {
            IsRunning = false;
        }
    }

    private void AddToProgress(int count, bool isWritten) =>
        Progress = isWritten ? Progress with { Done = Progress.Done + count } : Progress with { Skipped = Progress.Skipped + count };

    // The dry run may be old, and readers of the history search for the run back to this revision.
    private async Task<long> ReadRevisionAsync(byte[] key, CallContext call)
    {
        RangeResponse answer = await keys.RangeAsync(new RangeRequest { Key = ByteString.CopyFrom(key), CountOnly = true, Serializable = true }, call);
        return Math.Max(plan.Revision, answer.Header.Revision);
    }

    private async Task<bool> TryWriteAsync(ArraySegment<PlannedKey> batch, CallContext call)
    {
        if (await CreateTxnAsync(batch, call) is { } txn && await TryCommitAsync(batch, txn, call) is { } revision)
        {
            _changes.AddRange(batch.SelectMany(planned => ChangesOf(planned, new ChangePlace(revision, 0))));
            return true;
        }

        if (batch is [var skipped])
        {
            _skippedKeys.Add(skipped.Key);
        }

        return false;
    }

    private IEnumerable<RecordedChange> ChangesOf(PlannedKey planned, ChangePlace place)
    {
        if (planned.Change != PlannedChange.Unchanged)
        {
            ChangeKind kind = planned.Change == PlannedChange.Deleted ? ChangeKind.Deleted : planned.ModRevision == 0 ? ChangeKind.Created : ChangeKind.Updated;
            yield return new RecordedChange(planned.Key, place, kind, null);
        }

        if (plan.Removes && planned.Source is { } source)
        {
            yield return new RecordedChange(source, place, ChangeKind.Deleted, null);
        }
    }

    private async Task<long?> TryCommitAsync(ArraySegment<PlannedKey> batch, TxnRequest txn, CallContext call)
    {
        try
        {
            return await ConditionalWrites.CommitAsync(keys, txn, call);
        }
        catch (EtcdException error) when (!IsRejection(error.Error.Code))
        {
            Progress = Progress with { Unknown = batch.Count };
            throw;
        }
    }

    /// <summary>Creates the transaction for a batch; null if a value that it needs has changed or cannot be restored.</summary>
    private async Task<TxnRequest?> CreateTxnAsync(ArraySegment<PlannedKey> batch, CallContext call)
    {
        IReadOnlyList<PutRequest?>? puts = plan.RestoredRevision is { } revision ? await CreateRestoringPutsAsync(batch, revision, call) : await CreatePutsAsync(batch, call);
        if (puts is null)
        {
            return null;
        }

        TxnRequest txn = new();
        foreach ((int i, PlannedKey planned) in batch.Index())
        {
            var key = ByteString.CopyFrom(planned.Key);
            ByteString? source = planned.Source is null ? null : ByteString.CopyFrom(planned.Source);
            txn.Compare.Add(ConditionalWrites.CompareRevision(key, planned.ModRevision));
            if (source is not null)
            {
                txn.Compare.Add(ConditionalWrites.CompareRevision(source, planned.SourceRevision));
            }

            if (planned.Change == PlannedChange.Deleted)
            {
                txn.Success.Add(DeleteOperation(key));
            }
            else if (planned.Change != PlannedChange.Unchanged)
            {
                txn.Success.Add(new RequestOp { RequestPut = puts[i] });
            }

            if (plan.Removes && source is not null)
            {
                txn.Success.Add(DeleteOperation(source));
            }
        }

        return txn;
    }

    /// <summary>Creates puts with values from a file or from other keys; null if one of these keys has changed.</summary>
    private async Task<IReadOnlyList<PutRequest?>?> CreatePutsAsync(ArraySegment<PlannedKey> batch, CallContext call)
    {
        List<KeyValue?> read = await ReadAsync([.. batch.Select(planned => planned.Source).OfType<byte[]>()], 0, call);
        Queue<KeyValue?> sources = new(read);
        List<PutRequest?> puts = [];
        foreach (PlannedKey planned in batch)
        {
            if (planned.Source is null)
            {
                puts.Add(CreatePut(planned));
            }
            else if (sources.Dequeue() is { } source && source.ModRevision == planned.SourceRevision)
            {
                // A promotion changes only values, like an import.
                puts.Add(CreatePut(planned with { Value = source.Value, Lease = plan.Kind == RunKind.Promote ? null : plan.KeepsLeases ? source.Lease : 0 }));
            }
            else
            {
                return null;
            }
        }

        return puts;
    }

    /// <summary>As in the editor, an existing key keeps its lease, unless the plan names one.</summary>
    private static PutRequest CreatePut(PlannedKey planned) => new()
    {
        Key = ByteString.CopyFrom(planned.Key),
        Value = planned.Value ?? ByteString.Empty,
        Lease = planned.Lease ?? 0,
        IgnoreLease = planned.Lease is null && planned.ModRevision > 0,
    };

    /// <summary>Creates puts with the values and leases of an earlier revision. The server refuses a lease that has ended since the dry run.</summary>
    private async Task<IReadOnlyList<PutRequest?>?> CreateRestoringPutsAsync(ArraySegment<PlannedKey> batch, long revision, CallContext call)
    {
        List<KeyValue?> earlierPairs = await ReadAsync([.. batch.Select(planned => planned.Key)], revision, call);
        return batch.Where((planned, i) => planned.Change != PlannedChange.Deleted && earlierPairs[i] is null).Any()
            ? null
            : [.. earlierPairs.Select(kv => kv is null ? null : new PutRequest { Key = kv.Key, Value = kv.Value, Lease = kv.Lease })];
    }

    private Task<List<KeyValue?>> ReadAsync(IReadOnlyList<byte[]> names, long revision, CallContext call) =>
        new KeyReader(keys, revision).ReadAsync(names, kv => kv, call);

    private static RequestOp DeleteOperation(ByteString key) => new() { RequestDeleteRange = new DeleteRangeRequest { Key = key } };

    /// <summary>Whether this status guarantees that the transaction was not applied.</summary>
    private static bool IsRejection(StatusCode code) => code
        is StatusCode.InvalidArgument or StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.FailedPrecondition
        or StatusCode.ResourceExhausted or StatusCode.NotFound or StatusCode.OutOfRange;
}

/// <summary>Counts the keys of a run.</summary>
/// <param name="Skipped">Keys that were not written, because they changed after the plan was made.</param>
/// <param name="Unknown">Keys of a transaction without a response: it may have been applied.</param>
internal sealed record BulkProgress(int Total, int Done = 0, int Skipped = 0, int Unknown = 0)
{
    public int Left => Total - Done - Skipped - Unknown;
}
