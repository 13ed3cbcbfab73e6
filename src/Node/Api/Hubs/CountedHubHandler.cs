using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Options;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>Serves the connections of the hub and of pages, and counts what they receive from the handshake on.</summary>
internal sealed class CountedHubHandler<[DynamicallyAccessedMembers(HubMembers.Called)] THub>(
    ClientMemory memory,
    TimeProvider time,
    HubLifetimeManager<THub> lifetimes,
    IHubProtocolResolver protocols,
    IOptions<HubOptions> globalOptions,
    IOptions<HubOptions<THub>> hubOptions,
    ILoggerFactory loggers,
    IUserIdProvider users,
    IServiceScopeFactory scopes)
    : HubConnectionHandler<THub>(lifetimes, protocols, globalOptions, hubOptions, loggers, users, scopes)
    where THub : Hub
{
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        IDuplexPipe transport = connection.Transport;
        using CountedInput input = new(transport.Input, memory.Messages, time);
        connection.Transport = new CountedTransport(input, transport.Output);
        await base.OnConnectedAsync(connection);
    }

    private sealed record CountedTransport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}

internal static class HubMembers
{
    public const DynamicallyAccessedMemberTypes Called =
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicMethods;
}
