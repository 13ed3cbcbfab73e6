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

        await WatchAsync("Watch folder", "jobs/001");
        await Expect(row).ToBeInViewportAsync();

        await row.ClickAsync();
        await WatchAsync("Watch key", "jobs/700");
        await Expect(page.Locator(".panel__title")).ToHaveTextAsync("jobs/700");

        // A link to the folder starts at its first row.
        await window.ShowAsync("/ui/keys?prefix=jobs/");
        await Expect(page.Locator("[data-key='jobs/000']")).ToBeInViewportAsync();

        async Task WatchAsync(string link, string key)
        {
            await page.GetByRole(AriaRole.Link, new() { Name = link }).ClickAsync();
            await Expect(page.Locator("h1")).ToHaveTextAsync("Changes and Watch");
            await page.Mouse.MoveAsync(0, 0);
            await node.PutAsync("elsewhere", "1");
            await node.PutAsync(key, link);
            await Expect(page.Locator(".change ins").First).ToHaveTextAsync(link);
            await Expect(page.Locator(".changes")).Not.ToContainTextAsync("elsewhere");
            await page.GoBackAsync();
        }
    }

    [Fact]
    public async Task Watch_shows_the_changed_line_and_holds_still_for_the_keyboard_but_not_after_a_click()
    {
        string lines = string.Concat(Enumerable.Range(0, 60).Select(i => $"option_{i}: enabled\n"));
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("app/pool", lines + "max: 50");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        ILocator state = page.Locator(".changes__state");
        ILocator newest = page.Locator(".change__key").First;
        await window.GoAsync("/ui/keys?prefix=app/");
        await page.GetByRole(AriaRole.Link, new() { Name = "Watch folder" }).ClickAsync();
        await ChangeAsync(60);
        await Expect(page.Locator(".change del").First).ToHaveTextAsync("max: 50");

        await page.GetByRole(AriaRole.Link, new() { Name = "From now on" }).PressAsync("Tab");
        await Expect(state).ToContainTextAsync("while the keyboard focus is in the list");
        await node.PutAsync("app/pool", lines + "max: 70");
        await Expect(state).ToContainTextAsync("1 waiting");
        await Expect(page.Locator(".change")).ToHaveCountAsync(2);

        // Playwright keeps every window active.
        await page.EvaluateAsync("() => { document.hasFocus = () => false; dispatchEvent(new Event('blur')); }");
        await Expect(page.Locator(".change")).ToHaveCountAsync(3);
        await page.EvaluateAsync("() => { delete document.hasFocus; dispatchEvent(new Event('focus')); }");
        await Expect(state).ToContainTextAsync("keyboard focus");

        await newest.ClickAsync();
        await Expect(newest).ToHaveAttributeAsync("aria-expanded", "true");
        await newest.ClickAsync();
        await page.Mouse.MoveAsync(0, 0);
        await Expect(newest).ToBeFocusedAsync();
        await ChangeAsync(80);

        async Task ChangeAsync(int max)
        {
            await node.PutAsync("app/pool", $"{lines}max: {max}");
            await Expect(page.Locator(".change ins").First).ToHaveTextAsync($"max: {max}");
        }
    }
}
