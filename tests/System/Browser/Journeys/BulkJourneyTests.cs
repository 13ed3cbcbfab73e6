using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Exports a folder of a real node, and imports it again. Screenshots go to WEBETCD_SCREENSHOTS if it is set.</summary>
[Collection(BrowserCollection.Name)]
public sealed class BulkJourneyTests(ChromiumFixture chromium)
{
    private static readonly string? Pictures = Environment.GetEnvironmentVariable("WEBETCD_SCREENSHOTS");

    [Theory]
    [InlineData(390, ColorScheme.Dark)]
    [InlineData(390, ColorScheme.Light)]
    [InlineData(1440, ColorScheme.Dark)]
    [InlineData(1440, ColorScheme.Light)]
    public async Task A_folder_is_exported_deleted_and_imported_again(int width, ColorScheme theme)
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await node.PutAsync("/config/mail/from", "Zoë <zoe@example.com>");
        await node.PutAsync("/config/web/port", "8080");
        await node.PutAsync("/services/billing", "up");
        await using Window window = await chromium.OpenAsync(node.Address, width, 900, theme);
        IPage page = window.Page;
        string picture = $"{width}-{theme}";
        await window.GoAsync("/ui/keys?prefix=/config/");
        await page.Locator(".menu__open").ClickAsync();
        await LookAsync(page, $"bulk-menu-{picture}");
        LocatorBoundingBoxResult menu = (await page.Locator("#folder-menu").BoundingBoxAsync())!;
        LocatorBoundingBoxResult panel = (await page.Locator(".keys").BoundingBoxAsync())!;
        Assert.InRange(menu.X, panel.X, panel.X + panel.Width - menu.Width);
        await page.GetByRole(AriaRole.Button, new() { Name = "Export as…" }).ClickAsync();
        await page.Locator("select[name=bulk-format]").SelectOptionAsync("Yaml");
        await LookAsync(page, $"bulk-export-{picture}");
        IDownload download = await page.RunAndWaitForDownloadAsync(() => page.GetByRole(AriaRole.Button, new() { Name = "Download 2 keys" }).ClickAsync());
        Assert.Equal("config.yaml", download.SuggestedFilename);
        string file = await download.PathAsync();
        Assert.Equal("/config:\n  mail:\n    from: Zoë <zoe@example.com>\n  web:\n    port: \"8080\"\n", await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));

        await ChooseAsync(page, "Delete…");
        await Expect(page.Locator(".bulk__list tbody tr")).ToHaveCountAsync(2);
        await LookAsync(page, $"bulk-delete-{picture}");
        await page.GetByRole(AriaRole.Button, new() { Name = "Delete 2 keys" }).ClickAsync();
        await Expect(page.Locator(".bulk .notice")).ToContainTextAsync("2 keys deleted.");
        await LookAsync(page, $"bulk-deleted-{picture}");
        await page.GetByRole(AriaRole.Button, new() { Name = "Close", Exact = true }).ClickAsync();
        await Expect(page.Locator(".entry")).ToHaveCountAsync(0);

        IFileChooser choice = await page.RunAndWaitForFileChooserAsync(() => ChooseAsync(page, "Import…"));
        await WaitForFileFieldAsync(page);
        await choice.SetFilesAsync(new FilePayload { Name = "config.yaml", MimeType = "", Buffer = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken) });
        await Expect(page.Locator(".differences .tag")).ToHaveTextAsync("new");
        await LookAsync(page, $"bulk-import-{picture}");
        await window.AssertCleanInBothThemesAsync("a dry run");
        await page.GetByRole(AriaRole.Button, new() { Name = "Import 2 keys" }).ClickAsync();
        await Expect(page.Locator(".bulk .notice")).ToContainTextAsync("2 keys imported.");
        await page.GetByRole(AriaRole.Link, new() { Name = "Show the keys" }).ClickAsync();
        await Expect(page.Locator(".entry")).ToHaveTextAsync(["mail/", "web/"]);
        await window.GoAsync("/ui/keys?prefix=/config/mail/&key=/config/mail/from");
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("Zoë <zoe@example.com>");
    }

    [Fact]
    public async Task A_folder_is_imported_into_an_empty_cluster_and_an_old_dry_run_cannot_be_run()
    {
        await using RealNode node = await RealNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys");
        await LookAsync(page, "bulk-no-keys");
        await page.GetByRole(AriaRole.Button, new() { Name = "Import keys from a file…" }).ClickAsync();
        await Expect(page.Locator("#bulk-title")).ToBeFocusedAsync();
        await WaitForFileFieldAsync(page);
        await page.Locator("input[name=bulk-file]").SetInputFilesAsync(new FilePayload { Name = "mail.yaml", MimeType = "", Buffer = "limits: 5\nsmtp:\n  host: mx\n"u8.ToArray() });
        ILocator run = page.GetByRole(AriaRole.Button, new() { Name = "Import 2 keys" });
        await Expect(run).ToBeEnabledAsync();
        ILocator target = page.Locator("input[name=bulk-target]");
        await target.PressSequentiallyAsync("/mail");
        await Expect(run).ToBeDisabledAsync();
        await LookAsync(page, "bulk-outdated");
        await target.PressAsync("Tab");
        await Expect(page.Locator(".bulk__list td.mono")).ToHaveTextAsync(["/mail/limits", "/mail/smtp/host"]);
        await Expect(target).ToHaveValueAsync("/mail/");
        await run.ClickAsync();
        await Expect(page.Locator(".bulk .notice")).ToContainTextAsync("2 keys imported.");
        await page.GetByRole(AriaRole.Link, new() { Name = "Show the keys" }).ClickAsync();
        await Expect(page.Locator(".trail [aria-current]")).ToHaveTextAsync("/mail/");
        await Expect(page.Locator(".entry")).ToHaveTextAsync(["limits", "smtp/"]);
        await ChooseAsync(page, "Export as…");
        IDownload download = await page.RunAndWaitForDownloadAsync(() => page.GetByRole(AriaRole.Button, new() { Name = "Download" }).ClickAsync());
        Assert.Equal("mail.json", download.SuggestedFilename);

        // A long key must not push value and action out of a narrow window.
        await node.PutAsync("/mail/" + new string('k', 80), new string('v', 80));
        await page.SetViewportSizeAsync(390, 900);
        await window.GoAsync("/ui/restore?prefix=/mail/&asof=1");
        await Expect(page.Locator(".bulk__list tbody tr")).ToHaveCountAsync(3);
        Assert.Equal(0, await page.Locator(".bulk__list").EvaluateAsync<int>("list => list.scrollWidth - list.clientWidth"));
    }

    [Fact]
    public async Task Selected_keys_are_moved_and_a_view_is_copied_as_a_command()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await node.PutAsync("/a/one", "1");
        await node.PutAsync("/a/two", "2");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/a/");
        await page.Locator("tr[data-row] input[type=checkbox]").First.CheckAsync();
        await LookAsync(page, "bulk-picked");
        await page.SetViewportSizeAsync(390, 900);
        await LookAsync(page, "bulk-picked-390");
        await page.Locator(".keys__foot").GetByRole(AriaRole.Button, new() { Name = "Copy or move…" }).ClickAsync();
        await Expect(page.Locator("#bulk-title")).ToBeFocusedAsync();
        await page.Locator("input[name=bulk-target]").FillAsync("/b/");
        await page.Locator("input[name=bulk-move]").CheckAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Dry run" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Move 1 key" }).ClickAsync();
        await Expect(page.Locator(".bulk .notice")).ToContainTextAsync("1 key moved.");
        await LookAsync(page, "bulk-moved-390");
        await page.SetViewportSizeAsync(1440, 900);
        await page.GetByRole(AriaRole.Button, new() { Name = "Close", Exact = true }).ClickAsync();
        await Expect(page.Locator(".entry")).ToHaveTextAsync(["two"]);
        await page.GetByRole(AriaRole.Button, new() { Name = "curl", Exact = true }).ClickAsync();
        await Expect(page.Locator("dialog[open]")).ToContainTextAsync("get --prefix -- /a/");
        await window.AssertCleanInBothThemesAsync("commands for a view");
        await LookAsync(page, "bulk-commands");
    }

    private static async Task ChooseAsync(IPage page, string item)
    {
        await page.Locator(".menu__open").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = item }).ClickAsync();
    }

    /// <summary>Blazor listens to a file field only some time after it has rendered it, and marks the field then.</summary>
    private static async Task WaitForFileFieldAsync(IPage page) =>
        await page.WaitForFunctionAsync("() => document.querySelector('input[name=bulk-file]')?._blazorInputFileNextFileId !== undefined");

    private static async Task LookAsync(IPage page, string name)
    {
        if (Pictures is { Length: > 0 } directory)
        {
            await page.WaitForTimeoutAsync(300);
            await page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(directory, name + ".png") });
        }

        Assert.True(await page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= document.documentElement.clientWidth"), $"{name} is wider than its window");
    }
}
