using Microsoft.AspNetCore.Http.Features;

namespace WebEtcd.Node.Api;

/// <summary>
/// A branch of the host's pipeline, with its own routes, that is built when its first request arrives. So a node that no browser uses starts sooner and needs
/// less memory. Code that maps routes can use it like a host.
/// </summary>
internal sealed class LazyPipeline : IApplicationBuilder, IEndpointRouteBuilder
{
    /// <summary>Each branch adds its routes to a list of the host, which is not safe for several threads.</summary>
    private static readonly Lock s_building = new();

    private readonly IApplicationBuilder _pipeline;
    private readonly IEndpointRouteBuilder _routes;

    private LazyPipeline(IApplicationBuilder pipeline, IEndpointRouteBuilder routes) => (_pipeline, _routes) = (pipeline, routes);

    public IServiceProvider ServiceProvider => _routes.ServiceProvider;

    public ICollection<EndpointDataSource> DataSources => _routes.DataSources;

    public IServiceProvider ApplicationServices
    {
        get => _pipeline.ApplicationServices;
        set => _pipeline.ApplicationServices = value;
    }

    public IFeatureCollection ServerFeatures => _pipeline.ServerFeatures;

    public IDictionary<string, object?> Properties => _pipeline.Properties;

    /// <summary>Returns a delegate that handles requests with the routes and middleware that <paramref name="map"/> adds.</summary>
    /// <param name="map">Called once, at the first request.</param>
    /// <param name="fallback">Handles requests without a matching route.</param>
    public static RequestDelegate Of(IApplicationBuilder app, Action<LazyPipeline> map, RequestDelegate fallback)
    {
        Lazy<RequestDelegate> branch = Branch(app, pipeline =>
        {
            pipeline.UseRouting();
            pipeline.UseEndpoints(routes => map(new LazyPipeline(pipeline, routes)));
            pipeline.Run(fallback);
        });
        CancellationToken stopping = app.ApplicationServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        return context =>
        {
            if (stopping.IsCancellationRequested)
            {
                // Refuse requests now, because a page that reconnects would delay the stop of the host.
                context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
                return Task.CompletedTask;
            }

            // Clears the result of the host's own routing, which has found no endpoint.
            context.SetEndpoint(null);
            context.Request.RouteValues.Clear();
            return branch.Value(context);
        };
    }

    /// <summary>Returns a branch that is built when it is first needed.</summary>
    public static Lazy<RequestDelegate> Branch(IApplicationBuilder app, Action<IApplicationBuilder> configure) => new(() =>
    {
        lock (s_building)
        {
            IApplicationBuilder pipeline = app.New();
            configure(pipeline);
            return pipeline.Build();
        }
    });

    public IApplicationBuilder Use(Func<RequestDelegate, RequestDelegate> middleware)
    {
        _pipeline.Use(middleware);
        return this;
    }

    public IApplicationBuilder New() => _pipeline.New();

    public RequestDelegate Build() => _pipeline.Build();

    public IApplicationBuilder CreateApplicationBuilder() => _routes.CreateApplicationBuilder();
}
