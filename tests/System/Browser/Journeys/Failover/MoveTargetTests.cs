using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Failover;

/// <summary>To which members a page moves by itself.</summary>
[Collection(BrowserCollection.Name)]
public sealed class MoveTargetTests(ChromiumFixture chromium) : ClusterTest
{
    [Fact]
    public async Task A_restricted_page_moves_only_to_a_process_that_restricts_as_much()
    {
        ServerCluster cluster = Prepare(new ClusterOptions());
        (ClusterMember first, ClusterMember open, ClusterMember restricted) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        first.OwnFlags = ["--ui=read-only", "--ui-mask-prefix=/vault/"];
        restricted.OwnFlags = [.. first.OwnFlags, "--ui-mask-prefix=/other/"];
        await cluster.StartAsync();
        await using (RemoteNode node = new(new Uri(first.Ports.ClientUrl)))
        {
            await node.PutAsync("/vault/a", "in clear");
        }

        await using Window window = await chromium.OpenAsync(new Uri(first.Ports.ClientUrl));
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;

        // The flag of a machine that has only a loopback interface.
        await page.AddInitScriptAsync("Object.defineProperty(navigator, 'onLine', { value: false })");
        await window.GoAsync("/ui/keys?key=/vault/a");
        await page.WaitForFunctionAsync("() => webetcdMembers.others.some(member => member.moves !== 'link')");
        await page.RouteAsync("**/ui/move", route => route.FulfillAsync(new() { Status = 204, Headers = [new("Access-Control-Allow-Origin", "*")] }));

        await first.KillAsync();
        await Expect(page.Locator("#connection-links a")).ToHaveCountAsync(2);
        await page.UnrouteAllAsync();
        await Expect(page.Locator("html[data-live] .serving__name")).ToHaveTextAsync(restricted.Name);

        await restricted.KillAsync();
        await Expect(page.Locator("#connection-links a")).ToHaveTextAsync([open.Name]);
        await Expect(page.Locator("#connection-text")).ToContainTextAsync("This page is restricted");
        await Expect(page.Locator("main")).Not.ToContainTextAsync("in clear");
        await Expect(page.Locator(".asof__live").Last).ToBeHiddenAsync();
        await window.AssertCleanInBothThemesAsync("the links of a restricted page");

        await open.KillAsync();
        await Expect(page.Locator("#connection-text")).ToContainTextAsync("has not reached");
    }

    [Fact]
    public async Task A_page_that_removes_its_own_member_before_it_knows_another_one_links_to_the_result()
    {
        // Otherwise the removal is refused until the members have been connected for some seconds.
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 2, Flags = ["--strict-reconfig-check=false"] });
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember own = cluster.Members.Single(member => member != leader);
        await using Window window = await chromium.OpenAsync(new Uri(own.Ports.ClientUrl));

        // This page polls, and a node that stops refuses its polls.
        window.Expect([.. Complaints.NodeGone, "status of 404", "Connection stopped."]);
        IPage page = window.Page;
        await page.RouteAsync("**/ui/cluster*", ForgetMembersAsync, new() { Times = 1 });
        await window.GoAsync($"/ui/cluster?do=remove&member={own.Id:x}");
        await Expect(page.Locator(".plan__notes")).ToContainTextAsync("If the page cannot move to another member, it links to them.");
        await page.WaitForFunctionAsync("() => webetcdLaterMembers.list().length === 1");

        await page.Locator("input[name=confirm]").FillAsync(own.Name);
        await page.GetByRole(AriaRole.Button, new() { Name = "Remove member" }).ClickAsync();

        await Expect(page.Locator("#connection-links a")).ToHaveTextAsync([leader.Name]);
        await Expect(page.Locator(".health")).ToBeHiddenAsync();
        if (await page.Locator(".plan").CountAsync() > 0)
        {
            await page.Locator("#connection-links a").ClickAsync();
        }

        await Expect(page.Locator("main")).ToContainTextAsync($"{own.Name} was removed.");

        static async Task ForgetMembersAsync(IRoute route)
        {
            IAPIResponse answer = await route.FetchAsync();
            string html = (await answer.TextAsync()).Replace("webetcd-member", "forgotten", StringComparison.Ordinal);
            await route.FulfillAsync(new() { Response = answer, Body = html });
        }
    }

    [Fact]
    public async Task What_a_reload_would_not_lose_does_not_hold_it_back()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1 });
        ClusterMember first = cluster.Members[0];
        await using Window panel = await chromium.OpenAsync(new Uri(first.Ports.ClientUrl));
        await using Window success = await panel.OpenTabAsync();
        await using Window focus = await panel.OpenTabAsync();
        await panel.GoAsync("/ui/cluster?member=" + first.Name);
        await Expect(panel.Page.Locator(".member-panel")).ToBeVisibleAsync();
        await panel.Page.Locator("#moved").EvaluateAsync("notice => { notice.hidden = false; }");
        await success.GoAsync("/ui/storage");
        await success.Page.GetByRole(AriaRole.Button, new() { Name = "Defragment…" }).ClickAsync();
        await success.Page.GetByRole(AriaRole.Button, new() { Name = "Defragment", Exact = true }).ClickAsync();
        await Expect(success.Page.Locator(".result")).ToContainTextAsync("Defragmented");
        await focus.GoAsync("/ui/changes");
        await focus.Page.Locator("main input:visible").First.FocusAsync();

        await Task.WhenAll(((Window[])[panel, success, focus]).Select(async window =>
        {
            await window.Page.EvaluateAsync(
                "() => { document.body.id = 'before'; setInterval(() => webetcdLaterMembers.set(['n2', 'http://127.0.0.1:1', 'always']), 100); }");
            await Expect(window.Page.Locator("html[data-live] body:not(#before)")).ToBeAttachedAsync();
        }));
    }
}
