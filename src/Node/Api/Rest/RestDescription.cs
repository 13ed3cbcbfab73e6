using System.Text.Json.Nodes;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;
using Swashbuckle.AspNetCore.SwaggerUI;
using WebEtcd.Shared.Services;
using static WebEtcd.Node.Api.Rest.RestParameters;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Registers the OpenAPI document of <c>/api/v1</c> beside the document of etcd's gateway.</summary>
internal static class RestDescription
{
    public const string Document = "v1";

    private const string Gateway = "v3";

    public static IServiceCollection AddKeysDescription(this IServiceCollection services)
    {
        services.Configure<SwaggerGenOptions>(swagger =>
        {
            swagger.SwaggerDoc(Document, new OpenApiInfo
            {
                Title = "WebEtcd keys",
                Version = Document,
                Description = "Keys are text in the path, values are plain bodies. The examples run as they are.",
            });
            swagger.DocInclusionPredicate((document, api) => document == (api.GroupName ?? Gateway));
            swagger.DocumentFilter<RestDocumentFilter>();
        });
        services.Configure<SwaggerUIOptions>(ui => ui.SwaggerEndpoint($"{Document}/swagger.json", "WebEtcd keys (/api/v1)")); // relative to /swagger, so that it works behind a proxy
        return services;
    }
}

/// <summary>Adds the operations of <c>/api/v1</c> to the OpenAPI document. Their examples work in the order of the document.</summary>
internal sealed class RestDocumentFilter(IServiceProviderIsService services) : IDocumentFilter
{
    private const string Json = "application/json";
    private const string Key = "config/app";
    private const string KeyOrAll = "Only changes of this key; with 'prefix', of all keys that begin with it. By default, of all keys.";
    private const string IfMatch = "Changes the key only if it still has this tag, for example \"17\"; otherwise responds with 412.";
    private const string IfNoneMatch = "With *, writes only if the key does not exist; otherwise responds with 412.";
    private const string StreamTimeout = "Ends the stream after this many seconds. This page shows a stream only when it has ended.";
    private const string TransactionExample = """
        {
          "if":   [{ "key": "config/app", "exists": true }],
          "then": [{ "op": "put", "key": "config/seen", "value": "yes" }, { "op": "get", "key": "config/", "prefix": true }],
          "else": [{ "op": "put", "key": "config/app", "value": "{}" }]
        }
        """;

    public void Apply(OpenApiDocument swaggerDoc, DocumentFilterContext context)
    {
        if (context.DocumentName != RestDescription.Document)
        {
            return;
        }

        swaggerDoc.Paths.Add("/api/v1/keys/{key}", new OpenApiPathItem
        {
            Operations = new Dictionary<HttpMethod, OpenApiOperation> { [HttpMethod.Put] = Put(KeyParameter(Key)), [HttpMethod.Get] = Get(), [HttpMethod.Head] = Head(), [HttpMethod.Delete] = Delete(KeyParameter(Key)) },
        });
        swaggerDoc.Paths.Add("/api/v1/keys", new OpenApiPathItem
        {
            Operations = new Dictionary<HttpMethod, OpenApiOperation> { [HttpMethod.Get] = List(), [HttpMethod.Put] = Put(QueryKey()), [HttpMethod.Delete] = Delete(QueryKey()) },
        });
        swaggerDoc.Paths.Add("/api/v1/txn", PathOf(HttpMethod.Post, Txn()));
        swaggerDoc.Paths.Add("/api/v1/changes", PathOf(HttpMethod.Get, Changes(TextParameter("key", KeyOrAll))));
        swaggerDoc.Paths.Add("/api/v1/changes/{key}", PathOf(HttpMethod.Get, Changes(KeyParameter(Key))));
        swaggerDoc.Paths.Add("/api/v1/findings", PathOf(HttpMethod.Get, Findings()));
        if (services.IsService(typeof(IFollowService)))
        {
            swaggerDoc.Paths.Add("/api/v1/follow", PathOf(HttpMethod.Get, FollowStatus()));
            swaggerDoc.Paths.Add("/api/v1/follow/compare", PathOf(HttpMethod.Post, CompareHistories()));
            swaggerDoc.Paths.Add("/api/v1/follow/take-over", PathOf(HttpMethod.Post, TakeOver()));
            swaggerDoc.Paths.Add("/api/v1/follow/return", PathOf(HttpMethod.Post, ReturnToSource()));
        }

        LoadDescription.AddTo(swaggerDoc.Paths);
        RestoreDescription.AddTo(swaggerDoc.Paths);
        swaggerDoc.Paths.Add("/api/v1/slow-requests", PathOf(HttpMethod.Get, SlowRequests()));
        swaggerDoc.Paths.Add("/api/v1/support", PathOf(HttpMethod.Get, Support()));
        swaggerDoc.Paths.Add("/api/v1/watch/{key}", PathOf(HttpMethod.Get, Watch(KeyParameter(Key), seconds: 2)));
        swaggerDoc.Paths.Add("/api/v1/watch", PathOf(HttpMethod.Get, Watch(TextParameter("key", KeyOrAll), seconds: 1)));
        CredentialDescription.AddTo(swaggerDoc);
    }

    public static OpenApiPathItem PathOf(HttpMethod method, OpenApiOperation operation) => new() { Operations = new() { [method] = operation } };

    private static OpenApiOperation Findings() => new()
    {
        Summary = "Lists the problems that this member has found, with cause and next step.",
        Responses = CreateResponses("The findings, the most severe first; an empty list for a healthy cluster.", Json),
    };

    private static OpenApiOperation FollowStatus() => new()
    {
        Summary = "Shows how this cluster follows another one: phase, lag, and the last comparison of both.",
        Responses = CreateResponses("The status; 404 if the node was started without --follow.", Json),
    };

    private static OpenApiOperation CompareHistories() => new()
    {
        Summary = "Compares the hashes of both clusters at one revision now.",
        Responses = CreateResponses("Both hashes, and whether they are equal.", Json),
    };

    private static OpenApiOperation TakeOver() => new()
    {
        Summary = "Takes over from the followed cluster. webetcd take-over calls this.",
        Parameters =
        [
            BooleanParameter("dryRun", "Changes nothing, and lists the steps and what is missing.", example: true), BooleanParameter("fence", "Lets the followed cluster refuse writes first."),
            BooleanParameter("withoutSource", "Takes over although the followed cluster does not answer. Its last writes may be missing."),
        ],
        Responses = CreateResponses("A line of JSON for each step that begins or ends.", "application/x-ndjson"),
    };

    private static OpenApiOperation ReturnToSource() => new()
    {
        Summary = "Follows the other cluster again and lets it accept writes. Refused once this cluster has accepted writes.",
        Responses = CreateResponses("The status.", Json),
    };

    private static OpenApiOperation SlowRequests() => new()
    {
        Summary = "Lists the slowest requests of each minute of the last hour, and where their time went.",
        Responses = CreateResponses("The requests of all members, newest first.", Json),
    };

    private static OpenApiOperation Support() => new()
    {
        Summary = "Returns a zip file for remote support: findings, cluster, settings, log and metrics, without keys, values or secrets.",
        Responses = CreateResponses("The file.", "application/zip"),
    };

    private static OpenApiParameter QueryKey() => TextParameter("key", "The key. Use this parameter for keys that do not fit into a path.", "config//odd");

    private static OpenApiOperation Put(OpenApiParameter key) => new()
    {
        Summary = "Writes a key: the body is the value, byte for byte.",
        Parameters =
        [
            key,
            NumberParameter("ttl", "Deletes the key after this many seconds."),
            TextParameter("lease", "Attaches the key to this lease."),
            HeaderParameter("If-Match", IfMatch),
            HeaderParameter("If-None-Match", IfNoneMatch),
        ],
        RequestBody = new OpenApiRequestBody
        {
            Required = true,
            Content = new Dictionary<string, IOpenApiMediaType>
            {
                ["text/plain"] = new OpenApiMediaType { Schema = new OpenApiSchema { Type = JsonSchemaType.String }, Example = JsonValue.Create("{\"colour\":\"blue\"}") },
            },
        },
        Responses = CreateResponses("The key was written, and the header ETag has its new tag. The status is 201 with If-None-Match: *.", Json),
    };

    private static OpenApiOperation Get() => new()
    {
        Summary = "Reads a key, or with 'prefix' a page of the keys that begin with it.",
        Parameters = [KeyParameter(Key), TextParameter("revision", "Reads at this revision or time: 1h30m ago, 14:00, or 2030-01-31T14:00. UTC unless a zone is given."), BooleanParameter("prefix", "Returns all keys that begin with the key, as JSON."), .. ListParameters(), HeaderParameter("If-None-Match", "A tag. Responds with 304 if the key still has this tag.")],
        Responses = CreateResponses("The value, byte for byte; or the page.", "*/*"),
    };

    private static OpenApiOperation Head() => new()
    {
        Summary = "Returns the headers of GET, without the value.",
        Parameters = [KeyParameter(Key)],
        Responses = CreateResponses("The key exists.", "*/*"),
    };

    private static OpenApiOperation Delete(OpenApiParameter key) => new()
    {
        Summary = "Deletes a key, or with 'prefix' all keys that begin with it.",
        Parameters = [key, BooleanParameter("prefix", "Selects all keys that begin with the key."), HeaderParameter("If-Match", IfMatch)],
        Responses = CreateResponses("How many keys were deleted.", Json),
    };

    private static OpenApiOperation List() => new()
    {
        Summary = "Lists all keys of the store, a page at a time.",
        Parameters = [TextParameter("key", "A key that does not fit into a path. With 'prefix', lists the keys that begin with it; otherwise returns its value."), BooleanParameter("prefix", "Selects all keys that begin with the key."), TextParameter("delimiter", "Groups keys into folders whose names end with this character.", "/"), .. ListParameters()[1..]],
        Responses = CreateResponses("The page, with 'next' if more pages follow.", Json),
    };

    private static OpenApiOperation Txn() => new()
    {
        Summary = "Runs 'then' if all conditions hold, otherwise 'else', in one step.",
        RequestBody = new OpenApiRequestBody
        {
            Required = true,
            Content = new Dictionary<string, IOpenApiMediaType> { [Json] = new OpenApiMediaType { Schema = new OpenApiSchema { Type = JsonSchemaType.Object }, Example = JsonNode.Parse(TransactionExample) } },
        },
        Responses = CreateResponses("Whether the conditions held, and the result of each operation.", Json),
    };

    private static OpenApiOperation Changes(OpenApiParameter key) => new()
    {
        Summary = "Lists who changed what and when, newest first. With 'follow', streams changes as server-sent events.",
        Parameters =
        [
            key, BooleanParameter("prefix", "Selects all keys that begin with the key."),
            TextParameter("since", "Earliest time: 1h30m ago, 14:00, or 2030-01-31T14:00. UTC unless a zone is given.", "1h"), TextParameter("until", "Latest time."),
            TextParameter("from", "The first revision, or a time, which means the revision at that time."), TextParameter("to", "The last revision, or a time."),
            TextParameter("user", "The user who made the change."), TextParameter("address", "The client's address, or its beginning, such as 10.0."), TextParameter("way", "grpc, rest, dashboard, lease-expiry or server."),
            TextParameter("contains", "Part of the key."), TextParameter("client", "Part of the client's User-Agent."), TextParameter("kind", "create, update or delete."),
            NumberParameter("limit", "Number of changes on a page, 1 to 1000; default 100."), TextParameter("cursor", "'next' of the previous page."), BooleanParameter("follow", "Streams new changes, and earlier changes with 'since' or 'from'."),
            NumberParameter("timeout", "With 'follow': " + StreamTimeout),
        ],
        Responses = CreateResponses("The changes, with 'next' if more pages follow.", Json),
    };

    private static OpenApiOperation Watch(OpenApiParameter key, int seconds) => new()
    {
        Summary = "Streams changes as server-sent events. Last-Event-ID continues an interrupted stream.",
        Parameters =
        [
            key,
            BooleanParameter("prefix", "Selects all keys that begin with the key."),
            TextParameter("revision", "The first revision, or a time. By default, streams only new changes."),
            NumberParameter("timeout", StreamTimeout, seconds),
            HeaderParameter("Last-Event-ID", "ID of the last event received. Browsers send it automatically."),
        ],
        Responses = CreateResponses("The changes.", "text/event-stream"),
    };

    private static OpenApiParameter[] ListParameters() =>
    [
        TextParameter("delimiter", "For lists: groups keys into folders whose names end with this character."),
        NumberParameter("limit", "For lists: number of entries on a page, 1 to 1000; default 100."),
        TextParameter("cursor", "For lists: 'next' of the previous page. All pages show the revision of the first page."),
        BooleanParameter("keysOnly", "For lists: omits the values."),
    ];

    public static OpenApiResponses CreateResponses(string success, string contentType, string status = "200") => new()
    {
        [status] = new OpenApiResponse { Description = success, Content = new Dictionary<string, IOpenApiMediaType> { [contentType] = new OpenApiMediaType() } },
        ["default"] = new OpenApiResponse
        {
            Description = "The error: 'code' for programs, 'detail' with cause and next step.",
            Content = new Dictionary<string, IOpenApiMediaType> { ["application/problem+json"] = new OpenApiMediaType() },
        },
    };
}

/// <summary>Creates the descriptions of parameters.</summary>
internal static class RestParameters
{
    public static OpenApiParameter KeyParameter(string example) => new()
    {
        Name = "key",
        In = ParameterLocation.Path,
        Required = true,
        Description = "The key. Slashes need no encoding; any byte may be written as %XX. Use the parameter 'key' for keys that do not fit into a path.",
        Schema = new OpenApiSchema { Type = JsonSchemaType.String },
        Example = JsonValue.Create(example),
    };

    public static OpenApiParameter BooleanParameter(string name, string description, bool? example = null) =>
        QueryParameter(name, description, JsonSchemaType.Boolean, example is { } value ? JsonValue.Create(value) : null);

    public static OpenApiParameter TextParameter(string name, string description, string? example = null) =>
        QueryParameter(name, description, JsonSchemaType.String, example is null ? null : JsonValue.Create(example));

    public static OpenApiParameter NumberParameter(string name, string description, long? example = null) =>
        QueryParameter(name, description, JsonSchemaType.Integer, example is { } value ? JsonValue.Create(value) : null);

    public static OpenApiParameter HeaderParameter(string name, string description) => new()
    {
        Name = name,
        In = ParameterLocation.Header,
        Description = description,
        Schema = new OpenApiSchema { Type = JsonSchemaType.String },
    };

    private static OpenApiParameter QueryParameter(string name, string description, JsonSchemaType type, JsonNode? example) => new()
    {
        Name = name,
        In = ParameterLocation.Query,
        Description = description,
        Schema = new OpenApiSchema { Type = type },
        Example = example,
    };
}
