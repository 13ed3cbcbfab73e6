using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Http.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Options;
using WebEtcd.Logic.Messages;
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
        // A connection that polls outlasts this method, until its next poll or until SignalR drops it.
        Negotiations.Negotiation? negotiation = memory.Negotiations.Begin(connection.ConnectionId);
        connection.ConnectionClosed.Register(() => negotiation?.Dispose());
        connection.Features.Set(negotiation);

        MessageMemory.Account messages = memory.Messages.Of(NegotiationLimit.CallerOf(connection.GetHttpContext()!));
        connection.Features.Set<IMessageMemory>(messages);

        // The pool is charged for a page while its request lasts. That covers a WebSocket with its messages, but not a page that polls.
        bool isPage = typeof(THub) != typeof(ClusterHub);
        bool isCharged = isPage && connection.Features.Get<IHttpTransportFeature>()?.TransportType == HttpTransportType.WebSockets;
        Func<long, long> memoryOf = isCharged ? static _ => 0 : isPage ? MessageSizes.OfPage : MessageSizes.OfHub;

        IDuplexPipe transport = connection.Transport;
        using CountedInput input = new(transport.Input, messages.NewHold(), memoryOf, time)
        {
            OnHandshake = isCharged ? () => negotiation?.Dispose() : null,
        };
        connection.Transport = new CountedTransport(input, transport.Output);
        await base.OnConnectedAsync(connection);
    }

    private sealed record CountedTransport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}

/// <summary>The memory that received bytes take while SignalR parses them, one message at a time.</summary>
internal static class MessageSizes
{
    /// <summary>A message of a page can consist of headers or stream IDs, with an object for every two bytes.</summary>
    public const int PageCopies = 32;

    public static long OfPage(long bytes) => Math.Min(bytes, IMessageMemory.MaxPageMessageBytes) * PageCopies;

    /// <summary><see cref="CountedHubProtocol"/> allows only a few items.</summary>
    public static long OfHub(long bytes) => bytes * MessageMemory.Copies;
}

internal static class HubMembers
{
    public const DynamicallyAccessedMemberTypes Called =
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicMethods;
}
