using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The command palette, by keyboard alone.</summary>
[Collection(BrowserCollection.Name)]
public sealed class PaletteJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task Pages_and_keys_are_opened_by_keyboard()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        string folder = $"/palette-{Guid.NewGuid():N}/";
        await node.PutAsync(folder + "one", "1");
        await node.PutAsync(folder + "two", "2");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui");
        await page.Keyboard.PressAsync("Control+k");
        await page.Keyboard.TypeAsync("vote");
        await Assertions.Expect(page.Locator("[role=option][aria-selected=true]")).ToContainTextAsync("Elections");
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator("h1:focus")).ToHaveTextAsync("Cluster");

        // The node empties the palette some time after it is closed.
        await Assertions.Expect(page.Locator("#palette-input")).ToHaveValueAsync("");
        await page.Keyboard.PressAsync("Control+k");
        await page.Keyboard.TypeAsync(folder);

        // The results for the first half of the name may still be shown, including the folder.
        await Assertions.Expect(page.Locator("[role=option]").Nth(1)).ToContainTextAsync(folder + "one");
        await Assertions.Expect(page.Locator("[role=option]").Nth(2)).ToContainTextAsync(folder + "two");
        await page.Keyboard.PressAsync("ArrowDown");
        await page.Keyboard.PressAsync("ArrowDown");
        await Assertions.Expect(page.Locator("[role=option][aria-selected=true]")).ToContainTextAsync(folder + "two");
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator("pre.value")).ToHaveTextAsync("2");
        await Assertions.Expect(page.Locator(".panel__title")).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("F2");
        await Assertions.Expect(page.Locator("textarea[name=value]")).ToBeFocusedAsync();

        // The root of the tree has no parent. An error of the script would fail the test.
        await page.SetViewportSizeAsync(1700, 900);
        await page.Locator(".tree__link--root").PressAsync("ArrowLeft");
        await Assertions.Expect(page.Locator(".tree__link--root")).ToBeFocusedAsync();

        await Assertions.Expect(page.Locator("#palette-input")).ToHaveValueAsync("");
        await page.Keyboard.PressAsync("Control+k");
        await Assertions.Expect(page.Locator("[role=group][aria-label=Recent]")).ToContainTextAsync("Cluster");
    }

    [Fact]
    public async Task Escape_gives_the_focus_back_and_a_theme_is_chosen()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await node.PutAsync("k", "v");
        await window.GoAsync("/ui/keys");
        await page.Locator("input[name=search-part]").FocusAsync();
        await page.Keyboard.PressAsync("Control+k");
        await Assertions.Expect(page.Locator("#palette-input")).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("Escape");
        await Assertions.Expect(page.Locator("input[name=search-part]")).ToBeFocusedAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Go to…" }).ClickAsync();
        await page.Keyboard.TypeAsync("theme dark");
        await Assertions.Expect(page.Locator("[role=option]")).ToHaveCountAsync(2);
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator("html[data-theme=dark]")).ToBeAttachedAsync();
        await Assertions.Expect(page.Locator("#palette")).ToBeHiddenAsync();
        await page.Keyboard.PressAsync("Control+k");
        await Assertions.Expect(page.Locator("#palette-input")).ToHaveValueAsync("");
    }
}
