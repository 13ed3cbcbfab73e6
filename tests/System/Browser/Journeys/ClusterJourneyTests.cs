using Microsoft.Playwright;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Three real nodes: each shows all of them, and the election after the leader was killed.</summary>
[Collection(BrowserCollection.Name)]
public sealed class ClusterJourneyTests(ChromiumFixture chromium)
{
    private static readonly string? Pictures = Environment.GetEnvironmentVariable("WEBETCD_SCREENSHOTS");

    [Fact]
    public async Task The_leader_is_killed_and_the_others_show_the_election()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        await cluster.StartAsync();
        string leader = await LeaderAsync(cluster);
        ClusterMember[] others = [.. cluster.Members.Where(member => member.Name != leader)];

        await using Window window = await chromium.OpenAsync(new Uri(others[0].Ports.ClientUrl));
        IPage page = window.Page;
        await window.GoAsync("/ui");
        await Assertions.Expect(page.Locator(".page-head")).ToContainTextAsync("3 of 3 voting members reachable");
        await Assertions.Expect(page.Locator(".node[data-role=leader] .node__name")).ToHaveTextAsync(leader);
        await Assertions.Expect(page.Locator(".node[data-role=follower] .node__note")).ToHaveTextAsync(["caught up", "caught up"]);
        await Assertions.Expect(page.Locator(".link[data-state=flows]")).ToHaveCountAsync(2);

        await cluster.Members.Single(member => member.Name == leader).KillAsync();
        await Assertions.Expect(page.Locator(".page-head")).ToContainTextAsync("2 of 3 voting members reachable");
        await Assertions.Expect(page.Locator(".problem__title")).ToHaveTextAsync($"{leader} cannot be reached");
        await Assertions.Expect(page.Locator(".node[data-role=unreachable] .node__note")).ToContainTextAsync("seen");
        await Assertions.Expect(page.Locator(".node[data-role=leader] .node__name")).Not.ToHaveTextAsync(leader);
        string next = await page.Locator(".node[data-role=leader] .node__name").TextContentAsync() ?? "";
        await ShootAsync(window, "real-cluster-overview");
        await window.AssertCleanAsync("a member is lost");

        await page.GetByRole(AriaRole.Link, new() { Name = "Cluster", Exact = true }).First.ClickAsync();
        await Assertions.Expect(page.Locator("#episode-title")).ToContainTextAsync($"{next} became leader in term");
        await Assertions.Expect(page.Locator(".episode__facts")).ToContainTextAsync($"the process of {leader} ended");
        await Assertions.Expect(page.Locator(".sequence__ending")).ToContainTextAsync("Writes waited for");
        await Assertions.Expect(page.Locator(".step--leads")).ToHaveCountAsync(1);

        // An election that the user has chosen does not play by itself.
        await window.GoAsync("/" + await page.Locator(".episodes__item[aria-current]").GetAttributeAsync("href"));
        await ShootAsync(window, "real-cluster-elections");
        await window.AssertCleanAsync("the election");

        // The arrow keys step through the replay from any of its controls. The winner is a candidate first.
        await page.Locator("[data-scrub]").PressAsync("ArrowRight");
        ILocator winner = page.Locator(".replay__then .node").Filter(new() { Has = page.GetByText(next, new() { Exact = true }) });
        List<string?> roles = [await winner.GetAttributeAsync("data-role")];
        int steps = await page.Locator(".replay__mark").CountAsync();
        for (int step = 2; step <= steps; step++)
        {
            await page.Locator(".replay__back").PressAsync("ArrowRight");
            await Assertions.Expect(page.Locator("[data-clock]")).ToContainTextAsync($"Step {step} of");
            await Assertions.Expect(page.Locator(".step[data-current]")).ToHaveAttributeAsync("data-step", $"{step}");
            roles.Add(await winner.GetAttributeAsync("data-role"));
        }

        Assert.Equal(["follower", "pre-candidate", "candidate", "leader"], roles.Distinct());

        // The other node shows the same.
        await using Window second = await chromium.OpenAsync(new Uri(others[1].Ports.ClientUrl), scheme: ColorScheme.Dark);
        await second.GoAsync("/ui/cluster");
        await Assertions.Expect(second.Page).ToHaveURLAsync($"{others[1].Ports.ClientUrl.TrimEnd('/')}/ui/cluster");
        await Assertions.Expect(second.Page.Locator("#episode-title")).ToContainTextAsync($"{next} became leader in term");
        await Assertions.Expect(second.Page.Locator(".episode__facts")).ToContainTextAsync($"the process of {leader} ended");
        await second.AssertCleanAsync("the election, in the other window");
    }

    [Fact]
    public async Task A_member_that_comes_back_is_seen_again()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        await cluster.StartAsync();
        string leader = await LeaderAsync(cluster);
        ClusterMember follower = cluster.Members.First(member => member.Name != leader);
        await using Window window = await chromium.OpenAsync(new Uri(cluster.Members.Single(member => member.Name == leader).Ports.ClientUrl));
        await window.GoAsync("/ui");
        await Assertions.Expect(window.Page.Locator(".topology .node")).ToHaveCountAsync(3);
        await follower.KillAsync();
        await Assertions.Expect(window.Page.Locator(".node[data-role=unreachable] .node__name")).ToHaveTextAsync(follower.Name);
        await cluster.RestartAsync(follower);
        await Assertions.Expect(window.Page.Locator(".node[data-role=unreachable]")).ToHaveCountAsync(0);
        await Assertions.Expect(window.Page.Locator(".events")).ToContainTextAsync($"{follower.Name} was down for");
    }

    private static Task<string> LeaderAsync(ServerCluster cluster) => Eventually.GetAsync("a leader", async () =>
    {
        StatusResponse status = (await cluster.Members[0].Client.StatusAsync(TimeSpan.FromSeconds(2))).Value;
        return cluster.Members.FirstOrDefault(member => member.Id == status.Leader)?.Name;
    });

    private static async Task ShootAsync(Window window, string name)
    {
        if (Pictures is { Length: > 0 } directory)
        {
            Directory.CreateDirectory(directory);
            await window.Page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(directory, name + ".png"), FullPage = true });
        }
    }
}
