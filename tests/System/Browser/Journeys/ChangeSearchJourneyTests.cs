using Microsoft.Playwright;
using WebEtcd.Shared.Values;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

[Collection(BrowserCollection.Name)]
public sealed class ChangeSearchJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task The_search_field_works_by_keyboard_and_pointer_on_a_phone()
    {
        await using DemoNode node = await DemoNode.StartAsync(label: new ClusterLabel("production", "red"));
        await node.PutAsync("config/a", "1");
        await node.PutAsync("other", "1");
        await node.DeleteAsync("config/a");
        await using Window window = await chromium.OpenAsync(node.Address, 390, 664);
        IPage page = window.Page;
        ILocator field = page.GetByRole(AriaRole.Combobox, new() { Name = "Search the changes" });
        await window.GoAsync("/ui/changes");
        await Expect(page).ToHaveTitleAsync("production · Changes and Watch · WebEtcd");

        await field.FillAsync("config/ type:");
        await field.PressAsync("ArrowDown");
        await Expect(page.Locator(".chip-field [aria-selected=true]")).ToContainTextAsync("type:create");
        await window.AssertCleanInBothThemesAsync("suggestions");
        await field.PressAsync("Enter");
        await Expect(page.Locator(".chip-field__term")).ToHaveTextAsync(["contains: config/", "type: create"]);
        await Expect(page.Locator(".change .tag")).ToHaveTextAsync(["create"]);
        await Expect(page.Locator(".change")).ToBeInViewportAsync(new() { Ratio = 1 });
        await Expect(field).ToHaveValueAsync("");

        await field.PressAsync("Backspace");
        await Expect(page.Locator(".change .tag")).ToHaveTextAsync(["delete", "create"]);
        await field.ClickAsync();
        await page.GetByRole(AriaRole.Option, new() { Name = "type:" }).ClickAsync();
        await page.GetByRole(AriaRole.Option, new() { Name = "type:delete" }).ClickAsync();
        await Expect(page.Locator(".change .tag")).ToHaveTextAsync(["delete"]);
        await Expect(field).ToBeFocusedAsync();

        await field.FillAsync("since:soon");
        await field.PressAsync("Enter");
        await Expect(page.Locator(".chip-field [role=alert]")).ToContainTextAsync("not a valid time");
        await window.AssertCleanInBothThemesAsync("a refused search");
    }

    [Fact]
    public async Task The_longest_name_of_a_cluster_fits_and_is_legible_in_every_colour()
    {
        await using DemoNode node = await DemoNode.StartAsync(label: new ClusterLabel(new string('W', 63), "red"));
        await using Window window = await chromium.OpenAsync(node.Address, 320, 900);
        await window.GoAsync("/ui/users");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Turn authentication on…" }).ClickAsync();
        await Expect(window.Page.Locator("dialog[open] .cluster-tag")).ToBeInViewportAsync(new() { Ratio = 1 });
        Assert.Equal(0, await window.Page.EvaluateAsync<int>("Math.max(0, document.documentElement.scrollWidth - innerWidth)"));

        await window.Page.GotoAsync("/ui/login");
        const string AddTags = """
            colors => colors.forEach(color => {
                const tag = document.querySelector('.cluster-tag');
                const copy = Object.assign(tag.cloneNode(), { textContent: color });
                copy.dataset.color = color;
                tag.after(copy);
            })
            """;
        await window.Page.EvaluateAsync(AddTags, ClusterLabel.Colors.ToArray());
        await window.AssertCleanInBothThemesAsync("the colours of a cluster");
    }
}
