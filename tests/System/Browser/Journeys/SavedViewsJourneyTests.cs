using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Saved views, by keyboard and in the palette.</summary>
[Collection(BrowserCollection.Name)]
public sealed class SavedViewsJourneyTests(ChromiumFixture chromium)
{
    private const string StorageKey = "webetcd-views:/";

    [Fact]
    public async Task A_view_is_saved_found_by_its_name_renamed_and_removed()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await node.PutAsync("/config/app/name", "shop");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/config/app/");
        ILocator star = page.Locator(".star");
        await star.FocusAsync();
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator("input[name=view-name]")).ToBeFocusedAsync();
        await Assertions.Expect(page.Locator("input[name=view-name]")).ToHaveValueAsync("Keys · /config/app/");
        await window.AssertCleanInBothThemesAsync("saving a view");

        // The suggested name is selected, so typing replaces it.
        await page.Keyboard.TypeAsync("Settings of the shop");
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(star).ToHaveAccessibleNameAsync("Bookmarked as Settings of the shop");
        await Assertions.Expect(star).ToBeFocusedAsync();

        await window.GoAsync("/ui/logs");
        await page.Keyboard.PressAsync("Control+k");
        await Assertions.Expect(page.Locator("[role=option]").First).ToContainTextAsync("Settings of the shop");
        await page.Keyboard.TypeAsync("shop");
        await Assertions.Expect(page.Locator("[role=option][aria-selected=true]")).ToContainTextAsync("Settings of the shop");
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator("h1:focus")).ToHaveTextAsync("Keys");
        Assert.EndsWith("/ui/keys?prefix=/config/app/", page.Url, StringComparison.Ordinal);

        // The node empties the palette some time after it is closed.
        await Assertions.Expect(page.Locator("#palette-input")).ToHaveValueAsync("");
        await page.Keyboard.PressAsync("Control+k");
        await page.Keyboard.TypeAsync("save this");
        await Assertions.Expect(page.Locator("[role=option][aria-selected=true]")).ToContainTextAsync("Save this view");
        await page.Keyboard.PressAsync("Enter");
        ILocator name = page.Locator(".views input");
        await name.FillAsync("Shop");
        await name.BlurAsync();
        await Assertions.Expect(star).ToHaveAttributeAsync("aria-label", "Bookmarked as Shop");
        await window.AssertCleanInBothThemesAsync("the saved views");
        await page.GetByRole(AriaRole.Button, new() { Name = "Remove Shop" }).ClickAsync();
        await Assertions.Expect(page.Locator(".views__row")).ToHaveCountAsync(0);
        await page.Keyboard.PressAsync("Escape");
        await page.ReloadAsync();
        await Assertions.Expect(star).ToHaveAccessibleNameAsync("Bookmark this view");
    }

    [Fact]
    public async Task Damaged_saved_views_are_dropped_and_the_others_kept()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        foreach ((string kept, int left) in new[]
        {
            ("{\"name\"", 0),
            ("{\"name\":\"a\",\"address\":\"ui/keys\"}", 0),
            ("[null,7,{\"name\":1,\"address\":\"ui/keys\"},{\"name\":\"Elsewhere\",\"address\":\"//example.invalid/ui\"},{\"name\":\"Mine\",\"address\":\"ui/logs\"}]", 1),
        })
        {
            await window.GoAsync("/ui/keys");
            await page.EvaluateAsync("([key, kept]) => localStorage.setItem(key, kept)", new[] { StorageKey, kept });
            await page.Locator(".star").ClickAsync();
            await page.Locator("input[name=view-name]").WaitForAsync();
            await Assertions.Expect(page.Locator(".views__row")).ToHaveCountAsync(left);
        }

        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await Assertions.Expect(page.Locator(".star--kept")).ToBeVisibleAsync();
        Assert.Equal("""[{"name":"Keys","address":"ui/keys"},{"name":"Mine","address":"ui/logs"}]""", await page.EvaluateAsync<string>("key => localStorage.getItem(key)", StorageKey));
    }
}
