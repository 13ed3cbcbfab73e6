using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Services;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Writes, reads, lists and deletes keys.</summary>
internal sealed class KeyRoutes(
    IKeyValueService keys,
    IKeyBrowserService browser,
    ILeaseService leases,
    RevisionParameter revisions,
    NameHints hints,
    ChangeWaiter waiter,
    RestApiOptions options) : IRestRoutes
{
    private const string NotModified = "The key's ETag matches If-None-Match.";

    private static readonly RestParameter IfMatch =
        Header("If-Match", "Compare-and-swap: the ETag that the key must still have, such as \"17\"; otherwise responds with 412.");

    private static readonly RestParameter Wait =
        Number("wait", $"Delays the read until the key or prefix changes, but at most this many seconds, up to {ReadWait.MaxSeconds}.")
            .Within(0, ReadWait.MaxSeconds);

    private static readonly RestParameter After =
        Number("after", "With 'wait': the Etcd-Revision of the previous read. Any later change ends the wait. By default, the next one.").Within(0);

    private static readonly RestParameter Serializable = Flag(
        SerializableParameter.Name,
        "Reads this member's state, which needs no quorum and may be stale. Not with 'wait', 'delimiter' or a time as 'revision'.");

    private static readonly RestResponse NotFound = new(StatusCodes.Status404NotFound, "There is no such key.", [RestContent.Problem])
    {
        Headers = [RestHeader.Revision, RestHeader.ReadRevision],
    };

    private static readonly RestContent Bytes = RestContent.File("application/octet-stream");

    private readonly KeyWriter _writer = new(keys, leases, options.MaxRequestBytes);
    private readonly ValueReader _reader = new(keys, revisions, waiter);
    private readonly KeyLister _lister = new(keys, browser, revisions, hints, waiter);
    private readonly KeyDeleter _deleter = new(keys);

    public static void Map(RouteGroupBuilder api)
    {
        api.WithMetadata(RouteTrait.SuggestsKeys);
        MapPut(api, "/keys/{key}", "putValue", PathKey())
            .WithSummary("Writes the value of a key.");

        api.MapGet("/keys/{key}", (KeyRoutes routes, RestCall call) => routes.ReadAsync(call))
            .WithName("getValue")
            .WithSummary("Reads the value of a key.")
            .WithDescription("With the 'prefix' parameter, this path lists keys as GET /api/v1/keys does.")
            .WithParameters(
                PathKey(),
                RevisionOrTime,
                Header("If-None-Match", "Responds with 304 if the key still has this ETag."),
                Wait,
                After,
                Serializable)
            .WithMetadata(RouteTrait.ChecksOwnParameters)
            .WithResponse("The value, byte for byte. The content type is detected automatically.", [RestContent.Text(), Bytes])
            .WithResponse(NotModified, [], StatusCodes.Status304NotModified)
            .WithResponseHeaders(RestHeader.OfValue)
            .WithMetadata(NotFound);

        api.MapMethods("/keys/{key}", [HttpMethods.Head], (KeyRoutes routes, RestCall call) => routes.ReadAsync(call))
            .WithName("checkKey")
            .WithSummary("Checks that a key exists, and returns its headers without the value.")
            .WithParameters(PathKey())
            .WithMetadata(RouteTrait.ChecksOwnParameters)
            .WithResponse("The key exists.", [])
            .WithResponse(NotModified, [], StatusCodes.Status304NotModified)
            .WithResponseHeaders(RestHeader.OfValue)
            .WithMetadata(NotFound);

        MapDelete(api, "/keys/{key}", "deleteKey", PathKey())
            .WithSummary("Deletes a key, or with 'prefix' all keys that begin with it.");

        api.MapGet("/keys", (KeyRoutes routes, RestCall call) => routes.ReadAsync(call))
            .WithHead()
            .WithName("listKeys")
            .WithSummary("Lists all keys, or those with a prefix, a page at a time.")
            .WithParameters(
                QueryKey("With 'prefix', lists the keys that begin with it. Otherwise the response is the value of this key."),
                Prefix,
                Text("delimiter", "Groups keys into folders whose names end with this character.", "/"),
                Number("limit", "Number of entries on a page, 1 to 1000; default 100.").Within(1, ListQuery.MaxLimit),
                Text("cursor", "'next' of the previous page. All pages show the revision of the first page."),
                Flag("keysOnly", "Omits the values."),
                Flag(JsonValueArray.Parameter, "Returns no page, but one JSON array of all values that are JSON objects or arrays."),
                RevisionOrTime,
                Wait,
                After,
                Serializable)
            .WithMetadata(RouteTrait.ChecksOwnParameters)
            .WithResponse<KeyListBody>("The page, with 'next' if more pages follow. With 'jsonValues', an array of values instead.")
            .WithResponse(NotModified, [], StatusCodes.Status304NotModified)
            .WithResponseHeaders([.. RestHeader.OfValue, RestHeader.OtherValues])
            .WithMetadata(NotFound);

        RestParameter oddKey = QueryKey(
            "The key. Use this parameter for keys with a leading slash, and others that a path would change.", "config//odd");
        MapPut(api, "/keys", "putValueByQuery", oddKey)
            .WithSummary("Writes a key that is named in the query, such as one with a leading slash.");
        MapDelete(api, "/keys", "deleteKeyByQuery", oddKey)
            .WithSummary("Deletes a key or a prefix that is named in the query.");
    }

    private static RouteHandlerBuilder MapPut(RouteGroupBuilder api, string path, string name, RestParameter key) =>
        api.MapPut(path, (KeyRoutes routes, RestCall call) => routes._writer.HandleAsync(call))
            .WithName(name)
            .WithDescription("The body is the value, byte for byte.")
            .WithParameters(
                key,
                Number("ttl", "Deletes the key after this many seconds.").Within(1),
                Text("lease", "Attaches the key to this lease."),
                IfMatch,
                Header("If-None-Match", "With *, writes only if the key does not exist; otherwise responds with 412."),
                Note)
            .WithBody([RestContent.Text("""{"colour":"blue"}"""), Bytes])
            .WithResponseHeaders(RestHeader.ETag)
            .WithResponse<WrittenKeyBody>("The key was written, and the ETag header has its new tag.")
            .WithResponse<WrittenKeyBody>("With If-None-Match: *, the key was created.", StatusCodes.Status201Created);

    private static RouteHandlerBuilder MapDelete(RouteGroupBuilder api, string path, string name, RestParameter key) =>
        api.MapDelete(path, (KeyRoutes routes, RestCall call) => routes._deleter.HandleAsync(call))
            .WithName(name)
            .WithParameters(key, Prefix, IfMatch, Header("If-None-Match", "Deletes the key only if it has another ETag; otherwise responds with 412."), Note)
            .WithResponse<DeletedKeysBody>("How many keys were deleted.");

    private Task ReadAsync(RestCall call) => call.IsPrefix ? _lister.HandleAsync(call) : _reader.HandleAsync(call);
}
