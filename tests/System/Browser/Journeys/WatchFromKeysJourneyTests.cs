using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>A folder and a key lead to their live changes with one click, and Back returns to the same place.</summary>
[Collection(BrowserCollection.Name)]
public sealed class WatchFromKeysJourneyTests(ChromiumFixture chromium)
{
    [Theory]
    [InlineData(1366, 650)]
    [InlineData(390, 844)]
    public async Task Back_returns_to_the_same_rows_and_the_same_key(int width, int height)
    {
        await using RealNode node = await RealNode.StartAsync();

        // More rows than the first read of a folder returns.
        await Parallel.ForAsync(0, 800, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (i, _) => await node.PutAsync($"jobs/{i:d3}", "waiting"));
        await using Window window = await chromium.OpenAsync(node.Address, width, height);
        IPage page = window.Page;
        ILocator row = page.Locator("[data-key='jobs/700'] .entry");
        await window.GoAsync("/ui/keys?prefix=jobs/");
        await Expect(page.Locator("tbody[data-total='800']")).ToBeAttachedAsync();
        await page.WaitForFunctionAsync("() => document.querySelector('.keytable__box').webetcdGo !== undefined");
        await page.Locator(".keytable__box").EvaluateAsync("box => box.scrollTop = 698 * box.querySelector('[data-row]').offsetHeight");
        await Expect(row).ToBeInViewportAsync();

        await WatchAsync("Watch this folder", "jobs/001");
        await Expect(row).ToBeInViewportAsync();

        await row.ClickAsync();
        await WatchAsync("Watch this key", "jobs/700");
        await Expect(page.Locator(".panel__title")).ToHaveTextAsync("jobs/700");

        // A link to the folder starts at its first row.
        await window.ShowAsync("/ui/keys?prefix=jobs/");
        await Expect(page.Locator("[data-key='jobs/000']")).ToBeInViewportAsync();

        async Task WatchAsync(string link, string key)
        {
            await page.GetByRole(AriaRole.Link, new() { Name = link }).ClickAsync();
            await Expect(page.Locator("h1")).ToHaveTextAsync("Changes");
            await page.Mouse.MoveAsync(0, 0);
            await node.PutAsync("elsewhere", "1");
            await node.PutAsync(key, link);
            await Expect(page.Locator(".change__value").First).ToHaveTextAsync(link);
            await Expect(page.Locator(".changes")).Not.ToContainTextAsync("elsewhere");
            await page.GoBackAsync();
        }
    }
}
