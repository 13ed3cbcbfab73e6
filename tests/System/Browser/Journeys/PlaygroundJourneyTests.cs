using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Each lesson of a real playground shows what its text promises.</summary>
[Collection(BrowserCollection.Name)]
public sealed partial class PlaygroundJourneyTests(ChromiumFixture chromium)
{
    private static readonly string? Pictures = Environment.GetEnvironmentVariable("WEBETCD_SCREENSHOTS");

    [Fact]
    public async Task Lesson_kill_the_leader_of_the_page_and_see_the_replay()
    {
        await using Visit visit = await Visit.StartAsync(chromium, atLeader: true);
        IPage page = visit.Page;
        await page.EmulateMediaAsync(new() { ReducedMotion = ReducedMotion.NoPreference });
        await visit.ClickAsync("Kill the leader");
        await Expect(page.Locator("#moved")).ToContainTextAsync($"{visit.Leader} stopped answering");
        await Expect(page.Locator(".replay[data-playing]")).ToBeVisibleAsync();
        await Expect(page.Locator(".step[data-current]")).ToHaveCountAsync(1);
        await Expect(page.Locator(".lessons__text")).ToContainTextAsync("without waiting for their timeouts");
        await Expect(visit.Cause).ToHaveTextAsync($"the process of {visit.Leader} ended");
        await Expect(visit.Node(visit.Leader)).ToHaveAttributeAsync("data-role", "down");
        await page.Locator("#moved-close").ClickAsync();
        await ShootAsync(page, "playground-killed");
        await visit.Window.AssertCleanInBothThemesAsync("during the replay");

        await visit.RepairAsync();
        await Expect(visit.Node(visit.Leader)).ToHaveAttributeAsync("data-role", "follower");
    }

    [Fact]
    public async Task Lesson_freeze_the_leader_and_see_the_rings_run_out()
    {
        await using Visit visit = await Visit.StartAsync(chromium, atLeader: true);
        IPage page = visit.Page;
        await visit.ClickAsync("Freeze the leader");
        await Expect(page.Locator("#moved")).ToContainTextAsync($"{visit.Leader} stopped answering");
        await Expect(visit.Node(visit.Leader)).ToHaveAttributeAsync("data-role", "paused");
        await Expect(visit.Cause).ToHaveTextAsync($"{visit.Leader} went silent");
        await Expect(page.Locator(".step--timeout").First).ToContainTextAsync($"no message from leader {visit.Leader}");

        // The replay shows the same rings as the live drawing, but waits for the test.
        ILocator scrub = page.Locator("[data-scrub]");
        await scrub.FillAsync("0");
        await Expect(page.Locator(".replay__then .node__ring[stroke-dasharray='100.0 100']")).ToHaveCountAsync(3);
        await scrub.PressAsync("ArrowRight");
        await scrub.PressAsync("ArrowRight");
        await Expect(page.Locator(".replay__then .node[data-role=pre-candidate] .node__ring[stroke-dasharray='0.0 100']")).ToHaveCountAsync(1);
        await visit.RepairAsync();
    }

    [Fact]
    public async Task Lesson_cut_off_the_leader_that_serves_the_page()
    {
        await using Visit visit = await Visit.StartAsync(chromium, atLeader: true);
        IPage page = visit.Page;
        await visit.ClickAsync("Cut off the leader");
        await Expect(page.Locator(".election")).ToContainTextAsync($"{visit.Leader} steps down");
        await Expect(page.Locator(".step--leads")).ToHaveCountAsync(1);
        await Expect(page.Locator(".replay__now .node[data-role=leader] .node__name")).Not.ToHaveTextAsync(visit.Leader);
        await Expect(page.Locator(".replay__now .link[data-state=flows]")).ToHaveCountAsync(1);
        await Expect(page.Locator(".replay__now .link[data-state=broken]")).ToHaveCountAsync(2);
        await ShootAsync(page, "playground-cut");
        await visit.Window.AssertCleanInBothThemesAsync("the serving node is cut off");

        await visit.RepairAsync();
        await Expect(visit.Node(visit.Leader)).ToHaveAttributeAsync("data-role", "follower");
    }

    [Fact]
    public async Task Lesson_slow_a_disk_until_the_leader_hands_over()
    {
        await using Visit visit = await Visit.StartAsync(chromium);
        await visit.ClickAsync("Slow a disk");
        await Expect(visit.Node(visit.Leader)).ToContainTextAsync("disk +150 ms");

        // A leader hands over only after it has led for half a minute.
        await Expect(visit.Cause).ToHaveTextAsync($"the disk of {visit.Leader} was slow", new() { Timeout = 180_000 });
        await Expect(visit.Node(visit.Leader)).ToHaveAttributeAsync("data-role", "follower");
    }

    [Fact]
    public async Task Lesson_lose_the_quorum_then_restore_a_value_of_the_traffic()
    {
        await using Visit visit = await Visit.StartAsync(chromium);
        IPage page = visit.Page;
        await visit.ClickAsync("Lose the quorum");
        await Expect(page.Locator(".page-head")).ToContainTextAsync("No quorum");
        await Expect(page.Locator(".replay__now .node[data-role=down]")).ToHaveCountAsync(2);
        await Expect(page.Locator(".replay__now .node[data-role=leader]")).ToHaveCountAsync(0);
        await Expect(page.Locator(".traffic__problem")).ToBeVisibleAsync();
        await ShootAsync(page, "playground-no-quorum");

        await visit.RepairAsync();
        await visit.ClickAsync("50 a second");
        await Expect(page.Locator("dt:text-is('Written') + dd")).ToHaveTextAsync(AtLeastHundred());
        await visit.ClickAsync("Off");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Off", Exact = true })).ToHaveAttributeAsync("aria-pressed", "true");
        await page.Locator(".traffic .card__note a").ClickAsync();
        await page.Locator(".entry__name:text-is('05')").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "History" }).ClickAsync();
        await page.Locator(".version").Nth(1).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore this version" }).ClickAsync();
        await visit.ClickAsync("Restore value");
        await Expect(page.Locator(".undo")).ToContainTextAsync("Saved");
    }

    [Fact]
    public async Task Lesson_grow_the_cluster_then_add_a_learner_and_shrink_it()
    {
        await using Visit visit = await Visit.StartAsync(chromium, atLeader: true);
        IPage page = visit.Page;
        ILocator quorum = page.Locator(".quorum__text");
        await visit.ClickAsync("Grow the cluster");
        await Expect(page.Locator(".lessons__notes")).ToContainTextAsync("n4 is added as a learner.");
        await Expect(visit.Node("n4")).ToHaveAttributeAsync("data-role", "follower");
        await Expect(quorum).ToHaveTextAsync("Quorum is 3 of 4. You can lose 1 member.");

        await visit.ClickAsync("Add a learner");
        await Expect(visit.Node("n5")).ToHaveAttributeAsync("data-role", "learner");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Add a node" })).ToBeDisabledAsync();
        await visit.OpenAsync("n5");
        await Expect(page.Locator(".member-panel")).ToContainTextAsync("caught up");
        await ShootAsync(page, "playground-five");
        await visit.Window.AssertCleanInBothThemesAsync("five nodes");
        await page.GetByRole(AriaRole.Link, new() { Name = "Promote n5" }).ClickAsync();
        await visit.ClickAsync("Promote member");
        await Expect(quorum).ToHaveTextAsync(["Quorum is 3 of 5. You can lose 2 members."]);

        string founder = visit.Leader == "n1" ? "n2" : "n1";
        foreach (string name in new[] { "n5", "n4", founder })
        {
            await visit.OpenAsync(name);
            await visit.ClickAsync($"Remove node {name}");
            await Expect(page.Locator(".lessons__notes summary")).ToHaveTextAsync($"{name} is removed.");
        }

        await Expect(quorum).ToContainTextAsync("Quorum is 2 of 2.");

        // A new node takes the place of the removed founder.
        await visit.ClickAsync("Add a node");
        await Expect(visit.Node(founder)).ToHaveAttributeAsync("data-role", "follower");
        await Expect(quorum).ToHaveTextAsync("Quorum is 2 of 3. You can lose 1 member.");
    }

    private static async Task ShootAsync(IPage page, string name)
    {
        if (Pictures is { Length: > 0 } directory)
        {
            Directory.CreateDirectory(directory);
            await page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(directory, name + ".png"), FullPage = true });
        }
    }

    [GeneratedRegex("^[1-9][0-9]{2,}$")]
    private static partial Regex AtLeastHundred();

    [GeneratedRegex("n([123])  leads")]
    private static partial Regex LeadsLine();

    /// <summary>A playground whose page Cluster is open.</summary>
    private sealed class Visit(TestDirectory directory, PlaygroundProcess playground) : IAsyncDisposable
    {
        public Window Window { get; private set; } = null!;

        /// <summary>Name of the first leader.</summary>
        public string Leader { get; private set; } = "";

        public IPage Page => Window.Page;

        public ILocator Cause => Page.Locator("dt:text-is('Cause') + dd");

        public static async Task<Visit> StartAsync(ChromiumFixture chromium, bool atLeader = false)
        {
            TestDirectory directory = new();
            Visit visit = new(directory, PlaygroundProcess.Start(directory["data"]));
            try
            {
                await visit.OpenPageAsync(chromium, atLeader);
                return visit;
            }
            catch
            {
                await visit.DisposeAsync();
                throw;
            }
        }

        /// <summary>A member in the live drawing.</summary>
        public ILocator Node(string name) => Page.Locator($".replay__now .node:has([aria-label='Open {name}'])");

        public Task OpenAsync(string name) => Page.GetByRole(AriaRole.Link, new() { Name = $"Open {name}" }).ClickAsync();

        public Task ClickAsync(string button) => Page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

        public async Task RepairAsync()
        {
            await ClickAsync("Repair everything");
            await Expect(Page.Locator(".replay__now .link[data-state=flows]")).ToHaveCountAsync(2);
            await Expect(Page.Locator(".page-head")).ToContainTextAsync("Healthy");
        }

        public async ValueTask DisposeAsync()
        {
            if (Window is not null)
            {
                await Window.DisposeAsync();
            }

            playground.Dispose();
            directory.Dispose();
        }

        private async Task OpenPageAsync(ChromiumFixture chromium, bool atLeader)
        {
            string number = await Eventually.GetAsync("a leader of the playground", async () =>
            {
                await playground.Process.StandardInput.WriteLineAsync("status");
                return LeadsLine().Match(playground.Printed) is { Success: true } match ? match.Groups[1].Value : null;
            });
            int leader = int.Parse(number, CultureInfo.InvariantCulture);
            Leader = $"n{leader}";
            Window = await chromium.OpenAsync(playground.Address(atLeader ? leader : (leader % 3) + 1), 1440);
            Window.Expect(Complaints.NodeGone);
            await Window.GoAsync("/ui/cluster");
        }
    }
}
