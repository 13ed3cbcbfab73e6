using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The window chooses the layout of the Keys page, and the keys never do.</summary>
[Collection(BrowserCollection.Name)]
public sealed class KeysLayoutTests(ChromiumFixture chromium)
{
    private const int MinValueWidth = 96;
    private const string LongName = "spring.datasource.hikari.connection-timeout.of-the-replica-in-eu-west-1";

    // Returns the widths of Name and Value, the width that overflows, and the number of different row heights; nothing without a list.
    // Playwright hides scrollbars, so a border takes their room.
    private const string Measure = """
        () => {
          const box = document.querySelector(".keytable__box");
          box.style.borderRight = "15px solid";
          const cells = box.querySelector("tr[data-row]").cells;
          const heights = new Set([...box.querySelectorAll("tr[data-row]")].map(row => row.getBoundingClientRect().height));
          const overflow = Math.max(box.scrollWidth - box.clientWidth, document.documentElement.scrollWidth - innerWidth);
          return box.checkVisibility() ? [cells[1].offsetWidth, cells[2].offsetWidth, overflow, heights.size] : [];
        }
        """;

    // Steps of 31 px, and both sides of the widths at which the panes change.
    private static readonly int[] Widths = [.. Enumerable.Range(0, 71).Select(step => 390 + (31 * step)), 640, 641, 992, 993, 1600, 1601];

    [Theory]
    [InlineData("")]
    [InlineData("&key=short/k0")]
    public async Task Value_has_its_room_at_every_width_whatever_the_keys_are(string openKey)
    {
        await using RealNode node = await RealNode.StartAsync();
        long lease = await node.GrantAsync(3600);

        // More rows than the page renders, so that a gap row takes part.
        await Parallel.ForAsync(0, 200, async (i, _) => await node.PutAsync($"long/{(i % 2 == 0 ? i + LongName : i)}", "1700"));
        for (int i = 0; i < 3; i++)
        {
            await node.PutAsync($"short/k{i}", "1700");
            await node.PutAsync($"leased/{i}{LongName}", "1700", i < 2 ? lease : 0);
        }

        await using Window window = await chromium.OpenAsync(node.Address, 1280, 600);
        Dictionary<int, int[]> firstSizes = [];
        foreach (string folder in new[] { "short/", "long/", "leased/" })
        {
            await window.ShowAsync($"/ui/keys?prefix={folder}{openKey}");
            await Expect(window.Page.Locator(".entry__value").First).ToBeAttachedAsync();
            foreach (int width in Widths)
            {
                await window.Page.SetViewportSizeAsync(width, 600);
                int[] sizes = await window.Page.EvaluateAsync<int[]>(Measure);
                string found = $"{folder} at {width} px: {string.Join(", ", sizes)}";
                bool showsList = openKey.Length == 0 || width > 992;
                Assert.True(showsList ? sizes is [>= 160, >= MinValueWidth, 0, 1] : sizes is [], found);
                Assert.True(firstSizes.TryAdd(width, sizes) || firstSizes[width].SequenceEqual(sizes), found);
            }
        }
    }

    [Theory]
    [InlineData(1366)]
    [InlineData(1920)]
    public async Task The_keys_of_another_client_do_not_move_an_open_editor(int width)
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("k", "1");
        await using Window window = await chromium.OpenAsync(node.Address, width, 650);
        IPage page = window.Page;
        await window.ShowAsync("/ui/keys?key=k");
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await Expect(page.Locator("textarea[name=value]")).ToBeFocusedAsync();
        string before = await PlaceOfSaveAsync();

        await node.PutAsync(LongName, "1", await node.GrantAsync(3600));
        await node.PutAsync("folder/k", "1");
        await Expect(page.Locator(".entry")).ToHaveCountAsync(3);
        await Expect(page.Locator(".tree__name")).ToBeAttachedAsync();
        Assert.Equal(before, await PlaceOfSaveAsync());
        await Expect(page.Locator("textarea[name=value]")).ToBeFocusedAsync();

        Task<string> PlaceOfSaveAsync() =>
            page.Locator(".writing [type=submit]").EvaluateAsync<string>("button => JSON.stringify(button.getBoundingClientRect())");
    }

    [Fact]
    public async Task Size_gives_its_room_to_the_values_below_1600_px_and_Sort_stays_beside_Name()
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("a", "1");
        await using Window window = await chromium.OpenAsync(node.Address, 1600, 768);
        IPage page = window.Page;
        await window.ShowAsync("/ui/keys");
        await Expect(page.Locator("th.keytable__size")).ToBeVisibleAsync();
        int[] wide = await page.EvaluateAsync<int[]>(Measure);

        await page.SetViewportSizeAsync(1599, 768);
        await Expect(page.Locator("th.keytable__size")).ToBeHiddenAsync();
        int[] narrow = await page.EvaluateAsync<int[]>(Measure);
        Assert.InRange(wide[0] - narrow[0], 0, 1);
        Assert.InRange(narrow[1] - wide[1], 80, 90);
        Assert.InRange(await page.Locator(".keytable__orders").EvaluateAsync<int>("sort => sort.offsetLeft + sort.offsetWidth"), 0, narrow[0] / 2);
    }

    [Fact]
    public async Task A_phone_sorts_by_a_hidden_column_and_opens_a_lease()
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("a", "1");
        await node.PutAsync("b", "22", await node.GrantAsync(3600));
        await using Window window = await chromium.OpenAsync(node.Address, 390, 844);
        IPage page = window.Page;
        await window.ShowAsync("/ui/keys");
        await Expect(page.Locator("th.keytable__size")).ToBeHiddenAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Sort" }).ClickAsync();
        await window.AssertCleanInBothThemesAsync("the orders of the keys");
        await page.GetByRole(AriaRole.Button, new() { Name = "By size" }).ClickAsync();
        await Expect(page.Locator(".entry")).ToHaveTextAsync(["b", "a"]);
        await page.Locator(".entry__lease").ClickAsync();
        await Expect(page.Locator("h1")).ToHaveTextAsync("Leases");
    }
}
