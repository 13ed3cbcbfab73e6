using Microsoft.Playwright;
using WebEtcd.Shared.Observation;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Journeys.Access;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The Overview of real nodes shows writes, snapshots and elections in a laptop's window, without scrolling or reloading.</summary>
[Collection(BrowserCollection.Name)]
public sealed class OverviewJourneyTests(ChromiumFixture chromium)
{
    private const int Width = 1366;
    private const int Height = 768;
    private const int SnapshotCount = 20;

    // The words of a command that lie on more than one line.
    private const string BrokenWords = """
        code => [...code.textContent.matchAll(/\S+/g)].filter(word => {
          const range = new Range();
          range.setStart(code.lastChild, word.index);
          range.setEnd(code.lastChild, word.index + word[0].length);
          return range.getClientRects().length > 1;
        }).map(word => word[0])
        """;

    [Fact]
    public async Task A_write_a_snapshot_and_an_election_appear_on_one_screen()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Flags = [$"--snapshot-count={SnapshotCount}"] });
        await cluster.StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        Uri address = new(cluster.Members.First(member => member != leader).Ports.ClientUrl);
        await using RemoteNode node = new(address);
        await using Window window = await chromium.OpenAsync(address, Width, Height);
        IPage page = window.Page;
        await window.GoAsync("/ui");
        await page.EvaluateAsync("window.isFirstLoad = true");
        ILocator command = page.Locator(".first-steps .command code").First;
        await AssertSeenAsync(command);
        Assert.Empty(await command.EvaluateAsync<string[]>(BrokenWords));

        await node.PutAsync("services/web-1", "10.0.0.7");
        await Expect(page.Locator(".recent__row")).ToContainTextAsync(["10.0.0.7"]);
        await AssertScreenAsync(page);

        // Only a snapshot that contains these writes has an entry of three digits.
        for (int i = 0; i < 100 + (2 * SnapshotCount); i++)
        {
            await node.PutAsync($"services/web-{i % 10}", "10.0.0.7");
        }

        ILocator snapshots = page.Locator(".wal-line__snapshot", new() { HasTextRegex = new(@"Snapshot at entry \d{3}") });
        await Expect(snapshots).ToHaveCountAsync(3);
        await Expect(page.Locator(".recent__row").First).ToContainTextAsync("same value");
        await AssertScreenAsync(page);

        await leader.KillAsync();
        string next = (await cluster.LeaderAsync(but: leader)).Name;
        await Expect(page.Locator(".problem__title")).ToContainTextAsync([$"{leader.Name} cannot be reached"]);
        await Expect(page.Locator(".card--drawing .card__note")).ToContainTextAsync($"{next} is leader in term");
        await Expect(page.Locator(".events__item--election")).ToContainTextAsync($"{next} replaced {leader.Name} as leader");
        await Expect(page.Locator(".wal-line", new() { HasText = "No answer" })).ToContainTextAsync(leader.Name);
        await Expect(snapshots).ToHaveCountAsync(2);

        // A busy machine can add a finding about its disk, and the screen has room for only one.
        ILocator otherFindings = page.Locator(".problem", new() { HasNotText = "cannot be reached" });
        await otherFindings.EvaluateAllAsync<object>("cards => cards.forEach(card => card.style.display = 'none')");
        await AssertScreenAsync(page);
        Assert.True(await page.EvaluateAsync<bool>("window.isFirstLoad === true && scrollY === 0"));
        await window.AssertCleanInBothThemesAsync("the Overview after an election");
    }

    [Fact]
    public async Task A_limited_user_sees_no_foreign_key()
    {
        await using LimitedUser user = await LimitedUser.StartAsync(chromium);
        await using Window root = await user.SignInAsync("root");
        await root.GoAsync("/ui");
        await user.Window.GoAsync("/ui");

        await user.PutAsRootAsync("/other/zebra/new", "quagga");
        await user.PutAsRootAsync("/app/new", "mine");
        await Expect(root.Page.Locator(".recent__key")).ToContainTextAsync(["/app/new", "/other/zebra/new"]);
        await Expect(user.Window.Page.Locator(".recent__key")).ToHaveTextAsync(["/app/new", "/app/a/two", "/app/a/one", "/app/conf"]);

        // Neither do foreign heartbeats show, nor that some of them have no row.
        for (int i = 0; i < 5 * 8; i++)
        {
            await user.PutAsRootAsync($"/other/zebra/{i % 8}", "quagga");
        }

        await user.PutAsRootAsync("/app/last", "mine");
        await Expect(root.Page.Locator(".recent__busy")).ToBeVisibleAsync();
        await Expect(user.Window.Page.Locator(".recent__key").First).ToHaveTextAsync("/app/last");
        await Expect(user.Window.Page.Locator(".recent__busy")).ToHaveCountAsync(0);
        string shown = await user.Window.Page.ContentAsync();
        Assert.All(LimitedUser.Foreign, word => Assert.DoesNotContain(word, shown, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task No_write_changes_the_height_of_a_row_or_moves_a_card(int members)
    {
        const string Places = "() => [...document.querySelectorAll('main .card, .curves')].map(card => card.getBoundingClientRect().top).join()";
        const string RowHeights = "rows => rows.map(row => row.getBoundingClientRect().height)";
        await using DemoNode node = await DemoNode.StartAsync(members: members);
        node.Store.Put("first", "1");
        await using Window window = await chromium.OpenAsync(node.Address, Width, Height);
        IPage page = window.Page;
        await window.GoAsync("/ui");
        string[] before = await MeasureAsync();
        for (int i = 0; i < 7; i++)
        {
            string key = $"/registry/{new string('k', 20 * i)}/{i}";
            node.Store.Put(key, new string('a', 30 * i));
            node.Store.Put(key, new string('b', 30 * i));
        }

        node.Store.Put("last", "1");
        await Expect(page.Locator(".recent__key").First).ToHaveTextAsync("last");
        Assert.Equal(before, await MeasureAsync());

        async Task<string[]> MeasureAsync()
        {
            List<string> places = [];
            foreach (int width in new[] { 390, 768, 1024, Width, 2560 })
            {
                await page.SetViewportSizeAsync(width, Height);
                double height = Assert.Single((await page.Locator(".recent__row").EvaluateAllAsync<double[]>(RowHeights)).Distinct());
                places.Add($"{width} px: rows of {height}, cards at {await page.EvaluateAsync<string>(Places)}");
            }

            return [.. places];
        }
    }

    [Fact]
    public async Task The_last_election_stays_in_sight_below_many_events()
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        DemoData.Fill(node);
        DemoElections.Many(node);
        string text = string.Join(' ', Enumerable.Repeat("The store was defragmented.", 3));
        node.Observer.Publish(
            node.Observer.Current,
            [.. Enumerable.Range(1, 8).Select(i => Views.Happened(9000 + i, ClusterEventKind.Defragmented, text, DateTimeOffset.UtcNow.AddHours(i)))]);
        await using Window window = await chromium.OpenAsync(node.Address, Width, Height);
        await window.GoAsync("/ui");
        await Expect(window.Page.Locator(".events__item").Nth(5)).ToContainTextAsync(text);
        await Expect(window.Page.Locator(".events__item").Nth(5)).Not.ToBeInViewportAsync();
        await AssertSeenAsync(window.Page.Locator(".events__item--election"));
    }

    private static async Task AssertScreenAsync(IPage page)
    {
        await Expect(page.Locator(".wal-line")).ToHaveCountAsync(3);
        foreach (string part in new[] { ".topology", ".card--drawing .card__note", ".events__item--election", ".recent__row >> nth=0", ".card--wals" })
        {
            await AssertSeenAsync(page.Locator(part));
        }
    }

    private static Task AssertSeenAsync(ILocator part) => Expect(part).ToBeInViewportAsync(new() { Ratio = 0.99f });
}
