using System.Text;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Lists the unfinished runs, and finishes, undoes or dismisses one.</summary>
internal sealed class RunRoutes(
    RunService runs,
    IKeyValueService keys,
    IKeyBrowserService browser,
    IChangeLogService changes,
    ILeaseService leases,
    FileConversions conversions) : IRestRoutes
{
    /// <summary>Describes the answer to a run.</summary>
    public const string ReadAndWritten = " 'revision' is the revision at which the keys were read, before any write."
        + " 'firstRevision' and 'lastRevision' are the revisions that were written; they are absent if nothing was."
        + " A dry run counts its keys by 'folders'. If it exceeds a limit of one step, 'steps' says which.";

    public static readonly RestParameter DryRun = Flag("dryRun", "Writes nothing, and lists what would change.", example: true);

    private static readonly RestParameter Id = PathId("The bulk operation's ID, from the list or the Etcd-Run header.");

    public static void Map(RouteGroupBuilder api)
    {
        api.WithMetadata(RouteTrait.EndsWhenServerStops);

        api.MapGet("/runs", (RunRoutes routes, RestCall call) => routes.ListAsync(call))
            .WithName("listRuns")
            .WithSummary("Lists the bulk operations (runs) that have not completed.")
            .WithDescription("These are the caller's own operations; for root, those of all users.")
            .WithResponse<RunListBody>("The bulk operations, each running or unfinished.");

        api.MapDelete("/runs/{id}", (RunRoutes routes, RestCall call) => routes.DismissAsync(call))
            .WithName("dismissRun")
            .WithSummary("Dismisses an unfinished bulk operation. Its keys stay as they are.")
            .WithParameters(Id)
            .WithResponse<RunListBody>("The remaining bulk operations.");

        MapAction(api, "/runs/{id}/finish").WithName("finishRun").WithSummary("Completes an unfinished bulk operation.");
        MapAction(api, "/runs/{id}/undo")
            .WithName("undoRun")
            .WithSummary("Undoes a bulk operation, finished or not, except for keys changed since.");

        // The handlers also take the end of the path in the parameter 'key', and refuse other paths once the caller is signed in.
        api.MapGet("/runs/{**other}", (RunRoutes routes, RestCall call) => routes.ListAsync(call)).ExcludeFromDescription();
        api.MapDelete("/runs/{**other}", (RunRoutes routes, RestCall call) => routes.DismissAsync(call)).ExcludeFromDescription();
        MapAction(api, "/runs/{**other}").ExcludeFromDescription();
    }

    /// <summary>Tells the caller the ID of the run that its request has started, also with an error.</summary>
    /// <param name="run">It has ended; null for a dry run.</param>
    /// <param name="action">Names the run in the error.</param>
    /// <exception cref="ProblemException">The run has ended early.</exception>
    public static void RequireSuccess(BulkRunner? run, string action, RestCall call)
    {
        if (run?.Mark is { } mark)
        {
            call.Http.Response.Headers[RestHeader.Run.Name] = mark.ToString();
        }

        if (run?.Failure is { } failure)
        {
            throw new ProblemException(TransferRoutes.ProblemOf(failure, run.Progress.Done, action, run.Revisions, run.FailureText));
        }
    }

    /// <summary>Lists the keys of a plan that are not yet as they should be, each with its action.</summary>
    /// <param name="run">Null for a dry run.</param>
    public static IEnumerable<RestoredKeyBody> KeysOf(BulkPlan plan, BulkRunner? run)
    {
        // The run reports the arrays of the plan.
        HashSet<byte[]> skipped = [.. run?.SkippedKeys ?? []];
        return plan.Keys.Where(key => key.Change != PlannedChange.Unchanged || plan.Removes)
            .Select(key => new RestoredKeyBody(key.Key, skipped.Contains(key.Key) ? "skipped" : PlanWords.RestAction(key.Change)));
    }

    /// <summary>Runs a plan to its end.</summary>
    /// <exception cref="ProblemException">The run has ended early.</exception>
    public static async Task<BulkRunner> RunAsync(RunService runs, BulkPlan plan, RestCall call)
    {
        BulkRunner run = await runs.RunAsync(plan, call.Context);
        RequireSuccess(run, "run", call);
        return run;
    }

    /// <summary>Sends the answer to a run with the revisions that it has written, or that to a dry run with its steps.</summary>
    /// <param name="run">Null for a dry run.</param>
    public static async Task AnswerAsync<T>(RestCall call, T answer, RunService runs, BulkPlan plan, BulkRunner? run)
        where T : RunAnswerBody => await JsonResponse.WriteAsync(
            call.Http,
            run is null
                ? RunAnswerBody.Complete(answer, default, runs.Forecast(plan), plan)
                : RunAnswerBody.Complete(answer, run.Revisions));

    private static RouteHandlerBuilder MapAction(RouteGroupBuilder api, string path) =>
        api.MapPost(path, (RunRoutes routes, RestCall call) => routes.ActAsync(call))
            .WithParameters(Id, DryRun, Note)
            .WithMetadata(RouteTrait.RefusesBody)
            .WithResponseHeaders(RestHeader.Run)
            .WithResponse<RunResultBody>("The keys, each with its action. 'partial' says that keys stay as they are." + ReadAndWritten);

    private async Task ListAsync(RestCall call)
    {
        if (call.Key.Length > 0)
        {
            throw NoSuchPath();
        }

        await WriteListAsync(call);
    }

    private async Task DismissAsync(RestCall call)
    {
        await runs.DismissAsync(RunMark.TryParse(Encoding.UTF8.GetString(call.Key)) ?? throw NoSuchPath(), call.Context);
        await WriteListAsync(call);
    }

    private async Task ActAsync(RestCall call)
    {
        bool isDryRun = call.Query.GetFlag("dryRun");
        if (Encoding.UTF8.GetString(call.Key).Split('/') is not [var id, ("finish" or "undo") and var action] || RunMark.TryParse(id) is not { } mark)
        {
            throw NoSuchPath();
        }

        // A plan takes as much memory as a file.
        RunPlanner planner = new(keys, browser, changes, leases, await runs.RulesAsync(call.Context), conversions.Ledger);
        BulkPlan plan = await conversions.RunAsync(
            async () => action == "undo"
                ? await planner.PlanAsync(new RunAction { UndoRun = id }, call.Context)
                : await planner.FinishAsync(await runs.FindAsync(mark, call.Context), call.Context),
            call.Context);
        BulkRunner? run = isDryRun ? null : await RunAsync(runs, plan, call);
        int skipped = run?.Progress.Skipped ?? 0;
        int unwritten = plan.LeftCount + skipped;
        string? hint = NameHints.Join(
            plan.HasHiddenKeys ? PlanWords.HiddenKeys(plan) : null,
            unwritten > 0 ? $"{Units.Plural(unwritten, "listed key is", "listed keys are")} left alone; 'action' gives the reason." : null);
        RunResultBody answer = new(isDryRun, plan.Revision, run?.Progress.Done ?? 0, skipped, KeysOf(plan, run))
        {
            Left = plan.LeftCount,
            Partial = hint is null ? null : true,
            Hint = hint,
        };
        await AnswerAsync(call, answer, runs, plan, run);
    }

    private static ProblemException NoSuchPath() => new(
        404, "no_such_path", "There are GET runs, POST runs/ID/finish, POST runs/ID/undo and DELETE runs/ID. An ID looks like rename-4711-3f9a1c0b.");

    private async Task WriteListAsync(RestCall call) =>
        await JsonResponse.WriteAsync(call.Http, new RunListBody((await runs.ListAsync(call.Context)).Select(static run => new RunBody(run))));
}
