using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>
/// One run: writes a plan in the transactions of <see cref="RunSteps"/>, with the rights of its user. All transactions carry one <see cref="RunMark"/>,
/// and tell the members how far the run has come. Any thread may read the progress; the lists are complete when the run has ended.
/// </summary>
internal sealed class BulkRunner(IKeyValueService keys, ILeaseService leases, BulkPlan plan, RunLimits limits, TimeProvider time)
{
    // A folder with a limit of writes makes a step wait for up to 20 seconds.
    private const int MaxRetries = 30;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly List<RecordedChange> _changes = [];
    private readonly List<byte[]> _skippedKeys = [];
    private readonly HashSet<long> _endedLeases = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isStopping;

    /// <summary>The unfinished run that this one continues, under its mark; null for a new run.</summary>
    public RunRecord? Continued { get; init; }

    /// <summary>The marks of other unfinished runs that this one replaces or undoes.</summary>
    public IReadOnlyList<string> Ends { get; init; } = [];

    public ulong MemberId { get; init; }

    /// <summary>Gets the steps that another cluster cannot record, each with the number of keys that it has written.</summary>
    public Action<RunStep, int>? RecordHere { get; init; }

    /// <summary>Null until the first transaction is sent.</summary>
    public RunMark? Mark { get; private set; }

    /// <summary>The acknowledged changes, if they went to another cluster, whose history has no marks; otherwise null.</summary>
    public IReadOnlyList<RecordedChange>? UnmarkedChanges => limits.IsOtherCluster ? _changes : null;

    /// <summary>The keys that <see cref="BulkProgress.Skipped"/> counts; for a copy, their targets.</summary>
    public IReadOnlyList<byte[]> SkippedKeys => _skippedKeys;

    /// <summary>The keys that were created after the dry run in a folder that the run was to empty.</summary>
    public IReadOnlyList<byte[]> NewKeys { get; private set; } = [];

    public BulkProgress Progress { get; private set; } = new(plan.Writes.Count);

    /// <summary>How many of the written keys were deletions. The sources of a move do not count.</summary>
    public int Deleted { get; private set; }

    /// <summary>The transactions that were acknowledged.</summary>
    public int Steps { get; private set; }

    /// <summary>The revisions of the first and the last acknowledged step that wrote a key; 0 before the first one.</summary>
    public (long First, long Last) Revisions { get; private set; }

    public Task Ended => _ended.Task;

    public bool IsRunning => !Ended.IsCompleted;

    /// <summary>The user has stopped the run. It still waits for its current transaction, so that <see cref="Progress"/> is exact.</summary>
    public bool IsStopped => _isStopping && (IsRunning || Progress.Left > 0);

    /// <summary>The error that ended the run early; null when there was none.</summary>
    public EtcdError? Failure { get; private set; }

    /// <summary>The memory that the plan takes.</summary>
    public long Bytes { get; } = plan.Keys.Sum(key => 128L + key.Key.Length + (key.Source?.Length ?? 0) + (key.Value?.Length ?? 0));

    public void Stop() => _isStopping = true;

    public async Task RunAsync(CallContext call)
    {
        try
        {
            List<List<PlannedKey>> steps = RunSteps.Of(plan, limits);
            Mark = RunMark.TryParse(Continued?.Mark) ?? RunMark.Create(plan.Kind, await ReadRevisionAsync(call));
            for (int i = 0; i < steps.Count && !_isStopping; i++)
            {
                await WriteAsync(steps[i], isLast: i == steps.Count - 1, call);
            }

            NewKeys = Progress.Left == 0 ? await FindNewKeysAsync(call) : [];
        }
        catch (EtcdException error)
        {
            Failure = error.Error;
        }
#pragma warning disable CA1031 // Nobody may be waiting for the run, and it must end as an unfinished one.
        catch (Exception error)
#pragma warning restore CA1031
        {
            Failure = new EtcdError(StatusCode.Internal, error.Message);
        }
        finally
        {
            _ended.SetResult();
        }
    }

    /// <summary>Whether this status guarantees that the transaction was not applied.</summary>
    private static bool IsRejection(StatusCode code) => code
        is StatusCode.InvalidArgument or StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.FailedPrecondition
        or StatusCode.ResourceExhausted or StatusCode.NotFound or StatusCode.OutOfRange;

    // The dry run may be old, and readers of the history search for the run back to this revision.
    private async Task<long> ReadRevisionAsync(CallContext call)
    {
        if (plan.Writes is not [var first, ..])
        {
            return Math.Max(1, plan.Revision);
        }

        RangeRequest range = new() { Key = ByteString.CopyFrom(first.Key), CountOnly = true, Serializable = true };
        return Math.Max(plan.Revision, (await keys.RangeAsync(range, call)).Header.Revision);
    }

    private async Task WriteAsync(List<PlannedKey> step, bool isLast, CallContext call)
    {
        RunStep record = RecordOf(step, isLast);
        (StepTxn txn, TxnResponse? response) = await CommitAsync(step, record, call);
        PlannedKey[] written = response is null ? [] : [.. txn.WrittenBy(response)];
        _skippedKeys.AddRange(step.Except<PlannedKey>(written, ReferenceEqualityComparer.Instance).Select(key => key.Key));
        Deleted += written.Count(key => key.Change == PlannedChange.Deleted);
        Progress = Progress with { Done = Progress.Done + written.Length, Skipped = _skippedKeys.Count };
        Steps++;
        if (written.Length > 0)
        {
            long revision = response!.Header.Revision;
            Revisions = (Revisions.First == 0 ? revision : Revisions.First, revision);
        }

        if (limits.IsOtherCluster)
        {
            RecordHere?.Invoke(record, written.Length);
            _changes.AddRange(written.SelectMany(txn.ChangesOf).Select((change, i) =>
                new RecordedChange(change.Key, new ChangePlace(response!.Header.Revision, i), change.Kind, null)));
        }
    }

    private RunStep RecordOf(List<PlannedKey> step, bool isLast)
    {
        RunStep record = new();
        record.Ends.AddRange(Steps == 0 ? Ends : []);
        if (!isLast)
        {
            int earlier = Continued?.Done ?? 0;
            record.Run = new RunRecord { Mark = Mark!.ToString(), Total = earlier + Progress.Total, Done = earlier + Progress.Done, MemberId = MemberId };
            RunIntent? intent = Steps == 0 ? RunIntents.Of(plan) : null;
            record.Run.Intent = intent?.CalculateSize() <= RunSteps.IntentBytes(step, plan, limits) ? intent : null;
        }
        else if (Steps > 0 || Continued is not null)
        {
            record.Ends.Add(Mark!.ToString());
        }

        return record;
    }

    /// <summary>The response is null if there was nothing to send.</summary>
    private async Task<(StepTxn Txn, TxnResponse? Response)> CommitAsync(List<PlannedKey> step, RunStep record, CallContext call)
    {
        for (int retries = 0; ; retries++)
        {
            StepTxn txn = await StepTxn.CreateAsync(keys, plan, step, _endedLeases, call);
            bool isEmpty = txn.Request.Success.Count == 0;
            if (isEmpty && (limits.IsOtherCluster || record is { Run: null, Ends.Count: 0 }))
            {
                return (txn, null);
            }

            try
            {
                return (txn, await keys.TxnAsync(txn.Request, call.InRun(Mark!, record)));
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.LeaseNotFound)
            {
                HashSet<long> ended = await EarlierVersions.FindEndedAsync(leases, txn.Leases, call);
                if (ended.Count == 0)
                {
                    throw;
                }

                _endedLeases.UnionWith(ended);
            }
            catch (EtcdException error) when (error.Error.Message == EtcdErrors.TooManyRequests.Message && Steps > 0 && retries < MaxRetries && !_isStopping)
            {
                await Task.Delay(RetryDelay, time);
            }
            catch (EtcdException error) when (!IsRejection(error.Error.Code))
            {
                Progress = Progress with { Unknown = step.Count };
                throw;
            }
        }
    }

    private async Task<IReadOnlyList<byte[]>> FindNewKeysAsync(CallContext call)
    {
        if ((plan.Action?.Delete ?? (plan.Removes ? plan.Action?.Copy?.Scope : null)) is not { } emptied)
        {
            return [];
        }

        try
        {
            KeyScope scope = RunIntents.ScopeOf(emptied);
            scope = scope with { Revision = 0, Parts = [.. scope.Parts.Where(part => part.IsPrefix)] };
            List<byte[]?> left = await new KeyReader(keys) { MostKeys = plan.Keys.Count + KeyRules.LeastMostKeys }.ReadAsync(
                scope, keysOnly: true, kv => kv.CreateRevision > plan.Revision ? kv.Key.ToByteArray() : null, call);

            // A folder can be moved into itself.
            return left.Exists(key => key is not null)
                ? [.. left.OfType<byte[]>().ExceptBy(plan.Keys.Select(key => KeyText.Format(key.Key)), key => KeyText.Format(key))]
                : [];
        }
        catch (EtcdException)
        {
            // The run itself is complete, and its result claims nothing about other keys.
            return [];
        }
    }
}

/// <summary>Counts the keys of a run.</summary>
/// <param name="Skipped">Keys that were not written, because they changed after the plan was made.</param>
/// <param name="Unknown">Keys of a transaction without a response: it may have been applied.</param>
internal sealed record BulkProgress(int Total, int Done = 0, int Skipped = 0, int Unknown = 0)
{
    public int Left => Total - Done - Skipped - Unknown;
}
