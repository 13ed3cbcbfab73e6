using Microsoft.Playwright;
using WebEtcd.Shared.Observation;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The Cluster page in short and narrow windows.</summary>
[Collection(BrowserCollection.Name)]
public sealed class ClusterLayoutTests(ChromiumFixture chromium)
{
    [Theory]
    [InlineData(3, "kill")]
    [InlineData(5, "kill")]
    [InlineData(3, "stale")]
    [InlineData(3, null)]
    [InlineData(5, null)]
    public async Task A_replay_shows_the_members_its_sentence_and_its_controls_together(int members, string? lesson)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: members, playground: lesson is not null);
        DemoElections.RepeatedPreVotes(node);
        if (lesson is null)
        {
            node.Observer.Rewrite(CloudHosts.Rename);
        }

        await using Window window = await chromium.OpenAsync(node.Address, 1366, 650);
        IPage page = window.Page;
        await window.GoAsync($"/ui/cluster?lesson={lesson}");
        await page.Locator("[data-scrub]").PressAsync("ArrowRight");
        await Expect(page.Locator("[data-clock]")).ToContainTextAsync("Step");
        await Expect(page.Locator(".election")).Not.ToContainTextAsync(CloudHosts.Domain);
        await window.AssertCleanInOneThemeAsync("a replay in a short window");
        foreach ((int width, int height) in new[] { (1366, 650), (1536, 730), (1440, 900), (390, 844) })
        {
            await page.SetViewportSizeAsync(width, height);
            await page.EvaluateAsync("scrollTo(0, 0)");
            foreach (string part in new[] { ".replay__then .topology", "[data-line]", ".replay__controls" })
            {
                await Expect(page.Locator(part)).ToBeInViewportAsync(new() { Ratio = 0.99f });
            }

            Assert.InRange((await page.Locator(".replay__then .node__disc").First.BoundingBoxAsync())!.Width, 40, 100);
        }
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [InlineData(5, false)]
    public async Task The_list_of_elections_has_room_for_three_whole_rows_and_scrolls(int members, bool playground)
    {
        const string WholeRows = """
            list => [...list.querySelectorAll("li")].filter(row => row.getBoundingClientRect().bottom <= list.getBoundingClientRect().bottom + 1).length
            """;
        await using DemoNode node = await DemoNode.StartAsync(members: members, playground: playground);
        DemoElections.Many(node);
        await using Window window = await chromium.OpenAsync(node.Address, 1366, 768);
        await window.ShowAsync("/ui/cluster");
        ILocator list = window.Page.Locator(".episodes");

        // The note of a real election often takes two lines.
        await window.Page.Locator(".episodes__note").EvaluateAllAsync<string[]>("notes => notes.map(note => note.style.minHeight = '2lh')");
        await Expect(list.Locator("li").Nth(2)).ToBeInViewportAsync(new() { Ratio = 0.99f });
        Assert.InRange(await list.EvaluateAsync<int>(WholeRows), 3, await list.Locator("li").CountAsync() - 1);
        await list.EvaluateAsync("list => list.scrollTop = list.scrollHeight");
        Assert.Equal(await list.Locator("li").CountAsync(), await list.EvaluateAsync<int>(WholeRows));
    }

    [Theory]
    [InlineData("/ui")]
    [InlineData("/ui/cluster")]
    public async Task No_round_trip_covers_the_caption_of_a_member(string path)
    {
        const string Covered = """
            () => [...document.querySelectorAll(".topology--live .link__label")].filter(label => label.textContent).flatMap(label => {
              const a = label.getBoundingClientRect();
              return [...document.querySelectorAll(".topology--live .node__caption > *")].filter(line => {
                const b = line.getBoundingClientRect();
                return a.left < b.right && b.left < a.right && a.top + 2 < b.bottom && b.top < a.bottom - 2;
              }).map(line => `${label.textContent} covers ${line.textContent}`);
            })
            """;
        await using DemoNode node = await DemoNode.StartAsync(members: 5);
        await using Window window = await chromium.OpenAsync(node.Address, 1920, 1000);
        ClusterView view = node.Observer.Current;
        foreach (MemberView leader in view.Members)
        {
            // The members change seats, so that the leader has each one in turn.
            ulong Seat(ulong id) => ((id + leader.MemberId) % 5) + 1;
            MemberView[] members = [.. view.Members.Select(member => member with
            {
                MemberId = Seat(member.MemberId),
                Name = $"prod-etcd-euw1-{Seat(member.MemberId)}",
                Links = [.. member.Links.Select(link => link with { MemberId = Seat(link.MemberId) })],
                Raft = member.Raft with
                {
                    LeaderId = Seat(member.Raft.LeaderId),
                    Progress = [.. member.Raft.Progress.Select(progress => progress with { MemberId = Seat(progress.MemberId) })],
                },
            }).OrderBy(member => member.MemberId)];
            node.Observer.Publish(view with { Members = members });
            await window.GoAsync(path);
            await Expect(window.Page.Locator(".topology--live .link__label", new() { HasText = "s" })).ToHaveCountAsync(4);
            Assert.Empty(await window.Page.EvaluateAsync<string[]>(Covered));
        }
    }

    [Fact]
    public async Task The_snapshot_lesson_has_separate_axis_labels_and_equal_segments()
    {
        const string Boxes = "parts => parts.map(part => part.getBoundingClientRect()).filter(box => box.width > 0)";
        await using DemoNode node = await DemoNode.StartAsync(members: 3, playground: true);
        node.Observer.Publish(node.Observer.Current with { Members = [.. node.Observer.Current.Members.Select(WithSegments)] });
        await using Window window = await chromium.OpenAsync(node.Address, 1440, 900);
        IPage page = window.Page;
        await window.GoAsync("/ui/cluster?lesson=snapshot");
        await Expect(page.Locator(".segment--active")).ToHaveCountAsync(6);
        foreach (int width in new[] { 1210, 1440, 1920 })
        {
            await page.SetViewportSizeAsync(width, 900);
            double[] edges = await page.Locator(".wal__ticks text").EvaluateAllAsync<double[]>($"{Boxes}.flatMap(box => [box.left, box.right])");
            Assert.InRange(edges.Length / 2, 4, 6);
            Assert.Equal(edges.Order(), edges);
            Assert.Single((await page.Locator(".segment__box").EvaluateAllAsync<double[]>($"{Boxes}.map(box => Math.round(box.width))")).Distinct());
        }
    }

    /// <summary>The member with ID n gets n segments, and six-digit indexes.</summary>
    private static MemberView WithSegments(MemberView member)
    {
        const long Size = 1 << 20;
        static SegmentView SegmentOf(int number) => new() { Number = number, FileBytes = Size, UsedBytes = Size };
        SegmentView[] segments = [.. Enumerable.Range(0, (int)member.MemberId).Select(SegmentOf)];
        return member with
        {
            Raft = member.Raft with { LastIndex = 600_100, CommitIndex = 600_100, AppliedIndex = 600_100 },
            Storage = member.Storage with
            {
                LastCheckpointIndex = 600_000,
                ActiveSegments = segments.Length,
                Wal = new WalView { SegmentBytes = Size, Segments = segments },
            },
        };
    }
}
