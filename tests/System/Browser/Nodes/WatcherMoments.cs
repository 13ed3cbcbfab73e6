using Microsoft.Playwright;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.SystemTests.Browser.Browsing;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>The places of the page Keys that show watchers, and the menu of the open key.</summary>
internal static class WatcherMoments
{
    /// <param name="node">Has three members and the <see cref="DemoData"/>.</param>
    /// <param name="look">Called with the name of each state.</param>
    public static async Task VisitAsync(DemoNode node, Window window, Func<string, Task> look)
    {
        IPage page = window.Page;
        node.Clients.Watchers = WatcherReports.Stalled;
        await window.ShowAsync("/ui/keys?prefix=/config/app/");
        await UnfoldAsync(".keys__foot");
        await look("watchers-folder");

        await window.ShowAsync("/ui/keys?prefix=/config/app/&key=/config/app/database");
        await page.OpenKeyMenuAsync();
        await look("key-menu");
        node.Clients.Watchers = query => WatcherReports.Stalled(query).WithSilentMember();
        await page.KeyAction("Delete key…").ClickAsync();
        await UnfoldAsync("dialog");
        await look("watchers-delete");

        node.Clients.Watchers = WatcherReports.Stalled;
        await page.GetByRole(AriaRole.Button, new() { Name = "Delete key", Exact = true }).ClickAsync();
        await UnfoldAsync(".undo");
        await look("watchers-sent");

        node.Clients.Watchers = WatcherReports.CaughtUp;
        await window.ShowAsync("/ui/copy?from=/config/app/&to=/config/new/&rename=1");
        await Expect(page.Locator(".bulk .watchers__count")).ToHaveTextAsync("These keys have 12 watchers");
        await look("watchers-dry-run");
        await page.Locator(".bulk__run .button").ClickAsync();
        await UnfoldAsync(".bulk__result");
        await look("watchers-run");

        async Task UnfoldAsync(string place)
        {
            await page.Locator($"{place} button.watchers__line").ClickAsync();
            await page.Locator($"{place} .watchers__list").WaitForAsync();
        }
    }
}
