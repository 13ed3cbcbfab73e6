using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Services;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Streams the changes of a key or a prefix, with their values.</summary>
internal sealed class WatchRoutes(IKeyValueService keys, KeyWatcher watcher, RevisionParameter revisions) : IRestRoutes
{
    public static void Map(RouteGroupBuilder api)
    {
        api.WithMetadata(RouteTrait.EndsWhenServerStops, RouteTrait.SuggestsKeys);
        MapWatch(api, "/watch/{key}", "watchKey", PathKey(), exampleSeconds: 2)
            .WithSummary("Streams the changes of a key, or with 'prefix' of all keys that begin with it.");
        MapWatch(api, "/watch", "watch", ChangedKey, exampleSeconds: 1)
            .WithSummary("Streams the changes of all keys, or of those named in the query.");
    }

    private static RouteHandlerBuilder MapWatch(RouteGroupBuilder api, string path, string name, RestParameter key, int exampleSeconds) =>
        api.MapGet(path, (WatchRoutes routes, RestCall call) => routes.WatchAsync(call))
            .WithHead()
            .WithName(name)
            .WithDescription("The changes are server-sent events. Last-Event-ID continues an interrupted stream.")
            .WithParameters(
                key,
                Prefix,
                Text("revision", "The first revision, or a time. By default, streams only new changes."),
                Number("timeout", StreamTimeout, exampleSeconds).Within(1, KeyWatcher.MaxTimeoutSeconds),
                Header("Last-Event-ID", "ID of the last event received. Browsers send it automatically."))
            .WithResponse("The changes.", [RestContent.Of<WatchEventBody>(RestContent.EventStream)]);

    private async Task WatchAsync(RestCall call)
    {
        WatchStart start = await WatchStart.FindAsync(call, keys, await revisions.ReadStartAsync(call) ?? 0);
        await watcher.StreamAsync(call, call.Context, start, EventWriter.WithValue);
    }
}
