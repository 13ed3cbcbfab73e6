using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>Counts each connection of the hub in the pool, and refuses one that does not fit.</summary>
internal sealed class HubConnectionFilter : IHubFilter
{
    /// <summary>What the hub adds to a network connection whose client reads nothing: its objects, and its buffers with a small item.</summary>
    public const int ConnectionBytes = 32 * 1024;

    public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        await next(context);
        MemoryShare share = HttpBuffers.MemoryOf(context.Context.GetHttpContext()!).Budget.Clients;
        if (!share.TryTake(ConnectionBytes))
        {
            share.CountRefused();
            throw new HubException("this member has no memory for a further connection to the hub; use another member, or raise its limit");
        }

        // A connection that polls outlasts its hub, until its next poll or until SignalR drops it.
        IFeatureCollection connection = context.Context.Features;
        connection.GetRequiredFeature<IConnectionLifetimeFeature>().ConnectionClosed.Register(() => share.Release(ConnectionBytes));
        connection.Get<Negotiations.Negotiation>()?.Dispose();
    }
}
