using Microsoft.AspNetCore.SignalR;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>Counts each connection of the hub in the pool, and refuses one that does not fit.</summary>
internal sealed class HubConnectionFilter : IHubFilter
{
    /// <summary>What the hub adds to a network connection whose client reads nothing: its objects, and its buffers with a small item.</summary>
    public const int ConnectionBytes = 32 * 1024;

    private const string HeldKey = "memory";

    public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        await next(context);
        MemoryShare share = HttpBuffers.MemoryOf(context.Context.GetHttpContext()!).Budget.Clients;
        if (!share.TryTake(ConnectionBytes))
        {
            share.CountRefused();
            throw new HubException("this member has no memory for a further connection to the hub; use another member, or raise its limit");
        }

        context.Context.Items[HeldKey] = new HeldBytes(share.Release, ConnectionBytes, watch: null);
    }

    /// <summary>SignalR calls this only if <see cref="OnConnectedAsync"/> has succeeded.</summary>
    public Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next)
    {
        ((HeldBytes)context.Context.Items[HeldKey]!).Dispose();
        return next(context, exception);
    }
}
