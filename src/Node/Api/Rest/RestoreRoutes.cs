using Microsoft.OpenApi;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.RestParameters;

namespace WebEtcd.Node.Api.Rest;

/// <summary><c>/api/v1/backups</c> lists the scheduled backups; <c>/api/v1/restore/FOLDER</c> brings a folder back from one, or from the body.</summary>
internal sealed class RestoreRoutes(IBackupReadService backups, RunService runs)
{
    /// <summary>A header, because addresses reach the logs of proxies.</summary>
    public const string SecretHeader = "Etcd-Backup-Key";

    public async Task ListAsync(RestCall call)
    {
        call.AllowParameters();
        BackupList list = await backups.ListAsync(call.Context);
        IEnumerable<BackupBody> listed = list.Backups.Select(static backup => new BackupBody(backup.Name, backup.TakenAt.UtcDateTime, backup.Bytes));
        await JsonResponse.WriteAsync(call.Http, new BackupListBody(list.Place, listed));
    }

    public async Task RestoreAsync(RestCall call)
    {
        call.AllowParameters("backup", "dryRun", "prefix");
        bool isDryRun = call.Query.GetFlag("dryRun");
        bool isAnyPrefix = call.Query.GetFlag("prefix");
        if (call.Key.Length == 0 && !isAnyPrefix)
        {
            throw new ProblemException(400, "no_key", $"Name a folder behind {UndecodedPath.Root}/restore/. To restore all keys, add 'prefix'.");
        }

        string? name = call.Query.GetText("backup");
        if (name is null && call.Http.Request is { ContentLength: null or 0, Headers.TransferEncoding.Count: 0 })
        {
            throw QueryParameters.Invalid("backup", $"is missing: name a backup of {UndecodedPath.Root}/backups, or send one as the body");
        }

        var query = new BackupQuery(name ?? "The upload", isAnyPrefix ? call.Key : KeyFolder.Of(call.Key))
        {
            Secret = call.Http.Request.Headers[SecretHeader].ToString(),
        };
        BackupComparison comparison = name is null
            ? await backups.CompareUploadAsync(query, call.Http.Request.Body, call.Context)
            : await backups.CompareAsync(query, call.Context);
        BulkPlan plan = BackupRestorePlanner.Plan(query.Prefix.Span, comparison);
        BulkRunner? run = isDryRun ? null : await RunRoutes.RunAsync(runs, plan, call);

        // The plan has the same arrays as the comparison.
        HashSet<byte[]> skipped = [.. run?.SkippedKeys ?? []];
        RestoreResultBody answer = new(
            isDryRun,
            comparison.BackupRevision,
            comparison.IsVerified,
            run?.Progress.Done ?? 0,
            comparison.Differences.Select(key => new RestoredKeyBody(key.Key, skipped.Contains(key.Key) ? "skipped" : WordOf(key.Action))));
        await RunRoutes.AnswerAsync(call, answer, runs, plan, run);
    }

    private static string WordOf(RestoreAction action) => action switch
    {
        RestoreAction.Create => "create",
        RestoreAction.Update => "update",
        RestoreAction.Delete => "delete",
        RestoreAction.LockReleased => "lockReleased",
        _ => "leaseEnded",
    };
}

/// <summary>Describes <see cref="RestoreRoutes"/> in the OpenAPI document.</summary>
internal static class RestoreDescription
{
    public static void AddTo(OpenApiPaths paths, RestSchemas schemas)
    {
        paths.Add("/api/v1/backups", RestDocumentFilter.PathOf(HttpMethod.Get, List(schemas)));
        paths.Add("/api/v1/restore/{key}", RestDocumentFilter.PathOf(HttpMethod.Post, Restore(schemas, "restoreFolder", KeyParameter("config/"))));
        OpenApiParameter folder = TextParameter("key", "The folder. Without it, 'prefix' restores all keys.", "config/");
        paths.Add("/api/v1/restore", RestDocumentFilter.PathOf(HttpMethod.Post, Restore(schemas, "restore", folder)));
    }

    private static OpenApiOperation List(RestSchemas schemas) => new()
    {
        OperationId = "listBackups",
        Summary = "Lists the backups in this member's --backup-dir. Only for root.",
        Responses = schemas.Responses<BackupListBody>("The backups, newest first."),
    };

    private static OpenApiOperation Restore(RestSchemas schemas, string name, OpenApiParameter folder) => new()
    {
        OperationId = name,
        Summary = "Brings a folder back to its state in a listed backup, or in the backup that is the body. Only for root.",
        Parameters =
        [
            folder,
            TextParameter("backup", "The name of a listed backup. Without it, the body is read."),
            BooleanParameter("dryRun", "Writes nothing, and lists what would change.", example: true),
            BooleanParameter("prefix", "Takes every key that starts with the text, not only the folder."),
            HeaderParameter(RestoreRoutes.SecretHeader, "The secret of an encrypted backup, if it is not that of --backup-key-file."),
        ],
        RequestBody = new OpenApiRequestBody
        {
            Content = new Dictionary<string, IOpenApiMediaType>
            {
                ["application/octet-stream"] = new OpenApiMediaType { Schema = new OpenApiSchema { Type = JsonSchemaType.String, Format = "binary" } },
            },
        },
        Responses = schemas.Responses<RestoreResultBody>("The keys that differ, each with what is done to it." + RunDescription.Written),
    };
}
