using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Adds a fourth real member as a learner, promotes it, moves the leadership and removes a member, all in the browser.</summary>
[Collection(BrowserCollection.Name)]
public sealed class MembersJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task A_cluster_grows_moves_its_leader_and_shrinks()
    {
        // With the strict check, as in etcd, a cluster accepts no learner in the first seconds after its start.
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Flags = ["--strict-reconfig-check=false"] });
        await cluster.StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        await using Window window = await chromium.OpenAsync(new Uri(leader.Ports.ClientUrl));
        IPage page = window.Page;
        await window.GoAsync("/ui/cluster");
        await Assertions.Expect(page.Locator(".members__row")).ToHaveCountAsync(3);

        await page.GetByRole(AriaRole.Link, new() { Name = "Add a member" }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Voter", Exact = true }).ClickAsync();
        await Assertions.Expect(page.Locator(".plan")).ToContainTextAsync("Quorum is 3 of 4.");
        await window.AssertCleanAsync("a voter is to be added");
        await page.GetByRole(AriaRole.Link, new() { Name = "Learner", Exact = true }).ClickAsync();
        ClusterMember added = cluster.AddPlace("n4");
        await page.GetByLabel("Peer URLs").FillAsync("not a url");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add as learner" }).ClickAsync();
        await Assertions.Expect(page.Locator(".plan [role=alert]")).ToContainTextAsync("A peer URL needs http or https");
        await page.GetByLabel("Peer URLs").FillAsync(added.AdvertisedPeerUrl);
        await page.GetByRole(AriaRole.Button, new() { Name = "Add as learner" }).ClickAsync();
        await Assertions.Expect(page.Locator(".command").First).ToContainTextAsync("--initial-cluster-state=existing");
        await Assertions.Expect(page.Locator(".node").Filter(new() { HasText = "not started" })).ToHaveCountAsync(1);

        cluster.LaunchAdded(added);
        await OpenAsync("n4");
        ILocator row = page.Locator(".member-panel");
        await Assertions.Expect(row).ToContainTextAsync("caught up");
        await row.GetByRole(AriaRole.Link, new() { Name = "Promote n4" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Promote" }).ClickAsync();
        await Assertions.Expect(page.Locator(".notice")).ToContainTextAsync("n4 is a voter now.");
        await Assertions.Expect(page.Locator(".card--members .quorum__text")).ToContainTextAsync("Quorum is 3 of 4");

        await OpenAsync("n4");
        await page.GetByRole(AriaRole.Link, new() { Name = "Make leader: n4" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Make leader" }).ClickAsync();
        await Assertions.Expect(page.Locator(".notice")).ToContainTextAsync("n4 is the leader now.");
        await Assertions.Expect(page.Locator(".members__row").Filter(new() { HasText = "n4" }).Locator(".badge")).ToHaveTextAsync("leader");

        await OpenAsync(leader.Name);
        await page.GetByRole(AriaRole.Link, new() { Name = $"Make leader: {leader.Name}" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Make leader" }).ClickAsync();
        await Assertions.Expect(page.Locator(".notice").Filter(new() { HasText = $"{leader.Name} is the leader now." })).ToBeVisibleAsync();

        await OpenAsync("n4");
        await page.GetByRole(AriaRole.Link, new() { Name = "Remove n4" }).ClickAsync();
        ILocator remove = page.GetByRole(AriaRole.Button, new() { Name = "Remove" });
        await Assertions.Expect(remove).ToBeDisabledAsync();
        await page.GetByLabel("to confirm").FillAsync("n4");
        await remove.ClickAsync();
        await Assertions.Expect(page.Locator(".members__row")).ToHaveCountAsync(3);
        await window.AssertCleanAsync("after the removal");

        Task OpenAsync(string name) => page.Locator(".members__link").Filter(new() { HasText = name }).ClickAsync();
    }
}
