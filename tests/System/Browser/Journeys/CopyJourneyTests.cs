using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Copies and renames folders of a real node: first a dry run, then exactly its changes.</summary>
[Collection(BrowserCollection.Name)]
public sealed class CopyJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task A_folder_is_copied_beside_existing_keys_and_then_over_them()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await node.PutAsync("/old/a", "1");
        await node.PutAsync("/old/b/c", "2");
        await node.PutAsync("/new/a", "mine");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/copy?from=/old/");
        await page.Locator("input[name=bulk-target]").FillAsync("/old/");
        await page.GetByRole(AriaRole.Button, new() { Name = "Dry run" }).ClickAsync();
        await Expect(page.Locator("main .notice--error")).ToContainTextAsync("would overwrite keys that are being copied");
        await page.Locator("input[name=bulk-target]").FillAsync("/new/");
        await page.GetByRole(AriaRole.Button, new() { Name = "Dry run" }).ClickAsync();
        await Expect(page.Locator(".bulk__fates button")).ToHaveTextAsync(["1 new", "1 exists, kept"]);
        await Expect(page.Locator(".bulk__run")).ToContainTextAsync("1 B of values");
        await Expect(page.Locator("main tbody tr").Nth(1)).ToContainTextAsync("kept");
        await Expect(page.Locator("main tbody tr").Nth(0)).ToContainTextAsync("/new/b/c");
        await page.GetByRole(AriaRole.Button, new() { Name = "Copy 1 key" }).ClickAsync();
        await Expect(page.Locator("main .notice")).ToContainTextAsync("1 key copied");
        await ExpectValueAsync(window, "/new/", "/new/a", "mine");
        await ExpectValueAsync(window, "/new/b/", "/new/b/c", "2");

        await window.GoAsync("/ui/copy?from=/old/&to=/new/&overwrite=1");
        await Expect(page.Locator(".bulk__fates button")).ToHaveTextAsync(["1 to change", "1 unchanged"]);
        await page.GetByRole(AriaRole.Button, new() { Name = "Copy 1 key" }).ClickAsync();
        await Expect(page.Locator("main .notice")).ToContainTextAsync("1 key copied");
        await page.GetByRole(AriaRole.Link, new() { Name = "Show the keys" }).ClickAsync();
        await page.Locator(".entry__name:text-is('a')").ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("1");
        await ExpectValueAsync(window, "/old/", "/old/a", "1");
    }

    [Fact]
    public async Task A_rename_skips_keys_that_changed_since_the_dry_run()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await node.PutAsync("/old/kept", "1");
        await node.PutAsync("/old/moved", "2");
        await node.PutAsync("/old/taken", "3");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/copy?from=/old/&to=/new/&rename=1");
        await Expect(page.Locator(".summary")).ToContainTextAsync("Writes 3 keys");
        await node.PutAsync("/old/kept", "written since");
        await node.PutAsync("/new/taken", "put there since");
        await page.GetByRole(AriaRole.Button, new() { Name = "Rename 3 keys" }).ClickAsync();
        await Expect(page.Locator("main .notice")).ToContainTextAsync("1 key renamed");
        await Expect(page.Locator("main .notice")).ToContainTextAsync("2 keys changed since the dry run and were skipped. /new/kept, /new/taken");
        await window.AssertCleanInBothThemesAsync("a rename with conflicts");
        await window.GoAsync("/ui/keys?prefix=/old/");
        await Expect(page.Locator(".entry__name")).ToHaveTextAsync(["kept", "taken"]);
        await ExpectValueAsync(window, "/new/", "/new/moved", "2");
        await ExpectValueAsync(window, "/new/", "/new/taken", "put there since");
        await ExpectValueAsync(window, "/old/", "/old/kept", "written since");

        // The next dry run lists the rest.
        await window.GoAsync("/ui/copy?from=/old/&to=/new/&rename=1");
        await Expect(page.Locator(".bulk__fates button")).ToHaveTextAsync(["1 new", "1 exists, kept"]);
    }

    [Fact]
    public async Task A_run_is_stopped_halfway_and_the_rest_follows_later()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        for (int i = 0; i < 96; i++)
        {
            node.Store.Put($"/old/{i:d2}", "v");
        }

        // The second step waits, so that the run can be stopped during it.
        TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Keys.BeforeStep = () => node.Store.Count == 96 ? Task.CompletedTask : held.Task;
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/copy?from=/old/&to=/new/");
        await page.GetByRole(AriaRole.Button, new() { Name = "Copy 96 keys" }).ClickAsync();
        await Expect(page.Locator(".bulk__run")).ToContainTextAsync("32 of 96");
        await page.GetByRole(AriaRole.Button, new() { Name = "Stop" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Stop" })).ToBeDisabledAsync();
        held.SetResult();
        await Expect(page.Locator("main .notice")).ToContainTextAsync("Stopped: 64 keys copied, 32 not.");
        Assert.Equal(64, node.Store.All().Count(kv => kv.Key.ToStringUtf8().StartsWith("/new/", StringComparison.Ordinal)));
        await page.GetByRole(AriaRole.Button, new() { Name = "Repeat dry run" }).ClickAsync();
        await Expect(page.Locator(".bulk__run")).ToContainTextAsync("An unfinished bulk operation has written 64 of 96 keys.");
        await Expect(page.Locator(".bulk__fates button")).ToHaveTextAsync(["32 new", "64 unchanged"]);
        await page.GetByRole(AriaRole.Button, new() { Name = "Copy 32 keys" }).ClickAsync();
        await Expect(page.Locator("main .notice")).ToContainTextAsync("32 keys copied");
        Assert.Equal(192, node.Store.Count);
    }

    private static async Task ExpectValueAsync(Window window, string folder, string key, string value)
    {
        await window.GoAsync($"/ui/keys?prefix={folder}&key={key}");
        await Expect(window.Page.Locator("pre.value")).ToHaveTextAsync(value);
    }
}
