using Microsoft.Playwright;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>
/// Waits for the address of a page. Use it in place of Playwright's <c>WaitForURLAsync</c>: that checks the address first and
/// listens for navigations afterwards, so it misses one that comes in between.
/// </summary>
internal static class PageAddress
{
    /// <summary>Waits until the page has such an address, and is loaded.</summary>
    public static async Task ReachAsync(this IPage page, string what, Func<Uri, bool> matches)
    {
        await Eventually.TrueAsync($"the way from {page.Url} to {what}", () => Task.FromResult(matches(new Uri(page.Url))));
        await page.WaitForFunctionAsync("() => document.readyState === 'complete'");
    }

    public static Task ReachAsync(this IPage page, string pathAndQuery) =>
        page.ReachAsync(pathAndQuery, address => address.PathAndQuery == pathAndQuery);
}
