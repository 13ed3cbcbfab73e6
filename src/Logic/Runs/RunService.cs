using Google.Protobuf;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>
/// The one way from a request to a run, for pages and for the REST API: it admits, plans, marks, checks and starts.
/// A run goes on when its page is closed or its client has left. Thread-safe.
/// </summary>
internal sealed class RunService(
    IKeyValueService keys,
    IKeyBrowserService browser,
    ILeaseService leases,
    IAccessService access,
    IRunLog log,
    IChangeLogService history,
    TimeProvider time,
    MemoryBudget budget,
    FileConversions conversions)
{
    /// <summary>Ends the refusal of a restore that would empty its folder.</summary>
    public const string ReplaceAllAdvice = "To delete the keys that it has now, add 'replaceAll'.";

    public static readonly EtcdError CompactedRevision = new(
        StatusCode.OutOfRange, "This revision has been compacted. Choose a later one, or a backup.");

    // While it is planned, a key takes up to this much.
    private const int BytesPerKey = 1536;

    // A run that waits sends heartbeats. Without an entry for this long it counts as cut short, and its fence stops it if it only seems so.
    private const long RunningMs = 10_000;

    private static readonly EtcdError StillRunning = new(StatusCode.FailedPrecondition, "This bulk operation is still being written.");

    private static readonly EtcdError NoLongerUnfinished = new(
        StatusCode.NotFound, "This bulk operation was finished, undone or dismissed meanwhile. Nothing was written.");

    private readonly Lock _gate = new();
    private readonly List<BulkRunner> _runners = [];

    /// <summary>The unfinished runs whose writes went to another cluster. Only this process knows them.</summary>
    private readonly RunTable _unmarked = new();

    /// <summary>The most keys of one plan.</summary>
    public int MostKeys => (int)Math.Clamp(budget.Largest(Ceilings.Plans) / BytesPerKey, KeyRules.LeastMostKeys, 100_000);

    /// <summary>Says in how many steps the plan would be written now, and why.</summary>
    public StepForecast Forecast(BulkPlan plan) => RunSteps.Forecast(plan, log.Limits);

    /// <summary>Makes a plan that the user sees before it runs.</summary>
    /// <param name="sources">Null for services that mask nothing.</param>
    /// <exception cref="EtcdException">The request is impossible, or its keys cannot be read.</exception>
    public Task<BulkPlan> PlanAsync(RunRequest request, PlanSources? sources, CallContext call) =>
        PlanAsync(request, sources, new RunConditions(IsDryRun: true), Task.FromResult, call);

    /// <summary>Makes a plan for a caller who cannot look at it before it runs.</summary>
    /// <param name="review">Runs with the grant of the plan, and may be repeated like it.</param>
    /// <exception cref="EtcdException">The request is impossible, or its keys cannot be read.</exception>
    /// <exception cref="RunRefusedException">The plan fails a condition.</exception>
    public Task<T> PlanAsync<T>(RunRequest request, RunConditions conditions, Func<BulkPlan, Task<T>> review, CallContext call) =>
        PlanAsync(request, sources: null, conditions, review, call);

    /// <summary>Lists the runs of the caller that have begun and not ended; for root, those of all users.</summary>
    public async Task<IReadOnlyList<UnfinishedRun>> ListAsync(CallContext call) => Describe(await log.ListAsync(call));

    /// <summary>
    /// Whether a run of any user is still writing the folder that a prune or a restore from the history would set. Ask before the plan is
    /// read: the run's later steps would change keys that the plan finds equal.
    /// </summary>
    public async Task<bool> IsFolderBusyAsync(RunRequest request, CallContext call)
    {
        if (((request as RunRequest.Prune)?.Target.To ?? (request as RunRequest.RestoreHistory)?.Prefix) is not { } folder)
        {
            return false;
        }

        RunList list = await log.ListAsync(call);
        return Describe(list).Concat(Describe(list.Hidden, list.MemberId, isMarked: true)).Any(run => run.IsRunning && run.MayChange(folder));
    }

    /// <exception cref="EtcdException">The caller has no such unfinished run.</exception>
    public async Task<UnfinishedRun> FindAsync(RunMark mark, CallContext call) =>
        (await ListAsync(call)).FirstOrDefault(run => run.Mark == mark)
        ?? throw new EtcdException(StatusCode.NotFound,
            "You have no such unfinished bulk operation. It may have been finished, undone or dismissed.");

    /// <summary>Starts a run. If the caller has left the same action unfinished, the run takes its place, and so stops it.</summary>
    /// <exception cref="EtcdException">The run cannot start. Nothing was written.</exception>
    public async Task<BulkRunner> StartAsync(BulkPlan plan, CallContext call)
    {
        call.CheckNote();
        plan.CheckSizes(log.Limits.WrittenBytes);
        if (RunSteps.FindFullFolder(plan, log.Limits) is { } full)
        {
            throw new EtcdException(LimitErrors.FolderIsFull with { Detail = $"Nothing was written. {full}" });
        }

        RunList list = await log.ListAsync(call);
        string? undone = plan.Action?.UndoRun;
        UnfinishedRun[] ended =
        [
            .. Describe(list).Where(run => plan.Action is { } action && (action.Equals(run.Action) || undone == run.Record.Mark)),
            .. Describe(list.Hidden, list.MemberId, isMarked: true).Where(run => undone == run.Record.Mark && plan.Writes.Count > 0),
        ];
        if (ended.Any(run => run.IsRunning && run.Record.Mark == undone))
        {
            throw new EtcdException(StatusCode.FailedPrecondition,
                "This bulk operation is still being written. Undo it when it has ended.");
        }

        if (plan.FirstRevision is not null && ended.Any(run => run.IsRunning))
        {
            throw new EtcdException(StillRunning);
        }

        // Otherwise the rest would start as a new run, and write its keys beside those that an undo has just restored.
        UnfinishedRun? original = ended.FirstOrDefault(run => plan.FirstRevision is { } first && first == run.Record.Intent?.Revision);
        if (plan.FirstRevision is not null && original is null)
        {
            throw new EtcdException(NoLongerUnfinished);
        }

        if (await RunHistory.HasOutrunAsync(history, plan, call))
        {
            throw new EtcdException(
                StatusCode.FailedPrecondition,
                    "The bulk operation has written more keys since the dry run of this undo. Repeat the dry run.");
        }

        // One mark has one undo, which writes the values of the mark's revision. So no key may have changed since then.
        UnfinishedRun? continued = ended.FirstOrDefault(run => !run.IsRunning && run.Record.User == list.User && plan.Action!.Equals(run.Action)
            && plan.Writes.All(key => Math.Max(key.ModRevision, key.SourceRevision) <= run.Mark.Revision));

        // A finish keeps the note also where it needs a new mark, as when root finishes the run of another user.
        UnfinishedRun? finished = continued ?? original;
        call = finished is { Record.Note: { Length: > 0 } note } ? call.WithNote(note) : call;
        BulkRunner runner = new(keys, leases, log, history, plan, time)
        {
            Continued = continued?.Record,
            Ends = [.. ended.Where(run => run != continued).Select(run => run.Record.Mark)],
            MemberId = list.MemberId,
            Note = call.Note,
            RecordHere = (step, written) => RecordHere(step, written, list.User),
        };
        lock (_gate)
        {
            _runners.RemoveAll(static other => !other.IsRunning);
            if (continued is not null && IsRunningHere(continued.Mark))
            {
                throw new EtcdException(StillRunning);
            }

            if (_runners.Count > 0 && _runners.Sum(static other => other.Bytes) + runner.Bytes > budget.Largest(Ceilings.Plans))
            {
                throw new EtcdException(StatusCode.ResourceExhausted,
                    "Other bulk operations are using the memory that this one needs. Try again when they have finished.");
            }

            _runners.Add(runner);
        }

        // The plan now counts among the writes, which never wait for a grant.
        long bytes = runner.Bytes;
        budget.ApiWork.Take(bytes);
        runner.Ended.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => budget.ApiWork.Release(bytes));

        // The thread of a page ends with its circuit.
        _ = Task.Run(() => RunToEndAsync(runner, call.WithCancellation(CancellationToken.None)), CancellationToken.None);
        return runner;
    }

    /// <summary>Runs a plan for a caller who has seen no dry run, and waits for its end. A plan with forbidden keys is refused as a whole.</summary>
    /// <exception cref="EtcdException">The run cannot start. Nothing was written.</exception>
    public async Task<BulkRunner> RunAsync(BulkPlan plan, CallContext call)
    {
        if (plan.Keys.FirstOrDefault(key => key.Change == PlannedChange.Forbidden) is { } forbidden)
        {
            await RefuseAsync(plan, forbidden, call);
        }

        BulkRunner runner = await StartAsync(plan, call);
        await runner.Ended.WaitAsync(call.Cancellation);
        return runner;
    }

    /// <summary>Takes a run off the list of unfinished ones. Its keys stay as they are.</summary>
    /// <exception cref="EtcdException">The caller has no such run, or it goes on.</exception>
    public async Task DismissAsync(RunMark mark, CallContext call)
    {
        UnfinishedRun run = await FindAsync(mark, call);
        RunStep step = new() { Ends = { run.Record.Mark } };
        if (run.IsRunning)
        {
            throw new EtcdException(StillRunning);
        }

        if (run.IsMarked)
        {
            await keys.TxnAsync(new TxnRequest(), call.InRun(mark, step));
        }
        else
        {
            RecordHere(step, 0, "");
        }
    }

    private async Task<T> PlanAsync<T>(
        RunRequest request, PlanSources? sources, RunConditions conditions, Func<BulkPlan, Task<T>> review, CallContext call)
    {
        sources ??= new PlanSources(keys, browser, history, []);
        ReplaceSearch? search = request is RunRequest.Replace replace ? await ReplaceSearch.RunAsync(replace.Action, sources, call) : null;
        var rules = RunRules.Of(request);

        // A plan takes as much memory as a file.
        return await conversions.RunAsync(
            async () =>
            {
                KeyRules rights = new(await WriteRights.OfAsync(access, call), sources.IsMasked)
                {
                    MostKeys = MostKeys,
                    MostWrittenBytes = log.Limits.WrittenBytes,
                };
                BulkPlan plan = await new RunPlanner(sources, leases, rights, conversions) { Search = search }.PlanAsync(request, call);

                // Marks take further reads, and outside a dry run only a refusal needs them.
                if (conditions.IsDryRun || rules.RefusesInvalid)
                {
                    plan = await new SyntaxMarks(sources.Keys, conversions.Ledger) { MarksNewKeys = conditions.IsDryRun }.AddToAsync(plan, call);
                }

                return await review(await conditions.CheckAsync(plan, rules, sources.Changes, call));
            },
            call);
    }

    /// <summary>Lets the service refuse the write, so that the audit log has it. The comparison is never true, so nothing can be written.</summary>
    private async Task RefuseAsync(BulkPlan plan, PlannedKey forbidden, CallContext call)
    {
        WriteRights rights = await WriteRights.OfAsync(access, call);
        var key = ByteString.CopyFrom(forbidden.Source is { } source && rights.Allows(forbidden.Key) ? source : forbidden.Key);
        TxnRequest txn = new()
        {
            Compare = { ConditionalWrites.CompareRevision(key, -1) },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key } } },
        };
        try
        {
            await keys.TxnAsync(txn, call.InRun(RunMark.Create(plan.Kind, plan.Revision), new RunStep()));
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.PermissionDenied)
        {
            // The message of etcd does not name the key.
        }

        throw new EtcdException(
            StatusCode.PermissionDenied, $"Your roles do not let you write {KeyText.Format(key.Span)}. Nothing was {PlanWords.Past(plan.Kind)}.");
    }

    private async Task RunToEndAsync(BulkRunner runner, CallContext call)
    {
        await runner.RunAsync(call);
        lock (_gate)
        {
            _runners.Remove(runner);
        }
    }

    private void RecordHere(RunStep step, int written, string user)
    {
        lock (_gate)
        {
            _unmarked.Apply(step, written, user, "", time.GetUtcNow().ToUnixTimeMilliseconds());
        }
    }

    private List<UnfinishedRun> Describe(RunList list) =>
    [
        .. Describe(list.Runs, list.MemberId, isMarked: true),
        .. Describe(_unmarked.All.Where(record => record.User == list.User), list.MemberId, isMarked: false),
    ];

    private IEnumerable<UnfinishedRun> Describe(IEnumerable<RunRecord> records, ulong ownMemberId, bool isMarked)
    {
        foreach (RunRecord record in records)
        {
            // A newer release may know more kinds of runs.
            if (RunMark.TryParse(record.Mark) is { } mark)
            {
                bool isRecent = Math.Abs(time.GetUtcNow().ToUnixTimeMilliseconds() - record.TimeMs) < RunningMs;
                yield return new UnfinishedRun(mark, record, IsRunningHere(mark) || (isRecent && record.MemberId != ownMemberId), isMarked);
            }
        }
    }

    private bool IsRunningHere(RunMark mark)
    {
        lock (_gate)
        {
            return _runners.Exists(runner => runner.IsRunning && (runner.Mark == mark || runner.Continued?.Mark == mark.ToString()));
        }
    }
}
