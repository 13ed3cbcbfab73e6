using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.Extensions.DependencyInjection.Extensions;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Api.Rest.Routing;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Adds the REST API, <c>/api/v1</c>, to a host. Keys are text in the path, values are plain bodies.</summary>
internal static class RestApiExtensions
{
    /// <summary>Registers the API, which uses the same services as the other APIs.</summary>
    public static IServiceCollection AddRestApi(this IServiceCollection services, Action<RestApiOptions>? configure = null)
    {
        RestApiOptions options = new();
        configure?.Invoke(options);
        services.AddSingleton(options);
        services.TryAddSingleton<Ledger>();
        services.TryAddSingleton<FileConversions>();
        services.TryAddSingleton<RunService>();
        services.TryAddSingleton<BulkCalls>();
        services.AddSingleton<RestPipeline>();
        services.AddSingleton<IApiDescriptionProvider>(static provider => provider.GetRequiredService<RestPipeline>());
        services.AddSingleton<CallFilter>();
        services.AddSingleton<KeyWatcher>();
        services.AddSingleton<ChangeWaiter>();
        services.AddSingleton<NameHints>();
        services.AddSingleton<RevisionParameter>();

        // The OpenAPI document has the routes and their groups in this order, in which their examples work.
        return services
            .AddRoutes<KeyRoutes>(RestGroup.Keys)
            .AddRoutes<TxnRoute>(RestGroup.Keys)
            .AddRoutes<WatchRoutes>(RestGroup.Watches)
            .AddRoutes<WatchersRoute>(RestGroup.Watches)
            .AddRoutes<ChangeRoutes>(RestGroup.Changes)
            .AddRoutes<LeaseRoutes>(RestGroup.Leases)
            .AddRoutes<TransferRoutes>(RestGroup.Files)
            .AddRoutes<SearchRoutes>(RestGroup.Search)
            .AddRoutes<RestoreRoutes>(RestGroup.Backups)
            .AddRoutes<RunRoutes>(RestGroup.Runs)
            .AddRoutes<LimitRoutes>(RestGroup.Limits)
            .AddRoutes<ClusterRoute>(RestGroup.Cluster)
            .AddRoutes<ElectionRoute>(RestGroup.Cluster)
            .AddRoutes<CopyRoute>(RestGroup.Cluster)
            .AddRoutes<FindingsRoute>(RestGroup.Monitoring)
            .AddRoutes<BusiestRoute>(RestGroup.Monitoring)
            .AddRoutes<SlowRequestsRoute>(RestGroup.Monitoring)
            .AddRoutes<SupportRoute>(RestGroup.Monitoring)
            .AddRoutes<NotifyTestRoute>(RestGroup.Monitoring)
            .AddRoutes<FollowRoutes>(RestGroup.Following)
            .AddRoutes<CredentialRoutes>(RestGroup.Access)
            .AddRestDescription();
    }

    /// <summary>Restores the undecoded paths of calls. Add this before the guard of the client port, so that the guard sees no keys.</summary>
    public static IApplicationBuilder UseUndecodedPaths(this IApplicationBuilder app) => app.Use(UndecodedPath.RestoreAsync);

    /// <summary>Handles calls under <c>/api/v1</c>. Add this after the guard of the client port, and before the host's routing.</summary>
    public static IApplicationBuilder UseRestApi(this IApplicationBuilder app) =>
        app.ApplicationServices.GetRequiredService<RestPipeline>().AddTo(app);

    private static IServiceCollection AddRoutes<T>(this IServiceCollection services, RestGroup group)
        where T : class, IRestRoutes => services.AddSingleton<T>().AddSingleton(new RouteMapper(T.Map, group));
}
