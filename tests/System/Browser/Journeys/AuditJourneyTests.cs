using System.Text.Json;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.Testing;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Actions on a page are in the audit log like all other calls.</summary>
[Collection(BrowserCollection.Name)]
public sealed class AuditJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task An_action_on_a_page_has_one_line()
    {
        string file = Path.Combine(Path.GetTempPath(), $"webetcd-audit-{Guid.NewGuid():N}.log");
        try
        {
            await using (RealNode node = await RealNode.StartAsync($"--audit-log={file}"))
            {
                await ActAsync(node, file);
            }

            string[] lines = await File.ReadAllLinesAsync(file);
            Assert.Equal(["dashboard 127.0.0.1 Txn put audited", "dashboard 127.0.0.1 Put", "dashboard 127.0.0.1 RoleAdd"], lines.Select(Describe));
        }
        finally
        {
            File.Delete(file);
        }
    }

    private async Task ActAsync(RealNode node, string file)
    {
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys");
        await page.GetByRole(AriaRole.Link, new() { Name = "New key" }).ClickAsync();
        await Expect(page.Locator("input[name=key]")).ToBeFocusedAsync();
        await page.Locator("input[name=key]").FillAsync("audited");
        await page.Locator("textarea[name=value]").FillAsync("1");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create" }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("1");
        await window.GoAsync("/ui/trace");
        await new TraceForm(page).TraceAsync("Put", "traced");
        await window.GoAsync("/ui/users?show=roles&new=1");
        await page.Locator("input[name=name]").FillAsync("app");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add" }).ClickAsync();

        // If the window is closed at once, the click is lost.
        await WaitAsync(file, "RoleAdd");
    }

    private static async Task WaitAsync(string file, string text)
    {
        using CancellationTokenSource patience = new(Patience.Long);
        while (!(await File.ReadAllTextAsync(file, patience.Token)).Contains(text, StringComparison.Ordinal))
        {
            await Task.Delay(20, patience.Token);
        }
    }

    private static string Describe(string text)
    {
        var line = JsonElement.Parse(text);
        string ops = line.TryGetProperty("ops", out JsonElement all) ? string.Concat(all.EnumerateArray().Select(op => $" {op.GetProperty("op")} {op.GetProperty("key")}")) : "";
        return $"{line.GetProperty("way")} {line.GetProperty("address")} {line.GetProperty("method")}{ops}";
    }
}
