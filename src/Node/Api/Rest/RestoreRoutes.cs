using Google.Protobuf;
using Microsoft.OpenApi;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.RestParameters;

namespace WebEtcd.Node.Api.Rest;

/// <summary><c>/api/v1/backups</c> lists the scheduled backups; <c>/api/v1/restore/FOLDER</c> brings a folder back from one, or from the body.</summary>
internal sealed class RestoreRoutes(IBackupReadService backups, IKeyValueService keys)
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
        HashSet<BackupDifference> skipped = isDryRun ? [] : await WriteAsync(comparison, call.Context);
        await JsonResponse.WriteAsync(call.Http, new RestoreResultBody(
            isDryRun,
            comparison.BackupRevision,
            comparison.IsVerified,
            isDryRun ? 0 : comparison.Differences.Count(IsWritten) - skipped.Count,
            comparison.Differences.Select(key => new RestoredKeyBody(key.Key, skipped.Contains(key) ? "skipped" : WordOf(key.Action)))));
    }

    private static bool IsWritten(BackupDifference difference) =>
        difference.Action is RestoreAction.Create or RestoreAction.Update or RestoreAction.Delete;

    private static string WordOf(RestoreAction action) => action switch
    {
        RestoreAction.Create => "create",
        RestoreAction.Update => "update",
        RestoreAction.Delete => "delete",
        RestoreAction.LockReleased => "lockReleased",
        _ => "leaseEnded",
    };

    /// <summary>Returns the keys that were not written, because they or their leases changed after the comparison.</summary>
    private async Task<HashSet<BackupDifference>> WriteAsync(BackupComparison comparison, CallContext context)
    {
        BackupDifference[] writes = [.. comparison.Differences.Where(IsWritten)];
        HashSet<BackupDifference> skipped = [.. writes];
        context = context.InRun(RunMark.Create(RunKind.Restore, comparison.Revision));
        foreach (ArraySegment<BackupDifference> batch in ConditionalWrites.Batches(writes, write => write.Saved?.Value.Length ?? 0))
        {
            await ConditionalWrites.WriteAsync(batch, TryWriteAsync, static (_, _) => { }, context.Cancellation);
        }

        return skipped;

        async Task<bool> TryWriteAsync(ArraySegment<BackupDifference> part)
        {
            TxnRequest txn = new();
            foreach (BackupDifference write in part)
            {
                var key = ByteString.CopyFrom(write.Key);
                txn.Compare.Add(ConditionalWrites.CompareRevision(key, write.ModRevision));
                txn.Success.Add(write.Saved is { } saved
                    ? new RequestOp { RequestPut = new PutRequest { Key = key, Value = saved.Value, Lease = saved.Lease } }
                    : new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } });
            }

            bool isWritten = await ConditionalWrites.TryCommitAsync(keys, txn, context);
            skipped.ExceptWith(isWritten ? part : []);
            return isWritten;
        }
    }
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
        Responses = schemas.Responses<RestoreResultBody>("The keys that differ, each with what is done to it."),
    };
}
