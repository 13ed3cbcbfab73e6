using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Lists, reads, sets and removes the limits of folders.</summary>
internal sealed class LimitRoutes(ILimitService limits) : IRestRoutes
{
    private const int MaxBodyBytes = 4096;

    public static void Map(RouteGroupBuilder api)
    {
        RestParameter folder = PathFolder("example/");

        api.MapGet("/limits", (LimitRoutes routes, RestCall call) => routes.ReadAsync(call))
            .WithHead()
            .WithName("listLimits")
            .WithSummary("Lists the folder limits and their usage.")
            .WithResponse<LimitListBody>("The limits of the folders that the caller may read.");

        api.MapPut("/limits/{key}", (LimitRoutes routes, RestCall call) => routes.SetAsync(call))
            .WithName("setLimit")
            .WithSummary("Limits a folder's live bytes, its writes per second, or both.")
            .WithDescription("The mode is enforce (the default) or report.")
            .WithParameters(folder)
            .WithBody(RestContent.Of<NewLimitBody>(example: LimitReader.Example))
            .WithResponse<LimitBody>("The limit, and how much of it is used.");

        api.MapGet("/limits/{key}", (LimitRoutes routes, RestCall call) => routes.ReadAsync(call))
            .WithHead()
            .WithName("getLimit")
            .WithSummary("Reads a folder limit.")
            .WithParameters(folder)
            .WithResponse<LimitBody>("The limit, and how much of it is used.");

        api.MapDelete("/limits/{key}", (LimitRoutes routes, RestCall call) => routes.RemoveAsync(call))
            .WithName("removeLimit")
            .WithSummary("Removes a folder limit.")
            .WithParameters(folder)
            .WithResponse<RemovedLimitBody>("The folder whose limit was removed.");

        // For a folder in the parameter 'key'.
        api.MapPut("/limits", (LimitRoutes routes, RestCall call) => routes.SetAsync(call)).ExcludeFromDescription();
        api.MapDelete("/limits", (LimitRoutes routes, RestCall call) => routes.RemoveAsync(call)).ExcludeFromDescription();
    }

    private async Task ReadAsync(RestCall call)
    {
        IReadOnlyList<LimitStatus> all = await limits.ListAsync(call.Context);
        if (call.Key.Length == 0)
        {
            await JsonResponse.WriteAsync(call.Http, new LimitListBody(all.Select(static limit => new LimitBody(limit))));
            return;
        }

        byte[] folder = KeyFolder.Of(call.Key);
        LimitStatus status = all.FirstOrDefault(status => status.Limit.Folder.Span.SequenceEqual(folder))
            ?? throw new EtcdException(LimitErrors.NotFound with { Detail = "The folder has no limit, or you may not read all of its keys." });
        await JsonResponse.WriteAsync(call.Http, new LimitBody(status));
    }

    private async Task SetAsync(RestCall call)
    {
        ByteString body = await ValueBody.ReadAsync(call, MaxBodyBytes);
        LimitStatus status = await limits.SetAsync(LimitReader.Read(call.Key, body.Memory), call.Context);
        await JsonResponse.WriteAsync(call.Http, new LimitBody(status));
    }

    private async Task RemoveAsync(RestCall call)
    {
        await limits.RemoveAsync(call.Key, call.Context);
        await JsonResponse.WriteAsync(call.Http, new RemovedLimitBody(KeyFolder.Of(call.Key)));
    }
}

/// <summary>Reads the JSON of a limit. Unknown fields are refused, because a misspelled one would leave the folder without its limit.</summary>
internal static class LimitReader
{
    public const string Example = """{"maxBytes":"100MiB","maxWritesPerSecond":50,"mode":"report"}""";

    /// <exception cref="ProblemException">The body is not a limit.</exception>
    public static FolderLimit Read(byte[] folder, ReadOnlyMemory<byte> body)
    {
        try
        {
            using var document = JsonDocument.Parse(JsonBody.ToUtf8(body, "bad_limit"));
            return document.RootElement.EnumerateObject().Aggregate(new FolderLimit(folder, 0, 0, ReportsOnly: false), WithField);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw Invalid("The body is not a JSON object.");
        }
    }

    private static FolderLimit WithField(FolderLimit limit, JsonProperty field) =>
        field.Name.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant() switch
        {
            "MAXBYTES" => limit with
            {
                MaxBytes = SizeText.Parse(TextOf(field)) ?? throw Invalid("'maxBytes' must be a number of bytes, or a size like \"100MiB\"."),
            },
            "MAXWRITESPERSECOND" => limit with
            {
                MaxWritesPerSecond = FolderLimit.ParseRate(TextOf(field)) ?? throw Invalid("'maxWritesPerSecond' must be a whole number."),
            },
            "MODE" => TextOf(field).ToUpperInvariant() switch
            {
                "REPORT" => limit with { ReportsOnly = true },
                "ENFORCE" => limit with { ReportsOnly = false },
                _ => throw Invalid("'mode' must be \"report\" or \"enforce\"."),
            },

            // So that a limit that was read can be changed and sent back.
            "FOLDER" or "FOLDER64" or "USAGE" => limit,
            _ => throw Invalid($"The field '{field.Name}' is not known."),
        };

    private static string TextOf(JsonProperty field) => field.Value.ValueKind switch
    {
        JsonValueKind.Null => "0",
        JsonValueKind.Number when field.Value.TryGetDecimal(out decimal number) => number.ToString(CultureInfo.InvariantCulture),
        _ => field.Value.ToString(),
    };

    private static ProblemException Invalid(string cause) => new(400, "bad_limit", $"{cause} A limit looks like {Example}.");
}
