using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Theme, keyboard, and the loss of the connection.</summary>
[Collection(BrowserCollection.Name)]
public sealed class FrameJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task A_theme_is_chosen_and_kept()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui");
        string light = await GroundAsync(window);
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Dark" }).ClickAsync();
        string dark = await GroundAsync(window);
        Assert.NotEqual(light, dark);
        await window.GoAsync("/ui/changes?as=text");
        Assert.Equal(dark, await GroundAsync(window));
        Assert.Equal("true", await window.Page.GetByRole(AriaRole.Button, new() { Name = "Dark" }).GetAttributeAsync("aria-pressed"));
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Auto" }).ClickAsync();
        Assert.Equal(light, await GroundAsync(window));
        await window.Page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = ColorScheme.Dark });
        Assert.Equal(dark, await GroundAsync(window));
    }

    [Theory]
    [InlineData(320)]
    [InlineData(345)]
    public async Task The_header_is_one_row_in_a_narrow_window(int width)
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address, width);
        await window.GoAsync("/ui");
        string row = await window.Page.EvaluateAsync<string>("""
            [...document.querySelectorAll('.frame__side > :not(nav), .frame__foot > *')].filter(part => part.getClientRects().length > 0).map(part => {
              const box = part.getBoundingClientRect();
              return `${part.className || part.localName} ${Math.round(box.left)}-${Math.round(box.right)} at ${Math.round((box.top + box.bottom) / 2)}`;
            }).join(', ')
            """);
        Assert.True(row.Split(", ").Select(part => part[(part.LastIndexOf(' ') + 1)..]).Distinct().Count() == 1, row);
        await Assertions.Expect(window.Page.Locator(".nav")).ToBeHiddenAsync();
        await window.Page.ClickAsync("[data-menu-open]");
        await Assertions.Expect(window.Page.Locator(".nav")).ToBeVisibleAsync();
        Assert.True(await window.Page.EvaluateAsync<bool>("[...document.querySelectorAll('.theme-choice')].every(choice => choice.scrollWidth <= choice.clientWidth)"), row);
    }

    [Fact]
    public async Task The_keyboard_reaches_everything()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        string key = $"/keyboard-{Guid.NewGuid():N}";
        await node.PutAsync(key, "v");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?key=" + key);
        await page.Keyboard.PressAsync("Tab");
        Assert.Equal("Skip to content", await FocusedAsync(page));
        await page.Keyboard.PressAsync("Enter");
        Assert.Equal("main", await page.EvaluateAsync<string>("document.activeElement.id"));
        await page.Keyboard.PressAsync("Tab");
        Assert.Equal("Browse", await FocusedAsync(page));
        await page.Keyboard.PressAsync("Tab");
        Assert.Equal("Transaction", await FocusedAsync(page));
        await page.Keyboard.PressAsync("Tab");
        Assert.StartsWith("live", await FocusedAsync(page), StringComparison.Ordinal);
        await page.Keyboard.PressAsync("Tab");
        Assert.Equal("show-secrets", await page.EvaluateAsync<string>("document.activeElement.name"));
        foreach (string button in new[] { "Watch folder", "curl", "Folder actions ▾", "New key" })
        {
            await page.Keyboard.PressAsync("Tab");
            Assert.Equal(button, await FocusedAsync(page));
        }

        // Escape closes the menu, and leaves the key open.
        ILocator more = page.GetByRole(AriaRole.Button, new() { Name = "More actions" });
        await more.PressAsync("Enter");
        await Assertions.Expect(page.KeyAction("Rename…")).ToBeVisibleAsync();
        await page.Keyboard.PressAsync("Escape");
        await Assertions.Expect(page.KeyAction("Rename…")).ToBeHiddenAsync();
        await page.Keyboard.PressAsync("Enter");
        await page.Keyboard.PressAsync("Tab");
        Assert.Equal("Rename…", await FocusedAsync(page));
        await page.Keyboard.PressAsync("Enter");
        await page.Locator("dialog[open]").WaitForAsync();
        await page.Keyboard.PressAsync("Escape");
        await page.Locator("dialog.dialog").WaitForAsync(new LocatorWaitForOptions { State = WaitForSelectorState.Detached });
        await Assertions.Expect(more).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Another_page_moves_the_focus_to_its_heading()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui");
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Changes and Watch", Exact = true }).ClickAsync();
        await Assertions.Expect(window.Page.Locator("h1:focus")).ToHaveTextAsync("Changes and Watch");
    }

    [Fact]
    public async Task Changes_the_leader_and_the_log_are_one_click_from_the_home_page()
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        await using Window window = await chromium.OpenAsync(node.Address);
        foreach ((string entry, string text) in new[] { ("Changes and Watch", "New changes appear"), ("Cluster", "leader"), ("Storage", "WAL and snapshots") })
        {
            await window.ShowAsync("/ui");
            await window.Page.Locator($".nav__link:text-is('{entry}')").ClickAsync();
            await Assertions.Expect(window.Page.Locator("main h1")).Not.ToHaveTextAsync("Overview");
            await Assertions.Expect(window.Page.Locator("main")).ToContainTextAsync(text, new() { IgnoreCase = true });
        }
    }

    [Fact]
    public async Task A_lost_connection_is_shown_and_the_same_view_returns()
    {
        DemoNode node = await DemoNode.StartAsync(port: LoopbackPorts.Free());
        await using Window window = await chromium.OpenAsync(node.Address);
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        await node.PutAsync("k", "before");
        await window.GoAsync("/ui/keys?key=k&as=text");
        await node.DisposeAsync();
        await Assertions.Expect(page.Locator("#connection")).ToContainTextAsync("The connection to infra0 is lost");
        Assert.Equal(0, await page.Locator("#components-reconnect-modal").CountAsync());
        await Assertions.Expect(page.Locator("pre.value")).ToHaveTextAsync("before");

        await using DemoNode restarted = await DemoNode.StartAsync(port: node.Address.Port);
        await restarted.PutAsync("k", "after");
        await Assertions.Expect(page.Locator("pre.value")).ToHaveTextAsync("after");
        await Assertions.Expect(page.Locator("#connection")).ToBeHiddenAsync();
        await Assertions.Expect(page.Locator("html[data-live]")).ToBeAttachedAsync();
        Assert.EndsWith("/ui/keys?key=k&as=text", page.Url, StringComparison.Ordinal);
    }

    private static Task<string> GroundAsync(Window window) => window.Page.EvaluateAsync<string>("getComputedStyle(document.body).backgroundColor");

    private static Task<string> FocusedAsync(IPage page) => page.EvaluateAsync<string>("document.activeElement.textContent.trim()");
}
