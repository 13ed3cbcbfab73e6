using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The table of keys with large folders, and by keyboard alone.</summary>
[Collection(BrowserCollection.Name)]
public sealed class KeysTableJourneyTests(ChromiumFixture chromium)
{
    private const int Keys = 5000;

    [Fact]
    public async Task A_large_folder_is_scrolled_by_wheel_and_by_keyboard()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await Parallel.ForEachAsync(Enumerable.Range(0, Keys), (i, _) => new ValueTask(node.PutAsync($"/orders/2026/order-{i:d4}", "v")));
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/orders/2026/");
        await Expect(page.Locator(".keys__foot")).ToContainTextAsync("keys");
        await WaitForScriptAsync(page);
        await page.Locator(".keytable__box").EvaluateAsync("box => { box.scrollTop = box.scrollHeight / 2; }");
        await Expect(page.Locator(".entry__name:text-is('order-2510')")).ToBeInViewportAsync();

        ILocator focused = page.Locator(".entry:focus");
        await page.Locator(".entry").First.FocusAsync();
        await page.Keyboard.PressAsync("End");
        await Expect(focused).ToHaveTextAsync("order-4999");
        await page.Keyboard.PressAsync("Home");
        await Expect(focused).ToHaveTextAsync("order-0000");
        await page.Keyboard.PressAsync("ArrowDown");
        await Expect(focused).ToHaveTextAsync("order-0001");

        // A pause between two letters would start a new word.
        await page.EvaluateAsync("() => { const now = performance.now(); performance.now = () => now; }");
        await page.Keyboard.TypeAsync("order-33");
        await Expect(focused).ToHaveTextAsync("order-3300");
        await page.Keyboard.PressAsync("Space");
        await Expect(page.Locator(".keys__picked")).ToHaveTextAsync("1 key selected");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator(".panel__title")).ToHaveTextAsync("/orders/2026/order-3300");
    }

    [Fact]
    public async Task Folders_are_entered_and_left_with_the_arrows()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await node.PutAsync("/orders/2026/order-0000", "v");
        await node.PutAsync("/orders/2026/order-0001", "v");
        await node.PutAsync("/config/app/a", "1");
        await node.PutAsync("/config/web/b", "2");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys");
        await Expect(page.Locator(".entry__name")).ToHaveTextAsync(["/config/", "/orders/2026/"]);
        await WaitForScriptAsync(page);
        await page.Locator(".entry").First.FocusAsync();
        await page.Keyboard.PressAsync("ArrowRight");
        await Expect(page.Locator(".entry__name")).ToHaveTextAsync(["app/", "web/"]);
        await WaitForScriptAsync(page);
        await page.Locator(".entry").First.FocusAsync();
        await page.Keyboard.PressAsync("ArrowLeft");
        await Expect(page.Locator(".entry__name")).ToHaveTextAsync(["/config/", "/orders/2026/"]);
        await page.Locator(".tree__link").Nth(1).FocusAsync();
        await page.Keyboard.PressAsync("ArrowRight");
        await Expect(page.Locator(".tree__name")).ToHaveTextAsync(["/config", "app", "web", "/orders/2026"]);
        await page.Keyboard.PressAsync("ArrowDown");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator(".entry__name")).ToHaveTextAsync(["a"]);
    }

    /// <summary>A new table scrolls and takes keys only when its script is attached, which also makes one row reachable by Tab.</summary>
    private static Task WaitForScriptAsync(IPage page) => Expect(page.Locator(".entry[tabindex='0']")).ToHaveCountAsync(1);

    private static ILocatorAssertions Expect(ILocator locator) => Assertions.Expect(locator);
}
