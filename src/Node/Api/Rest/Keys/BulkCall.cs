using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Gives each route of a bulk operation its <see cref="BulkCall"/>.</summary>
internal sealed class BulkCalls(RunService runs, IKeyValueService keys, Ledger ledger)
{
    /// <exception cref="ProblemException">A parameter is invalid.</exception>
    public BulkCall Begin(RestCall call) => new(runs, new ValueHistory(keys, ledger), call);
}

/// <summary>Takes the request of any bulk operation through its parameters, its plan, its run and its answer.</summary>
internal sealed class BulkCall(RunService runs, ValueHistory history, RestCall call)
{
    public const string ReplaceAll = "replaceAll";

    private readonly bool _showsSecrets = call.Query.GetFlag(Secrets.Name);
    private readonly RunConditions _conditions = new(call.Query.GetFlag(DryRun.Name))
    {
        UnchangedSince = call.Query.GetNumber(UnchangedSince.Name, 1, long.MaxValue),
        Invalid = ReadChoice(call, Invalid) is { } word ? Enum.Parse<InvalidChoice>(word, ignoreCase: true) : null,
        RemovesLeases = ReadChoice(call, Leased) is not null,
    };

    private bool _isFolderBusy;

    public static RestParameter DryRun { get; } = RestParameter.Flag("dryRun", "Writes nothing, and returns the differences.", example: true);

    public static RestParameter Secrets { get; } = RestParameter.Flag("secrets", "Shows secrets in the differences.");

    public static RestParameter UnchangedSince { get; } = RestParameter.Number(
        ConditionalHeaders.RunParameter,
        "The 'revision' of the dry run. If a key to write or delete has changed since, responds with 412 and writes nothing. "
            + "If one changes during the request, it is skipped, and the status is 409.").Within(1);

    public static RestParameter Invalid { get; } = RestParameter.Choice(
        "invalid",
        "What to do with valid values that would become invalid. Without it, they stop the whole request.",
        Enum.GetNames<InvalidChoice>().Select(RestJson.WordOf));

    public static RestParameter Leased { get; } = RestParameter.Choice(
        "leased", "With 'prune', writes the keys of the file without the leases that they have now. Without it, they stop the request.", "remove");

    public bool IsDryRun => _conditions.IsDryRun;

    /// <summary>Takes the memory of the plan before its grant ends, because a small request can make large values.</summary>
    /// <exception cref="ProblemException">The plan fails a condition.</exception>
    public async Task<AdmittedPlan> PlanAsync(RunRequest request)
    {
        try
        {
            _isFolderBusy = IsDryRun && await runs.IsFolderBusyAsync(request, call.Context);
            return await runs.PlanAsync(request, _conditions, AdmitAsync, call.Context);
        }
        catch (RunRefusedException refused)
        {
            throw new ProblemException(RunProblems.Of(refused.Refusal));
        }
    }

    /// <summary>Runs the plan to its end, unless this is a dry run. Its memory is then held until the request ends.</summary>
    /// <param name="action">Names the run in an error.</param>
    /// <exception cref="ProblemException">The run has ended early, or has skipped a key although the caller asked for unchanged ones.</exception>
    public async Task<RunResult> RunAsync(AdmittedPlan admitted, string action)
    {
        BulkRunner? run;
        try
        {
            run = IsDryRun ? null : await runs.RunAsync(admitted.Plan, call.Context);
        }
        finally
        {
            HttpBuffers.Hold(call.Http, admitted.Bytes);
        }

        if (run is not null)
        {
            call.Http.Response.Headers[RestHeader.Run.Name] = run.Mark?.ToString();
            if (RunProblems.Of(run, action, refusesSkipped: _conditions.UnchangedSince is not null) is { } problem)
            {
                throw new ProblemException(problem);
            }
        }

        // The runner reports the arrays of the plan.
        HashSet<byte[]> skipped = [.. run?.SkippedKeys ?? []];
        IEnumerable<RunKeyBody> keys = admitted.Keys.Select(listed =>
            new RunKeyBody(listed.Key, skipped.Contains(listed.Key.Key) ? KeyAction.Skipped : RunKeyBody.ActionOf(listed.Key.Change), listed.Diff));
        IEnumerable<RunKeyBody> binary = admitted.Plan.Search?.Binary.Select(static key => RunKeyBody.Of(key, KeyAction.Binary)) ?? [];
        return new RunResult(admitted.Plan, run, keys.Concat(binary), RunVerdict.Of(admitted.Plan, run));
    }

    /// <summary>Sends the answer with the members that all of them have. Its own hint replaces the one about hidden keys.</summary>
    public async Task AnswerAsync<T>(RunResult result, T answer)
        where T : RunAnswerBody
    {
        if (result.Verdict is RunVerdict.Partial partial)
        {
            int left = partial.Left + partial.Skipped;
            int added = result.Run?.NewKeys.Count ?? 0;
            answer = answer with
            {
                Partial = true,
                Hint = NameHints.Join(
                    answer.Hint ?? (result.Plan.HasHiddenKeys ? PlanWords.HiddenKeys(result.Plan) : null),
                    left > 0 ? $"{Units.Plural(left, "listed key is", "listed keys are")} left alone; 'action' gives the reason." : null,
                    added > 0 ? $"{Units.Plural(added, "key was created meanwhile, and stays", "keys were created meanwhile, and stay")}." : null),
            };
        }

        answer = _isFolderBusy ? answer with { FolderBusy = true } : answer;

        // The dry run of a prune reviews a change for a later writer, and its caller may read the whole folder.
        BulkPlan forecast = answer is ImportResultBody { Differs: not null } ? result.Plan.AsPermitted() : result.Plan;
        await JsonResponse.WriteAsync(
            call.Http,
            result.Run is { } run ? RunAnswerBody.OfRun(answer, run) : RunAnswerBody.OfDryRun(answer, result.Plan, runs.Forecast(forecast)));
    }

    private static string? ReadChoice(RestCall call, RestParameter parameter) => call.Query.GetText(parameter.Name) switch
    {
        { } word when !parameter.Values.Contains(word) =>
            throw QueryParameters.Invalid(parameter.Name, $"must be {string.Join(" or ", parameter.Values)}"),
        var word => word,
    };

    private async Task<AdmittedPlan> AdmitAsync(BulkPlan plan)
    {
        DiffAllowance diffs = new(history.Ledger, _showsSecrets);
        bool undoesReplacement = RunMark.TryParse(plan.Action?.UndoRun)?.Kind == RunKind.Replace;
        List<(PlannedKey, string[]?)> listed = [];
        foreach (PlannedKey key in plan.Keys.Where(key => key.Change != PlannedChange.Unchanged || plan.Removes))
        {
            string[]? lines = null;
            if (IsDryRun && !diffs.IsSpent && (plan.IsWritten(key) || key.Change is PlannedChange.Kept or PlannedChange.Forbidden))
            {
                (ByteString? before, ByteString? after) = await plan.ReadValuesAsync(key, history, call.Context);
                if (undoesReplacement && !_showsSecrets)
                {
                    // Here the current value was made from the restored one.
                    (after, before) = await history.Ledger.InterpretAsync(
                        () => HiddenPair.Of(key.Key, before: after, after: before, isReplacement: true), call.Context);
                }

                // In the undo of a move, the value returns to the key that this one needs.
                byte[][] names = (key.Source ?? key.Needs) is { } other ? [key.Key, other] : [key.Key];
                lines = await diffs.CompareAsync(names, before, after, isReplacement: plan.Kind == RunKind.Replace, call.Context);
            }

            listed.Add((key, lines));
        }

        long bytes = diffs.Bytes + plan.Keys.Sum(static key => (long)key.Key.Length + (key.Value?.Length ?? 0));
        await HttpBuffers.MemoryOf(call.Http).Responses.TakeAsync(bytes, ClientBuffers.MaxWait, call.Context.Cancellation);
        return new AdmittedPlan(plan, listed, bytes);
    }
}

/// <param name="Keys">The keys that are not yet as they should be. In a dry run they have their difference, within its limits.</param>
/// <param name="Bytes">The memory of names, values and differences, which the call has taken.</param>
internal sealed record AdmittedPlan(BulkPlan Plan, IReadOnlyList<(PlannedKey Key, string[]? Diff)> Keys, long Bytes);

/// <param name="Run">It has ended; null for a dry run.</param>
internal sealed record RunResult(BulkPlan Plan, BulkRunner? Run, IEnumerable<RunKeyBody> Keys, RunVerdict Verdict)
{
    public int Written => Run?.Progress.Done ?? 0;

    public int Skipped => Run?.Progress.Skipped ?? 0;
}
