using System.Text.RegularExpressions;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>A new user can find and use everything of a real playground in the browser.</summary>
[Collection(BrowserCollection.Name)]
public sealed partial class PlaygroundJourneyTests(ChromiumFixture chromium)
{
    private static readonly string? Pictures = Environment.GetEnvironmentVariable("WEBETCD_SCREENSHOTS");

    [Fact]
    public async Task The_leader_is_killed_from_its_own_page_and_the_timeline_shows_it()
    {
        using var directory = new TestDirectory();
        using var playground = PlaygroundProcess.Start(directory["data"]);
        int leader = await LeaderAsync(playground);
        await using Window window = await chromium.OpenAsync(playground.Address(leader));
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        await window.GoAsync("/ui");
        await Assertions.Expect(Node(page, leader)).ToContainTextAsync("leader");
        await page.GetByRole(AriaRole.Link, new() { Name = "Cluster", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = $"Kill n{leader}" }).ClickAsync();
        await Assertions.Expect(page.Locator("#moved")).ToContainTextAsync($"n{leader} stopped answering");
        await page.Locator("#moved-close").ClickAsync();
        await Assertions.Expect(Node(page, leader)).ToContainTextAsync("killed");
        ILocator story = page.Locator(".election-detail");
        await Assertions.Expect(story.GetByRole(AriaRole.Heading, new() { NameRegex = Leads() })).Not.ToContainTextAsync($"n{leader} became leader");
        await Assertions.Expect(story).ToContainTextAsync($"n{leader}");
        await ShootAsync(page, "playground-killed");

        await page.GetByRole(AriaRole.Button, new() { Name = $"Restart n{leader}" }).ClickAsync();
        await Assertions.Expect(Node(page, leader)).ToContainTextAsync("follower");
        await ShootAsync(page, "playground-restarted");
    }

    [Fact]
    public async Task A_page_leaves_a_suspended_node_and_resumes_it_from_another_one()
    {
        using var directory = new TestDirectory();
        using var playground = PlaygroundProcess.Start(directory["data"]);
        int leader = await LeaderAsync(playground);
        int follower = leader % 3 + 1;
        await using Window window = await chromium.OpenAsync(playground.Address(follower));
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        await window.GoAsync("/ui/playground");
        await page.GetByRole(AriaRole.Button, new() { Name = $"Pause n{follower}" }).ClickAsync();
        await Assertions.Expect(page.Locator("#moved")).ToContainTextAsync($"n{follower} stopped answering");
        Assert.EndsWith("/ui/playground", page.Url, StringComparison.Ordinal);
        await page.GetByRole(AriaRole.Button, new() { Name = $"Resume n{follower}" }).ClickAsync();
        await Assertions.Expect(page.Locator(".play__row--node").Nth(follower - 1)).ToContainTextAsync("follower");
    }

    [Fact]
    public async Task Traffic_is_written_and_an_older_value_of_one_of_its_keys_is_found_and_restored()
    {
        using var directory = new TestDirectory();
        using var playground = PlaygroundProcess.Start(directory["data"]);
        int leader = await LeaderAsync(playground);
        await using Window window = await chromium.OpenAsync(playground.Address(leader));
        IPage page = window.Page;
        await window.GoAsync("/ui/playground");
        await page.GetByRole(AriaRole.Button, new() { Name = "50 a second" }).ClickAsync();
        await Assertions.Expect(page.Locator("dt:text-is('Written') + dd")).ToHaveTextAsync(AtLeastHundred());
        await page.GetByRole(AriaRole.Button, new() { Name = "Off", Exact = true }).ClickAsync();
        await Assertions.Expect(page.GetByRole(AriaRole.Button, new() { Name = "Off", Exact = true })).ToHaveAttributeAsync("aria-pressed", "true");
        await page.Locator(".card__note a").ClickAsync();
        await page.Locator(".entry__name:text-is('05')").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "History" }).ClickAsync();
        await page.Locator(".version").Nth(1).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore this version" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore value", Exact = true }).ClickAsync();
        await Assertions.Expect(page.Locator(".undo")).ToContainTextAsync("Saved");
        await ShootAsync(page, "playground-restored");
    }

    [Fact]
    public async Task An_isolated_leader_is_replaced_and_links_recover()
    {
        using var directory = new TestDirectory();
        using var playground = PlaygroundProcess.Start(directory["data"]);
        int leader = await LeaderAsync(playground);
        int other = leader % 3 + 1;
        await using Window window = await chromium.OpenAsync(playground.Address(other));
        IPage page = window.Page;
        await window.GoAsync("/ui/playground");
        await page.GetByRole(AriaRole.Button, new() { Name = $"Cut off n{leader} from the others" }).ClickAsync();
        await Assertions.Expect(page.Locator(".play__row--node").Nth(leader - 1)).ToContainTextAsync("unreachable");
        await Assertions.Expect(page.Locator(".play__row--node").Filter(new() { HasTextRegex = NewLeader() })).ToHaveCountAsync(1);
        await ShootAsync(page, "playground-cut");
        await page.GetByRole(AriaRole.Button, new() { Name = "Heal all links" }).ClickAsync();
        await Assertions.Expect(page.Locator(".play__row--node").Nth(leader - 1)).ToContainTextAsync("follower");
    }

    private static ILocator Node(IPage page, int node) => page.Locator(".playbar__node").Nth(node - 1);

    /// <summary>Waits until a node leads, according to its own status.</summary>
    private static async Task<int> LeaderAsync(PlaygroundProcess playground)
    {
        string leader = await Eventually.GetAsync("a leader of the playground", async () =>
        {
            await playground.Process.StandardInput.WriteLineAsync("status");
            return LeadsLine().Match(playground.Printed) is { Success: true } match ? match.Groups[1].Value : null;
        });
        return int.Parse(leader, System.Globalization.CultureInfo.InvariantCulture);
    }

    private static async Task ShootAsync(IPage page, string name)
    {
        if (Pictures is { Length: > 0 } directory)
        {
            Directory.CreateDirectory(directory);
            await page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(directory, name + ".png") });
        }
    }

    /// <summary>Does not match "no leader", which nodes show during an election.</summary>
    [GeneratedRegex("(?<!no )leader")]
    private static partial Regex NewLeader();

    [GeneratedRegex("n([123])  leads")]
    private static partial Regex LeadsLine();

    [GeneratedRegex("became leader in term")]
    private static partial Regex Leads();

    [GeneratedRegex("^[1-9][0-9]{2,}$")]
    private static partial Regex AtLeastHundred();
}
