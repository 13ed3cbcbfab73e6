using Microsoft.AspNetCore.Components;
using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages;
using WebEtcd.Dashboard.Pages.Consoles;

namespace WebEtcd.Dashboard.Layout;

/// <summary>Replaces the pages that would describe the copy of a console instead of what it shows.</summary>
internal static class ConsoleRoutes
{
    /// <param name="address">Relative to the base of the dashboard.</param>
    public static RouteData Choose(RouteData route, string address, IServiceProvider services)
    {
        if (services.FindConsole() is null)
        {
            return route;
        }

        // An address that is not understood here gets no page.
        string path = PageDirectory.PathOf(address);
        return PageDirectory.Find(services, address)?.Link switch
        {
            PageLinks.Root => new RouteData(typeof(ConsoleOverview), route.RouteValues),
            PageLinks.Storage => new RouteData(typeof(ConsoleSpace), route.RouteValues),
            null => new RouteData(typeof(NotFound), new Dictionary<string, object?> { [nameof(NotFound.Rest)] = path.Split('/', 2)[^1] }),
            _ => route,
        };
    }
}
