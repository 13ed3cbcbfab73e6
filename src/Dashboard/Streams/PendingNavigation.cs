using Microsoft.JSInterop;
using WebEtcd.Dashboard.Navigation;

namespace WebEtcd.Dashboard.Streams;

/// <summary>The navigation that follows the answer to a request. It takes place only if the user is still where they made the request.</summary>
/// <param name="origin">The address of the page at the time of the request.</param>
/// <param name="closed">Canceled when the component that made the request leaves the page.</param>
internal sealed class PendingNavigation(IJSRuntime script, string origin, RequestSequence.Request request, CancellationToken closed)
{
    /// <summary>Whether the component has made no later request.</summary>
    public bool IsLatest => request.IsLatest;

    /// <summary>The browser compares the addresses, because the node learns of a click on a link only later.</summary>
    public void NavigateTo(string link, bool replace = false)
    {
        if (request.IsLatest && !closed.IsCancellationRequested)
        {
            script.Post("webetcd.navigateFrom", origin, link, replace);
        }
    }
}
