using System.Collections.Concurrent;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>When the node that serves a page dies, the page continues on another one, with the same view and the typed text.</summary>
[Collection(BrowserCollection.Name)]
public sealed class LossOfNodeJourneyTests(ChromiumFixture chromium)
{
    private static readonly string? Pictures = Environment.GetEnvironmentVariable("WEBETCD_SCREENSHOTS");

    [Fact]
    public async Task The_page_goes_on_at_another_member_with_the_draft()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        await cluster.StartAsync();
        ClusterMember first = await cluster.LeaderAsync();
        await using Window window = await chromium.OpenAsync(new Uri(first.Ports.ClientUrl));
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        ConcurrentQueue<string> requested = new();
        page.Request += (_, request) => requested.Enqueue(request.Url);
        await window.GoAsync("/ui/keys?prefix=/a/&new=1");

        // The form takes the focus after it is rendered, and would take it from a field that is being filled.
        await Assertions.Expect(page.Locator("input[name=key]")).ToBeFocusedAsync();
        await page.Locator("input[name=key]").FillAsync("/a/k");
        await page.Locator("textarea[name=value]").FillAsync("old");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create" }).ClickAsync();
        await Assertions.Expect(page.Locator("pre.value")).ToHaveTextAsync("old");
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.Locator("textarea[name=value]").FillAsync("Grüße ✓\nhalf-written secret");
        await page.Locator("theme-switch button[value=dark]").ClickAsync();
        string view = new Uri(page.Url).PathAndQuery;

        await first.KillAsync();
        await Assertions.Expect(page.Locator("#moved")).ToContainTextAsync($"{first.Name} stopped answering. This page now runs on n");
        await Assertions.Expect(page.Locator("#moved")).ToContainTextAsync("What you were typing is kept");
        await Assertions.Expect(page.Locator("textarea[name=value]")).ToHaveValueAsync("Grüße ✓\nhalf-written secret");
        await Assertions.Expect(page.Locator("textarea[name=value]")).ToBeFocusedAsync();
        await Assertions.Expect(page.Locator("html")).ToHaveAttributeAsync("data-theme", "dark");
        Uri now = new(page.Url);
        Assert.Equal(view, now.PathAndQuery);
        Assert.Empty(now.Fragment);
        Assert.Contains(cluster.Running, member => new Uri(member.Ports.ClientUrl).Port == now.Port);
        Assert.Equal(0, await page.Locator("#components-reconnect-modal").CountAsync());
        Assert.DoesNotContain("half-written", cluster.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(requested, url => url.Contains("draft", StringComparison.Ordinal) && !url.Contains("/js/", StringComparison.Ordinal) && !url.Contains('#'));
        await ShootAsync(page, "moved");

        await page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await Assertions.Expect(page.Locator("pre.value")).ToHaveTextAsync("Grüße ✓\nhalf-written secret");
        await page.GetByRole(AriaRole.Button, new() { Name = "Got it" }).ClickAsync();
        await Assertions.Expect(page.Locator("#moved")).ToBeHiddenAsync();
    }

    [Fact]
    public async Task A_draft_does_not_overwrite_a_later_change_of_the_key()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        await cluster.StartAsync();
        ClusterMember first = await cluster.LeaderAsync();
        await using Window window = await chromium.OpenAsync(new Uri(first.Ports.ClientUrl));
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        await PutAsync(first, "old");
        await window.GoAsync("/ui/keys?key=k");
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.Locator("textarea[name=value]").FillAsync("mine");
        await PutAsync(first, "theirs");
        await first.KillAsync();
        await Assertions.Expect(page.Locator("#moved")).ToBeVisibleAsync();
        await Assertions.Expect(page.Locator("textarea[name=value]")).ToHaveValueAsync("mine");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await Assertions.Expect(page.Locator(".conflict pre")).ToHaveTextAsync("theirs");

        // The notice of the move is about this page.
        await Assertions.Expect(page.Locator("#moved")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Leases", Exact = true }).ClickAsync();
        await Assertions.Expect(page.Locator("#moved")).ToBeHiddenAsync();
    }

    private static async Task PutAsync(ClusterMember member, string value)
    {
        await using Nodes.RemoteNode node = new(new Uri(member.Ports.ClientUrl));
        await node.PutAsync("k", value);
    }

    private static async Task ShootAsync(IPage page, string name)
    {
        if (Pictures is { Length: > 0 } directory)
        {
            Directory.CreateDirectory(directory);
            await page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(directory, name + ".png") });
        }
    }
}
