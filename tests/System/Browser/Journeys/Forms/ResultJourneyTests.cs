using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>The result of an action stays, and is in sight.</summary>
[Collection(BrowserCollection.Name)]
public sealed class ResultJourneyTests(ChromiumFixture chromium)
{
    [Theory]
    [InlineData(1440)]
    [InlineData(390)]
    public async Task Refusals_are_in_sight_on_long_pages(int width)
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        IPage page = tab.Page;
        await page.SetViewportSizeAsync(width, 700);
        string lines = string.Concat(Enumerable.Range(0, 60).Select(i => $"option{i}: {i}\n"));
        await tab.EditAsync("app", lines);
        await tab.Value.FillAsync(lines + "mine: 1\n");
        await page.Locator("[name=expiry]").SelectOptionAsync("Attach");
        await page.Locator("[name=expiry-text]").FillAsync("dead");
        await tab.Button("Save").ClickAsync();
        ILocator refusal = page.Locator(".writing__foot .notice--error");
        await Expect(refusal).ToContainTextAsync("no such lease");

        // This line shows that the panel has read the key again.
        await node.PutAsync("app", "theirs: 1\n" + lines);
        await Expect(page.Locator(".writing .kept")).ToContainTextAsync("has changed this key");
        await Expect(refusal).ToBeInViewportAsync();
        await tab.Window.AssertCleanInBothThemesAsync("a refused save");

        await page.Locator("[name=expiry]").SelectOptionAsync("Keep");
        foreach (string attempt in (string[])["1", "2"])
        {
            await page.Locator(".draft-changes").EvaluateAsync("changes => changes.scrollIntoView()");
            await tab.Button("Save").ClickAsync();
            await Expect(page.Locator(".conflict")).ToHaveAttributeAsync("data-result", attempt);
            await Expect(page.Locator(".conflict__title")).ToBeInViewportAsync();
        }

        Assert.Equal("theirs: 1\n" + lines, await tab.StoredAsync("app"));

        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => node.GrantAsync(600)));
        await tab.Window.ShowAsync("/ui/leases");
        ILocator lastRenew = tab.Page.GetByRole(AriaRole.Button, new() { Name = "Renew lease" }).Last;
        await lastRenew.ClickAsync();
        await Expect(page.GetByText("is renewed")).ToBeInViewportAsync();
        await Expect(lastRenew).ToBeInViewportAsync();
        await tab.Window.AssertCleanInBothThemesAsync("a result at the edge of the window");
        await tab.Button("Hide this message").ClickAsync();
        await Expect(page.GetByText("is renewed")).ToHaveCountAsync(0);
    }
}
