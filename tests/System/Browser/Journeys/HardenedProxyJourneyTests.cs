using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Journeys.Access;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Each member is behind a Traefik that replaces response headers, as hardening guides advise.</summary>
[Collection(BrowserCollection.Name)]
public sealed class HardenedProxyJourneyTests(ChromiumFixture chromium)
{
    private const string KeyPage = "/ui/keys?key=/a/k";

    private const string Hardening =
        "referrerPolicy: no-referrer, frameDeny: true, contentTypeNosniff: true, browserXssFilter: true, stsSeconds: 31536000, "
        + "permissionsPolicy: 'camera=()'";

    private const string SendForeignForm = """
        action => {
          document.body.innerHTML = `<meta name="referrer" content="no-referrer"><form method="post" action="${action}"></form>`;
          document.forms[0].submit();
        }
        """;

    [Fact]
    public async Task Sign_in_WebSockets_failover_and_sign_out_work_and_foreign_forms_do_not()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        await using ReverseProxy first = await StartProxyAsync(cluster.Members[0]);
        await using ReverseProxy second = await StartProxyAsync(cluster.Members[1]);
        await using ReverseProxy third = await StartProxyAsync(cluster.Members[2]);
        await cluster.StartAsync();
        await ClusterUsers.EnableAsync(cluster.Members[0]);
        await using Window window = await chromium.OpenAsync(first.Root);
        window.Expect([.. Complaints.NodeGone, "status of 502", "status of 403"]);
        IPage page = window.Page;
        var frame = new TaskCompletionSource();
        page.WebSocket += (_, socket) => socket.FrameReceived += (_, _) => frame.TrySetResult();
        await page.AddInitScriptAsync(ClusterUsers.NoteTicket);

        IResponse? login = await page.GotoAsync(KeyPage);
        Assert.Equal("no-referrer", login!.Headers["referrer-policy"]);
        await ClusterUsers.SignInAsync(page);
        await frame.Task.WaitAsync(Eventually.Deadline, TestContext.Current.CancellationToken);
        await page.WaitForFunctionAsync("() => window.hasTicket");

        await cluster.Members[0].KillAsync();
        await page.ReachAsync("another member", address => address.Port != first.Root.Port && address.AbsolutePath == "/ui/keys");
        await page.Locator("html[data-live]").WaitForAsync(new() { State = WaitForSelectorState.Attached });
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("old");
        string logout = new Uri(new Uri(page.Url), "/ui/logout").AbsoluteUri;

        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await Expect(page.Locator("h1")).ToHaveTextAsync("Sign in");

        // For a browser, localhost and 127.0.0.1 are two sites.
        await page.GotoAsync($"http://localhost:{cluster.Members[1].Ports.Client}/livez");
        IResponse refusal = await page.RunAndWaitForResponseAsync(() => page.EvaluateAsync(SendForeignForm, logout), logout);
        Assert.Equal(403, refusal.Status);
    }

    private static async Task<ReverseProxy> StartProxyAsync(ClusterMember member)
    {
        ReverseProxy proxy = await ReverseProxy.StartTraefikAsync(new Uri(member.Ports.ClientUrl), Hardening);
        member.OwnFlags = [$"--advertise-client-urls={proxy.Root.GetLeftPart(UriPartial.Authority)}"];
        return proxy;
    }
}
