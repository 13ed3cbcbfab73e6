using Microsoft.AspNetCore.Http.Features;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Lists the scheduled backups, and brings a folder back from the history, from one of those backups or from the body.</summary>
internal sealed class RestoreRoutes(IBackupReadService backups, BulkCalls bulk, RevisionParameter revisions) : IRestRoutes
{
    /// <summary>A header, because addresses reach the logs of proxies.</summary>
    public const string SecretHeader = "Etcd-Backup-Key";

    public static void Map(RouteGroupBuilder api)
    {
        api.MapGet("/backups", (RestoreRoutes routes, RestCall call) => routes.ListAsync(call))
            .WithName("listBackups")
            .WithSummary("Lists the backups in this member's --backup-dir. Only for root.")
            .WithResponse<BackupListBody>("The backups, newest first.");

        MapRestore(api, "/restore/{key}", "restoreFolder", PathKey("config/"))
            .WithSummary("Restores a folder from the history or from a backup.");
        MapRestore(api, "/restore", "restore", QueryKey("The folder. Without it, 'prefix' restores all keys.", "config/"))
            .WithSummary("Restores a folder that is named in the query, or with 'prefix' all keys.");
    }

    private static RouteHandlerBuilder MapRestore(RouteGroupBuilder api, string path, string name, RestParameter folder) =>
        api.MapPost(path, (RestoreRoutes routes, RestCall call) => routes.RestoreAsync(call))
            .WithName(name)
            .WithDescription(
                "Name a revision, name a listed backup, or send a backup as the body. Keys that did not exist then are deleted. "
                + "Keys that have a lease now are spared. Only root can restore from a backup.")
            .WithParameters(
                folder,
                Text("revision", "The revision or time to go back to: 1h30m ago, 14:00, or 2030-01-31T14:00.", "now"),
                Text("backup", "The name of a listed backup. Without it and without 'revision', the body is read."),
                BulkCall.DryRun,
                BulkCall.UnchangedSince,
                BulkCall.Secrets,
                Flag(BulkCall.ReplaceAll, "Empties the folder if it had no keys then. By default that is refused."),
                Flag("prefix", "Restores every key with this prefix, not only the folder."),
                Header(SecretHeader, "The secret of an encrypted backup, if it differs from --backup-key-file."),
                Note)
            .WithMetadata(RouteTrait.EndsWhenServerStops)
            .WithBody(RestContent.File("application/octet-stream"), isRequired: false)
            .WithResponseHeaders(RestHeader.Run)
            .WithResponse<RestoreResultBody>("The keys that differ, each with its action." + RunRoutes.ReadAndWritten);

    private async Task ListAsync(RestCall call)
    {
        BackupList list = await backups.ListAsync(call.Context);
        IEnumerable<BackupBody> listed = list.Backups.Select(static backup => new BackupBody(backup.Name, backup.TakenAt.UtcDateTime, backup.Bytes));
        await JsonResponse.WriteAsync(call.Http, new BackupListBody(list.Place, listed));
    }

    private async Task RestoreAsync(RestCall call)
    {
        call.RefuseEmptyFolder();
        BulkCall run = bulk.Begin(call);
        bool isAnyPrefix = call.Query.GetFlag("prefix");
        if (call.Key.Length == 0 && !isAnyPrefix)
        {
            throw new ProblemException(400, "no_key", $"Name a folder behind {UndecodedPath.Root}/restore/. To restore all keys, add 'prefix'.");
        }

        bool replacesAll = call.Query.GetFlag(BulkCall.ReplaceAll);
        byte[] prefix = isAnyPrefix ? call.Key : KeyFolder.Of(call.Key);
        BackupComparison? backup = call.Query.Has("revision") ? null : await CompareBackupAsync(prefix, replacesAll, call);
        AdmittedPlan admitted = backup is null
            ? await PlanFromHistoryAsync(prefix, replacesAll, run, call)
            : await run.PlanAsync(new RunRequest.RestoreBackup(prefix, backup));
        RunResult result = await run.RunAsync(admitted, "run");
        BulkPlan plan = result.Plan;
        RestoreResultBody answer = new(
            run.IsDryRun, plan.Revision, plan.RestoredRevision, plan.BackupRevision, backup?.IsVerified, result.Written, result.Skipped, result.Keys);
        await run.AnswerAsync(result, answer);
    }

    private async Task<BackupComparison> CompareBackupAsync(byte[] prefix, bool replacesAll, RestCall call)
    {
        string? name = call.Query.GetText("backup");
        if (name is null && !HasUpload(call.Http))
        {
            throw QueryParameters.Invalid(
                "backup", $"is missing: name a backup of {UndecodedPath.Root}/backups, send one as the body, or give a 'revision' instead");
        }

        if (name is not null)
        {
            await UnusedBody.RequireBlankAsync(call, "A restore from a named backup");
        }

        var query = new BackupQuery(name ?? "The upload", prefix)
        {
            Secret = call.Http.Request.Headers[SecretHeader].ToString(),
            AllowsNoKeys = replacesAll,
            NoKeysAdvice = RunService.ReplaceAllAdvice,
        };
        return name is null
            ? await backups.CompareUploadAsync(query, call.Http.Request.Body, call.Context)
            : await backups.CompareAsync(query, call.Context);
    }

    private async Task<AdmittedPlan> PlanFromHistoryAsync(byte[] prefix, bool replacesAll, BulkCall run, RestCall call)
    {
        if (call.Query.Has("backup"))
        {
            throw QueryParameters.Invalid("revision", "reads the history of this cluster, and cannot be combined with 'backup'; give one of the two");
        }

        await UnusedBody.RequireBlankAsync(call, "A restore to a revision reads no backup and");
        long revision = (await revisions.ReadAsync(call))!.Value;
        try
        {
            return await run.PlanAsync(new RunRequest.RestoreHistory(prefix, revision, replacesAll));
        }
        catch (EtcdException error) when (error.Error == RunService.CompactedRevision)
        {
            throw new ProblemException(410, "compacted", error.Message);
        }
    }

    // A pipe has no length, and over HTTP/2 no header announces it.
    private static bool HasUpload(HttpContext http) =>
        http.Request.ContentLength != 0 && http.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody;
}
