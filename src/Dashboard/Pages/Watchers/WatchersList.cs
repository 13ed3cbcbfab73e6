using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Watchers;

/// <summary>One page of watches and one page of connections, both of the serving member.</summary>
internal sealed class WatchersList(IClientInspector inspector, TimeProvider time)
{
    public const int PageSize = 50;

    /// <summary>Shortest time between two reads.</summary>
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(900);

    private DateTimeOffset _readAt;

    /// <summary>The last page that was read; null before the first response.</summary>
    public WatchesPage? Watches { get; private set; }

    /// <summary>The last page that was read; null before the first response.</summary>
    public ConnectionsPage? Connections { get; private set; }

    public EtcdError? Error { get; private set; }

    public bool IsDue => WallClock.HasPassed(ReadInterval, _readAt, time.GetUtcNow());

    public async Task LoadAsync(WatchersAddress address, CallContext call)
    {
        _readAt = time.GetUtcNow();
        try
        {
            Watches = await inspector.ListWatchesAsync(new WatchesQuery(address.Find, address.OnlyBehind, address.After, PageSize), call);
            Connections = await inspector.ListConnectionsAsync(new ConnectionsQuery(address.Find, address.ConnectionsAfter, PageSize), call);
            Error = null;
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            if (Error == EtcdErrors.PermissionDenied)
            {
                (Watches, Connections) = (null, null);
            }
        }
    }

    /// <summary>Cancels a watch and returns the result as a sentence.</summary>
    public async Task<string?> CancelAsync(OpenWatch watch, CallContext call)
    {
        string name = $"Watch {watch.Place.WatchId} of stream {watch.Place.StreamId}";
        return await inspector.CancelWatchAsync(watch.Place, call) ? $"{name} is canceled." : $"{name} had ended already.";
    }
}
