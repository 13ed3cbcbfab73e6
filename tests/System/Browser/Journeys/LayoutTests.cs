using System.Globalization;
using Microsoft.Playwright;
using WebEtcd.Dashboard.Pages.Playground;
using WebEtcd.Shared.Observation;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Every page at the widths of a phone, a tablet, a laptop and a desktop, in both themes. Screenshots go to WEBETCD_SCREENSHOTS.</summary>
[Collection(BrowserCollection.Name)]
public sealed class LayoutTests(ChromiumFixture chromium)
{
    private static readonly string? Pictures = Environment.GetEnvironmentVariable("WEBETCD_SCREENSHOTS");

    private static readonly (int Width, int Height)[] CheckedWindows = [(768, 900), (1366, 650), (1440, 900)];

    // Themes change no widths, and a page is loaded once and then resized. More windows are needed only for screenshots.
    public static readonly TheoryData<int, string> Widths = string.IsNullOrEmpty(Pictures)
        ? new() { { 320, "light" } }
        : new() { { 360, "light" }, { 360, "dark" }, { 768, "light" }, { 768, "dark" }, { 1440, "light" }, { 1440, "dark" } };

    private static readonly (string Name, string Path)[] Full =
    [
        ("overview", "/ui"),
        ("elections-alone", "/ui/cluster"),
        ("keys", "/ui/keys"),
        ("keys-folder", "/ui/keys?prefix=/registry/pods/default/&key=/registry/pods/default/web-003"),
        ("keys-json", "/ui/keys?prefix=/config/app/&key=/config/app/database"),
        ("keys-hex", "/ui/keys?prefix=/bin/&key=/bin/\\xff\\x00"),
        ("keys-lease", "/ui/keys?prefix=/services/api/&key=/services/api/10.0.0.4:8080"),
        ("keys-new", "/ui/keys?prefix=/config/&new=1"),
        ("changes", "/ui/changes"),
        ("changes-chips", "/ui/changes?prefix=/registry/pods/default/a-name-that-is-longer-than-a-phone-is-wide&since=1h&user=ann&kind=put"),
        ("watch-live", "/ui/changes?since=1&as=text"),
        ("missing", "/ui/nothing/here"),
    ];

    private static readonly (string Name, string Path)[] Real =
    [
        ("real-overview", "/ui"),
        ("real-keys-folder", "/ui/keys?prefix=/registry/"),
        ("real-keys-pod", "/ui/keys?prefix=/registry/pods/default/&key=" + RegistryData.Pod),
        ("real-keys-json", "/ui/keys?prefix=/registry/configmaps/kube-system/&key=" + RegistryData.JsonKey),
        ("real-keys-lease", "/ui/keys?prefix=/registry/masterleases/&key=" + RegistryData.LeasedKey),
        ("real-keys-deployment", "/ui/keys?prefix=/registry/pods/checkout/&key=" + RegistryData.DeploymentPod),
        ("real-keys-patroni", "/ui/keys?prefix=/service/pg-main/members/&key=" + RegistryData.PatroniMember),
        ("real-search", "/ui/keys?find=eu-west"),
        ("real-leases", "/ui/leases"),
        ("real-watch-live", "/ui/changes?prefix=/registry/leases/&since=1&as=text"),
    ];

    private static readonly (string Name, string Path)[] Upkeep =
    [
        ("history", "/ui/keys?prefix=/config/app/&key=/config/app/database&versions=all"),
        ("keys-past", "/ui/keys?prefix=/config/app/&rev=5&key=/config/app/greeting"),
        ("diff", "/ui/diff?prefix=/config/&from=2"),
        ("copy", "/ui/copy"),
        ("copy-plan", "/ui/copy?from=/config/&to=/settings/"),
        ("leases", "/ui/leases"),
        ("leases-found", "/ui/leases?find=/services/&order=soonest"),
        ("leases-grant", "/ui/leases?new=1"),
        ("locks", "/ui/leases?show=locks"),
        ("storage", "/ui/storage?hash=3"),
        ("storage-space", "/ui/storage?space=/"),
        ("members", "/ui/cluster?member=infra1"),
        ("members-add", "/ui/cluster?do=add-voter"),
        ("members-remove", "/ui/cluster?do=remove&member=2"),
        ("members-move", "/ui/cluster?do=move-leader&member=2"),
        ("raft", "/ui/raft"),
        ("trace", "/ui/trace"),
        ("watchers", "/ui/watchers"),
        ("txn", "/ui/txn"),
        ("txn-built", "/ui/txn?if=mod%20%3D%20/config/app/greeting%205&then=put%20/a%20b&then=delete-prefix%20/tmp/&else=get-prefix%20/config/"),
    ];

    private static readonly (string Name, string Path)[] Administration =
    [
        ("users", "/ui/users"),
        ("users-new", "/ui/users?new=1"),
        ("users-alice", "/ui/users?name=alice"),
        ("roles", "/ui/users?show=roles&name=app"),
        ("check", "/ui/users?show=check&name=alice&kind=range&key=/config/a&end=/config/z"),
        ("metrics", "/ui/metrics"),
        ("metrics-all", "/ui/metrics?group=all"),
        ("metrics-tables", "/ui/metrics?view=table"),
        ("metrics-past", "/ui/metrics?span=7d&until=1d"),
        ("busiest", "/ui/busiest"),
        ("slow-requests", "/ui/slow-requests"),
        ("logs", "/ui/logs"),
        ("logs-past", "/ui/logs?span=7d&until=1h"),
        ("settings", "/ui/settings"),
        ("help", "/ui/help"),
    ];

    [Theory]
    [MemberData(nameof(Widths))]
    public async Task No_page_is_wider_than_its_window(int width, string theme)
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address, width, 900, theme == "dark" ? ColorScheme.Dark : ColorScheme.Light);
        await ShootAsync(window, "keys-empty", "/ui/keys", width, theme);
        DemoData.Fill(node);
        foreach ((string name, string path) in Full)
        {
            await ShootAsync(window, name, path, width, theme);
        }
    }

    [Theory]
    [MemberData(nameof(Widths))]
    public async Task The_watchers_and_the_actions_of_a_key_fit_too(int width, string theme)
    {
        // The panes of the page Keys scroll by themselves, so the width of the document does not show their excess.
        const string Excess = """
            Math.max(...[...document.querySelectorAll('.watchers, .watchers__list, .panel__bar .actions, :popover-open')].map(part =>
              Math.max(part.scrollWidth - part.clientWidth, Math.ceil(part.getBoundingClientRect().right - innerWidth))))
            """;
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        DemoData.Fill(node);
        ColorScheme scheme = theme == "dark" ? ColorScheme.Dark : ColorScheme.Light;
        await using Window window = await chromium.OpenAsync(node.Address, width, 900, scheme);
        await WatcherMoments.VisitAsync(node, window, async name =>
        {
            await ShootAgainAsync(window, name, width, theme);
            await AssertFitsAsync(window, name, width, Excess);
        });
    }

    [Fact]
    public async Task No_page_of_a_real_node_is_wider_than_its_window()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await RegistryData.FillAsync(node);
        foreach ((int width, string theme) in Widths.Select(row => row.Data))
        {
            await using Window window = await chromium.OpenAsync(node.Address, width, 900, theme == "dark" ? ColorScheme.Dark : ColorScheme.Light);
            foreach ((string name, string path) in Real)
            {
                await ShootAsync(window, name, path, width, theme);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Widths))]
    public async Task A_cluster_of_five_members_with_findings_fits_too(int width, string theme)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 5);
        DemoData.Fill(node);
        await using Window window = await chromium.OpenAsync(node.Address, width, 900, theme == "dark" ? ColorScheme.Dark : ColorScheme.Light);
        await ShootAsync(window, "overview-five", "/ui", width, theme);
        node.Observer.Publish(Troubled(node.Observer.Current));

        // The frame of a new page shows the findings at once.
        await window.GoAsync("/ui");
        await ShootAgainAsync(window, "overview-troubled", width, theme);
    }

    [Theory]
    [MemberData(nameof(Widths))]
    public async Task The_elections_page_fits_too(int width, string theme)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        await using Window window = await chromium.OpenAsync(node.Address, width, 900, theme == "dark" ? ColorScheme.Dark : ColorScheme.Light);
        await ShootAsync(window, "elections-none", "/ui/cluster", width, theme);
        DemoElections.Many(node);
        await ShootAsync(window, "elections-split", "/ui/cluster", width, theme);
        await ShootAsync(window, "elections-refused", "/ui/cluster?term=4", width, theme);
        await ShootAsync(window, "elections-killed", "/ui/cluster?term=3", width, theme);
        await ShootAsync(window, "elections-unknown", "/ui/cluster?term=77&member=infra1", width, theme);
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(5, false)]
    [InlineData(5, true)]
    public async Task The_drawing_and_the_elections_are_on_the_first_screen(int members, bool playground)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: members, playground: playground);
        DemoElections.RepeatedPreVotes(node);
        await using Window window = await chromium.OpenAsync(node.Address, 1440, 900);
        await window.GoAsync("/ui/cluster?lesson=damage");
        await Assertions.Expect(window.Page.Locator(".sequence")).ToContainTextAsync("keeps asking for pre-votes");
        foreach (string part in new[] { ".replay__now .topology", ".replay__scrub", ".episodes__item >> nth=1" })
        {
            await Assertions.Expect(window.Page.Locator(part)).ToBeInViewportAsync(new() { Ratio = 0.99f });
        }

        await window.AssertCleanInOneThemeAsync("repeated pre-votes");
        await AssertFitsAsync(window, "repeated pre-votes", 320, "document.documentElement.scrollWidth - document.documentElement.clientWidth");
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task The_topology_is_on_the_first_screen_in_every_lesson(int members)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: members, playground: true);
        DemoElections.RepeatedPreVotes(node);
        await using Window window = await chromium.OpenAsync(node.Address, 1440, 900);
        ILocator topology = window.Page.Locator(".replay__now .topology");
        foreach (PlaygroundLesson lesson in PlaygroundLesson.All)
        {
            await window.ShowAsync($"/ui/cluster?lesson={lesson.Name}");
            await Assertions.Expect(window.Page.Locator(".lessons__text")).ToContainTextAsync(lesson.Title);
            await Assertions.Expect(topology).ToBeInViewportAsync(new() { Ratio = 0.99f });
            if (lesson.HasView)
            {
                await Assertions.Expect(window.Page.Locator(".cluster__lesson [aria-label^=Close]")).ToBeInViewportAsync();
            }

            await window.Page.SetViewportSizeAsync(390, 844);
            await Assertions.Expect(topology).ToBeInViewportAsync(new() { Ratio = 0.99f });
            Assert.InRange((await topology.BoundingBoxAsync())!.Y, 0, 844 / 2);
            await window.Page.SetViewportSizeAsync(1440, 900);
        }
    }

    [Theory]
    [InlineData("prod-webetcd-{0}", 3)]
    [InlineData("ip-10-0-1-1{0}7.eu-west-1.compute.internal", 5)]
    [InlineData("{1}-etcd", 3)]
    public async Task Members_with_real_names_can_be_told_apart(string pattern, int members)
    {
        // Counts the names of which a part is cut off. Boxes that scroll, and text for screen readers, cut nothing.
        const string CutNames = """
            [...document.querySelectorAll(':is([data-member], [data-member] *):not(svg *, .row__path)')].filter(part =>
              part.textContent.trim() && /hidden|clip/.test(getComputedStyle(part).overflowX)
              && part.clientWidth > 1 && part.scrollWidth > part.clientWidth + 1).length
            """;
        await using DemoNode node = await DemoNode.StartAsync(members: members);
        DemoData.Fill(node);
        string NameOf(ulong id) => string.Format(CultureInfo.InvariantCulture, pattern, id - 1, (char)('a' + (int)id - 1));
        node.Observer.Publish(node.Observer.Current with
        {
            Members = [.. node.Observer.Current.Members.Select(member => member with { Name = NameOf(member.MemberId) })],
        });
        await using Window window = await chromium.OpenAsync(node.Address, 320, 900);
        foreach (string page in new[] { "", "/cluster?member=2", "/metrics", "/logs", "/slow-requests", "/storage", "/raft", "/trace" })
        {
            await ShootAsync(window, $"names-{NameOf(1)[..2]}{page.Split('?')[0].Replace('/', '-')}", "/ui" + page, 320, "light");
            await AssertFitsAsync(window, $"a name on /ui{page}", 320, CutNames);
        }

        await window.ShowAsync("/ui/cluster");
        foreach (string labels in new[] { ".replay__now .node__name", ".ribbon__who" })
        {
            Assert.Equal(members, (await window.Page.Locator(labels).AllTextContentsAsync()).Distinct().Count());
        }
    }

    [Theory]
    [MemberData(nameof(Widths))]
    public async Task Maintenance_pages_fit_too(int width, string theme)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        DemoData.Fill(node);
        node.Store.Put("/config/app/database", """{"host":"db2.internal","port":5432,"pool":{"min":4,"max":20},"tls":true}""");
        node.Leases.SecondsLeft[0x32695410dcc0ca06] = 5;
        node.Observer.Publish(node.Observer.Current.With(3, member => member with { Reachable = false, ObservedAt = member.ObservedAt.AddMinutes(-3) }));
        await using Window window = await chromium.OpenAsync(node.Address, width, 900, theme == "dark" ? ColorScheme.Dark : ColorScheme.Light);
        foreach ((string name, string path) in Upkeep)
        {
            await ShootAsync(window, name, path, width, theme);
        }
    }

    [Theory]
    [MemberData(nameof(Widths))]
    public async Task The_playground_and_the_palette_fit_the_window_too(int width, string theme)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3, playground: true);
        DemoData.Fill(node);
        await using Window window = await chromium.OpenAsync(node.Address, width, 900, theme == "dark" ? ColorScheme.Dark : ColorScheme.Light);
        await ShootAsync(window, "playground", "/ui/cluster", width, theme);
        await ShootAsync(window, "playground-snapshot", "/ui/cluster?lesson=snapshot", width, theme);
        await ShootAsync(window, "playground-trace", "/ui/cluster?lesson=outrun", width, theme);
        await ShootAsync(window, "playground-node", "/ui/cluster?member=infra1&lesson=cut", width, theme);
        await ShootAsync(window, "playground-bar", "/ui", width, theme);
        foreach ((string name, string query) in new[] { ("palette", ""), ("palette-keys", "/config/app/") })
        {
            // The node empties the palette some time after it is closed.
            await Assertions.Expect(window.Page.Locator(".palette__item")).ToHaveCountAsync(0);
            await window.Page.Keyboard.PressAsync("Control+k");
            await window.Page.Locator("#palette-input").FillAsync(query);
            await Assertions.Expect(window.Page.Locator(".palette__state")).ToContainTextAsync("results");
            await AssertFitsAsync(window, name, width, "Math.ceil(document.getElementById('palette').getBoundingClientRect().right - innerWidth)");
            if (Pictures is { Length: > 0 } directory)
            {
                await window.Page.WaitForTimeoutAsync(300);
                await window.Page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(directory, $"{name}-{width}-{theme}.png") });
            }

            await window.Page.Keyboard.PressAsync("Escape");
        }
    }

    [Theory]
    [MemberData(nameof(Widths))]
    public async Task Administration_pages_fit_too(int width, string theme)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        DemoData.Fill(node);
        await using Window window = await chromium.OpenAsync(node.Address, width, 900, theme == "dark" ? ColorScheme.Dark : ColorScheme.Light);
        foreach ((string name, string path) in Administration)
        {
            await ShootAsync(window, name, path, width, theme);
        }

        await window.ShowAsync("/ui/logs");
        await window.Page.Locator(".log__head").Nth(1).ClickAsync();
        await ShootAgainAsync(window, "logs-open", width, theme);
        await window.ShowAsync("/ui/users");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Turn authentication on…" }).ClickAsync();
        await window.Page.Locator("dialog[open]").WaitForAsync();
        await ShootAgainAsync(window, "users-enable", width, theme);
        await window.Page.GotoAsync("/ui/login");
        await ShootAgainAsync(window, "login", width, theme);
    }

    private static ClusterView Troubled(ClusterView view) => (view with { Alarms = [new AlarmView(1, "NOSPACE")] })
        .With(1, member => member with { Raft = member.Raft with { Progress = [.. member.Raft.Progress.Select(Trouble)] } })
        .With(3, member => member with { Reachable = false, ObservedAt = member.ObservedAt.AddMinutes(-3) })
        .With(4, member => member with { IsLearner = true, Raft = member.Raft with { AppliedIndex = 1019 } });

    private static ProgressView Trouble(ProgressView progress) => progress.MemberId switch
    {
        3 => progress with { State = "probe", RecentlyActive = false, Match = 900 },
        4 => progress with { State = "snapshot", Match = 0, IsLearner = true },
        5 => progress with { Match = 1190 },
        _ => progress,
    };

    private static async Task ShootAsync(Window window, string name, string path, int width, string theme)
    {
        if (ChosenPages.Has(path))
        {
            window.Expect(Complaints.NotFound);
            await window.ShowAsync(path);
            await ShootAgainAsync(window, name, width, theme);
        }
    }

    private static async Task ShootAgainAsync(Window window, string name, int width, string theme)
    {
        if (Pictures is { Length: > 0 } directory)
        {
            await window.Page.WaitForTimeoutAsync(300);
            Directory.CreateDirectory(directory);
            await window.Page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(directory, $"{name}-{width}-{theme}.png"), FullPage = true });
        }

        await AssertFitsAsync(window, name, width, "document.documentElement.scrollWidth - document.documentElement.clientWidth");
        Assert.DoesNotContain(window.Complaints(), complaint => !complaint.Contains("404", StringComparison.Ordinal));
    }

    /// <summary>Checks the width of the window and the larger ones, and restores the width.</summary>
    /// <param name="excessScript">Computes by how many pixels something is too wide.</param>
    private static async Task AssertFitsAsync(Window window, string name, int width, string excessScript)
    {
        foreach ((int each, int height) in CheckedWindows.Where(other => other.Width > width).Prepend((width, 900)))
        {
            await window.Page.SetViewportSizeAsync(each, height);
            int excess = await window.Page.EvaluateAsync<int>(excessScript);
            Assert.True(excess <= 0, $"{name} is {excess} px wider than a window of {each} px");
        }

        await window.Page.SetViewportSizeAsync(width, 900);
    }
}
