using Microsoft.Playwright;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;

namespace WebEtcd.SystemTests.Browser.Journeys.Accessibility;

/// <summary>axe finds no violation in views that have no address of their own: dialogs, conflicts, the palette, the login.</summary>
[Collection(BrowserCollection.Name)]
public sealed class MomentsAccessibilityTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task Conflicts_and_dialogs_are_clean()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await node.PutAsync("k", "old");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?key=k");
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.Locator("textarea").FillAsync("mine");
        await node.PutAsync("k", "theirs");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await page.Locator(".conflict").WaitForAsync();
        await window.AssertCleanInBothThemesAsync("a conflict");
        await page.GetByRole(AriaRole.Button, new() { Name = "Take theirs" }).ClickAsync();
        await page.ChooseKeyActionAsync("Delete key…");
        await page.Locator("dialog[open]").WaitForAsync();
        await window.AssertCleanInBothThemesAsync("a dialog");
        await window.GoAsync("/ui/users");
        await page.GetByRole(AriaRole.Button, new() { Name = "Turn authentication on…" }).ClickAsync();
        await page.Locator("dialog[open]").WaitForAsync();
        await window.AssertCleanInBothThemesAsync("turning authentication on");
        node.Store.Compact(3);
        await window.GoAsync("/ui/changes?key=k&since=1&as=text");
        await page.GetByText("Changes may be missing.").WaitForAsync();
        await window.AssertCleanInBothThemesAsync("a watch of what is compacted");
    }

    [Fact]
    public async Task A_dry_run_with_many_folders_and_changes_is_clean()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        for (int i = 0; i < 10; i++)
        {
            await node.PutAsync($"config/shop{i}/db", $"host: 10.0.0.1\nreplica: 10.0.0.1{i}\nurl: redis://:hunter2@10.0.0.1\n");
        }

        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=config/&find=10.0.0.1&scope=folder&word=1");
        await page.Locator(".hit").First.WaitForAsync();
        await window.AssertCleanInBothThemesAsync("a search for a whole word");
        await page.GetByRole(AriaRole.Button, new() { Name = "Replace in all values…" }).ClickAsync();
        await page.Locator("input[name=replace-word]").UncheckAsync();
        await page.Locator("input[name=replace-with]").FillAsync("10.0.0.9");
        await page.Keyboard.PressAsync("Enter");
        await page.Locator(".differences .brief").First.WaitForAsync();
        await page.GetByText("2 more folders").ClickAsync();
        await window.AssertCleanInBothThemesAsync("a dry run with many folders and changes");
        await page.SetViewportSizeAsync(390, 2400);
        await window.AssertCleanInBothThemesAsync("that dry run on a phone");
    }

    [Fact]
    public async Task The_watchers_of_keys_are_clean()
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        DemoData.Fill(node);
        await using Window window = await chromium.OpenAsync(node.Address);
        await WatcherMoments.VisitAsync(node, window, window.AssertCleanInBothThemesAsync);
    }

    [Fact]
    public async Task The_login_is_clean_and_says_what_was_wrong()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        window.Expect("the server responded with a status of 401");
        await window.Page.GotoAsync("/ui/login");
        await window.AssertCleanInBothThemesAsync("the login");
        await window.Page.Locator("input[name=name]").FillAsync("alice");
        await window.Page.Locator("input[name=password]").FillAsync("wrong");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Assertions.Expect(window.Page.Locator("[role=alert]")).ToContainTextAsync(ErrorText.Of(EtcdErrors.AuthFailed));
        await window.AssertCleanInBothThemesAsync("the login, refused");
    }

    [Fact]
    public async Task The_palette_and_the_bar_of_a_playground_are_clean()
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3, playground: true);
        DemoData.Fill(node);
        await using Window window = await chromium.OpenAsync(node.Address);

        // The bar covers the lower end of a page that is longer than the window, and axe takes what is left of a covered link for a small target.
        await window.Page.SetViewportSizeAsync(1280, 3000);
        await window.GoAsync("/ui");
        await window.AssertCleanInBothThemesAsync("with the bar");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Kill infra1" }).ClickAsync();
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Restart infra1" }).WaitForAsync();
        await window.AssertCleanInBothThemesAsync("the bar with a dead node");
        await window.GoAsync("/ui/cluster?member=infra1");
        await window.AssertCleanInBothThemesAsync("the playground with a dead node");
        foreach (string query in new[] { "", "e", "/config/app/", "nothing of the kind" })
        {
            // The node empties the palette some time after it is closed.
            await Assertions.Expect(window.Page.Locator(".palette__item")).ToHaveCountAsync(0);
            await window.Page.Keyboard.PressAsync("Control+k");
            await window.Page.Locator("#palette-input").FillAsync(query);
            await Assertions.Expect(window.Page.Locator(".palette__state")).ToContainTextAsync(query.StartsWith('n') ? "1 result" : "results");
            await window.AssertCleanInBothThemesAsync($"the palette, '{query}'");
            await window.Page.Keyboard.PressAsync("Escape");
        }
    }

    [Fact]
    public async Task The_palette_is_clean_when_keys_cannot_be_found()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui");
        node.Outage = EtcdErrors.NoLeader;
        await window.Page.Keyboard.PressAsync("Control+k");
        await window.Page.Locator("#palette-input").FillAsync("/config/");
        await Assertions.Expect(window.Page.Locator(".palette__state")).ToContainTextAsync(ErrorText.Of(EtcdErrors.NoLeader));
        await window.AssertCleanInBothThemesAsync("the palette, in error");
    }
}
