using System.Text;
using System.Text.Json;
using Microsoft.Playwright;
using WebEtcd.Shared.Observation;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Metrics, logs and settings of a real node, and the switches of the dashboard.</summary>
[Collection(BrowserCollection.Name)]
public sealed class AdministrationJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task A_chart_is_read_by_pointer_and_by_keyboard()
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        DemoData.Fill(node);
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/metrics?span=1m");
        ILocator chart = window.Page.Locator(".chart").First;
        ILocator reading = chart.Locator(".chart__reading");

        // The values of all charts are those at the pointer.
        ILocator otherValue = window.Page.Locator(".chart").Nth(4).Locator(".chart__at").First;
        await chart.Locator(".chart__svg").HoverAsync();
        await Expect(otherValue).Not.ToBeEmptyAsync();
        await Expect(chart.Locator(".chart__when")).Not.ToBeEmptyAsync();
        await window.Page.Mouse.MoveAsync(2, 2);
        await Expect(otherValue).ToBeEmptyAsync();
        await chart.FocusAsync();
        await window.Page.Keyboard.PressAsync("ArrowLeft");
        await Expect(reading).ToContainTextAsync("infra2 ");
        string newest = await reading.TextContentAsync() ?? "";
        await window.Page.Keyboard.PressAsync("Home");
        await Expect(reading).Not.ToHaveTextAsync(newest);
        await window.Page.Keyboard.PressAsync("Escape");
        await Expect(reading).ToBeEmptyAsync();
    }

    [Fact]
    public async Task A_refused_log_level_is_not_shown_as_chosen()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/logs?span=1h&until=2h");
        ILocator level = window.Page.Locator("select[name=least]");
        await Expect(level).ToHaveValueAsync("info");
        node.Outage = Shared.Errors.EtcdErrors.NoLeader;
        await level.SelectOptionAsync("debug");
        await Expect(window.Page.Locator(".result")).ToContainTextAsync("The level was not changed.");
        await Expect(level).ToHaveValueAsync("info");
    }

    [Fact]
    public async Task Dragging_over_a_chart_zooms_in_and_the_logs_show_the_same_time()
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/metrics?span=1h");
        LocatorBoundingBoxResult box = (await page.Locator(".chart__svg").First.BoundingBoxAsync())!;
        await page.Mouse.MoveAsync(box.X + (box.Width / 4), box.Y + 20);
        await page.Mouse.DownAsync();
        await page.Mouse.MoveAsync(box.X + (box.Width / 2), box.Y + 30);
        await page.Mouse.UpAsync();
        await Expect(page).ToHaveURLAsync(new System.Text.RegularExpressions.Regex("span=1[456]m&until="));
        string time = new Uri(page.Url).Query;

        // The browser changes the address first. The node renders the links afterwards.
        await Expect(page.Locator(".page-tabs__tab[href*='ui/logs'][href*='until=']")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Logs", Exact = true }).ClickAsync();
        await Expect(page).ToHaveURLAsync(new System.Text.RegularExpressions.Regex("/ui/logs"));
        Assert.Equal(Uri.UnescapeDataString(time), Uri.UnescapeDataString(new Uri(page.Url).Query));
    }

    [Fact]
    public async Task A_week_shows_its_peak_and_what_happened_and_leads_to_the_log_of_that_time()
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        DateTimeOffset hour = new(DateTimeOffset.UtcNow.Date.AddDays(-2), TimeSpan.Zero);
        node.Archive.Puts = at => (10, at == hour ? 900 : 12);
        node.Archive.Events.Add(Views.Happened(1, ClusterEventKind.NodeStarted, "infra0 started", hour.AddMinutes(-10)));
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/metrics?member=1");
        await page.Locator(".period__open").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "7 d", Exact = true }).ClickAsync();
        ILocator chart = page.Locator(".chart").First;
        await Expect(page.Locator(".period__open")).ToContainTextAsync("Last 7 d");
        await chart.FocusAsync();
        ILocator reading = chart.Locator(".chart__reading");
        string wanted = $"{hour:yyyy-MM-dd HH:mm}: 10/s (at most 900/s). infra0 started";

        // The list of hours reaches back almost three days when the test runs late in the evening.
        for (int point = 0; point < 80 && await reading.TextContentAsync() != wanted; point++)
        {
            await page.Keyboard.PressAsync("ArrowLeft");
        }

        await Expect(reading).ToHaveTextAsync(wanted);
        await page.Locator(".marks__head").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "infra0 started" }).ClickAsync();
        await Expect(page.Locator("input[name=until]")).ToHaveValueAsync($"{hour.AddMinutes(-8):yyyy-MM-dd HH:mm}");
    }

    [Fact]
    public async Task The_log_of_a_real_node_is_followed_and_its_level_changed()
    {
        await using RealNode node = await RealNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/logs?text=NodeStarted");
        await Expect(page.Locator(".log__text").First).ToContainTextAsync(" started, WebEtcd ");
        await page.Locator("select[name=least]").SelectOptionAsync("debug");
        await Expect(page.Locator(".notice")).ToContainTextAsync("now logs at level debug");
        await window.GoAsync("/ui/logs?text=log+level+was+changed");
        await Expect(page.Locator(".log__text").First).ToContainTextAsync("from info to debug");
        using HttpClient http = new() { BaseAddress = node.Address };
        Assert.Equal("{\"level\":\"debug\"}", await http.GetStringAsync("/debug/log-level"));
    }

    [Fact]
    public async Task The_settings_of_a_real_node_name_their_origin()
    {
        await using RealNode node = await RealNode.StartAsync("--max-txn-ops=77");
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/settings?changed=1&text=max-txn");
        await Expect(window.Page.Locator(".table--settings tbody tr").Nth(1)).ToContainTextAsync("77");
        await Expect(window.Page.Locator(".table--settings tbody tr").Nth(1)).ToContainTextAsync("--max-txn-ops");
    }

    [Fact]
    public async Task A_read_only_dashboard_changes_nothing_and_masked_values_are_not_shown()
    {
        await using RealNode node = await RealNode.StartAsync("--ui=read-only", "--ui-mask-prefix=/secret/");
        await node.PutAsync("/secret/a", "hunter2");
        await node.PutAsync("/open", "seen");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/&key=/open");
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("seen");
        await Expect(page.Locator(".safety")).ToContainTextAsync("This dashboard is read-only (--ui=read-only)");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Edit" })).ToBeDisabledAsync();
        await Expect(page.KeyAction("Delete key…")).ToBeDisabledAsync();
        foreach (string path in new[] { "/ui/keys?prefix=/secret/&key=/secret/a", "/ui/keys?prefix=/secret/&key=/secret/a&versions=all", "/ui/changes?since=1&as=text" })
        {
            await window.GoAsync(path);
            await Expect(page.Locator("main")).ToContainTextAsync("masked");
            await Expect(page.Locator("main")).Not.ToContainTextAsync("hunter2");
        }

        using HttpClient http = new() { BaseAddress = node.Address };
        using HttpResponseMessage answer = await http.PostAsJsonAsync("/v3/kv/range", new { key = Convert.ToBase64String(Encoding.UTF8.GetBytes("/secret/a")) });
        JsonElement kv = (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("kvs")[0];
        Assert.Equal("hunter2", Encoding.UTF8.GetString(kv.GetProperty("value").GetBytesFromBase64()));
    }
}
