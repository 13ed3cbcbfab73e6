using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Pages behind an imitation of the port forwarding of Codespaces and VS Code, and pages whose first connection is refused.</summary>
[Collection(BrowserCollection.Name)]
public sealed class TunnelJourneyTests(ChromiumFixture chromium)
{
    private const string WriteKey = "address => fetch(address + 'api/v1/keys/k', { method: 'PUT', body: 'from the page' }).then(answer => answer.status)";

    // Each of these needs no preflight, so only the node can refuse it.
    private const string UseFromOtherPage = """
        async address => {
          await fetch(address + "v3/kv/put", { method: "POST", mode: "no-cors", body: '{"key":"aw==","value":"eA=="}' }).catch(() => {});
          const opens = path => new Promise(resolve => {
            const socket = new WebSocket(address.replace("https", "wss") + path);
            socket.onopen = () => resolve([path]);
            socket.onerror = () => resolve([]);
          });
          return (await Promise.all(["_blazor", "_blazor?id=", "_blazor?id=guess", "hubs/cluster", "hubs/cluster?id=guess"].map(opens))).flat();
        }
        """;

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task Behind_a_tunnel_the_own_pages_work_and_those_of_another_port_are_refused(string scheme)
    {
        await using RealNode node = await RealNode.StartAsync();
        string tunnel = TunnelOf($"{scheme}://localhost:{node.Address.Port}", node.Address.Port);
        await using ReverseProxy proxy = await ReverseProxy.StartNginxAsync(node.Address, "", tunnel, tunnel);
        await using Window window = await chromium.OpenAsync(proxy.Root);
        IPage page = window.Page;
        var framed = new TaskCompletionSource();
        page.WebSocket += (_, socket) => socket.FrameReceived += (_, _) => framed.TrySetResult();
        await node.PutAsync("k", "first");
        await window.GoAsync("/ui/keys?key=k");
        await framed.Task.WaitAsync(Testing.Patience.Long, TestContext.Current.CancellationToken);

        // This tab is not watched for complaints.
        IPage other = await page.Context.NewPageAsync();
        await other.GotoAsync(new Uri(proxy.Addresses[1], "livez").AbsoluteUri);
        Assert.Empty(await other.EvaluateAsync<string[]>(UseFromOtherPage, proxy.Root.AbsoluteUri));
        Assert.Equal("first", await page.EvaluateAsync<string>("fetch('api/v1/keys/k').then(answer => answer.text())"));

        Assert.Equal(200, await page.EvaluateAsync<int>(WriteKey, proxy.Root.AbsoluteUri));
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("from the page");
    }

    [Theory]
    [InlineData("**/_blazor/negotiate*", 403, "--trusted-proxies")]
    [InlineData("**/_blazor/negotiate*", 404, "may not pass on the path /_blazor")]
    [InlineData("**/_blazor/negotiate*", 429, "Too many connections")]
    [InlineData("**/_blazor/negotiate*", 401, "Reload the page to sign in")]
    [InlineData("**/_blazor?*", 503, "no memory for a further page")]
    public async Task A_page_whose_first_connection_is_refused_names_the_likely_cause(string address, int status, string cause)
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = await window.Page.Context.NewPageAsync();
        await page.AddInitScriptAsync("delete window.WebSocket");
        await page.RouteAsync(address, route => route.FulfillAsync(new RouteFulfillOptions { Status = status }));
        await page.GotoAsync("/ui");

        await Expect(page.Locator("#connection")).ToBeVisibleAsync();
        await Expect(page.Locator("#connection-text")).ToContainTextAsync("could not be opened");
        await Expect(page.Locator("#connection-text")).ToContainTextAsync(cause);
        await Expect(page.Locator("#blazor-error-ui")).ToBeHiddenAsync();
    }

    [Fact]
    public async Task A_page_whose_first_connection_hangs_says_so_until_it_is_live()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        TaskCompletionSource hasSaid = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await page.RouteAsync("**/_blazor/negotiate*", async route =>
        {
            await hasSaid.Task;
            await route.ContinueAsync();
        });
        await page.GotoAsync("/ui");
        await Expect(page.Locator("#connection")).ToBeVisibleAsync();
        await Expect(page.Locator("#connection-text")).ToContainTextAsync("is not open yet");

        hasSaid.SetResult();
        await Expect(page.Locator("html[data-live]")).ToBeAttachedAsync();
        await Expect(page.Locator("#connection")).ToBeHiddenAsync();
    }

    /// <summary>Like the tunnels of VS Code, it replaces the origins of all its ports.</summary>
    private static string TunnelOf(string localOrigin, int port) => ProxyRecipe.Change(
        ProxyRecipe.Nginx,
        "proxy_set_header Host $http_host;",
        $$"""
        set $local_origin $http_origin;
        if ($http_origin ~ ^https://127\.0\.0\.1:) { set $local_origin {{localOrigin}}; }
        proxy_set_header Origin $local_origin;
        proxy_set_header Host localhost:{{port}};
        proxy_set_header X-Forwarded-Host $http_host;
        """);
}
