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
internal sealed class BulkRunner(
    IKeyValueService keys, ILeaseService leases, IRunLog log, IChangeLogService history, BulkPlan plan, TimeProvider time)
{
    private const int MaxRetries = 30;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortestDelay = TimeSpan.FromMilliseconds(5);

    /// <summary>How long a step gives way to the programs of a folder that use its whole rate.</summary>
    private static readonly TimeSpan MaxGivingWay = TimeSpan.FromSeconds(5);

    /// <summary>Other members call a run unfinished after ten seconds without an entry.</summary>
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);

    private static readonly EtcdError Superseded = new(
        StatusCode.FailedPrecondition,
            "This bulk operation has stopped, because another action has undone, finished, repeated or dismissed it.");

    private static readonly EtcdError Outrun = new(
        StatusCode.FailedPrecondition, "The bulk operation wrote more keys while this undo was starting. Undo it once more.");

    private readonly bool _isOtherCluster = log.Limits.IsOtherCluster;
    private readonly List<RecordedChange> _changes = [];
    private readonly List<byte[]> _skippedKeys = [];
    private readonly HashSet<long> _endedLeases = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PlannedKey[] _ordered = [];
    private RunFence _fence = new([]);
    private volatile bool _isStopping;

    /// <summary>The unfinished run that this one continues, under its mark; null for a new run.</summary>
    public RunRecord? Continued { get; init; }

    /// <summary>The marks of other unfinished runs that this one replaces or undoes.</summary>
    public IReadOnlyList<string> Ends { get; init; } = [];

    public ulong MemberId { get; init; }

    /// <summary>The note of the call that runs it, which is recorded for a later finish.</summary>
    public string Note { get; init; } = "";

    /// <summary>Gets the steps that another cluster cannot record, each with the number of keys that it has written.</summary>
    public Action<RunStep, int>? RecordHere { get; init; }

    /// <summary>Null until the first transaction is sent.</summary>
    public RunMark? Mark { get; private set; }

    /// <summary>The acknowledged changes, if they went to another cluster, whose history has no marks; otherwise null.</summary>
    public IReadOnlyList<RecordedChange>? UnmarkedChanges => _isOtherCluster ? _changes : null;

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

    /// <summary>The run is a replacement that has ended halfway. Repeating it could replace text twice.</summary>
    public bool IsHalfReplaced => plan.Kind == RunKind.Replace && !IsRunning && Progress.Left + Progress.Unknown > 0
        && (Progress.Done + Progress.Unknown > 0 || Continued is not null);

    /// <summary>Replaces the usual text of <see cref="Failure"/>, which may advise to try again; null if that text fits.</summary>
    public string? FailureText => Failure is { } failure && failure != Superseded && IsHalfReplaced
        ? $"{ErrorText.CauseOf(failure)} Repeating it could replace text twice, so finish this bulk operation or undo it."
        : null;

    /// <summary>The memory that the plan takes.</summary>
    public long Bytes { get; } = plan.Keys.Sum(key => 128L + key.Key.Length + (key.Source?.Length ?? 0) + (key.Value?.Length ?? 0));

    /// <summary>Whether the members have a record of this run, from which another action can finish or undo it.</summary>
    private bool IsListed => !_isOtherCluster && (Steps > 0 || Continued is not null);

    /// <summary>The number of keys that earlier steps have written or skipped.</summary>
    private int Position => Progress.Done + Progress.Skipped;

    public void Stop() => _isStopping = true;

    public async Task RunAsync(CallContext call)
    {
        try
        {
            _ordered = RunSteps.Order(plan);
            _fence = new RunFence(_ordered);
            Mark = RunMark.TryParse(Continued?.Mark) ?? RunMark.Create(plan.Kind, await ReadRevisionAsync(call));
            if (IsListed)
            {
                await FenceEarlierStepsAsync(call);
            }

            // A plan without writes has one step too, which may end other runs.
            while (!_isStopping && (Steps == 0 || Progress.Left > 0))
            {
                await WriteStepAsync(call);
            }

            // A step of the undone run may have come between the start of this undo and its first step.
            Failure = await RunHistory.HasOutrunAsync(history, plan, call) ? Outrun : null;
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
            // A page keeps its runner for long.
            _fence = new RunFence([]);
            _ended.SetResult();
        }
    }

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

    private async Task FenceEarlierStepsAsync(CallContext call)
    {
        foreach (RecordedChange change in Enumerable.Reverse(await RunHistory.ListAsync(history, Mark!, Mark!.Revision, call)))
        {
            _fence.Add(change.Key.ToArray(), change.Kind, change.Place.Revision);
        }

        await _fence.RenewAsync(keys, call);
    }

    private async Task WriteStepAsync(CallContext call)
    {
        Task<SentStep?> sending = SendStepAsync(call);
        bool hasBeaten = false;
        while (IsListed && !await EndsWithinAsync(sending, HeartbeatInterval))
        {
            hasBeaten = true;
            await TryRecordAsync(new RunStep { Run = RecordOfProgress() }, call);
        }

        if (await sending is not { } sent)
        {
            return;
        }

        Count(sent);

        // A heartbeat that has come after a last step without writes has listed the run again.
        if (hasBeaten && Progress.Left == 0)
        {
            await TryRecordAsync(new RunStep { Ends = { Mark!.ToString() } }, call);
        }
    }

    private async Task<bool> EndsWithinAsync(Task task, TimeSpan timeout)
    {
        await task.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    private void Count(SentStep step)
    {
        PlannedKey[] written = step.Response is null ? [] : [.. step.Txn.WrittenBy(step.Response)];
        _skippedKeys.AddRange(step.Keys.Except<PlannedKey>(written, ReferenceEqualityComparer.Instance).Select(key => key.Key));
        Deleted += written.Count(key => key.Change == PlannedChange.Deleted);
        Progress = Progress with { Done = Progress.Done + written.Length, Skipped = _skippedKeys.Count };
        Steps++;
        long revision = step.Response?.Header.Revision ?? 0;
        if (written.Length > 0)
        {
            Revisions = (Revisions.First == 0 ? revision : Revisions.First, revision);
        }

        IEnumerable<(byte[] Key, ChangeKind Kind)> changes = written.SelectMany(step.Txn.ChangesOf);
        if (_isOtherCluster)
        {
            RecordHere?.Invoke(step.Record, written.Length);
            _changes.AddRange(changes.Select((change, i) =>
                new RecordedChange(change.Key, new ChangePlace(revision, i), change.Kind, null)));
            return;
        }

        _fence.MoveTo(Position);
        foreach ((byte[] key, ChangeKind kind) in changes)
        {
            _fence.Add(key, kind, revision);
        }
    }

    private RunRecord RecordOfProgress()
    {
        int earlier = Continued?.Done ?? 0;
        return new RunRecord
        {
            Mark = Mark!.ToString(),
            Total = earlier + Progress.Total,
            Done = earlier + Progress.Done,
            MemberId = MemberId,
            Note = Note,
        };
    }

    private RunStep RecordOf(PlannedKey[] step)
    {
        RunStep record = new();
        record.Ends.AddRange(Steps == 0 ? Ends : []);
        if (step.Length < Progress.Left)
        {
            record.Run = RecordOfProgress();
            RunIntent? intent = Steps == 0 ? RunIntents.Of(plan) : null;
            record.Run.Intent = intent?.CalculateSize() <= RunSteps.IntentBytes(step, plan, log.Limits) ? intent : null;
        }
        else if (Steps > 0 || Continued is not null)
        {
            record.Ends.Add(Mark!.ToString());
        }

        return record;
    }

    /// <summary>Returns the keys of the next step when their folders have room for them; null if the run is stopped before.</summary>
    private async Task<PlannedKey[]?> WaitForStepAsync()
    {
        long start = time.GetTimestamp();
        while (!_isStopping)
        {
            PlannedKey[] step = _ordered[Position..(Position + RunSteps.Next(plan, _ordered, Position, log.Limits))];
            TimeSpan wait = log.AdmitStep(step.Where(key => key.IsPut).Select(key => key.Key), time.GetElapsedTime(start) >= MaxGivingWay);
            if (wait == TimeSpan.Zero)
            {
                return step;
            }

            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(wait.Ticks, ShortestDelay.Ticks, RetryDelay.Ticks)), time);
        }

        return null;
    }

    /// <summary>Returns null if the run is stopped before the step is sent.</summary>
    private async Task<SentStep?> SendStepAsync(CallContext call)
    {
        bool isFenced = IsListed;
        bool hasClosed = false;
        int retries = 0;
        while (await WaitForStepAsync() is { } step)
        {
            RunStep record = RecordOf(step);
            StepTxn txn = await StepTxn.CreateAsync(keys, plan, step, _endedLeases, call);
            if (txn.Request.Success.Count == 0 && (_isOtherCluster || record is { Run: null, Ends.Count: 0 }))
            {
                return new SentStep(step, record, txn, null);
            }

            TxnRequest fence = IsListed ? await CreateFencedTxnAsync(call) : new TxnRequest();
            txn.Request.MergeFrom(isFenced ? fence : null);
            try
            {
                return new SentStep(step, record, txn, await keys.TxnAsync(txn.Request, call.InRun(Mark!, record)));
            }
            catch (EtcdException error) when (error.Error == RunFence.Closed && retries < MaxRetries)
            {
                retries += await _fence.RenewAsync(keys, call, isChased: hasClosed) ? 0 : 1;
                hasClosed = true;
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.RequestTooLarge && isFenced)
            {
                // One value can fill a whole request. Such a step relies on the check of the table just before it.
                isFenced = false;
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
            catch (EtcdException error)
                when (error.Error.Message == EtcdErrors.TooManyRequests.Message && Steps > 0 && retries < MaxRetries)
            {
                retries++;
                await Task.Delay(RetryDelay, time);
            }
            catch (EtcdException error) when (!error.Error.IsRejection)
            {
                Progress = Progress with { Unknown = step.Length };
                throw;
            }
        }

        return null;
    }

    /// <summary>
    /// The table shows an undo or a finish that began before the fence was read. The fence stops the transaction after a later one.
    /// </summary>
    /// <exception cref="EtcdException">Another action has ended the run, or has taken it over.</exception>
    private async Task<TxnRequest> CreateFencedTxnAsync(CallContext call)
    {
        TxnRequest txn = _fence.CreateTxn();
        RunList list = await log.ListAsync(call);
        string mark = Mark!.ToString();
        bool isOwn = list.Runs.Concat(list.Hidden).Any(run => run.Mark == mark
            && (run.MemberId == MemberId || (run.MemberId == Continued?.MemberId && run.TimeMs == Continued.TimeMs)));
        return isOwn ? txn : throw new EtcdException(Superseded);
    }

    /// <summary>Changes the record of the run, and no key.</summary>
    private async Task TryRecordAsync(RunStep record, CallContext call)
    {
        try
        {
            try
            {
                await keys.TxnAsync(await CreateFencedTxnAsync(call), call.InRun(Mark!, record));
            }
            catch (EtcdException error) when (error.Error == RunFence.Closed)
            {
                await _fence.RenewAsync(keys, call);
            }
        }
        catch (EtcdException)
        {
            // If the cause lasts, the step meets it too, and ends the run.
        }
    }

    private async Task<IReadOnlyList<byte[]>> FindNewKeysAsync(CallContext call)
    {
        if (plan.EmptiedScope is not { } emptied)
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

    /// <param name="Response">Null if there was nothing to send.</param>
    private sealed record SentStep(PlannedKey[] Keys, RunStep Record, StepTxn Txn, TxnResponse? Response);
}

/// <summary>Counts the keys of a run.</summary>
/// <param name="Skipped">Keys that were not written, because they changed after the plan was made.</param>
/// <param name="Unknown">Keys of a transaction without a response: it may have been applied.</param>
internal sealed record BulkProgress(int Total, int Done = 0, int Skipped = 0, int Unknown = 0)
{
    public int Left => Total - Done - Skipped - Unknown;
}
