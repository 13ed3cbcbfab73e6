using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>"I deleted /config/prod yesterday": the clicks from the first page until the folder is back.</summary>
[Collection(BrowserCollection.Name)]
public sealed class YesterdayJourneyTests(ChromiumFixture chromium)
{
    private const string CountClicks = "window.clicks = 0; document.addEventListener('pointerdown', () => window.clicks++, true)";
    private static readonly string[] Keys = ["/config/prod/db/host", "/config/prod/db/password", "/config/prod/limit"];

    [Fact]
    public async Task With_default_flags_a_deleted_folder_is_back_in_four_clicks_a_day_later()
    {
        await using NodeOfYesterday node = await NodeOfYesterday.StartAsync();
        await FillAsync(node.Api);
        await DeleteAsync(node.Api);
        await node.PassDayAsync();

        await using Window window = await chromium.OpenAsync(node.Api.Address);
        IPage page = await FindFolderAsync(window);
        await Expect(page.Locator(".emptied")).ToContainTextAsync("1 d ago");
        await page.GetByRole(AriaRole.Link, new() { Name = "Restore the keys" }).ClickAsync();
        await RestoreAsync(page, node.Api.Address, maxClicks: 4);
    }

    [Fact]
    public async Task From_a_backup_a_deleted_folder_is_back_in_six_clicks()
    {
        using TestDirectory backups = new();
        await using RealNode node = await RealNode.StartAsync("--backup-schedule=24h", $"--backup-dir={backups.Root}");
        await FillAsync(node);
        using HttpClient http = new() { BaseAddress = node.Address };
        string file = backups["n1-20200131T030000Z.db"];
        await File.WriteAllBytesAsync(file, await http.GetByteArrayAsync(new Uri("/ui/backup", UriKind.Relative)));
        Enumerable.Range(10, 18).ToList().ForEach(day => File.Copy(file, backups[$"n1-201912{day}T030000Z.db"]));
        await DeleteAsync(node);
        await node.PutAsync("/other", "later");
        using HttpResponseMessage compaction = await http.PostAsJsonAsync("/v3/kv/compaction", new { revision = 9 });
        compaction.EnsureSuccessStatusCode();

        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = await FindFolderAsync(window);
        await page.GetByRole(AriaRole.Link, new() { Name = "Restore from a backup" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = Path.GetFileName(file) }).ClickAsync();
        Assert.True(await page.Locator(".backups__choice").EvaluateAllAsync<bool>("cards => cards.every((card) => card.scrollHeight <= card.offsetHeight)"));
        await RestoreAsync(page, node.Address, maxClicks: 6);

        // The same file as an upload, which each dry run sends again.
        await node.PutAsync(Keys[0], "wrong");
        await page.Locator("input[name=restore-file]").SetInputFilesAsync(file);
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Restore 1 key" })).ToBeVisibleAsync();
        await node.PutAsync(Keys[2], "wrong");
        await page.GetByRole(AriaRole.Button, new() { Name = "Dry run" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Restore 2 keys" })).ToBeVisibleAsync();
    }

    private static async Task FillAsync(INodeUnderTest node)
    {
        await node.PutAsync("/other", "1");
        foreach (string key in Keys)
        {
            await node.PutAsync(key, $"value of {key}");
        }
    }

    /// <summary>Key by key, as a script does it.</summary>
    private static async Task DeleteAsync(INodeUnderTest node)
    {
        foreach (string key in Keys)
        {
            await node.DeleteAsync(key);
        }
    }

    private static async Task<IPage> FindFolderAsync(Window window)
    {
        IPage page = window.Page;
        await window.GoAsync("/ui");
        await page.EvaluateAsync(CountClicks);
        await page.GetByRole(AriaRole.Link, new() { Name = "Keys", Exact = true }).First.ClickAsync();

        // The heading takes the focus after the page is rendered.
        await Expect(page.Locator("h1:focus")).ToHaveTextAsync("Keys");
        await page.Locator("#keys-search").ClickAsync();
        await page.Keyboard.InsertTextAsync("/config/prod");
        await page.Keyboard.PressAsync("Enter");
        return page;
    }

    private static async Task RestoreAsync(IPage page, Uri node, int maxClicks)
    {
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore 3 keys" }).ClickAsync();
        await Expect(page.Locator(".notice__title")).ToHaveTextAsync("3 keys restored.");
        Assert.InRange(await page.EvaluateAsync<int>("window.clicks"), 1, maxClicks);
        using HttpClient http = new() { BaseAddress = node };
        foreach (string key in Keys)
        {
            Assert.Equal($"value of {key}", await http.GetStringAsync(new Uri($"/api/v1/keys/{key}", UriKind.Relative)));
        }
    }
}
