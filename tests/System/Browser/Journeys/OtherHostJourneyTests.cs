using System.Collections.Concurrent;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Journeys.Access;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>
/// A page moves to a member with another host name, for which the browser has no session cookie: the page is opened at localhost, and the members advertise 127.0.0.1.
/// </summary>
[Collection(BrowserCollection.Name)]
public sealed class OtherHostJourneyTests(ChromiumFixture chromium)
{
    private const string Draft = "half-written ✓\nsecond line";

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(true, false, "from")]
    [InlineData(true, false, "to")]
    public async Task The_draft_and_the_session_move_along(bool hasUsers, bool losesTicket, string? release = null)
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Program = release == "to" ? ServerProgram.Released() : ServerProgram.Target() });
        cluster.Members[0].Program = release == "from" ? ServerProgram.Released() : ServerProgram.Target();
        await cluster.StartAsync();
        ClusterMember first = release is null ? await cluster.LeaderAsync() : cluster.Members[0];
        Uri origin = new UriBuilder(first.Ports.ClientUrl) { Host = "localhost" }.Uri;
        if (hasUsers)
        {
            await ClusterUsers.EnableAsync(first);
        }

        await using Window window = await chromium.OpenAsync(origin);
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        ConcurrentQueue<string> requested = new();
        page.Request += (_, request) => requested.Enqueue(request.Url);
        await page.AddInitScriptAsync(ClusterUsers.NoteTicket);
        await page.GotoAsync("/ui/keys?prefix=/a/&new=1");
        if (hasUsers)
        {
            await ClusterUsers.SignInAsync(page);
        }

        await page.Locator("html[data-live]").WaitForAsync(new() { State = WaitForSelectorState.Attached });

        // The form takes the focus after it is rendered, and would take it from a field that is being filled.
        await Expect(page.Locator("input[name=key]")).ToBeFocusedAsync();
        await page.Locator("input[name=key]").FillAsync("/a/new");
        await page.Locator("textarea[name=value]").FillAsync(Draft);
        if (hasUsers)
        {
            await page.WaitForFunctionAsync("() => window.hasTicket");
        }

        if (losesTicket)
        {
            await page.EvaluateAsync("() => webetcd.keepTicket('')");
        }

        await first.KillAsync();
        await page.ReachAsync("another host", address => address is { Host: "127.0.0.1", AbsolutePath: "/ui/keys" or "/ui/login" });
        if (losesTicket)
        {
            await Expect(page.Locator("#moved")).ToContainTextAsync($"{first.Name} stopped answering. Sign in on n");
            await Expect(page.Locator("#moved")).ToContainTextAsync("to continue; your draft is kept.");
            await Expect(page.Locator("input[name=name]")).ToHaveValueAsync("root");
            await ClusterUsers.SignInAsync(page);
        }

        await Expect(page.Locator("#moved")).ToContainTextAsync("What you were typing is kept");
        await Expect(page.Locator("textarea[name=value]")).ToHaveValueAsync(Draft);
        await Expect(page.Locator("input[name=key]")).ToHaveValueAsync("/a/new");
        Assert.DoesNotContain(requested, url => url.Contains('#') || url.Contains("half", StringComparison.Ordinal) || url.Contains("ticket", StringComparison.Ordinal));
        Assert.DoesNotContain("half-written", cluster.Output, StringComparison.Ordinal);
        await page.Locator("html[data-live]").WaitForAsync(new() { State = WaitForSelectorState.Attached });
        await page.GetByRole(AriaRole.Button, new() { Name = "Create" }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync(Draft);
    }
}
