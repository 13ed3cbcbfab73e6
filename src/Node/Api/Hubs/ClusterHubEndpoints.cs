using System.Collections.Frozen;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using WebEtcd.Logic.Messages;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>Registers and maps the public hub.</summary>
public static class ClusterHubEndpoints
{
    public const string Path = ClientPortGuard.HubPath;

    // Enough for any real key and range end in base64, although etcd allows 1.5 MiB.
    private const long MaxRequestBytes = 256 * 1024;

    /// <summary>Adds SignalR with the JSON protocol. The host provides <c>IClusterObserver</c>, <c>IWatchService</c> and <c>ICallerService</c>.</summary>
    public static IServiceCollection AddClusterHub(this IServiceCollection services)
    {
        services.AddSignalR()
            .AddHubOptions<ClusterHub>(options =>
            {
                options.MaximumReceiveMessageSize = MaxRequestBytes;
                options.StreamBufferCapacity = 16;
                options.AddFilter(new HubConnectionFilter());
            })
            .AddJsonProtocol(options =>
            {
                options.PayloadSerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.CamelCase;
                options.PayloadSerializerOptions.TypeInfoResolverChain.Insert(0, HubJson.Default);
            });

        // SignalR uses the last protocol of a name.
        return services.AddSingleton<IHubProtocol, CountedHubProtocol>();
    }

    /// <summary>
    /// Maps <c>/hubs/cluster</c>. Refuses pages of other origins unless <paramref name="corsOrigins"/> names them, because browsers do not apply
    /// CORS to WebSockets. A * opens only the REST APIs. Scripts send no Origin header.
    /// </summary>
    public static void MapClusterHub<THost>(this THost app, IEnumerable<string>? corsOrigins = null)
        where THost : IApplicationBuilder, IEndpointRouteBuilder
    {
        FrozenSet<string> origins = ClientPortGuard.ParseOrigins(corsOrigins ?? []);
        app.UseWhen(
            context => context.Request.Path.StartsWithSegments(Path, StringComparison.OrdinalIgnoreCase),
            branch => branch.Use((context, next) => RefuseOtherOriginsAsync(context, next, origins)).Use(HubAccess.RunAsync));
        app.MapHub<ClusterHub>(Path, options =>
        {
            options.Transports = HttpTransportType.WebSockets | HttpTransportType.ServerSentEvents | HttpTransportType.LongPolling;
            options.ApplicationMaxBufferSize = HubOutput.BufferBytes;
            options.TransportMaxBufferSize = HubOutput.BufferBytes;
        });
    }

    private static Task RefuseOtherOriginsAsync(HttpContext context, RequestDelegate next, FrozenSet<string> origins)
    {
        string? origin = context.Request.Headers.Origin;
        bool allowed = string.IsNullOrEmpty(origin)
            || string.Equals(origin, $"{context.Request.Scheme}://{context.Request.Host}", StringComparison.OrdinalIgnoreCase)
            || origins.Contains(origin);
        if (allowed)
        {
            return next(context);
        }

        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        string reason = $"The origin '{origin}' is not allowed to use the hub; --cors must name it, and * is not enough. ";
        return context.Response.WriteAsync(reason + ClientPortGuard.ProxyHint, context.RequestAborted);
    }
}

/// <summary>The items of the hub's streams.</summary>
[JsonSerializable(typeof(EventBatch))]
[JsonSerializable(typeof(MetricsMessage))]
[JsonSerializable(typeof(WatchBatch))]
internal sealed partial class HubJson : JsonSerializerContext;

/// <summary>
/// Requires a user's token while authentication is on. Checks each connection and each stream, because authentication may be enabled after the client has connected.
/// </summary>
internal static class HubAccess
{
    public static async Task RunAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            http.Items[IMessageMemory.UserItem] = await CheckAsync(http);
        }
        catch (HubException error)
        {
            // Without a leader, a member cannot judge every token, and the client must not discard it.
            bool isUnjudged = error.InnerException is EtcdException { Error.Code: StatusCode.Unavailable };
            http.Response.StatusCode = isUnjudged ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status401Unauthorized;
            await http.Response.WriteAsync($"The hub needs the token of a user: {error.Message}", http.RequestAborted);
            return;
        }

        await next(http);
    }

    /// <summary>Returns the caller's user; empty while authentication is off.</summary>
    /// <exception cref="HubException">The call has no valid token.</exception>
    public static async Task<string> CheckAsync(HttpContext http)
    {
        try
        {
            ICallerService callers = CallersOf(http);
            return callers.IsAuthenticationEnabled ? await callers.NameAsync(ContextOf(http, http.RequestAborted)) : "";
        }
        catch (EtcdException error)
        {
            throw new HubException(error.Message, error);
        }
    }

    /// <summary>Also true while authentication is off. Call it after <see cref="CheckAsync"/>.</summary>
    public static async Task<bool> IsRootAsync(HttpContext http) =>
        !CallersOf(http).IsAuthenticationEnabled || await CallersOf(http).IsRootAsync(ContextOf(http, http.RequestAborted));

    public static bool LacksRootRole(HttpContext http, string user) => CallersOf(http).LacksRootRole(user);

    /// <summary>
    /// Returns the check that a running stream repeats. The stream outlasts a session, but not its user, its password or a named token:
    /// the check then throws <see cref="HubException"/>.
    /// </summary>
    public static async Task<Func<Task>> TrackAsync(HttpContext http, string user)
    {
        Action requirePassword;
        try
        {
            requirePassword = await CallersOf(http).TrackPasswordAsync(ContextOf(http, http.RequestAborted));
        }
        catch (EtcdException error)
        {
            throw new HubException(error.Message);
        }

        return () => CheckAgainAsync(http, user, requirePassword);
    }

    private static Task CheckAgainAsync(HttpContext http, string user, Action requirePassword)
    {
        try
        {
            requirePassword();
        }
        catch (EtcdException error)
        {
            throw new HubException(error.Message);
        }

        return CallersOf(http).IsLockedOut(user) || (TokenOf(http) is { } token && NamedTokenText.IdOf(token) is not null)
            ? CheckAsync(http)
            : Task.CompletedTask;
    }

    /// <summary>Returns the token that the client sent when it connected; null if it sent none.</summary>
    private static string? TokenOf(HttpContext http) =>
        BearerToken.Parse(http.Request.Headers.Authorization.FirstOrDefault() ?? http.Request.Query["access_token"].FirstOrDefault());

    public static CallContext ContextOf(HttpContext http, CancellationToken cancellation)
    {
        IClientPeerFeature? peer = http.Features.Get<IClientPeerFeature>();
        return new CallContext
        {
            Token = TokenOf(http),
            Peer = peer?.Peer ?? http.Connection.RemoteIpAddress?.ToString() ?? "",
            Origin = (peer as ClientConnection)?.OriginOf(
                ChangeSource.Rest, http.Request.Headers, forwardedFor: http.Features.Get<IForwardedClient>()?.Address),
            Api = "hub",
            Cancellation = cancellation,
        };
    }

    private static ICallerService CallersOf(HttpContext http) => http.RequestServices.GetRequiredService<ICallerService>();
}
