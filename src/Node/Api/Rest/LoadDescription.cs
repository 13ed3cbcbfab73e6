using System.Text.Json.Nodes;
using Microsoft.OpenApi;
using static WebEtcd.Node.Api.Rest.RestParameters;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Describes <c>/api/v1/busiest</c> and <c>/api/v1/limits</c> in the OpenAPI document. The examples work in this order.</summary>
internal static class LoadDescription
{
    private const string Json = "application/json";
    private const string OnlyPrefix = "Counts only keys that begin with this.";
    private const string LimitExample = """{ "maxBytes": "100MiB", "maxWritesPerSecond": 50, "mode": "report" }""";

    public static void AddTo(OpenApiPaths paths)
    {
        OpenApiParameter prefix = KeyParameter("config/");
        prefix.Description = OnlyPrefix;
        paths.Add("/api/v1/busiest", RestDocumentFilter.PathOf(HttpMethod.Get, Busiest(TextParameter("key", OnlyPrefix))));
        paths.Add("/api/v1/busiest/{key}", RestDocumentFilter.PathOf(HttpMethod.Get, Busiest(prefix)));
        paths.Add("/api/v1/limits", RestDocumentFilter.PathOf(HttpMethod.Get, ListLimits()));
        paths.Add("/api/v1/limits/{key}", new OpenApiPathItem
        {
            Operations = new() { [HttpMethod.Put] = SetLimit(), [HttpMethod.Get] = ReadLimit(), [HttpMethod.Delete] = RemoveLimit() },
        });
    }

    private static OpenApiOperation Busiest(OpenApiParameter prefix) => new()
    {
        Summary = "Lists the keys, folders and clients of the whole cluster that write most, and what keeps changing in these keys.",
        Parameters =
        [
            prefix,
            TextParameter("period", "10s, 1m, 10m or 1h; default 1m."),
            TextParameter("by", "The order: writes, bytes or growth; default writes."),
            NumberParameter("limit", "Number of rows in each list, 1 to 100; default 10."),
            TextParameter("user", "The user who made the changes."),
            TextParameter("address", "The client's address, or its beginning, such as 10.0."),
            TextParameter("client", "Part of the client's User-Agent."),
            TextParameter("namespace", "Counts only Kubernetes objects in this namespace."),
        ],
        Responses = RestDocumentFilter.CreateResponses("The lists, each with the busiest row first.", Json),
    };

    private static OpenApiOperation ListLimits() => new()
    {
        Summary = "Lists the limits of folders, and how much of them is used.",
        Responses = RestDocumentFilter.CreateResponses("The limits of the folders that the caller may read.", Json),
    };

    private static OpenApiOperation SetLimit() => new()
    {
        Summary = "Limits the live bytes of a folder, its writes a second, or both. The mode is enforce (the default) or report.",
        Parameters = [Folder()],
        RequestBody = new OpenApiRequestBody
        {
            Required = true,
            Content = new Dictionary<string, IOpenApiMediaType>
            {
                [Json] = new OpenApiMediaType
                {
                    Schema = new OpenApiSchema { Type = JsonSchemaType.Object },
                    Example = JsonNode.Parse(LimitExample),
                },
            },
        },
        Responses = RestDocumentFilter.CreateResponses("The limit, and how much of it is used.", Json),
    };

    private static OpenApiOperation ReadLimit() => new()
    {
        Summary = "Reads the limit of a folder.",
        Parameters = [Folder()],
        Responses = RestDocumentFilter.CreateResponses("The limit, and how much of it is used.", Json),
    };

    private static OpenApiOperation RemoveLimit() => new()
    {
        Summary = "Removes the limit of a folder.",
        Parameters = [Folder()],
        Responses = RestDocumentFilter.CreateResponses("The folder whose limit was removed.", Json),
    };

    private static OpenApiParameter Folder()
    {
        OpenApiParameter folder = KeyParameter("example/");
        folder.Description = "The folder. A missing slash at its end is added.";
        return folder;
    }
}
