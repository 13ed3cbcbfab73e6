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
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Export and import: the files of the page Keys.</summary>
internal sealed class TransferRoutes(
    IKeyValueService keys,
    RunService runs,
    RevisionParameter revisions,
    FileConversions conversions,
    NameHints hints) : IRestRoutes
{
    private readonly FolderTransfer _transfer = new(keys, runs, conversions);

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
            .WithDescription("All keys are read at one revision.")
            .WithParameters(
                folder,
                Choice("format", "The format of the file; default json.", "json", "yaml", "env", "zip"),
                Flag("relative", "Leaves the folder out of the names, for an import into another folder."),
                RevisionOrTime)
            .WithResponseHeaders(RestHeader.FileName, RestHeader.ReadRevision)
            .WithResponse("The file.", [RestContent.File("*/*")]);

    private static RouteHandlerBuilder MapImport(RouteGroupBuilder api, string path, string name, RestParameter folder) =>
        api.MapPost(path, (TransferRoutes routes, RestCall call) => routes.ImportAsync(call))
            .WithName(name)
            .WithDescription("The body is the file. An import deletes keys only with 'prune'.")
            .WithParameters(
                folder,
                Flag("dryRun", "Writes nothing, and returns the differences.", example: true),
                Flag("overwrite", "Replaces keys that have a different value. By default they are kept."),
                Flag("prune", "Makes the folder equal to the file: deletes its other keys, except those with a lease. Needs 'overwrite'."),
                RunGuards.UnchangedSince,
                RunGuards.Invalid,
                Flag("secrets", "Shows secrets in the differences."),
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
        ExportedFile file = await ConvertAsync(
            async () =>
            {
                // Only the call that has the grant waits with its file.
                ExportedFile written = await _transfer.ExportAsync(folder, format, isRelative, revision, call.Context);
                await HttpBuffers.HoldAsync(call.Http, written.Content.Length, call.Context.Cancellation);
                return written;
            },
            call);

        // A misspelled folder must not pass for a backup.
        if (file.KeyCount == 0 && folder.Length > 0)
        {
            string? hint = await hints.SuggestPrefixAsync(folder, call.Context);
            throw new ProblemException(404, "not_found", $"The folder '{Encoding.UTF8.GetString(folder)}' has no keys. {hint}".TrimEnd());
        }

        IHeaderDictionary headers = call.Http.Response.Headers;
        headers.ContentDisposition = $"attachment; filename=\"{file.Name}\"";
        headers[RestHeader.ReadRevision.Name] = file.Revision.ToString(CultureInfo.InvariantCulture);
        await JsonResponse.SendAsync(call.Http, StatusCodes.Status200OK, file.Content, ContentTypeOf(format));
    }

    private async Task ImportAsync(RestCall call)
    {
        call.RefuseEmptyFolder();
        byte[]? from = call.Query.GetBytes("from") is { } name ? KeyFolder.Of(name) : null;
        ImportOptions options = new(call.Query.GetFlag("dryRun"), call.Query.GetFlag("overwrite"), call.Query.GetFlag("secrets"), from)
        {
            Prunes = call.Query.GetFlag("prune"),
        };
        RunGuards guards = new(call);
        if (options.Prunes && call.Key.Length == 0)
        {
            throw new ProblemException(400, "no_key", $"'prune' needs a folder. Name it behind {UndecodedPath.Root}/import/.");
        }

        if (options is { Prunes: true, Overwrites: false })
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

        (FolderImport import, KeyFile file) = await ConvertAsync(() => PlanAsync(fileName, body, options, guards, call), call);
        ImportResult result = await RunAsync(import, "import", call);
        guards.RequireNoneSkipped(result.Runner);
        IEnumerable<ImportedKeyBody> differences = result.Keys.Select(static key => new ImportedKeyBody(key));
        ImportResultBody answer = new(
            options.IsDryRun,
            result.Revision,
            options is { IsDryRun: true, Prunes: true }
                ? import.Plan.Keys.Any(static key => key.Change is not (PlannedChange.Unchanged or PlannedChange.Leased))
                : null,
            result.Written,
            result.Skipped,
            result.Unchanged,
            file.Repeated > 0 ? file.Repeated : null,
            file.EmptyObjects.Count > 0 ? file.EmptyObjects.Select(static name => KeyText.Format(name)) : null,
            differences);
        await JsonResponse.WriteAsync(call.Http, RunAnswerBody.Complete(answer, result.Revisions, result.Steps, result.DryPlan));
    }

    /// <summary>Takes the memory of a plan. Call it before the next conversion begins: a small request can make large values.</summary>
    internal static async Task AdmitAsync(FolderImport writes, RestCall call) =>
        await HttpBuffers.MemoryOf(call.Http).Responses.TakeAsync(writes.Bytes, ClientBuffers.MaxWait, call.Context.Cancellation);

    /// <summary>Runs an admitted plan, and holds its memory until the request ends.</summary>
    /// <exception cref="ProblemException">The run has ended early.</exception>
    internal static async Task<ImportResult> RunAsync(FolderImport writes, string action, RestCall call)
    {
        try
        {
            ImportResult result = await writes.RunAsync(call.Context);
            RunRoutes.RequireSuccess(result.Runner, action, call);
            return result;
        }
        finally
        {
            HttpBuffers.Hold(call.Http, writes.Bytes);
        }
    }

    /// <summary>The answer to a run that has ended early. Status 429 would mean that it had no effect.</summary>
    /// <param name="text">Replaces the usual text of the failure.</param>
    internal static Problem ProblemOf(
        EtcdError failure, int writtenKeys, string action = "import", (long First, long Last) revisions = default, string? text = null)
    {
        Problem problem = ServiceProblems.Of(failure);
        if (problem.Status == StatusCodes.Status429TooManyRequests && writtenKeys > 0)
        {
            problem = ServiceProblems.Of(failure with { Code = StatusCode.Unavailable });
        }

        return problem with
        {
            Detail = $"The {action} ended after {writtenKeys} keys. {text ?? problem.Detail}",
            Revisions = revisions.First > 0 ? revisions : null,
        };
    }

    private static byte[] FolderOf(RestCall call) => call.Key.Length == 0 ? [] : KeyFolder.Of(call.Key);

    private static string ContentTypeOf(KeyFileFormat format) => format switch
    {
        KeyFileFormat.Json => JsonResponse.TypeWithCharset,
        KeyFileFormat.Yaml => "application/yaml; charset=utf-8",
        KeyFileFormat.Env => "text/plain; charset=utf-8",
        _ => "application/zip",
    };

    private async Task<(FolderImport Import, KeyFile File)> PlanAsync(
        string fileName, ByteString body, ImportOptions options, RunGuards guards, RestCall call)
    {
        (BulkPlan plan, KeyFile file) = await _transfer.PlanImportAsync(fileName, body.ToByteArray(), FolderOf(call), options, call.Context);
        plan = await guards.CheckAsync(keys, runs, plan, options.IsDryRun);
        FolderImport import = await _transfer.PrepareAsync(plan, options, call.Context);
        await AdmitAsync(import, call);
        return (import, file);
    }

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
