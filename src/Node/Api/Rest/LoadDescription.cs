using Microsoft.OpenApi;
using WebEtcd.Node.Api.Rest.Bodies;
using static WebEtcd.Node.Api.Rest.RestParameters;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Describes <c>/api/v1/busiest</c> and <c>/api/v1/limits</c> in the OpenAPI document. The examples work in this order.</summary>
internal static class LoadDescription
{
    private const string OnlyPrefix = "Counts only keys that begin with this.";
    private const string LimitExample = """{ "maxBytes": "100MiB", "maxWritesPerSecond": 50, "mode": "report" }""";

    public static void AddTo(OpenApiPaths paths, RestSchemas schemas)
    {
        OpenApiParameter prefix = KeyParameter("config/");
        prefix.Description = OnlyPrefix;
        paths.Add("/api/v1/busiest", RestDocumentFilter.PathOf(HttpMethod.Get, Busiest(schemas, "listBusiest", TextParameter("key", OnlyPrefix))));
        paths.Add("/api/v1/busiest/{key}", RestDocumentFilter.PathOf(HttpMethod.Get, Busiest(schemas, "listBusiestOfPrefix", prefix)));
        paths.Add("/api/v1/limits", RestDocumentFilter.PathOf(HttpMethod.Get, ListLimits(schemas)));
        paths.Add("/api/v1/limits/{key}", new OpenApiPathItem
        {
            Operations = new() { [HttpMethod.Put] = SetLimit(schemas), [HttpMethod.Get] = ReadLimit(schemas), [HttpMethod.Delete] = RemoveLimit(schemas) },
        });
    }

    private static OpenApiOperation Busiest(RestSchemas schemas, string name, OpenApiParameter prefix) => new()
    {
        OperationId = name,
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
        Responses = schemas.Responses<BusiestBody>("The lists, each with the busiest row first."),
    };

    private static OpenApiOperation ListLimits(RestSchemas schemas) => new()
    {
        OperationId = "listLimits",
        Summary = "Lists the limits of folders, and how much of them is used.",
        Responses = schemas.Responses<LimitListBody>("The limits of the folders that the caller may read."),
    };

    private static OpenApiOperation SetLimit(RestSchemas schemas) => new()
    {
        OperationId = "setLimit",
        Summary = "Limits the live bytes of a folder, its writes a second, or both. The mode is enforce (the default) or report.",
        Parameters = [Folder()],
        RequestBody = schemas.Request(RestJson.Of<NewLimitBody>(), LimitExample),
        Responses = schemas.Responses<LimitBody>("The limit, and how much of it is used."),
    };

    private static OpenApiOperation ReadLimit(RestSchemas schemas) => new()
    {
        OperationId = "getLimit",
        Summary = "Reads the limit of a folder.",
        Parameters = [Folder()],
        Responses = schemas.Responses<LimitBody>("The limit, and how much of it is used."),
    };

    private static OpenApiOperation RemoveLimit(RestSchemas schemas) => new()
    {
        OperationId = "removeLimit",
        Summary = "Removes the limit of a folder.",
        Parameters = [Folder()],
        Responses = schemas.Responses<RemovedLimitBody>("The folder whose limit was removed."),
    };

    private static OpenApiParameter Folder()
    {
        OpenApiParameter folder = KeyParameter("example/");
        folder.Description = "The folder. A missing slash at its end is added.";
        return folder;
    }
}
