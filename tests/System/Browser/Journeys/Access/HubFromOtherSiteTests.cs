using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Documents;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Journeys.Access;

/// <summary>Pages on other ports of the node's host use SignalR's client. The browser adds the dashboard's cookie.</summary>
[Collection(BrowserCollection.Name)]
public sealed class HubFromOtherSiteTests(ChromiumFixture chromium)
{
    private const string ReadMetrics = """
        async ([node, token, transport]) => {
          const options = { accessTokenFactory: () => token, transport: signalR.HttpTransportType[transport] };
          const hub = new signalR.HubConnectionBuilder().withUrl(`${node}/hubs/cluster`, options).configureLogging("none").build();
          try {
            await hub.start();
            const item = await new Promise((next, error) => hub.stream("Metrics", 1000).subscribe({ next, error, complete() {} }));
            return item.members[0].name;
          } catch (error) {
            return error.message;
          } finally {
            await hub.stop();
          }
        }
        """;

    private const string ReadWithCookie =
        "node => fetch(`${node}/ui/value?key=/a/k`, { credentials: 'include' }).then(answer => answer.text(), () => 'refused')";

    [Fact]
    public async Task Only_a_named_origin_with_a_token_reads_the_hub()
    {
        await HubProgramTests.SignalR.RequireAsync();
        CommandRun script = await CommandRun.OfAsync("node", ["-p", "require.resolve('@microsoft/signalr/dist/browser/signalr.js')"]);
        await using WebApplication sites = await StartTwoSitesAsync();
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Size = 1, Flags = [$"--cors={sites.Urls.First()}"] });
        await cluster.StartAsync();
        await ClusterUsers.EnableAsync(cluster.Members[0]);
        string token = await ClusterUsers.LogInAsync(cluster.Members[0]);
        string node = cluster.Members[0].Ports.ClientUrl;
        await using Window window = await chromium.OpenAsync(new Uri(node));
        window.Expect("blocked by CORS policy", "Failed to load resource");
        await window.Page.GotoAsync("/ui");
        await ClusterUsers.SignInAsync(window.Page);
        Assert.Equal("old", await window.Page.EvaluateAsync<string>(ReadWithCookie, node));
        await using Window tab = await window.OpenTabAsync();
        IPage page = tab.Page;
        Task<string> ReadAsync(string sent, string transport = "") => page.EvaluateAsync<string>(ReadMetrics, new[] { node, sent, transport });

        await page.GotoAsync(sites.Urls.First());
        await page.AddScriptTagAsync(new() { Path = script.Output.Trim() });
        foreach (string transport in (string[])["", "WebSockets", "ServerSentEvents", "LongPolling"])
        {
            Assert.Equal("n1", await ReadAsync(token, transport));
        }

        Assert.Contains("The hub needs the token of a user", await ReadAsync(""), StringComparison.Ordinal);
        Assert.Equal("refused", await page.EvaluateAsync<string>(ReadWithCookie, node));

        await page.GotoAsync(sites.Urls.Last());
        await page.AddScriptTagAsync(new() { Path = script.Output.Trim() });
        Assert.Contains("Failed to fetch", await ReadAsync(token), StringComparison.Ordinal);
    }

    private static async Task<WebApplication> StartTwoSitesAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.Listen(IPAddress.Loopback, 0);
        });
        WebApplication app = builder.Build();
        app.MapGet("/", static () => "Another site");
        await app.StartAsync();
        return app;
    }
}
