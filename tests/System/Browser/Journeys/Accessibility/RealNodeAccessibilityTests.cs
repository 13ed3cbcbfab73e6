using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;

namespace WebEtcd.SystemTests.Browser.Journeys.Accessibility;

/// <summary>axe finds no violation in the pages of a real node either.</summary>
[Collection(BrowserCollection.Name)]
public sealed class RealNodeAccessibilityTests(ChromiumFixture chromium)
{
    private static readonly string[] Filled =
    [
        "/ui/keys?prefix=/registry/masterleases/&key=" + RegistryData.LeasedKey,
        "/ui/changes?prefix=/registry/leases/&since=1&as=text",
    ];

    [Fact]
    public async Task Every_page_of_a_real_node_is_clean_empty_and_with_data()
    {
        await using RealNode node = await RealNode.StartAsync();
        string[] pages = [.. PagesUnderTest.Of(playground: false).Where(page => !page.IsMissing).Select(page => page.Link)];
        await CheckAsync(node, pages, "a real node, empty");
        await RegistryData.FillAsync(node);
        await CheckAsync(node, pages.Concat(Filled.Where(ChosenPages.Has)), "a real node with data");
    }

    private Task CheckAsync(RealNode node, IEnumerable<string> addresses, string state) => chromium.EachAsync(node.Address, addresses, async (window, address) =>
    {
        await window.ShowAsync(address);
        await window.AssertCleanInOneThemeAsync($"{address} ({state})");
    });
}
