using System.Collections.Concurrent;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Failover;

/// <summary>A step of a page's load fails.</summary>
[Collection(BrowserCollection.Name)]
public sealed class LoadRecoveryTests(ChromiumFixture chromium) : ClusterTest
{
    private const string NewKey = "/ui/keys?new=1";
    private const string Scripts = "**/js/page.js*";
    private const string Negotiation = "**/_blazor/negotiate*";

    [Fact]
    public async Task A_page_becomes_live_at_whichever_request_its_node_restarts()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1 });
        ClusterMember node = cluster.Members[0];
        await using Window window = await OpenAsync(node);
        IPage page = window.Page;
        ConcurrentQueue<string> requests = new();
        page.Request += (_, request) => requests.Enqueue(new Uri(request.Url).AbsolutePath);
        await window.GoAsync(NewKey);
        await ExpectEditorAsync(page);

        // The others are needed for head.js to run, or not at all.
        string[] steps = [.. requests.Except(["/ui/keys", "/css/page.css", "/js/head.js", "/favicon.svg"])];
        Assert.Equal(["/_blazor/negotiate", "/_framework/blazor.web.js", "/js/editor.js", "/js/page.js", "/js/viewer.js"], steps.Order(StringComparer.Ordinal));
        foreach ((string step, bool isAnswered) in steps.Select(step => (step, false)).Append(("/_blazor/negotiate", true)))
        {
            TaskCompletionSource stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await page.RouteAsync($"**{step}*", StopAsync, new() { Times = 1 });
            await page.GotoAsync(NewKey, new() { WaitUntil = WaitUntilState.Commit });
            await stopped.Task.WaitAsync(Testing.Patience.Long, TestContext.Current.CancellationToken);
            await cluster.RestartAsync(node);
            await ExpectEditorAsync(page);
            await Expect(page.Locator(".serving__health")).ToBeVisibleAsync();

            async Task StopAsync(IRoute route)
            {
                await page.WaitForFunctionAsync("() => 'webetcdLoading' in window");
                IAPIResponse? answer = isAnswered ? await route.FetchAsync() : null;
                await node.KillAsync();
                await (answer is null ? route.ContinueAsync() : route.FulfillAsync(new() { Response = answer }));
                stopped.SetResult();
            }
        }
    }

    [Fact]
    public async Task A_page_without_its_scripts_moves_with_its_stored_draft_but_not_away_from_typed_text()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 2 });
        ClusterMember first = cluster.Members[0];
        await using Window window = await OpenAsync(first);
        await using Window typing = await window.OpenTabAsync();
        await Eventually.TrueAsync("a page that knows the other member", async () =>
        {
            await window.GoAsync(NewKey);
            return await window.Page.Locator("meta[name=webetcd-member]").CountAsync() > 0;
        });
        await Expect(window.Page.Locator("input[name=key]")).ToBeFocusedAsync();
        await ValueOf(window.Page).FillAsync("stored");
        foreach (IPage page in (IPage[])[window.Page, typing.Page])
        {
            await page.RouteAsync(first.Ports.ClientUrl + "/js/page.js*", route => route.AbortAsync());
            await page.GotoAsync(NewKey);
        }

        await ValueOf(typing.Page).FillAsync("typed");
        await first.KillAsync();

        await Expect(window.Page.Locator("#moved")).ToContainTextAsync("What you were typing is kept");
        await Expect(ValueOf(window.Page)).ToHaveValueAsync("stored");
        await Expect(typing.Page.Locator("#connection-links a[target=_blank]")).ToHaveCountAsync(1);

        await cluster.RestartAsync(first);
        await typing.Page.UnrouteAllAsync();
        await ExpectEditorAsync(typing.Page);
        await Expect(ValueOf(typing.Page)).ToHaveValueAsync("typed");
    }

    [Fact]
    public async Task Text_in_a_field_without_a_draft_holds_the_reload_back()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1 });
        await using Window window = await OpenAsync(cluster.Members[0]);
        IPage page = window.Page;
        await page.RouteAsync(Negotiation, route => route.AbortAsync());
        await page.GotoAsync("/ui/cluster?do=add-learner");
        await page.Locator("input[name=peer-urls]").FillAsync("http://typed");

        await cluster.Members[0].KillAsync();
        await cluster.RestartAsync(cluster.Members[0]);

        await Expect(page.Locator("#connection-text")).ToContainTextAsync("Copy what you typed, then reload.");
        await Expect(page.Locator("input[name=peer-urls]")).ToHaveValueAsync("http://typed");
    }

    [Theory]
    [InlineData("**/ui")]
    [InlineData("**/css/page.css*")]
    [InlineData(Negotiation)]
    public async Task A_page_recovers_from_one_lost_answer(string address)
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await OpenAsync(node.Address);
        await window.Page.RouteAsync(address, LoseAsync, new() { Times = 1 });

        await window.GoAsync("/ui");

        await Expect(window.Page.Locator(".health")).ToHaveCSSAsync("font-weight", "600");

        static async Task LoseAsync(IRoute route)
        {
            if (!route.Request.IsNavigationRequest)
            {
                await route.AbortAsync();
                return;
            }

            string html = await (await route.FetchAsync()).TextAsync();
            await route.FulfillAsync(new() { ContentType = "text/html", Body = html[..html.IndexOf("<main", StringComparison.Ordinal)] });
        }
    }

    [Fact]
    public async Task Without_scripts_a_page_says_that_it_is_not_live_and_hides_its_health()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await OpenAsync(node.Address);
        await window.Page.RouteAsync("**/js/head.js*", route => route.AbortAsync());
        await window.Page.GotoAsync("/ui");

        await Expect(window.Page.Locator("#not-live")).ToBeVisibleAsync();
        await Expect(window.Page.Locator(".health")).ToBeHiddenAsync();
        await Expect(window.Page.Locator(".serving__health")).ToBeHiddenAsync();
    }

    [Fact]
    public async Task A_refused_script_is_named()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await OpenAsync(node.Address);
        window.Expect("status of 403");
        await window.Page.RouteAsync(Scripts, route => route.FulfillAsync(new() { Status = 403 }));
        await window.Page.GotoAsync("/ui");

        await Expect(window.Page.Locator("#connection-text")).ToContainTextAsync("refused with status 403");
    }

    /// <summary>As behind a proxy that spreads the requests of a page over the members.</summary>
    [Fact]
    public async Task A_page_that_meets_another_process_each_time_loads_again_only_three_times()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await OpenAsync(node.Address);
        window.Expect("status of 404");
        (int loads, int checks) = (0, 0);
        await window.Page.RouteAsync(Negotiation, route => route.FulfillAsync(new() { Status = 404 }));
        await window.Page.RouteAsync("**/ui", route =>
        {
            Interlocked.Increment(ref route.Request.IsNavigationRequest ? ref loads : ref checks);
            return route.Request.IsNavigationRequest
                ? route.ContinueAsync()
                : route.FulfillAsync(new() { Headers = [new("WebEtcd-Process", "other")] });
        });
        await window.Page.GotoAsync("/ui", new() { WaitUntil = WaitUntilState.Commit });

        await Eventually.TrueAsync("more checks than loads", () => Task.FromResult(Volatile.Read(ref checks) >= 8 && Volatile.Read(ref loads) >= 4));
        Assert.Equal(4, Volatile.Read(ref loads));
    }

    private static ILocator ValueOf(IPage page) => page.Locator("textarea[name=value]");

    private static Task ExpectEditorAsync(IPage page) =>
        Expect(page.Locator("html[data-live]:has(#connection[hidden]) code-editor:defined")).ToBeAttachedAsync();

    private Task<Window> OpenAsync(ClusterMember member) => OpenAsync(new Uri(member.Ports.ClientUrl));

    private async Task<Window> OpenAsync(Uri address)
    {
        Window window = await chromium.OpenAsync(address);
        window.Expect([.. Complaints.NodeGone, "net::ERR_FAILED", "was preloaded using link preload"]);
        return window;
    }
}
