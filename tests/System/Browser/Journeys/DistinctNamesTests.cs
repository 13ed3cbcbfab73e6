using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>With generated names, rows that have different names look different in every window.</summary>
[Collection(BrowserCollection.Name)]
public sealed class DistinctNamesTests(ChromiumFixture chromium)
{
    // Returns the whole text of each rendered element, and the characters that are neither clipped, nor in a hidden line, nor under an ellipsis.
    private const string ReadNames = """
        selector => new Promise(painted => requestAnimationFrame(() => requestAnimationFrame(painted))).then(() => [
          ...document.querySelectorAll(selector),
        ].filter(name => name.checkVisibility()).map(name => {
          let seen = "";
          const texts = document.createTreeWalker(name, NodeFilter.SHOW_TEXT);
          while (texts.nextNode()) {
            const text = texts.currentNode;
            let edge = innerWidth;
            // The lines after the last allowed one are laid out below the box, and the ellipsis replaces the last letter before them.
            const bottom = name.getBoundingClientRect().bottom;
            for (let box = text.parentElement; box; box = box.parentElement) {
              const style = getComputedStyle(box);
              const ellipsis = style.textOverflow === "ellipsis" && box.scrollWidth > box.clientWidth ? 0.6 * parseFloat(style.fontSize) : 0;
              edge = style.overflowX === "visible" ? edge : Math.min(edge, box.getBoundingClientRect().right - ellipsis);
            }
            const letter = new Range();
            for (let i = 0; i < text.length; i++) {
              letter.setStart(text, i);
              letter.setEnd(text, i + 1);
              const place = letter.getBoundingClientRect();
              seen += place.right <= edge + 1 && (place.top + place.bottom) / 2 < bottom ? text.data[i] : "";
            }
          }
          const isClamped = getComputedStyle(name).webkitLineClamp !== "none" && seen !== name.textContent;
          return [name.textContent, isClamped ? seen.slice(0, -1) : seen];
        }))
        """;

    /// <summary>Beside an open key, names that differ only after this many characters may look alike.</summary>
    private const int CharactersBesideKey = 50;

    private static readonly (int Width, int Height)[] Windows = [(1366, 650), (1440, 900), (1700, 900), (1024, 768), (390, 844)];

    private static readonly (string Path, string Names)[] Lists =
    [
        ("/ui/keys?prefix=/registry/pods/checkout/", ".entry__name"),
        ("/ui/keys?prefix=/registry/pods/checkout/&key=" + RegistryData.DeploymentPod, ".entry__name"),
        ("/ui/keys?prefix=/registry/events/checkout/&key=none", ".entry__name"),
        ("/ui/keys?prefix=/service/pg-main/members/", ".entry__name"),
        ("/ui/keys?prefix=/service/pg-main/members/&key=" + RegistryData.PatroniMember, ".entry__name"),
        ("/ui/keys?prefix=/services/payment-gateway/", ".entry__name"),
        ("/ui/keys?prefix=/registry/clusterroles/&key=none", ".entry__name"),
        ("/ui/keys?prefix=/tenants/", ".entry__name"),
        ("/ui/keys?prefix=/hosts/ip-10-0-1-17.eu-west-1.compute.internal/", ".tree__name"),
        ("/ui/keys?prefix=/tenants/0190b5a2-7c3e-704a-9c0e-1f3a5d7b9e21/", ".tree__name"),
        ("/ui/keys?find=eu-west&in=names&key=" + RegistryData.PatroniMember, ".hit"),
        ("/ui/keys?find=plan&in=names&key=none", ".hit"),
        ("/ui/changes", ".change__key .mono"),
        ("/ui/leases", ".row__keys a"),
        ("/ui", ".recent__key"),
    ];

    [Fact]
    public async Task Rows_with_different_names_look_different()
    {
        await using RealNode node = await RealNode.StartAsync();
        await RegistryData.FillAsync(node);
        await using Window window = await chromium.OpenAsync(node.Address, 1366, 650);
        List<string> alike = [];
        foreach ((string path, string selector) in Lists)
        {
            int compared = path.Contains("&key=", StringComparison.Ordinal) ? CharactersBesideKey : int.MaxValue;
            await window.Page.SetViewportSizeAsync(1366, 650);
            await window.ShowAsync(path);
            await Expect(window.Page.Locator(selector).Nth(2)).ToBeVisibleAsync();
            foreach ((int width, int height) in Windows)
            {
                await window.Page.SetViewportSizeAsync(width, height);
                string[][] names = await window.Page.EvaluateAsync<string[][]>(ReadNames, selector);
                alike.AddRange(names.DistinctBy(name => name[0][..Math.Min(name[0].Length, compared)]).GroupBy(name => name[1])
                    .Where(group => group.Count() > 1)
                    .Select(group => $"{path} at {width} px: {group.Count()} rows show “{group.Key}”"));
            }
        }

        Assert.Empty(alike);
    }

    [Fact]
    public async Task Beside_an_open_key_a_laptop_shows_whole_names_and_only_a_wide_window_the_tree()
    {
        await using RealNode node = await RealNode.StartAsync();
        await RegistryData.FillAsync(node);
        await node.PutAsync("/config/cart/timeout", "30s");
        await node.PutAsync("/config/cart/upstream", "cart.prod:8443");
        await using Window window = await chromium.OpenAsync(node.Address, 1366, 650);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/registry/pods/checkout/&key=" + RegistryData.DeploymentPod);
        await AssertWholeAsync(page, ".entry__name", 14);
        Assert.True(await page.EvaluateAsync<bool>("() => find('checkout-7d9f8b6c5d-w2pqk')"), "the browser's search finds a whole name");
        await Expect(page.Locator(".trail a", new() { HasText = "pods/" })).ToBeInViewportAsync();

        await window.ShowAsync("/ui/keys?prefix=/config/cart/&key=/config/cart/timeout");
        await AssertWholeAsync(page, ".entry__value", 2);
        await Expect(page.Locator(".keys__tree")).ToBeHiddenAsync();
        await page.SetViewportSizeAsync(1700, 900);
        await Expect(page.Locator(".keys__tree")).ToBeVisibleAsync();
    }

    [Theory]
    [InlineData("-size", ".keytable__size", ".keytable__when")]
    [InlineData("-modified", ".keytable__when", ".keytable__size")]
    public async Task The_column_that_sorts_the_list_is_shown_in_every_window(string order, string shown, string other)
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("a", "1");
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.ShowAsync($"/ui/keys?sort={order}");
        foreach ((int width, int height) in Windows)
        {
            await window.Page.SetViewportSizeAsync(width, height);
            await Expect(window.Page.Locator($"td{shown}")).ToBeInViewportAsync(new() { Ratio = 0.99f });
        }

        await Expect(window.Page.Locator($"td{other}")).ToBeHiddenAsync();
    }

    [Fact]
    public async Task A_name_that_is_too_long_loses_only_its_end()
    {
        string name = string.Join('.', Enumerable.Range(0, 60).Select(i => $"part{i}"));
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync(name, "1");
        await using Window window = await chromium.OpenAsync(node.Address, 1366, 650);
        await window.ShowAsync("/ui/keys");
        await Expect(window.Page.Locator(".entry__name")).ToHaveAttributeAsync("title", name);
        string seen = Assert.Single(await window.Page.EvaluateAsync<string[][]>(ReadNames, ".entry__name"))[1];
        Assert.StartsWith(seen, name, StringComparison.Ordinal);
        Assert.InRange(seen.Length, 80, 160);
    }

    [Fact]
    public async Task The_second_click_of_a_double_click_hits_none_of_the_rows_that_have_moved()
    {
        await using RealNode node = await RealNode.StartAsync();
        await RegistryData.FillAsync(node);
        await using Window window = await chromium.OpenAsync(node.Address, 1366, 650);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/registry/pods/checkout/");
        await page.Locator($"[data-key='{RegistryData.DeploymentPod}'] .entry").ClickAsync();
        await Expect(page.Locator(".panel__title")).ToHaveTextAsync(RegistryData.DeploymentPod);
        ILocator otherValue = page.Locator(".keytable__editable[data-text]").Last;
        await otherValue.HoverAsync();
        await page.Mouse.DownAsync(new() { ClickCount = 2 });
        await page.Mouse.UpAsync(new() { ClickCount = 2 });
        Assert.Equal(0, await page.Locator(".rowedit").CountAsync());

        await otherValue.DblClickAsync();
        await Expect(page.Locator(".rowedit__input")).ToBeFocusedAsync();
    }

    private static async Task AssertWholeAsync(IPage page, string selector, int count)
    {
        await Expect(page.Locator(selector)).ToHaveCountAsync(count);
        Assert.All(await page.EvaluateAsync<string[][]>(ReadNames, selector), name => Assert.Equal(name[0], name[1]));
    }
}
