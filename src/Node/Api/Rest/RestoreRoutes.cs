using Google.Protobuf;
using Microsoft.AspNetCore.Http.Features;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Lists the scheduled backups, and brings a folder back from the history, from one of those backups or from the body.</summary>
internal sealed class RestoreRoutes(
    IBackupReadService backups,
    RunService runs,
    IKeyValueService keys,
    IKeyBrowserService browser,
    ILeaseService leases,
    RevisionParameter revisions,
    FileConversions conversions) : IRestRoutes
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
                + "Only root can restore from a backup.")
            .WithParameters(
                folder,
                Text("revision", "The revision or time to go back to: 1h30m ago, 14:00, or 2030-01-31T14:00. Keys that have a lease now are spared."),
                Text("backup", "The name of a listed backup. Without it and without 'revision', the body is read."),
                RunRoutes.DryRun,
                RunGuards.UnchangedSince,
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
        bool isDryRun = call.Query.GetFlag("dryRun");
        bool isAnyPrefix = call.Query.GetFlag("prefix");
        if (call.Key.Length == 0 && !isAnyPrefix)
        {
            throw new ProblemException(400, "no_key", $"Name a folder behind {UndecodedPath.Root}/restore/. To restore all keys, add 'prefix'.");
        }

        RunGuards guards = new(call);
        byte[] prefix = isAnyPrefix ? call.Key : KeyFolder.Of(call.Key);
        BackupComparison? backup = call.Query.Has("revision") ? null : await CompareBackupAsync(prefix, call);
        BulkPlan plan = backup is null ? await PlanFromHistoryAsync(prefix, call) : BackupRestorePlanner.Plan(prefix, backup);
        plan = await guards.CheckAsync(keys, runs, plan, isDryRun);
        BulkRunner? run = isDryRun ? null : await RunRoutes.RunAsync(runs, plan, call);
        guards.RequireNoneSkipped(run);
        RestoreResultBody answer = new(
            isDryRun,
            plan.Revision,
            plan.RestoredRevision,
            plan.BackupRevision,
            backup?.IsVerified,
            run?.Progress.Done ?? 0,
            run?.Progress.Skipped ?? 0,
            RunRoutes.KeysOf(plan, run));
        await RunRoutes.AnswerAsync(call, answer, runs, plan, run);
    }

    private async Task<BackupComparison> CompareBackupAsync(byte[] prefix, RestCall call)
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

        var query = new BackupQuery(name ?? "The upload", prefix) { Secret = call.Http.Request.Headers[SecretHeader].ToString() };
        return name is null
            ? await backups.CompareUploadAsync(query, call.Http.Request.Body, call.Context)
            : await backups.CompareAsync(query, call.Context);
    }

    private async Task<BulkPlan> PlanFromHistoryAsync(byte[] prefix, RestCall call)
    {
        if (call.Query.Has("backup"))
        {
            throw QueryParameters.Invalid("revision", "reads the history of this cluster, and cannot be combined with 'backup'; give one of the two");
        }

        await UnusedBody.RequireBlankAsync(call, "A restore to a revision reads no backup and");
        long revision = (await revisions.ReadAsync(call))!.Value;
        RestorePlanner planner = new(browser, new EarlierVersions(keys, leases), await runs.RulesAsync(call.Context));
        try
        {
            await RequireKeysAsync(prefix, revision, call.Context);

            // A plan takes as much memory as a file.
            return await conversions.RunAsync(
                async () => await RestorePlanner.SpareLeasedAsync(keys, await planner.PlanAsync(prefix, revision, call.Context), call.Context),
                call.Context);
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
        {
            throw new ProblemException(410, "compacted", RestorePlanner.Compacted.Message);
        }
    }

    /// <summary>Restoring an empty state would delete the folder, and the likely cause is a wrong name or time.</summary>
    private async Task RequireKeysAsync(byte[] prefix, long revision, CallContext call)
    {
        RangeRequest range = new()
        {
            Key = prefix.Length == 0 ? ByteString.CopyFrom(0) : ByteString.CopyFrom(prefix),
            RangeEnd = ByteString.CopyFrom(KeyRange.EndOfPrefix(prefix)),
            Revision = revision,
            CountOnly = true,
        };
        if ((await keys.RangeAsync(range, call)).Count == 0)
        {
            string place = prefix.Length == 0 ? "The store" : $"'{KeyText.Format(prefix)}'";
            throw new ProblemException(
                404,
                "not_found",
                $"{place} had no keys at revision {revision}, so nothing was restored. Check the name and the time. "
                + "To delete the keys, send a DELETE with 'prefix'.");
        }
    }

    // A pipe has no length, and over HTTP/2 no header announces it.
    private static bool HasUpload(HttpContext http) =>
        http.Request.ContentLength != 0 && http.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody;
}
