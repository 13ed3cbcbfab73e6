using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>Adds etcd's JSON gateway to a host.</summary>
internal static class GatewayApiExtensions
{
    private const string DescriptionPath = "/swagger";

    /// <summary>
    /// Registers the routes and their OpenAPI document. They use the services in the container; routes whose service is missing respond with
    /// "unimplemented".
    /// </summary>
    public static IServiceCollection AddGateway(this IServiceCollection services, Action<GatewayApiOptions>? configure = null)
    {
        GatewayApiOptions options = new();
        configure?.Invoke(options);
        services.AddSingleton(provider =>
        {
            options.Memory = provider.GetService<ClientMemory>() ?? options.Memory;
            return options;
        });
        services.AddSingleton<GatewayRouteTable>();
        services.AddSingleton(provider => new ClientPortGuard(provider.GetRequiredService<GatewayApiOptions>()));
        services.AddGatewayDescription();
        return services;
    }

    /// <summary>
    /// Adds the guard of the client port and the <c>/v3</c> routes. Call it first, and <c>UseRouting</c> after it: otherwise routing runs first, and
    /// endpoints that short-circuit are not guarded. Requests that the gateway answers or refuses reach no other middleware.
    /// </summary>
    public static IApplicationBuilder UseGateway(this IApplicationBuilder app)
    {
        IServiceProvider services = app.ApplicationServices;
        RequestDelegate webSockets = GatewayMiddleware.BuildWebSocketPipeline(app);
        app.Use(next => new GatewayMiddleware(
            next,
            webSockets,
            services.GetRequiredService<GatewayRouteTable>(),
            services.GetRequiredService<ClientPortGuard>(),
            services.GetRequiredService<GatewayApiOptions>()).InvokeAsync);
        return app.Use(next =>
        {
            RequestDelegate description = LazyPipeline.Of(app, UseDescription, next);
            return http => http.Request.Path.StartsWithSegments(DescriptionPath, StringComparison.OrdinalIgnoreCase) ? description(http) : next(http);
        });
    }

    /// <summary>
    /// Maps every route as an endpoint, for the API explorer and Swagger. With <see cref="UseGateway"/>, the middleware responds before requests reach these
    /// endpoints.
    /// </summary>
    public static IEndpointRouteBuilder MapGateway(this IEndpointRouteBuilder endpoints)
    {
        if (!endpoints.ServiceProvider.GetRequiredService<GatewayApiOptions>().ServesRoutes)
        {
            return endpoints;
        }

        GatewayRouteTable table = endpoints.ServiceProvider.GetRequiredService<GatewayRouteTable>();
        ClientPortGuard guard = endpoints.ServiceProvider.GetRequiredService<ClientPortGuard>();
        foreach (GatewayRoute route in table.Routes)
        {
            endpoints.MapPost(route.Path, http => InvokeAsync(http, route, guard))
                .WithName(route.Path)
                .WithSummary(route.Summary)
                .WithTags(route.Tag)
                .WithMetadata(route, route.Method);
        }

        return endpoints;
    }

    private static void UseDescription(IApplicationBuilder app)
    {
        app.UseSwagger();
        app.UseSwaggerUI(ui =>
        {
            ui.SwaggerEndpoint("v3/swagger.json", "WebEtcd v3"); // relative to /swagger, so that it works behind a proxy
            ui.DocumentTitle = "WebEtcd REST API";
        });
    }

    // Routing ignores case and trailing slashes, but etcd's paths are exact.
    private static Task InvokeAsync(HttpContext http, GatewayRoute route, ClientPortGuard guard)
    {
        if (guard.TryRespond(http, out Task response))
        {
            return response;
        }

        if (http.Request.Path.Value != route.Path)
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        return route.InvokeAsync(http);
    }
}

/// <summary>Registers the OpenAPI document of the API.</summary>
internal static class GatewayApiDescription
{
    private const string Token = "token";

    public static IServiceCollection AddGatewayDescription(this IServiceCollection services)
    {
        services.AddTransient(provider => new GatewayExamples(provider.GetService<EtcdStateMachine>(), provider.GetService<ResponseHeaders>()));
        services.AddEndpointsApiExplorer();
        services.AddSwaggerGen(swagger =>
        {
            swagger.SwaggerDoc("v3", new OpenApiInfo
            {
                Title = "WebEtcd",
                Version = "v3",
                Description = "etcd's v3 API as JSON. Keys and values are base64; 64-bit numbers are strings in responses, and strings or numbers in requests. Responses omit fields that have their default value.",
            });
            swagger.OperationFilter<GatewayOperationFilter>();
            swagger.DocumentFilter<GatewayDocumentFilter>();

            // The sort is stable, so the operations of all documents keep the order of their routes.
            swagger.OrderActionsBy(static _ => "");
            swagger.AddSecurityDefinition(Token, new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.ApiKey,
                In = ParameterLocation.Header,
                Name = "Authorization",
                Description = "While authentication is on: a named token, or the token from /v3/auth/authenticate.",
            });
            swagger.AddSecurityRequirement(document => new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(Token, document)] = [] });
        });
        return services;
    }
}

/// <summary>Lists the services in the order of their routes, which begin with keys and watches.</summary>
internal sealed class GatewayDocumentFilter : IDocumentFilter
{
    public void Apply(OpenApiDocument swaggerDoc, DocumentFilterContext context)
    {
        if (context.DocumentName == "v3")
        {
            swaggerDoc.Tags = context.ApiDescriptions
                .SelectMany(static api => api.ActionDescriptor.EndpointMetadata.OfType<GatewayRoute>())
                .DistinctBy(static route => route.Tag)
                .Select(static route => new OpenApiTag { Name = route.Tag })
                .ToHashSet();
        }
    }
}

/// <summary>Settings of the JSON gateway.</summary>
internal sealed class GatewayApiOptions
{
    public ClientMemory Memory { get; set; } = ClientMemory.CreateDefault();

    private const int GrpcOverheadBytes = 512 * 1024;
    private const long MinBodyLimitBytes = 16 * 1024 * 1024;

    /// <summary>False to answer <c>/v3</c> like any unknown path. The guard of the client port stays.</summary>
    public bool ServesRoutes { get; set; } = true;

    /// <summary>Origins (<c>https://host:port</c>, or <c>*</c> for all) whose web pages may call the API. By default, only the server's own pages may.</summary>
    public IReadOnlyList<string> CorsOrigins { get; set; } = [];

    /// <summary>
    /// Host names that requests without TLS may use; <c>*</c> for all. If the list is empty (the default), browsers may use
    /// IP addresses, localhost and the hosts of <see cref="OwnUrls"/>, and other clients may use any name.
    /// </summary>
    public IReadOnlyList<string> HostAllowList { get; set; } = [];

    /// <summary>Writes a refusal in the form of the API that was called. Returns null for paths whose refusals are plain text.</summary>
    public Func<HttpContext, Refusal, Task?>? WriteRefusal { get; set; }

    /// <summary>The URLs this node listens on and advertises to clients.</summary>
    public IReadOnlyList<Uri> OwnUrls { get; set; } = [];

    /// <summary>Maximum size of a request in bytes, as etcd's --max-request-bytes. Default 1.5 MiB.</summary>
    public long MaxRequestBytes { get; set; } = 1536 * 1024;

    /// <summary>Maximum number of operations in a transaction (etcd's <c>--max-txn-ops</c>).</summary>
    public int MaxTxnOps { get; set; } = 128;

    /// <summary>Maximum size of a message in bytes, in protobuf; etcd's gRPC server has the same limit.</summary>
    public long MaxMessageBytes => MaxRequestBytes + GrpcOverheadBytes;

    /// <summary>Maximum size of a message's JSON text in bytes. JSON may need six characters for one byte.</summary>
    public long MaxBodyBytes => Math.Max(MinBodyLimitBytes, MaxMessageBytes * 6);
}
