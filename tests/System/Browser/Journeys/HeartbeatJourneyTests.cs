using System.Diagnostics;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The heartbeats of a Patroni cluster and of 500 Kubernetes nodes, each every ten seconds, in real time.</summary>
[Collection(BrowserCollection.Name)]
public sealed class HeartbeatJourneyTests(ChromiumFixture chromium)
{
    private const string Config = "/service/orders-db/config";
    private const int RoundsPerMinute = 6;
    private const int BatchesPerRound = 20;

    private static readonly string[] Keys =
    [
        "/service/orders-db/leader",
        "/service/orders-db/status",
        .. Enumerable.Range(0, 3).Select(i => $"/service/orders-db/members/pg-{i}"),
        .. Enumerable.Range(0, 500).Select(i => $"/registry/leases/kube-node-lease/ip-10-0-{i % 4}-{i}.eu-west-1.compute.internal"),
    ];

    [Fact]
    public async Task A_change_of_configuration_stays_on_the_Overview_among_heartbeats()
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync(Config, """{"ttl":30,"loop_wait":10}""");
        await BeatForAMinuteAsync(node);
        await using Window window = await chromium.OpenAsync(node.Address, 1366, 768);
        Task beating = BeatForAMinuteAsync(node);
        await window.GoAsync("/ui");

        var clock = Stopwatch.StartNew();
        await node.PutAsync(Config, """{"ttl":45,"loop_wait":10}""");
        await AssertFirstAsync(window, Config, "45");
        TestContext.Current.TestOutputHelper?.WriteLine($"The change appeared after {clock.ElapsedMilliseconds} ms.");

        await beating;
        await AssertFirstAsync(window, Config, "45");
        await using Window later = await chromium.OpenAsync(node.Address, 1366, 768);
        await later.GoAsync("/ui");
        await AssertFirstAsync(later, Config, "45");
        await Expect(later.Page.Locator(".recent__row")).ToHaveCountAsync(6);
        await Expect(later.Page.Locator(".recent__busy")).ToHaveAttributeAsync("href", "ui/busiest");
        await later.AssertCleanInBothThemesAsync("the Overview with heartbeats");

        // With these three edits, the key has five versions.
        foreach (int ttl in new[] { 50, 55, 60 })
        {
            await node.PutAsync(Config, $$"""{"ttl":{{ttl}},"loop_wait":10}""");
        }

        await Task.WhenAll(Keys.Take(20).Select(key => BeatAsync(node, key)));
        await AssertFirstAsync(later, Config, "60");
        await later.ShowAsync("/ui/changes");
        await later.Page.GetByText("Hide busy keys").ClickAsync();
        await Expect(later.Page.Locator(".change__key .mono")).ToHaveTextAsync(Enumerable.Repeat(Config, 5));
    }

    private static async Task AssertFirstAsync(Window window, string key, string value)
    {
        ILocator row = window.Page.Locator(".recent__row").First;
        await Expect(row.Locator(".recent__key")).ToHaveTextAsync(key);
        await Expect(row.Locator(".brief__field")).ToHaveTextAsync("ttl");
        await Expect(row.Locator("ins")).ToHaveTextAsync(value);
    }

    private static async Task BeatForAMinuteAsync(RealNode node)
    {
        using PeriodicTimer timer = new(TimeSpan.FromMinutes(1) / RoundsPerMinute / BatchesPerRound);
        for (int batch = 0; batch < RoundsPerMinute * BatchesPerRound && await timer.WaitForNextTickAsync(); batch++)
        {
            await Task.WhenAll(Keys.Where((_, i) => i % BatchesPerRound == batch % BatchesPerRound).Select(key => BeatAsync(node, key)));
        }
    }

    private static Task BeatAsync(RealNode node, string key) => node.PutAsync(key, $$"""{"renewTime":"{{DateTime.UtcNow:O}}"}""");
}
