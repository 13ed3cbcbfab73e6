using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using WebEtcd.Shared.Services;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Each lesson of a real playground shows what its text promises. Lessons share a playground, as they do for a user.</summary>
[Collection(BrowserCollection.Name)]
public sealed partial class PlaygroundJourneyTests(ChromiumFixture chromium)
{
    /// <summary>For steps that include the start of a node.</summary>
    private const float PatienceMs = 180_000;

    private static readonly string? Pictures = Environment.GetEnvironmentVariable("WEBETCD_SCREENSHOTS");

    [Fact]
    public async Task Lessons_kill_freeze_and_cut_off_the_leader()
    {
        await using Visit visit = await Visit.StartAsync(chromium);
        await KillTheLeaderAsync(visit);
        await FreezeTheLeaderAsync(visit);
        await CutOffTheLeaderAsync(visit);
    }

    [Fact]
    public async Task Lessons_slow_a_disk_and_lose_the_quorum()
    {
        await using Visit visit = await Visit.StartAsync(chromium);
        await SlowADiskAsync(visit);
        await LoseTheQuorumAsync(visit);
        await RestoreAValueOfTheTrafficAsync(visit);
    }

    [Fact]
    public async Task Lessons_grow_the_cluster_and_damage_a_disk_then_shrink_it()
    {
        await using Visit visit = await Visit.StartAsync(chromium);
        await GrowTheClusterAsync(visit);
        await DamageADiskAsync(visit);
        await AddALearnerAndShrinkAsync(visit);
    }

    [Fact]
    public async Task One_click_lets_a_follower_fall_behind_and_catch_up_by_a_snapshot()
    {
        await using Visit visit = await Visit.StartAsync(chromium);
        IPage page = visit.Page;
        await visit.StartLessonAsync("Send a snapshot");
        await Expect(page.Locator(".replay__now .link[data-state=broken]")).ToHaveCountAsync(2);
        await Expect(page.Locator("#wal .segment--released").First).ToContainTextAsync("deleted", new() { Timeout = PatienceMs });
        await Expect(page.Locator(".lessons__notes summary")).ToContainTextAsync("has caught up by a snapshot", new() { Timeout = PatienceMs });
        await Expect(page.Locator("#wal .transfer")).ToContainTextAsync("Received the snapshot");
        await Expect(page.Locator("dt:text-is('Written') + dd")).ToHaveTextAsync("6\u202F000");
        await Expect(page.Locator(".replay__now .link[data-state=flows]")).ToHaveCountAsync(2);
        await visit.ShootAsync("snapshot");

        await page.GetByRole(AriaRole.Link, new() { Name = "Close the WAL view" }).ClickAsync();
        await Expect(page.Locator("#wal")).ToHaveCountAsync(0);
        await page.GetByRole(AriaRole.Link, new() { Name = "Watch the WALs and snapshots" }).ClickAsync();
        await Expect(page.Locator("h1")).ToHaveTextAsync("Storage");
        await visit.Window.GoAsync("/ui/changes");
        await Expect(page.Locator(".change__place").First).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Lessons_trace_a_slow_follower_and_a_stale_read()
    {
        await using Visit visit = await Visit.StartAsync(chromium);
        await visit.GoToAsync("follower");
        TraceForm form = new(visit.Page);
        await visit.StartLessonAsync("Outrun a follower");
        await Expect(visit.Notes).ToContainTextAsync("takes 500 ms longer");
        await form.TraceAsync("Put");
        await Expect(form.Card).ToContainTextAsync("completed the quorum");

        // The slow follower's acknowledgement is added when it comes.
        await Expect(form.Card.Locator(".step", new() { HasText = "acknowledges the entry" })).ToHaveCountAsync(2);
        await Expect(form.Card.Locator(".trace__fold")).ToHaveCountAsync(0);
        await visit.ShootAsync("outrun");
        await visit.RepairAsync();

        await visit.StartLessonAsync("Read a stale value");
        await Expect(visit.Notes).ToContainTextAsync("from old to new");
        await form.TraceAsync("Serializable read");
        await Expect(form.Fact("Value")).ToHaveTextAsync("old");
        await form.TraceAsync("Linearizable read");
        await Expect(form.Card.Locator(".trace__summary--failed")).ToContainTextAsync("got no read index");
        await Expect(form.Card.Locator(".trace__gap")).ToContainTextAsync("did not report");
        await visit.ShootAsync("stale");
        await visit.Window.AssertCleanAsync("a failed read");

        await visit.RepairAsync();
        await Expect(form.Card).ToHaveCountAsync(0);
        await visit.Page.GetByRole(AriaRole.Link, new() { Name = "Trace a request" }).ClickAsync();
        await form.TraceAsync("Serializable read", Experiment.StaleKey);
        await form.TraceAsync("Linearizable read");
        await Expect(form.Fact("Value")).ToHaveTextAsync("new");
    }

    private static async Task KillTheLeaderAsync(Visit visit)
    {
        IPage page = visit.Page;

        // An election plays by itself only while it is new, and a page may take longer to move.
        await visit.GoToAsync("follower");
        await visit.ShootAsync("healthy");
        await page.EmulateMediaAsync(new() { ReducedMotion = ReducedMotion.NoPreference });
        string leader = await visit.DisturbLeaderAsync("Kill the leader", "is killed");
        await Expect(page.Locator(".replay[data-playing]")).ToBeVisibleAsync();
        await Expect(page.Locator(".step[data-current]")).ToHaveCountAsync(1);
        await Expect(page.Locator(".lessons__text")).ToContainTextAsync("without waiting for their timeouts");
        await Expect(visit.Node(leader)).ToHaveAttributeAsync("data-role", "down");
        await visit.ShootAsync("replay");
        await page.EmulateMediaAsync(new() { ReducedMotion = ReducedMotion.Reduce });
        await visit.ExpectElectionAsync($"the process of {leader} ended");
        await visit.Window.AssertCleanInBothThemesAsync("after a kill");
        await visit.RepairAsync();
    }

    private static async Task FreezeTheLeaderAsync(Visit visit)
    {
        IPage page = visit.Page;
        await visit.GoToAsync("leader");
        string leader = await visit.DisturbLeaderAsync("Freeze the leader", "is paused");
        await Expect(visit.Node(leader)).ToHaveAttributeAsync("data-role", "paused");
        await visit.ExpectElectionAsync($"{leader} went silent");
        await Expect(page.Locator(".step--timeout").First).ToContainTextAsync($"no message from leader {leader}");

        // The replay shows the same rings as the live drawing, but waits for the test.
        ILocator scrub = page.Locator("[data-scrub]");
        await scrub.FillAsync("0");
        await Expect(page.Locator(".replay__then .node__ring[stroke-dasharray='100.0 100']")).ToHaveCountAsync(3);
        await Expect(page.Locator(".replay__then .node[data-role=unreachable]")).ToContainTextAsync("silent");
        await Expect(page.Locator(".members__row", new() { HasText = leader }).Locator(".in-replay")).ToHaveTextAsync("silent");
        await Expect(page.Locator(".members .badge:visible")).ToHaveCountAsync(0);
        await scrub.PressAsync("ArrowRight");
        await scrub.PressAsync("ArrowRight");
        await Expect(page.Locator(".replay__then .node[data-role=pre-candidate] .node__ring[stroke-dasharray='0.0 100']").First).ToBeAttachedAsync();
        await visit.RepairAsync();
    }

    private static async Task CutOffTheLeaderAsync(Visit visit)
    {
        IPage page = visit.Page;
        await visit.GoToAsync("leader");
        string leader = await visit.DisturbLeaderAsync("Cut off the leader", "is cut off from all others");
        await Expect(page.Locator(".election")).ToContainTextAsync($"{leader} steps down");
        await Expect(page.Locator(".replay__now .node[data-role=leader] .node__name")).Not.ToHaveTextAsync(leader);
        await Expect(page.Locator(".replay__now .link[data-state=flows]")).ToHaveCountAsync(1);
        await Expect(page.Locator(".replay__now .link[data-state=broken]")).ToHaveCountAsync(2);
        await visit.ShootAsync("cut");
        await visit.Window.AssertCleanAsync("the serving node is cut off");

        await page.Locator("[data-scrub]").FillAsync("0");
        await Expect(page.Locator("[data-line]")).ToContainTextAsync("cut off from");
        await Expect(page.Locator(".replay__then .link[data-state=broken]")).ToHaveCountAsync(2);
        await visit.ShootAsync("cause");
        await visit.Window.AssertCleanAsync("the cause in a replay");

        await visit.RepairAsync();
        await Expect(visit.Node(leader)).ToHaveAttributeAsync("data-role", "follower");
    }

    private static async Task SlowADiskAsync(Visit visit)
    {
        string leader = await visit.DisturbLeaderAsync("Slow a disk", "takes 150 ms longer");
        await Expect(visit.Node(leader)).ToContainTextAsync("disk +150 ms");
        await Expect(visit.Page.Locator(".members__row").Filter(new() { HasText = "behind its log" }).First).ToBeVisibleAsync();
        await Expect(visit.Page.Locator(".traffic__counts")).ToContainTextAsync("Last write");

        // A leader hands over only after it has led for half a minute.
        await Expect(visit.Node(leader)).ToHaveAttributeAsync("data-role", "follower", new() { Timeout = PatienceMs });
        await visit.ExpectElectionAsync($"the disk of {leader} was slow");
        await visit.RepairAsync();
    }

    private static async Task LoseTheQuorumAsync(Visit visit)
    {
        IPage page = visit.Page;
        await visit.StartLessonAsync("Lose the quorum");
        await Expect(page.Locator(".page-head")).ToContainTextAsync("No quorum");
        await Expect(page.Locator(".replay__now .node[data-role=down]")).ToHaveCountAsync(2);
        await Expect(page.Locator(".replay__now .node[data-role=leader]")).ToHaveCountAsync(0);
        await Expect(page.Locator(".traffic__problem")).ToBeVisibleAsync();
        await Expect(page.Locator(".trouble--error")).ToBeVisibleAsync();
        await Expect(page.Locator(".safety, .news__item", new() { HasText = "writes wait" })).ToHaveCountAsync(0);
        await visit.ShootAsync("no-quorum");
        await visit.RepairAsync();
        await Expect(page.Locator(".traffic__problem")).ToHaveCountAsync(0);
    }

    private static async Task RestoreAValueOfTheTrafficAsync(Visit visit)
    {
        IPage page = visit.Page;
        await Expect(page.Locator("dt:text-is('Written') + dd")).ToHaveTextAsync(AtLeastHundred());
        await visit.ClickAsync("Off");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Off", Exact = true })).ToHaveAttributeAsync("aria-pressed", "true");
        await page.Locator(".traffic__name").ClickAsync();
        await page.Locator(".entry__name:text-is('05')").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "History" }).ClickAsync();
        await page.Locator(".version").Nth(1).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore this version" }).ClickAsync();
        await visit.ClickAsync("Restore value");
        await Expect(page.Locator(".undo")).ToContainTextAsync("Saved");
    }

    private static async Task GrowTheClusterAsync(Visit visit)
    {
        await visit.StartLessonAsync("Grow the cluster");
        await Expect(visit.Notes).ToContainTextAsync("n4 is added as a learner.");
        await Expect(visit.Node("n4")).ToHaveAttributeAsync("data-role", "follower", new() { Timeout = PatienceMs });
        await Expect(visit.Quorum).ToHaveTextAsync("Quorum is 3 of 4. You can lose 1 member.");
    }

    /// <summary>The founders have started with a --cluster-size of 3, so this also shows that the size has followed the members.</summary>
    private static async Task DamageADiskAsync(Visit visit)
    {
        await visit.OpenAsync("n3");
        string? oldId = await visit.Node("n3").GetAttributeAsync("data-id");
        await visit.ClickAsync("Damage n3");
        await Expect(visit.Notes).ToContainTextAsync("n3 has ended because of its damage", new() { Timeout = PatienceMs });
        await Expect(visit.Node("n3")).Not.ToHaveAttributeAsync("data-id", oldId!, new() { Timeout = PatienceMs });
        await Expect(visit.Node("n3")).ToHaveAttributeAsync("data-role", "follower", new() { Timeout = PatienceMs });
        await Expect(visit.Notes).ToContainTextAsync("n3 is replaced.", new() { Timeout = PatienceMs });
        await Expect(visit.Page.Locator(".news__item", new() { HasText = "damage" })).ToHaveCountAsync(0);

        await visit.StartLessonAsync("Damage a disk");
        await Expect(visit.Notes.Locator("li", new() { HasText = "because of its damage" })).ToHaveCountAsync(2, new() { Timeout = PatienceMs });
        await visit.ShootAsync("removed");
        await Expect(visit.Quorum).ToHaveTextAsync("Quorum is 3 of 4. You can lose 1 member.", new() { Timeout = PatienceMs });

        await visit.StartLessonAsync("Damage a disk");
        ILocator healing = visit.Page.Locator(".lessons__healing");
        await Expect(healing).ToContainTextAsync("automatic replacement has stopped");
        await Expect(visit.Page.Locator(".replay__now .node[data-damaged]")).ToContainTextAsync("damaged data");
        await visit.ShootAsync("person");
        await visit.Window.AssertCleanAsync("a damaged member waits");
        await visit.ClickAsync("Repair everything");
        await Expect(healing).ToBeEmptyAsync(new() { Timeout = PatienceMs });
        await Expect(visit.Quorum).ToHaveTextAsync("Quorum is 3 of 4. You can lose 1 member.", new() { Timeout = PatienceMs });
    }

    private static async Task AddALearnerAndShrinkAsync(Visit visit)
    {
        IPage page = visit.Page;
        await visit.ClickAsync("Add a learner");
        await Expect(visit.Node("n5")).ToHaveAttributeAsync("data-role", "learner", new() { Timeout = PatienceMs });
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Add a node" })).ToBeDisabledAsync();
        await visit.OpenAsync("n5");
        await Expect(page.Locator(".member-panel")).ToContainTextAsync("caught up");
        await visit.ShootAsync("five");
        await visit.Window.AssertCleanInBothThemesAsync("five nodes");
        await page.GetByRole(AriaRole.Link, new() { Name = "Promote n5" }).ClickAsync();
        await visit.ClickAsync("Promote member");
        await Expect(visit.Quorum).ToHaveTextAsync(["Quorum is 3 of 5. You can lose 2 members."]);

        foreach (string name in new[] { "n5", "n4", "n2" })
        {
            await visit.OpenAsync(name);
            await visit.ClickAsync($"Remove node {name}");
            await Expect(visit.Notes).ToContainTextAsync($"{name} is removed.");
        }

        await Expect(visit.Quorum).ToContainTextAsync("Quorum is 2 of 2.");

        // A new node takes the place of the removed founder.
        await visit.ClickAsync("Add a node");
        await Expect(visit.Node("n2")).ToHaveAttributeAsync("data-role", "follower", new() { Timeout = PatienceMs });
        await Expect(visit.Quorum).ToHaveTextAsync("Quorum is 2 of 3. You can lose 1 member.");
    }

    [GeneratedRegex("[0-9]{3}")]
    private static partial Regex AtLeastHundred();

    /// <summary>A playground whose page Cluster is open, at first on n1.</summary>
    private sealed class Visit(TestDirectory directory, PlaygroundProcess playground) : IAsyncDisposable
    {
        public Window Window { get; private set; } = null!;

        public IPage Page => Window.Page;

        public ILocator Notes => Page.Locator(".lessons__notes ol");

        public ILocator Quorum => Page.Locator(".quorum__text");

        public static async Task<Visit> StartAsync(ChromiumFixture chromium)
        {
            TestDirectory directory = new();
            Visit visit = new(directory, PlaygroundProcess.Start(directory["data"]));
            try
            {
                await visit.OpenPageAsync(chromium);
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

        public Task ClickAsync(string button) => Page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync(new() { Timeout = PatienceMs });

        public async Task StartLessonAsync(string lesson)
        {
            await Page.StartLessonAsync(lesson);
            await Expect(Page.Locator(".lessons__text")).ToContainTextAsync(lesson);
        }

        /// <summary>Opens the page on a node with this role.</summary>
        public async Task GoToAsync(string role)
        {
            string name = (await Page.Locator($".replay__now .node[data-role={role}] .node__name").First.TextContentAsync())!;
            await Window.GoAsync(new Uri(playground.Address(int.Parse(name[1..], CultureInfo.InvariantCulture)), "/ui/cluster").ToString());
        }

        /// <summary>Starts a lesson, and returns the node that it has hit. On a busy machine, the leader may change at any time before.</summary>
        /// <param name="outcome">What the playground prints after the node's name.</param>
        public async Task<string> DisturbLeaderAsync(string lesson, string outcome)
        {
            await StartLessonAsync(lesson);
            return await Eventually.GetAsync(outcome, () =>
                Task.FromResult(Regex.Match(playground.Printed, $"(n[1-5]) {outcome}") is { Success: true } match ? match.Groups[1].Value : null));
        }

        /// <summary>Opens the latest election that has this cause. On a busy machine, others may follow it.</summary>
        public async Task ExpectElectionAsync(string cause)
        {
            await Page.Locator(".episodes__item", new() { HasText = cause }).First.ClickAsync();
            await Expect(Page.Locator("dt:text-is('Cause') + dd")).ToHaveTextAsync(cause);
        }

        public async Task RepairAsync()
        {
            await ClickAsync("Repair everything");
            await Expect(Page.Locator(".replay__now .link[data-state=flows]")).ToHaveCountAsync(2, new() { Timeout = PatienceMs });
            await Expect(Page.Locator(".lessons__start:disabled")).ToHaveCountAsync(0);
        }

        /// <summary>Takes pictures in both themes and two widths, if they are wanted.</summary>
        public async Task ShootAsync(string name)
        {
            if (Pictures is not { Length: > 0 })
            {
                return;
            }

            foreach ((int width, ColorScheme theme) in new[] { (390, ColorScheme.Dark), (1440, ColorScheme.Dark), (1440, ColorScheme.Light) })
            {
                await Page.SetViewportSizeAsync(width, 900);
                await Page.EmulateMediaAsync(new() { ColorScheme = theme });
                await Page.ScreenshotAsync(new() { Path = Path.Combine(Pictures, $"playground-{name}-{width}-{theme}.png"), FullPage = true });
            }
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

        private async Task OpenPageAsync(ChromiumFixture chromium)
        {
            await Eventually.TrueAsync("n1 has a leader", async () =>
            {
                await playground.Process.StandardInput.WriteLineAsync("status");
                return playground.Printed.Contains("n1  leads", StringComparison.Ordinal) || playground.Printed.Contains("n1  follows", StringComparison.Ordinal);
            });
            Window = await chromium.OpenAsync(playground.Address(1), 1440);
            Window.Expect(Complaints.NodeGone);
            await Window.GoAsync("/ui/cluster");
            await Expect(Page.Locator(".lessons__start:disabled")).ToHaveCountAsync(0, new() { Timeout = PatienceMs });
        }
    }
}
