using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Who gets a change, with real watchers on three members.</summary>
[Collection(BrowserCollection.Name)]
public sealed class WatchersJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task A_stalled_watcher_and_a_member_that_is_down_are_named()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        await cluster.StartAsync();
        await using WatchingPrograms programs = await WatchingPrograms.StartAsync(cluster);
        using KeysClient client = new(cluster.Members[0].Ports.ClientUrl);
        (await client.PutAsync("/keys/config/app", "old")).Ok();
        await using Window window = await chromium.OpenAsync(new Uri(cluster.Members[0].Ports.ClientUrl));
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=config/&key=config/app");
        await Expect(page.Locator(".panel .watchers__count")).ToHaveTextAsync("12 watchers");
        await page.Locator(".panel .watchers__line").ClickAsync();
        await Expect(page.Locator(".panel .watchers__client")).ToHaveCountAsync(WatchingPrograms.Count);

        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.Locator("textarea[name=value]").FillAsync("new");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await Expect(page.Locator(".undo .watchers__count")).ToHaveTextAsync("Sent to 11 of 12 watchers");
        await Expect(page.Locator(".undo")).ToContainTextAsync($"1 not reading: {WatchingPrograms.StalledProgram} at 127.0.0.1:");
        programs.Resume();
        await Expect(page.Locator(".undo .watchers")).ToHaveTextAsync("Sent to 12 of 12 watchers");

        ClusterMember down = WatchingPrograms.StalledOn(cluster);
        await down.KillAsync();
        await Expect(page.Locator(".panel .watchers__count")).ToHaveTextAsync("8 known watchers");
        await Expect(page.Locator(".panel .watchers")).ToContainTextAsync($"{down.Name} does not answer: its watchers are unknown");

        // The notice about that member leaves the message of a save free.
        await Expect(page.Locator(".news__item").First).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.Locator("textarea[name=value]").FillAsync("newer");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await Expect(page.Locator(".undo .watchers__count")).ToHaveTextAsync("Sent to 8 of 8 known watchers");
        Assert.True(await page.EvaluateAsync<bool>(
            "document.querySelector('.undo').getBoundingClientRect().bottom <= document.querySelector('.news').getBoundingClientRect().top"));
    }
}
