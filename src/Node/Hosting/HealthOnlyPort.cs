using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Operations;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;

namespace WebEtcd.Node.Hosting;

/// <summary>Connects the addresses of <see cref="MemberOptions.HealthOnlyUrls"/> with <see cref="HealthOnlyConnections"/>.</summary>
internal static class HealthOnlyPort
{
    private static readonly PathString[] ServedPaths = [.. MetricsPort.ServedPaths, "/version"];

    /// <summary>Marks the connections to an address, unless --listen-client-urls has it too, as <c>localhost</c> has 127.0.0.1.</summary>
    public static void ConfigureEndpoint(MemberOptions member, EndPoint address, ListenOptions listen)
    {
        if (ListenAddresses.Of(member.HealthOnlyUrls).Contains(address)
            && !ListenAddresses.Of(member.ListenClientUrls.Except(member.HealthOnlyUrls)).Contains(address))
        {
            // Not before a connection arrives: the service needs the node, which does not exist yet.
            IServiceProvider services = listen.ApplicationServices;
            listen.Use(next => connection => services.GetRequiredService<HealthOnlyConnections>().ServeAsync(connection, next));
        }
    }

    /// <summary>Must come after all middleware that changes the path. gRPC calls do not pass it, and are refused by their own.</summary>
    public static void UseHealthOnlyPort(this WebApplication app)
    {
        HealthOnlyConnections connections = app.Services.GetRequiredService<HealthOnlyConnections>();
        var refusal = new Refusal(StatusCodes.Status403Forbidden, "health_only", HealthOnlyConnections.Refusal.Message);
        app.Use((http, next) => connections.Restricts(http) && !MetricsPort.IsForOneOf(http, ServedPaths)
            ? ProblemResponse.TryWriteAsync(http, refusal) ?? PlainText.WriteErrorAsync(http, refusal.Status, refusal.Reason)
            : next(http));
    }
}
