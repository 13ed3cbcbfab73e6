using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Open tabs follow rolling restarts under load. A pause of a few seconds stops a member while the tabs that have just moved there load.</summary>
[Collection(BrowserCollection.Name)]
public sealed class RollingRestartJourneyTests(ChromiumFixture chromium) : ClusterTest
{
    private const int MaxPauseMs = 8000;
    private static readonly string[] Pages = ["/ui", "/ui/cluster"];

    [Fact]
    public async Task Each_tab_ends_live_and_names_the_leader()
    {
        int rounds = Setting("WEBETCD_PAGE_RESTARTS", 20);
        int seed = Setting("WEBETCD_FIRST_SEED", 1);
        Random random = new(seed);
        ServerCluster cluster = await StartAsync(new ClusterOptions());
        await using Window window = await chromium.OpenAsync(new Uri(cluster.Members[0].Ports.ClientUrl));

        // Any request can fail here, each with its own message.
        window.Expect("");
        await using Window second = await window.OpenTabAsync();
        Window[] tabs = [window, second];
        await Task.WhenAll(tabs.Zip(Pages, (tab, path) => tab.GoAsync(path)));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cluster.Ended);
        var load = Task.WhenAll(cluster.Members.Select(member => WriteAsync(member, end.Token)));
        try
        {
            for (int round = 0; round < rounds; round++)
            {
                Tell($"round {round} with WEBETCD_FIRST_SEED={seed}");
                foreach (ClusterMember member in cluster.Members)
                {
                    await (random.Next(2) == 0 ? member.KillAsync() : member.TerminateAsync());
                    await cluster.RestartAsync(member);
                    await Task.Delay(random.Next(MaxPauseMs), end.Token);
                }

                await Task.WhenAll(tabs.Zip(Pages, (tab, path) => ExpectLiveAsync(cluster, tab, path)));
            }
        }
        finally
        {
            await end.CancelAsync();
            await load.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private static async Task WriteAsync(ClusterMember member, CancellationToken end)
    {
        await using RemoteNode node = new(new Uri(member.Ports.ClientUrl));
        for (int write = 0; ; write++)
        {
            // Writes fail while the member or the leader is down.
            await node.PutAsync($"/load/{member.Name}/{write % 100}", "v").WaitAsync(end)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await Task.Delay(20, end);
        }
    }

    private static async Task ExpectLiveAsync(ServerCluster cluster, Window tab, string path)
    {
        IPage page = tab.Page;
        await Eventually.TrueAsync($"a live {path} that names the leader", async () =>
        {
            string leader = (await cluster.LeaderAsync()).Name;
            try
            {
                // A member that stops before head.js has arrived leaves a page that no script can recover.
                if (await page.EvaluateAsync<bool>("() => document.readyState === 'complete' && !('webetcdLoading' in window)"))
                {
                    Tell($"{path} has no head.js at {page.Url}");
                    await tab.GoAsync(path);
                }

                ILocator leaders = page.Locator("html[data-live]:has(#connection[hidden]) .node[data-role=leader]").Filter(new() { Visible = true });
                return await leaders.AllTextContentsAsync() is [string text] && text.Contains(leader, StringComparison.Ordinal);
            }
            catch (PlaywrightException)
            {
                // The page is loading again.
                return false;
            }
        });
        await Expect(page.Locator(".health")).ToBeVisibleAsync();
    }
}
