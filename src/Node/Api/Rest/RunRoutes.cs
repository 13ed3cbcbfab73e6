using System.Text;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Lists the unfinished runs, and finishes, undoes or dismisses one.</summary>
internal sealed class RunRoutes(RunService runs, BulkCalls bulk) : IRestRoutes
{
    /// <summary>Describes the answer to a run.</summary>
    public const string ReadAndWritten = " 'revision' is the revision at which the keys were read, before any write."
        + " 'firstRevision' and 'lastRevision' are the revisions that were written; they are absent if nothing was."
        + " A dry run counts its keys by 'folders'. If it exceeds a limit of one step, 'steps' says which.";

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

    private static RouteHandlerBuilder MapAction(RouteGroupBuilder api, string path) =>
        api.MapPost(path, (RunRoutes routes, RestCall call) => routes.ActAsync(call))
            .WithParameters(Id, BulkCall.DryRun, BulkCall.Secrets, Note)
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
        BulkCall run = bulk.Begin(call);
        if (Encoding.UTF8.GetString(call.Key).Split('/') is not [var id, ("finish" or "undo") and var action] || RunMark.TryParse(id) is not { } mark)
        {
            throw NoSuchPath();
        }

        RunRequest request = action == "undo" ? new RunRequest.UndoRun(mark) : new RunRequest.Finish(await runs.FindAsync(mark, call.Context));
        RunResult result = await run.RunAsync(await run.PlanAsync(request), "run");
        await run.AnswerAsync(result, new RunResultBody(run.IsDryRun, result.Plan.Revision, result.Written, result.Skipped, result.Keys)
        {
            Left = result.Verdict is RunVerdict.Partial partial ? partial.Left : 0,
        });
    }

    private static ProblemException NoSuchPath() => new(
        404, "no_such_path", "There are GET runs, POST runs/ID/finish, POST runs/ID/undo and DELETE runs/ID. An ID looks like rename-4711-3f9a1c0b.");

    private async Task WriteListAsync(RestCall call) =>
        await JsonResponse.WriteAsync(call.Http, new RunListBody((await runs.ListAsync(call.Context)).Select(static run => new RunBody(run))));
}
