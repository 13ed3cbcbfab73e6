using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Everything works behind a proxy that ends TLS, at the root and below a path: the login, live pages, the hub and gRPC.</summary>
[Collection(BrowserCollection.Name)]
public sealed class ProxyJourneyTests(ChromiumFixture chromium)
{
    private const string BasePath = "/ops/etcd";
    private const string Password = "correct horse";

    // Opens the hub from a page, as a user's script would.
    private const string OpenHub =
        """
        () => new Promise((resolve, reject) => {
          const socket = new WebSocket(new URL("hubs/cluster?access_token=" + encodeURIComponent(TOKEN), document.baseURI).href.replace("http", "ws"));
          socket.onopen = () => socket.send('{"protocol":"json","version":1}\u001e');
          socket.onmessage = (message) => { socket.close(); resolve(message.data); };
          socket.onerror = () => reject(new Error("the hub is closed"));
        })
        """;

    [Fact]
    public async Task A_node_behind_a_proxy_serves_browsers_and_clients_as_without_one()
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4", $"--ui-base-path={BasePath}");
        await using ReverseProxy proxy = await ReverseProxy.StartAsync(node.Address, BasePath);
        Assert.Equal("OK\n", await EtcdctlAsync(proxy, "put", "k", "first"));
        await CheckHealthAsync(proxy);
        await EtcdctlAsync(proxy, "user", "add", "root:" + Password);
        await EtcdctlAsync(proxy, "user", "grant-role", "root", "root");
        await EtcdctlAsync(proxy, "auth", "enable");
        foreach (Uri address in new[] { proxy.Root, proxy.BelowPath })
        {
            await using Window window = await chromium.OpenAsync(address);
            string token = await SignInAsync(window, address);
            await FollowAsync(window, proxy, address);
            await VisitAsync(window, address);
            Assert.Equal("{}\u001e", await window.Page.EvaluateAsync<string>(OpenHub.Replace("TOKEN", $"'{token}'", StringComparison.Ordinal)));
        }
    }

    /// <summary>gRPC's health check has its own package, which the proxy must pass on as gRPC too.</summary>
    private static async Task CheckHealthAsync(ReverseProxy proxy)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        X509ChainPolicy trust = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(proxy.AuthorityFile);
        using SocketsHttpHandler handler = new() { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } };
        using HttpClient client = new(handler) { DefaultRequestVersion = HttpVersion.Version20 };
        using ByteArrayContent emptyRequest = new(new byte[5]);
        emptyRequest.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        using HttpResponseMessage response = await client.PostAsync(new Uri(proxy.Root, "grpc.health.v1.Health/Check"), emptyRequest, cancellation);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(["0"], response.TrailingHeaders.GetValues("grpc-status"));
    }

    private static async Task<string> SignInAsync(Window window, Uri address)
    {
        IPage page = window.Page;
        await page.GotoAsync("ui/keys?key=k");
        await Expect(page).ToHaveURLAsync(new Uri(address, "ui/login?to=/ui/keys%3Fkey%3Dk").AbsoluteUri);
        await page.Locator("input[name=name]").FillAsync("root");
        await page.Locator("input[name=password]").FillAsync(Password);
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(page).ToHaveURLAsync(new Uri(address, "ui/keys?key=k").AbsoluteUri);
        BrowserContextCookiesResult cookie = (await page.Context.CookiesAsync())
            .Single(cookie => cookie.Name.StartsWith("webetcd-session-", StringComparison.Ordinal));
        Assert.True(cookie is { Secure: true, HttpOnly: true, SameSite: SameSiteAttribute.Strict });
        Assert.Equal(address.AbsolutePath.Length > 1 ? address.AbsolutePath.TrimEnd('/') : "/", cookie.Path);
        return Uri.UnescapeDataString(cookie.Value);
    }

    /// <summary>A write through the proxy appears on the open page.</summary>
    private static async Task FollowAsync(Window window, ReverseProxy proxy, Uri address)
    {
        await window.Page.Locator("html[data-live]").WaitForAsync(new LocatorWaitForOptions { State = WaitForSelectorState.Attached });
        await EtcdctlAsync(proxy, "--user", "root:" + Password, "put", "k", "written for " + address.Port);
        await Expect(window.Page.Locator("pre.value")).ToHaveTextAsync("written for " + address.Port);
    }

    private static async Task VisitAsync(Window window, Uri address)
    {
        IPage page = window.Page;
        string[] links = await page.Locator("a.nav__link").EvaluateAllAsync<string[]>("links => links.map(link => link.href)");
        Assert.True(links.Length > 5, "there is no navigation");
        foreach (string link in links)
        {
            Assert.StartsWith(new Uri(address, "ui").AbsoluteUri, link, StringComparison.Ordinal);
            await window.GoAsync(link);
            Assert.Equal(0, await page.Locator("body [href^='/'], body [src^='/'], body [action^='/']").CountAsync());
        }

        await page.Locator("a.nav__link[href='ui/keys']").ClickAsync();
        await Expect(page).ToHaveURLAsync(new Uri(address, "ui/keys").AbsoluteUri);
    }

    private static async Task<string> EtcdctlAsync(ReverseProxy proxy, params string[] arguments)
    {
        CommandRun run = await CommandRun.OfAsync(
            ServerProgram.EtcdTool("etcdctl"),
            ["--endpoints", proxy.Root.GetLeftPart(UriPartial.Authority), "--cacert", proxy.AuthorityFile, .. CommandStep.TimeLimits, .. arguments]);
        Assert.True(run.ExitCode == 0, $"etcdctl {arguments[0]}: {run.Errors}");
        return run.Output;
    }
}
