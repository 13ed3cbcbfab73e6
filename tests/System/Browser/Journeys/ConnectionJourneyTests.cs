using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Journeys.Access;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Pages tell the truth when their session ends, when the browser was offline, and when their node is cut off.</summary>
[Collection(BrowserCollection.Name)]
public sealed class ConnectionJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task The_banner_goes_when_the_socket_has_outlasted_a_pause()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/leases");
        await page.EvaluateAsync(
            "() => { window.realFetch = fetch; window.fetch = () => Promise.reject(new Error()); webetcd.expectLoss(); }");
        await Expect(page.Locator("#connection")).ToBeVisibleAsync();
        await page.EvaluateAsync("() => { window.fetch = realFetch; }");
        await Expect(page.Locator("#connection")).ToBeHiddenAsync();
        Assert.True(await page.EvaluateAsync<bool>("() => 'realFetch' in window"));
    }

    [Fact]
    public async Task An_ended_session_asks_for_a_sign_in_and_keeps_the_draft()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Size = 1, Flags = ["--bcrypt-cost=4"] });
        await cluster.StartAsync();
        ClusterMember node = cluster.Members[0];
        await using Window window = await chromium.OpenAsync(new Uri(node.Ports.ClientUrl));
        window.Expect([.. Complaints.NodeGone, "status of 401"]);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?key=/a/k");
        await ClusterUsers.EnableAsync(node);
        await ClusterUsers.SignInAsync(page);
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.Locator("textarea[name=value]").FillAsync("half written");

        await node.KillAsync();
        await cluster.RestartAsync(node);
        await Expect(page.Locator("#moved")).ToHaveTextAsync("Sign in again to continue; your draft is kept.");
        await ClusterUsers.SignInAsync(page);
        await Expect(page.Locator("textarea[name=value]")).ToHaveValueAsync("half written");
        Assert.DoesNotContain("Exception", cluster.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_page_stays_on_a_member_that_answers_and_reloads_only_if_reconnecting_hangs(bool hangs)
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Size = 2 });
        await cluster.StartAsync();
        await cluster.LeaderAsync();
        using StallingLink link = new(new Uri(cluster.Members[0].Ports.ClientUrl).Port);
        await using Window window = await chromium.OpenAsync(link.Address);
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        await Eventually.TrueAsync("a page that knows the other member", async () =>
        {
            await window.GoAsync("/ui/leases");
            return await page.Locator("meta[name=webetcd-member]").CountAsync() > 0;
        });

        // The reconnection is held until the page has found the other member three times.
        TaskCompletionSource<IRoute> held = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int probes = 0;
        await page.RouteAsync("**/_blazor/negotiate*", route => held.TrySetResult(route) ? Task.CompletedTask : route.ContinueAsync());
        page.Response += (_, response) => Interlocked.Add(ref probes, response.Url.EndsWith("/livez", StringComparison.Ordinal) ? 1 : 0);
        link.Cut();
        link.Restore();
        link.LetBrowserNotice();
        await Eventually.TrueAsync("three probes", () => Task.FromResult(Volatile.Read(ref probes) >= 3 && held.Task.IsCompleted));
        if (hangs)
        {
            await page.EvaluateAsync("() => { let now = Date.now(); Date.now = () => now += 60000; }");
        }
        else
        {
            await (await held.Task).ContinueAsync();
        }

        await Expect(page.Locator("#connection")).ToBeHiddenAsync();
        Assert.Equal(link.Address.Port, new Uri(page.Url).Port);
    }

    [Fact]
    public async Task A_hidden_tab_follows_a_watch_and_names_changes_that_were_compacted_unseen()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Size = 1 });
        await cluster.StartAsync();
        ClusterMember node = await cluster.LeaderAsync();
        await using RemoteNode keys = new(new Uri(node.Ports.ClientUrl));
        await using Window window = await chromium.OpenAsync(keys.Address);
        ILocator newest = window.Page.Locator(".change__value").First;
        await window.GoAsync("/ui/changes?as=text");
        await SetHiddenAsync(true);

        // The node handles the messages of a page in order, so it has the visibility after these clicks.
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Resume" }).ClickAsync();
        await keys.PutAsync("/k", "two");
        await keys.PutAsync("/k", "three");
        await Expect(newest).ToHaveTextAsync("three");
        using StringContent compaction = new("""{"revision":3}""");
        using HttpResponseMessage compacted = await node.Process.Http.PostAsync(new Uri("/v3/kv/compaction", UriKind.Relative), compaction);
        compacted.EnsureSuccessStatusCode();
        await keys.PutAsync("/k", "four");
        await Expect(window.Page.Locator(".notice", new() { HasText = "Changes may be missing" })).ToBeVisibleAsync();

        await SetHiddenAsync(false);
        await keys.PutAsync("/k", "five");
        await Expect(newest).ToHaveTextAsync("five");
        await Expect(window.Page.Locator(".notice", new() { HasText = "Changes may be missing" })).ToBeVisibleAsync();

        // A headless browser hides no tab.
        Task SetHiddenAsync(bool isHidden) => window.Page.EvaluateAsync(
            """
            value => {
                Object.defineProperty(document, "hidden", { value, configurable: true });
                document.dispatchEvent(new Event("visibilitychange"));
            }
            """,
            isHidden);
    }

    [Fact]
    public async Task A_watch_shows_the_events_of_the_time_when_the_browser_was_offline()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Size = 1 });
        await cluster.StartAsync();
        ClusterMember member = cluster.Members[0];
        await using RemoteNode node = new(new Uri(member.Ports.ClientUrl));
        await using Window window = await chromium.OpenAsync(node.Address);
        window.Expect([.. Complaints.NodeGone, "net::ERR_INTERNET_DISCONNECTED"]);
        IPage page = window.Page;
        await window.GoAsync("/ui/changes?prefix=/a/&as=text");
        await Expect(page.Locator(".live")).ToHaveTextAsync("Live");
        await node.PutAsync("/a/k", "before");
        await Expect(page.Locator(".change__value")).ToHaveTextAsync(["before"]);

        // The restart drops the circuit, as some minutes without a connection do.
        await page.Context.SetOfflineAsync(true);
        await member.KillAsync();
        await cluster.RestartAsync(member);
        await node.PutAsync("/a/k", "meanwhile");
        await Expect(page.Locator("#connection")).ToContainTextAsync("This browser is offline");
        await page.Context.SetOfflineAsync(false);
        await Expect(page.Locator(".change__value")).ToHaveTextAsync(["meanwhile", "before"]);
        Assert.DoesNotContain("antiforgery", cluster.Output, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task A_node_that_is_cut_off_offers_the_members_that_work()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { HasFaultNetwork = true });
        await cluster.StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember alone = cluster.Members.First(member => member != leader);
        await using Window window = await chromium.OpenAsync(new Uri(alone.Ports.ClientUrl));
        window.Expect("status of 503");
        IPage page = window.Page;
        await window.GoAsync("/ui");
        cluster.Network!.Isolate(alone.Name);
        await Expect(page.Locator(".problem__title").First).ToHaveTextAsync("This node is cut off");
        await Expect(page.Locator("main")).Not.ToContainTextAsync("--force-new-cluster");
        await window.AssertCleanAsync("a node that is cut off");

        await window.GoAsync("/ui/txn?then=get%20/a");
        await page.GetByRole(AriaRole.Button, new() { Name = $"Continue on {leader.Name}" }).ClickAsync();
        await Expect(page.Locator(".serving__name")).ToHaveTextAsync(leader.Name);
        await Expect(page.Locator("input[name=key]")).ToHaveValueAsync("/a");
    }

    [Fact]
    public async Task Text_of_an_input_method_and_selected_text_are_readable_in_the_editor()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?new=1");
        await Expect(page.Locator("input[name=key]")).ToBeFocusedAsync();
        ILocator value = page.Locator("textarea[name=value]");
        await value.FillAsync("a");
        const string Transparent = "rgba(0, 0, 0, 0)";
        await Expect(value).ToHaveCSSAsync("color", Transparent);
        Assert.NotEqual(Transparent, await value.EvaluateAsync<string>("field => getComputedStyle(field, '::selection').color"));
        await value.DispatchEventAsync("compositionstart");
        await Expect(value).Not.ToHaveCSSAsync("color", Transparent);
        await value.DispatchEventAsync("compositionend");
        await Expect(value).ToHaveCSSAsync("color", Transparent);
    }
}
