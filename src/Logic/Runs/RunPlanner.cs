using WebEtcd.Logic.Files;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Makes the dry run of a recorded action. Reads with the rights of the user, and writes nothing.</summary>
/// <param name="keys">Reads values with their secrets.</param>
internal sealed class RunPlanner(IKeyValueService keys, IKeyBrowserService browser, IChangeLogService changes, ILeaseService leases, KeyRules rules, Ledger ledger)
{
    /// <summary>Plans the rest of an unfinished run.</summary>
    /// <exception cref="EtcdException">The run goes on, it needs its file, or its keys cannot be read.</exception>
    public async Task<BulkPlan> FinishAsync(UnfinishedRun run, CallContext call)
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

        BulkPlan plan = await PlanAsync(run.Action!, call);
        if (plan.Kind == RunKind.Replace && run.IsMarked)
        {
            // A replaced value can match again. It is done, and not a key that someone has changed since.
            List<RecordedChange> written = await RunHistory.ListAsync(changes, run.Mark, run.Mark.Revision, call);
            HashSet<long> own = [.. written.Select(change => change.Place.Revision)];
            plan = plan.With([.. plan.Keys.Where(key => !own.Contains(key.ModRevision))]);
        }

        return RunIntents.RestOf(run.Record.Intent, plan);
    }

    /// <exception cref="EtcdException">The keys cannot be read, or the history that the action needs is compacted.</exception>
    public Task<BulkPlan> PlanAsync(RunAction action, CallContext call)
    {
        BulkPlanner planner = new(keys, rules);
        UndoPlanner undoPlanner = new(keys, leases, rules);
        return action switch
        {
            { Delete: { } scope } => planner.DeleteAsync(RunIntents.ScopeOf(scope), call),
            { Copy: { Promotes: true } copy } => planner.PromoteAsync(RunIntents.ScopeOf(copy.Scope), copy.Target.ToByteArray(), call),
            { Copy: { } copy } => planner.CopyAsync(
                RunIntents.ScopeOf(copy.Scope), copy.Target.ToByteArray(), new CopyOptions(copy.Removes, copy.Overwrites, copy.KeepsLeases), call),
            { Restore: { } past } => new RestorePlanner(browser, new EarlierVersions(keys, leases), rules)
                .PlanAsync(past.Prefix.ToByteArray(), past.Revision, call),
            { UndoChange: { } change } => undoPlanner.PlanAsync(change.Prefix.ToByteArray(), change.Revision, changes, call),
            { Replace: { } replace } => PlanReplacementAsync(replace, call),
            { ReplaceWords: { } replace } => PlanReplacementAsync(replace, call),
            _ when RunMark.TryParse(action.UndoRun) is { } mark => undoPlanner.PlanAsync(mark, changes, call),
            _ => throw new EtcdException(StatusCode.FailedPrecondition,
                "This member does not know this kind of bulk operation. Finish it on a newer member."),
        };
    }

    private async Task<BulkPlan> PlanReplacementAsync(ReplaceAction action, CallContext call)
    {
        ReplacePlanner planner = new(keys, browser, rules, ledger);

        // The plan had the limits of a file when it began, and must not be refused now.
        Grant.Expect(KeyFile.LargestBytes);
        return (await planner.PlanAsync(await planner.FindAsync(action, call), KeyFile.LargestBytes, call)).Plan;
    }
}
