using System.Globalization;
using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Export and import: the files of the page Keys.</summary>
internal sealed class TransferRoutes(
    IKeyValueService keys,
    BulkCalls bulk,
    RevisionParameter revisions,
    FileConversions conversions,
    NameHints hints) : IRestRoutes
{
    public static void Map(RouteGroupBuilder api)
    {
        MapExport(api, "/export/{key}", "exportFolder", PathFolder())
            .WithSummary("Exports a folder as a file.");
        MapExport(api, "/export", "exportKeys", QueryFolder)
            .WithSummary("Exports all keys, or a folder that is named in the query.");
        MapImport(api, "/import/{key}", "importFolder", PathFolder())
            .WithSummary("Imports a file into a folder.");
        MapImport(api, "/import", "importKeys", QueryFolder)
            .WithSummary("Imports a file with its keys' own names, or into a folder named in the query.");
    }

    private static RouteHandlerBuilder MapExport(RouteGroupBuilder api, string path, string name, RestParameter folder) =>
        api.MapGet(path, (TransferRoutes routes, RestCall call) => routes.ExportAsync(call))
            .WithName(name)
            .WithDescription("All keys are read at one revision. The keys of locks and elections are left out.")
            .WithParameters(
                folder,
                Choice("format", "The format of the file; default json.", "json", "yaml", "env", "zip"),
                Flag("relative", "Leaves the folder out of the names, for an import into another folder."),
                RevisionOrTime)
            .WithResponseHeaders(RestHeader.FileName, RestHeader.ReadRevision, RestHeader.OmittedLocks)
            .WithResponse("The file.", [RestContent.File("*/*")]);

    private static RouteHandlerBuilder MapImport(RouteGroupBuilder api, string path, string name, RestParameter folder) =>
        api.MapPost(path, (TransferRoutes routes, RestCall call) => routes.ImportAsync(call))
            .WithName(name)
            .WithDescription("The body is the file. An import deletes keys only with 'prune'.")
            .WithParameters(
                folder,
                BulkCall.DryRun,
                Flag("overwrite", "Replaces keys that have a different value. By default they are kept."),
                Flag("prune", "Makes the folder equal to the file: deletes its other keys, except those with a lease. Needs 'overwrite'."),
                Flag(BulkCall.ReplaceAll, "Allows 'prune' although none of the file's keys exists."),
                BulkCall.Leased,
                BulkCall.UnchangedSince,
                BulkCall.Invalid,
                BulkCall.Secrets,
                Choice("format", "The format of the file. Without it, that must be clear from the content.", "json", "yaml", "env", "properties", "zip"),
                Text(
                    "from",
                    "The leading folder of the names in the file, to be replaced by the target folder. If empty, nothing is replaced."),
                Note)
            .WithMetadata(RouteTrait.EndsWhenServerStops)
            .WithBody(RestContent.Text("colour: green"))
            .WithResponseHeaders(RestHeader.Run)
            .WithResponse<ImportResultBody>("The keys that differ, each with its action." + RunRoutes.ReadAndWritten);

    private async Task ExportAsync(RestCall call)
    {
        KeyFileFormat format = call.Query.GetText("format")?.ToUpperInvariant() switch
        {
            null or "JSON" => KeyFileFormat.Json,
            "YAML" or "YML" => KeyFileFormat.Yaml,
            "ENV" => KeyFileFormat.Env,
            "ZIP" => KeyFileFormat.Zip,
            _ => throw QueryParameters.Invalid("format", "must be json, yaml, env or zip"),
        };
        byte[] folder = FolderOf(call);
        bool isRelative = call.Query.GetFlag("relative");
        long revision = await revisions.ReadAsync(call) ?? 0;
        (byte[] content, int keyCount, int locks, long readRevision) = await ConvertAsync(
            async () =>
            {
                KeyScope scope = KeyScope.Of(folder) with { Revision = revision };
                KeyExport export = await KeyExport.ReadAsync(keys, scope, conversions.MostBytes, call.Context);
                byte[] written = await conversions.Ledger.Threads.RunLongAsync(
                    () => export.Write(format, isRelative, conversions.MostTextBytes), call.Context.Cancellation);

                // Only the call that has the grant waits with its file.
                await HttpBuffers.HoldAsync(call.Http, written.Length, call.Context.Cancellation);
                return (written, export.Values.Count, export.OmittedLocks, export.Revision);
            },
            call);

        // A misspelled folder must not pass for a backup.
        if (keyCount + locks == 0 && folder.Length > 0)
        {
            string? hint = await hints.SuggestPrefixAsync(folder, call.Context);
            throw new ProblemException(404, "not_found", $"The folder '{Encoding.UTF8.GetString(folder)}' has no keys. {hint}".TrimEnd());
        }

        IHeaderDictionary headers = call.Http.Response.Headers;
        headers.ContentDisposition = $"attachment; filename=\"{KeyFiles.NameOf(format, folder)}\"";
        headers[RestHeader.ReadRevision.Name] = readRevision.ToString(CultureInfo.InvariantCulture);
        headers[RestHeader.OmittedLocks.Name] = locks > 0 ? locks.ToString(CultureInfo.InvariantCulture) : null;
        await JsonResponse.SendAsync(call.Http, StatusCodes.Status200OK, content, ContentTypeOf(format));
    }

    private async Task ImportAsync(RestCall call)
    {
        call.RefuseEmptyFolder();
        byte[]? from = call.Query.GetBytes("from") is { } name ? KeyFolder.Of(name) : null;
        (bool overwrites, bool prunes) = (call.Query.GetFlag("overwrite"), call.Query.GetFlag("prune"));
        bool replacesAll = call.Query.GetFlag(BulkCall.ReplaceAll);
        BulkCall run = bulk.Begin(call);
        if (!prunes && (replacesAll || call.Query.Has(BulkCall.Leased.Name)))
        {
            throw QueryParameters.Invalid(replacesAll ? BulkCall.ReplaceAll : BulkCall.Leased.Name, "is only for an import with 'prune'");
        }

        if (prunes && call.Key.Length == 0)
        {
            throw new ProblemException(400, "no_key", $"'prune' needs a folder. Name it behind {UndecodedPath.Root}/import/.");
        }

        if (prunes && !overwrites)
        {
            throw QueryParameters.Invalid("prune", "makes the folder equal to the file, so it needs 'overwrite' too");
        }

        string fileName = call.Query.GetText("format")?.ToLowerInvariant() switch
        {
            null => "",
            ("json" or "yaml" or "yml" or "env" or "properties" or "zip") and var ending => "body." + ending,
            _ => throw QueryParameters.Invalid("format", "must be json, yaml, env, properties or zip"),
        };
        const string Limit = "an import takes beside the keys of this member: import the file in parts. "
            + "Binary values grow by a third in JSON and YAML, so an export with format=zip may fit";
        ByteString body = await ValueBody.ReadAsync(call, conversions.MostBytes, Limit);
        if (body.IsEmpty)
        {
            throw new ProblemException(400, "bad_file", "The body is empty. Send the file with curl --data-binary @FILE.");
        }

        // One grant covers the file and its plan.
        (AdmittedPlan admitted, KeyFile file) = await ConvertAsync(
            async () =>
            {
                KeyFile parsed = await conversions.ParseAsync(fileName, body.ToByteArray(), call.Context);
                FolderChange target = from is null ? FolderChange.Of(parsed, FolderOf(call)) : new FolderChange(from, FolderOf(call));
                RunRequest request = prunes ? new RunRequest.Prune(parsed, target, replacesAll) : new RunRequest.Import(parsed, target, overwrites);
                return (await run.PlanAsync(request), parsed);
            },
            call);
        RunResult result = await run.RunAsync(admitted, "import");
        ImportResultBody answer = new(
            run.IsDryRun,
            result.Plan.Revision,
            run.IsDryRun && prunes ? result.Plan.Keys.Any(IsDifference) : null,
            result.Written,
            result.Skipped,
            result.Plan.Count(PlannedChange.Unchanged),
            file.Repeated > 0 ? file.Repeated : null,
            file.EmptyObjects.Count > 0 ? file.EmptyObjects.Select(static name => KeyText.Format(name)) : null,
            result.Keys);
        await run.AnswerAsync(result, answer);
    }

    private static bool IsDifference(PlannedKey key) =>
        key is not ({ Change: PlannedChange.Unchanged } or { Change: PlannedChange.Leased, Value: null });

    private static byte[] FolderOf(RestCall call) => call.Key.Length == 0 ? [] : KeyFolder.Of(call.Key);

    private static string ContentTypeOf(KeyFileFormat format) => format switch
    {
        KeyFileFormat.Json => JsonResponse.TypeWithCharset,
        KeyFileFormat.Yaml => "application/yaml; charset=utf-8",
        KeyFileFormat.Env => "text/plain; charset=utf-8",
        _ => "application/zip",
    };

    private async ValueTask<T> ConvertAsync<T>(Func<Task<T>> convert, RestCall call)
    {
        try
        {
            return await conversions.RunAsync(convert, call.Context);
        }
        catch (InvalidDataException error)
        {
            throw new ProblemException(400, "bad_file", error.Message);
        }
    }
}
