using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Watch;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests.Pages.Watch;

public sealed class WatchTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    [Fact]
    public void Events_appear_newest_first()
    {
        IRenderedComponent<WatchPage> page = Live("/ui/watch?scope=prefix&key=/a/&run=1");
        _context.Store.Put("/a/1", "one");
        _context.Store.Put("/b/1", "elsewhere");
        _context.Store.Delete("/a/1");
        page.WaitForAssertion(() => Assert.Equal(["delete", "create"], page.FindAll("tbody .tag").Select(tag => tag.TextContent)), DashboardContext.Patience);
        Assert.Equal("one", page.FindAll("tbody tr")[1].QuerySelector(".table__value")!.TextContent.Trim());
    }

    [Fact]
    public void The_table_renders_only_when_its_events_change()
    {
        IRenderedComponent<WatchPage> page = Live("/ui/watch?scope=prefix&key=/a/&run=1");
        _context.Store.Put("/a/1", "one");
        page.WaitForAssertion(() => Assert.Single(page.FindAll("tbody tr")), DashboardContext.Patience);
        IRenderedComponent<WatchTable> table = page.FindComponent<WatchTable>();
        int drawn = table.RenderCount;
        _context.Store.Put("/b/1", "elsewhere");
        page.WaitForAssertion(() => Assert.Contains("caught up at revision 3", page.Find(".watch-bar").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal(drawn, table.RenderCount);
        page.Render();
        Assert.Equal(drawn, table.RenderCount);
        _context.Store.Put("/a/2", "two");
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll("tbody tr").Count), DashboardContext.Patience);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(61, 1)]
    [InlineData(124, 2)]
    [InlineData(500, 8)]
    public void Larger_updates_delay_the_next_one(int rows, int updates) => Assert.Equal(updates, WatchFeed.UpdatesFor(rows));

    [Fact]
    public void A_flood_is_sampled_and_skipped_revisions_are_counted()
    {
        IRenderedComponent<WatchPage> page = Live("/ui/watch?scope=prefix&key=/a/&run=1");
        page.WaitForAssertion(
            () =>
            {
                // More events arrive between two renders than the log keeps.
                for (int i = 0; i < 1200; i++)
                {
                    _context.Store.Put("/a/flood", "x");
                }

                Assert.Contains("revisions skipped", page.Find(".watch-bar").TextContent, StringComparison.Ordinal);
            },
            DashboardContext.Patience);
        page.WaitForAssertion(
            () =>
            {
                _context.Store.Put("/a/after", "seen");
                Assert.Equal("seen", page.Find("tbody tr .table__value").TextContent.Trim());
            },
            DashboardContext.Patience);
    }

    [Fact]
    public void A_revision_in_the_past_replays_history()
    {
        _context.Store.Put("k", "one");
        _context.Store.Put("k", "two");
        IRenderedComponent<WatchPage> page = Live("/ui/watch?scope=key&key=k&from=2&prev=1&run=1");
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll("tbody tr").Count), DashboardContext.Patience);
        Assert.Equal("one", page.FindAll("tbody tr")[0].QuerySelectorAll(".table__value")[1].TextContent.Trim());
    }

    [Fact]
    public void A_compacted_start_offers_the_oldest_revision()
    {
        _context.Store.Put("k", "one");
        _context.Store.Put("k", "two");
        _context.Store.Compact(3);
        IRenderedComponent<WatchPage> page = _context.Open<WatchPage>("/ui/watch?scope=key&key=k&from=2&run=1");
        page.WaitForAssertion(() => Assert.Contains("before revision 3 is compacted", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal("ui/watch?scope=key&key=k&from=3&run=1", page.Find(".notice a").GetAttribute("href"));
    }

    [Theory]
    [InlineData(0, new[] { "missed 2", "missed 1", "shown" }, null)]
    [InlineData(3, new[] { "missed 2", "missed 1" }, null)]
    [InlineData(4, new[] { "missed 2" }, "Revisions 3 to 3 were compacted")]
    public async Task A_page_that_loads_again_continues_its_watch_or_names_the_gap(long compacted, string[] values, string? gap)
    {
        const string Address = "/ui/watch?scope=key&key=k&run=1";
        IRenderedComponent<WatchPage> page = Live(Address);
        _context.Store.Put("k", "shown");
        page.WaitForElement("tbody tr", DashboardContext.Patience);
        AngleSharp.Dom.IElement kept = page.Find("[data-draft=watch]");
        _context.JSInterop.Setup<string[]?>("webetcd.takeDraft", "watch").SetResult([kept.GetAttribute("value")!, kept.GetAttribute("data-draft-note")!]);
        await _context.DisposeComponentsAsync();
        _context.Store.Put("k", "missed 1");
        _context.Store.Put("k", "missed 2");
        _context.Store.Compact(compacted);
        page = Live(Address);
        page.WaitForAssertion(() => Assert.Equal(values, page.FindAll(".table__value").Select(cell => cell.TextContent.Trim())), DashboardContext.Patience);
        Assert.Equal(gap, page.FindAll(".notice p:last-child").SingleOrDefault()?.TextContent[..gap!.Length]);
    }

    [Fact]
    public void A_watch_continues_in_a_store_that_was_restored_to_an_older_revision()
    {
        _context.JSInterop.Setup<string[]?>("webetcd.takeDraft", "watch").SetResult(["900 901", "ui/watch?scope=key&key=k&run=1"]);
        IRenderedComponent<WatchPage> page = Live("/ui/watch?scope=key&key=k&run=1");
        page.WaitForAssertion(() => Assert.Equal("2 2", page.Find("[data-draft=watch]").GetAttribute("value")), DashboardContext.Patience);
        Assert.Contains("fewer revisions", page.Find(".notice").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void A_watch_from_a_future_revision_still_waits_after_a_reload()
    {
        const string Address = "ui/watch?scope=key&key=k&from=900&run=1";
        _context.JSInterop.Setup<string[]?>("webetcd.takeDraft", "watch").SetResult(["900 900", Address]);
        IRenderedComponent<WatchPage> page = Live("/" + Address);
        Assert.Equal("900 900", page.Find("[data-draft=watch]").GetAttribute("value"));
        Assert.Empty(page.FindAll(".notice"));
    }

    [Fact]
    public void A_paused_table_does_not_change()
    {
        IRenderedComponent<WatchPage> page = Live("/ui/watch?scope=all&run=1");
        page.FindAll("button").Single(button => button.TextContent.Trim() == "Pause").Click();
        _context.Store.Put("k", "v");
        page.WaitForAssertion(() => Assert.Contains("1 waiting", page.Find(".watch-bar").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Empty(page.FindAll("tbody tr"));
        page.FindAll("button").Single(button => button.TextContent.Trim() == "Resume").Click();

        // A render in progress delays the click.
        page.WaitForAssertion(() => Assert.Single(page.FindAll("tbody tr")), DashboardContext.Patience);
    }

    [Fact]
    public void The_page_shows_how_far_the_watch_is_behind()
    {
        IRenderedComponent<WatchPage> page = Live("/ui/watch?scope=key&key=quiet&run=1");
        _context.Store.Put("other", "v");
        page.WaitForAssertion(() => Assert.Contains("caught up at revision 2", page.Find(".watch-bar").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public async Task Leaving_the_page_ends_the_watch()
    {
        Live("/ui/watch?scope=all&run=1");
        Assert.Equal(1, _context.Watches.OpenSessions);
        await _context.DisposeComponentsAsync();

        // The renderer does not wait for a component that is disposed asynchronously.
        await Patience.UntilAsync(() => _context.Watches.OpenSessions == 0);
    }

    [Fact]
    public void The_form_is_in_the_address_and_shows_problems()
    {
        for (int i = 0; i < 20; i++)
        {
            _context.Store.Put("k", "v");
        }

        IRenderedComponent<WatchPage> page = _context.Open<WatchPage>("/ui/watch");
        page.Find("form").Submit();
        Assert.Contains("Enter a key", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        page.Find("input[name=key]").Change("/a/");
        page.Find("input[name=from]").Change("zero");
        page.Find("form").Submit();
        Assert.Contains("neither a revision nor a time", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        page.Find("input[name=from]").Change("2020-01-31 12:12");
        page.Find("select[name=only]").Change("delete");
        page.Find("form").Submit();
        Assert.EndsWith("/ui/watch?scope=prefix&key=/a/&from=12&only=delete&run=1", _context.Services.GetRequiredService<NavigationManager>().Uri, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IRenderedComponent<WatchPage> Live(string address)
    {
        IRenderedComponent<WatchPage> page = _context.Open<WatchPage>(address);
        page.WaitForAssertion(() => Assert.Contains("Live", page.Find(".live").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        return page;
    }
}
