using System.Text.Json.Nodes;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Follows the dashboard steps of docs/tutorial.md in order, on one playground. What a step mentions must be inside the window.</summary>
[Collection(BrowserCollection.Name)]
public sealed class TutorialJourneyTests(ChromiumFixture chromium)
{
    private const float PatienceMs = 180_000;
    private const string Topology = ".replay__now .topology";

    [Theory]
    [InlineData(1440, 900)]
    [InlineData(1366, 650)]
    public async Task Each_step_shows_what_the_tutorial_mentions(int width, int height)
    {
        using TestDirectory directory = new();
        using var playground = PlaygroundProcess.Start(directory["data"]);
        using HttpClient http = new() { BaseAddress = playground.Address(1) };
        await LetN3LeadAsync(playground);
        await WaitUntilReadyAsync(playground, 1);
        await using RemoteNode node = new(playground.Address(1));
        await using Window window = await chromium.OpenAsync(playground.Address(1), width, height);
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;

        // 1. Start a node
        await window.GoAsync("/");
        await SeeAsync(page.Locator("main .health", new() { HasText = "Healthy" }));

        // 2. Write and read
        await node.PutAsync("shop/colour", "blue");
        await node.PutAsync("shop/colour", "red");
        await OpenAsync(page, "Keys");
        await ClickAsync(page.Locator(".entry__name", new() { HasText = "shop" }));
        await ClickAsync(page.Locator(".entry__name", new() { HasText = "colour" }));
        await ClickAsync(page.GetByRole(AriaRole.Link, new() { Name = "History" }));
        await SeeAsync(page.Locator(".version").Nth(0), page.Locator(".version").Nth(1));

        // 3. Watch
        await OpenAsync(page, "Changes and Watch");
        await node.PutAsync("shop/colour", "green");
        await SeeAsync(page.Locator(".change", new() { HasText = "green" }));

        // 4. Let keys expire. The lease is longer than in the tutorial, so that it outlasts a busy machine.
        await OpenAsync(page, "Leases");
        await node.PutAsync("workers/1", "10.0.0.1", await node.GrantAsync(3600));
        await SeeAsync(page.Locator(".countdown__left"), page.GetByRole(AriaRole.Link, new() { Name = "workers/1" }));

        // 5. Compare-and-swap with a transaction
        await node.PutAsync("shop/sale", "yes");
        await OpenAsync(page, "Keys");
        await ClickAsync(page.Locator(".page-tabs__tab", new() { HasText = "Transaction" }));
        await SeeAsync(page.Locator("h1", new() { HasText = "Transaction" }));

        // 6. Undo a mistake
        (await http.DeleteAsync(new Uri("/api/v1/keys/shop/?prefix", UriKind.Relative), TestContext.Current.CancellationToken)).EnsureSuccessStatusCode();
        await OpenAsync(page, "Changes and Watch");
        await ClickAsync(page.Locator(".change", new() { HasText = "delete" }).Locator(".change__undo"));
        await SeeAsync(page.GetByRole(AriaRole.Button, new() { Name = "Restore 2 keys" }));

        // 7. Start a three-node cluster
        await OpenAsync(page, "Cluster");
        await SeeAsync(page.Locator(Topology), page.Locator(".replay__now .node[data-role=leader] .node__star"));
        await page.StartLessonAsync("Outrun a follower");
        await ClickAsync(page.GetByRole(AriaRole.Button, new() { Name = "Put and trace" }));
        await SeeAsync(page.Locator(Topology), page.Locator(".trace__bar"), page.Locator(".trace .step").First);
        await RepairAsync(page);

        // 8. Kill the leader
        await LetN3LeadAsync(playground);
        await playground.Process.StandardInput.WriteLineAsync("kill 3");
        await SeeAsync(page.Locator(".episodes__item", new() { HasText = "n3" }).First, page.Locator(".replay__now .node[data-role=down]"));
        await SeeAsync(page.Locator(Topology), page.Locator(".replay__line"), page.Locator(".replay__controls"));
        await SeeAsync(page.Locator(".episodes__item[aria-current]"));
        await Expect(page.Locator(".election .sequence")).ToBeVisibleAsync();
        await playground.Process.StandardInput.WriteLineAsync("restart 3");
        await WaitUntilReadyAsync(playground, 3);
        await Expect(page.Locator(".replay__now .link[data-state=flows]")).ToHaveCountAsync(2, new() { Timeout = PatienceMs });

        // 9. Partition the network
        await playground.Process.StandardInput.WriteLineAsync("cut 3 1");
        await playground.Process.StandardInput.WriteLineAsync("cut 3 2");
        ILocator crosses = page.Locator(".replay__now .link[data-state=broken] .link__cut");
        await SeeAsync(crosses.Nth(0), crosses.Nth(1));
        await using (Window other = await window.OpenTabAsync())
        {
            await other.GoAsync(playground.Address(3).ToString());
            await SeeAsync(other.Page.Locator(".problem", new() { HasText = "cut off" }).First);
        }

        await playground.Process.StandardInput.WriteLineAsync("heal");
        await page.StartLessonAsync("Read a stale value");
        await Expect(page.Locator(".lessons__notes ol")).ToContainTextAsync("from old to new");
        await ClickAsync(page.GetByRole(AriaRole.Button, new() { Name = "Trace", Exact = true }));
        await SeeAsync(page.Locator(Topology), page.Locator(".trace dd", new() { HasText = "old" }));
        await RepairAsync(page);

        // 10. Back up and restore
        await page.Keyboard.PressAsync("Control+k");
        await page.Locator("#palette-input").FillAsync("Download a backup");
        await page.Locator(".palette__item", new() { HasText = "on the Storage page" }).ClickAsync();
        await SeeAsync(page.Locator("#backup a[download]"));
    }

    private static async Task SeeAsync(params ILocator[] parts)
    {
        foreach (ILocator part in parts)
        {
            await Expect(part).ToBeInViewportAsync(new() { Ratio = 0.99f, Timeout = PatienceMs });
        }
    }

    /// <summary>A plain click would scroll to its target, and also while it waits for a disabled one.</summary>
    private static async Task ClickAsync(ILocator target)
    {
        await SeeAsync(target);
        await target.ClickAsync(new() { Timeout = PatienceMs, Scroll = ScrollMode.None });
    }

    private static async Task OpenAsync(IPage page, string entry)
    {
        ILocator link = page.Locator(".nav__link", new() { HasText = entry });
        await link.ClickAsync();
        await Expect(link).ToHaveAttributeAsync("aria-current", "page");
    }

    private static async Task RepairAsync(IPage page)
    {
        await ClickAsync(page.GetByRole(AriaRole.Button, new() { Name = "Repair everything" }));
        await Expect(page.Locator(".trace, .lessons__start:disabled")).ToHaveCountAsync(0, new() { Timeout = PatienceMs });
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "More lessons" })).ToBeFocusedAsync();
    }

    /// <summary>Neither an elected leader nor the links in the drawing prove that this node already serves pages.</summary>
    private static Task WaitUntilReadyAsync(PlaygroundProcess playground, int node) => Eventually.TrueAsync($"n{node} is ready", async () =>
    {
        using HttpClient http = new();
        try
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri(playground.Address(node), "/readyz"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    });

    /// <summary>Asks both other nodes, because only the leader accepts the request.</summary>
    private static Task LetN3LeadAsync(PlaygroundProcess playground) => Eventually.TrueAsync("n3 leads", async () =>
    {
        using HttpClient http = new();
        try
        {
            using HttpResponseMessage status = await http.PostAsJsonAsync(new Uri(playground.Address(3), "/v3/maintenance/status"), new { });
            JsonNode answer = JsonNode.Parse(await status.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
            string n3 = (string)answer["header"]!["member_id"]!;
            foreach (int node in new[] { 1, 2 })
            {
                Uri transfer = new(playground.Address(node), "/v3/maintenance/transfer-leadership");
                using HttpResponseMessage moved = await http.PostAsJsonAsync(transfer, new { targetID = n3 });
            }

            return (string?)answer["leader"] == n3;
        }
        catch (HttpRequestException)
        {
            // A node is still starting.
            return false;
        }
    });
}
