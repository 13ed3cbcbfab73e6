using WebEtcd.Logic.Files;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Logic.Runs.RunRequest;

namespace WebEtcd.Logic.Runs;

/// <summary>Makes the plan of a request for <see cref="RunService"/>. Reads with the rights of the user, and writes nothing.</summary>
internal sealed class RunPlanner(PlanSources sources, ILeaseService leases, KeyRules rules, FileConversions conversions)
{
    private readonly IKeyValueService _keys = sources.Keys;

    /// <summary>The search of a replacement, if it has run before the plan got its grant.</summary>
    public ReplaceSearch? Search { get; init; }

    /// <exception cref="EtcdException">The keys cannot be read, or the history that the request needs is compacted.</exception>
    public async Task<BulkPlan> PlanAsync(RunRequest request, CallContext call)
    {
        BulkPlanner planner = new(_keys, rules);
        UndoPlanner undoPlanner = new(_keys, leases, rules);
        BulkPlan plan = request switch
        {
            Delete delete => await planner.DeleteAsync(delete.Scope, call),
            Copy copy => await planner.CopyAsync(copy.Scope, copy.Target, copy.Options, call),
            Promote promote => await new BulkPlanner(_keys, promote.IsComparison ? rules with { Rights = WriteRights.All } : rules)
                .PromoteAsync(promote.Scope, promote.Target, call),
            Import import => await planner.ImportAsync(import.File, import.Target, import.Overwrites, call),
            CompareFile compare => await planner.CompareAsync(compare.File, compare.Target, call),
            Prune prune => await planner.PruneAsync(prune.File, prune.Target, prune.ReplacesAll, call),
            Replace replace => await PlanAsync(replace, call),
            RestoreHistory past => await new RestorePlanner(_keys, sources.Browser, leases, rules).PlanAsync(past, call),
            RestoreBackup backup => BackupRestorePlanner.Plan(backup.Prefix, backup.Comparison),
            UndoRevision undo => await undoPlanner.PlanAsync(undo.Revision, sources.Changes, call),
            UndoRun undo => undo.Changes is { } changes
                ? await undoPlanner.PlanAsync(undo.Mark, changes, call)
                : await undoPlanner.PlanAsync(undo.Mark, sources.Changes, call),
            Finish finish => await FinishAsync(finish.Run, call),
        };
        return await RunRules.Of(request).ApplyToLeasesAsync(plan, _keys, rules, call);
    }

    private async Task<BulkPlan> FinishAsync(UnfinishedRun run, CallContext call)
    {
        string? obstacle = run.IsRunning ? "This bulk operation is still being written."
            : run.NeedsFile ? "The cluster has not kept the file of this bulk operation. Send the same file again to continue it."
            : run.Action is null ? "The cluster has no record of which keys this bulk operation was meant to write. "
                + "Undo it, and then start it again."
            : null;
        if (obstacle is not null)
        {
            throw new EtcdException(StatusCode.FailedPrecondition, obstacle);
        }

        // The recorded action identifies the run, also if it has a field that a new plan leaves empty.
        BulkPlan plan = await PlanAsync(RunRequest.Of(run.Action!), call) with { Action = run.Action };
        if (plan.Kind == RunKind.Replace && run.IsMarked)
        {
            // A replaced value can match again. It is done, and not a key that someone has changed since.
            List<RecordedChange> written = await RunHistory.ListAsync(sources.Changes, run.Mark, run.Mark.Revision, call);
            HashSet<long> own = [.. written.Select(change => change.Place.Revision)];
            plan = plan.With([.. plan.Keys.Where(key => !own.Contains(key.ModRevision))]);
        }

        return RunIntents.RestOf(run.Record.Intent, plan);
    }

    private async Task<BulkPlan> PlanAsync(Replace replace, CallContext call)
    {
        ReplacePlanner planner = new(_keys, rules, conversions.Ledger);
        if (Search is { } search)
        {
            return await planner.PlanAsync(search, conversions.MostBytes, call);
        }

        // The plan of a finish had the limits of a file when it began, and must not be refused now.
        Grant.Expect(KeyFile.LargestBytes);
        return await planner.PlanAsync(await ReplaceSearch.RunAsync(replace.Action, sources, call), KeyFile.LargestBytes, call);
    }
}
