using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Api.Operations;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Options;
using WebEtcd.Node.Spans;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers and maps gRPC, the JSON gateway, the REST API and the operations endpoints.</summary>
internal static class ApiHosting
{
    public static IServiceCollection AddApis(this IServiceCollection services, NodeOptions options)
    {
        if (options.Tracing.Export is not null)
        {
            services.AddSingleton(options.Tracing).AddSingleton<SpanExport>().AddSingleton(static p => p.GetRequiredService<SpanExport>().Spans);
        }

        services.AddRouting();
        services.AddSingleton(typeof(HubConnectionHandler<>), typeof(CountedHubHandler<>));

        // CountedInput has the timeout of the handshake. SignalR's would count a pause of the node.
        services.Configure<HubOptions>(static hubs => hubs.HandshakeTimeout = TimeSpan.FromDays(1));
        services.AddGrpcApi(grpc =>
        {
            grpc.MaxRequestBytes = (int)options.Limits.MaxRequestBytes;
            grpc.MaxTxnOps = options.Limits.MaxTxnOps;
            grpc.SlowCall = options.Limits.SlowCall;
            grpc.CertificatesNameUsers = options.ClientTls.CertificatesNameUsers;
        });
        services.AddGateway(rest =>
        {
            SetBrowserRules(rest, options);
            rest.ServesRoutes = options.Member.ServesGateway;
            rest.MaxRequestBytes = options.Limits.MaxRequestBytes;
            rest.MaxTxnOps = options.Limits.MaxTxnOps;
        });
        services.AddRestApi(keys =>
        {
            keys.MaxRequestBytes = options.Limits.MaxRequestBytes;
            keys.MaxTxnOps = options.Limits.MaxTxnOps;
        });
        return services;
    }

    /// <summary>Sets the origins and host names that <see cref="ClientPortGuard"/> allows, and the form of its refusals.</summary>
    public static void SetBrowserRules(GatewayApiOptions gateway, NodeOptions options)
    {
        gateway.CorsOrigins = options.Security.CorsOrigins;
        gateway.HostAllowList = options.Security.HostWhitelist;
        gateway.WriteRefusal = ProblemResponse.TryWriteAsync;
        gateway.OwnUrls = [.. options.Member.ListenClientUrls, .. options.Member.AdvertiseClientUrls];
    }

    /// <summary>Maps the APIs. gRPC comes first, so that its calls pass no other middleware.</summary>
    /// <param name="mapOtherRoutes">Maps the dashboard and other rarely used routes, at the first request that no API handles.</param>
    /// <param name="restrictPorts">Adds the middleware of ports that serve only some paths.</param>
    public static WebApplication MapApis(
        this WebApplication app, ProxyOptions proxies, Action<LazyPipeline> mapOtherRoutes, Action<WebApplication>? restrictPorts = null)
    {
        app.UseUnreadBodyLimit();
        app.UseCutUploads();
        app.UseLagHeader();
        app.UseGrpcApi();
        app.Use(next => new ProxyMiddleware(next, proxies.Trusted, proxies.BasePath).InvokeAsync);
        app.UseUndecodedPaths();

        // Only now the path is final. A forwarded prefix has been cut off, and '..' in a key no longer leads out of the REST API.
        restrictPorts?.Invoke(app);
        app.UseGateway();
        app.UseRestApi();

        // Explicit, since the host would otherwise put routing first, and endpoints would run before the checks of the gateway.
        app.UseRouting();
        bool usesAuthorization = app.Services.GetService<IAuthorizationHandlerProvider>() is not null;
        if (usesAuthorization)
        {
            // Explicit, since the host would otherwise put authorization first, around every gRPC call.
            app.UseAuthorization();
        }

        app.MapGateway();
        app.MapOperations();
        app.MapFallback("{**path}", LazyPipeline.Of(app, pipeline =>
        {
            pipeline.Use(PageForms.AdmitAsync);
            if (app.Services.GetService<Ledger>() is { } ledger)
            {
                pipeline.Use(new PageLoads(ledger).AdmitAsync);
            }

            if (usesAuthorization)
            {
                pipeline.UseAuthorization();
            }

            mapOtherRoutes(pipeline);
            pipeline.Use(NegotiationLimit.AdmitAsync);
        }, NotFoundAsync));
        return app;
    }

    /// <summary>The response of Go's HTTP server.</summary>
    private static Task NotFoundAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status404NotFound;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return context.Response.WriteAsync("404 page not found\n");
    }
}
