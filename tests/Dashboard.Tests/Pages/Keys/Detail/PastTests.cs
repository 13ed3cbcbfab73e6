using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Diff;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Bulk;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

/// <summary>Keys at earlier revisions, and the comparison of two revisions.</summary>
public sealed class PastTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    public PastTests()
    {
        _context.Store.Put("/a/changed", "one\ntwo");
        _context.Store.Put("/a/gone", "old");
        _context.Store.Put("/b", "b");
        _context.Store.Put("/a/changed", "one\n2");
        _context.Store.Delete("/a/gone");
        _context.Store.Put("/a/new", "fresh");
    }

    [Fact]
    public void Earlier_revisions_are_read_only()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/&rev=4&key=/a/changed");
        page.WaitForAssertion(() => Assert.Equal("one\ntwo", page.Find("pre.value").TextContent), DashboardContext.Patience);
        Assert.Equal(["changed", "gone"], page.FindAll(".entry__name").Select(name => name.TextContent));
        Assert.Contains("read-only", page.Markup, StringComparison.Ordinal);
        Assert.DoesNotContain(page.FindAll("button, a"), item => item.TextContent.Trim() is "Edit" or "Delete key…" or "New key");
        Assert.Equal("ui/keys?prefix=/a/&rev=4&key=/a/gone", page.FindAll("a.entry")[1].GetAttribute("href"));
        Assert.Equal("ui/keys?prefix=/a/&key=/a/changed", page.FindAll("a").Single(link => link.TextContent == "Back to now").GetAttribute("href"));
    }

    [Fact]
    public void Another_time_is_given_by_a_revision_or_a_time()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/");
        page.Find("input[name=search-revision]").Change("soon");
        page.Find(".asof__form").Submit();
        Assert.Contains("neither a revision nor a time", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        page.Find("input[name=search-revision]").Change("3");
        page.Find(".asof__form").Submit();
        Assert.EndsWith("/ui/keys?prefix=/a/&rev=3", _context.Services.GetRequiredService<NavigationManager>().Uri, StringComparison.Ordinal);
        page.Find("input[name=search-revision]").Change("2020-01-31 12:04:59");
        page.Find(".asof__form").Submit();
        Assert.EndsWith("/ui/keys?prefix=/a/&rev=4", _context.Services.GetRequiredService<NavigationManager>().Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void A_compacted_revision_links_to_the_oldest_one()
    {
        _context.Store.Compact(5);
        _context.Observer.Publish(_context.Observer.Current.With(1, member => member with { Store = member.Store with { CompactRevision = 5 } }));
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?rev=2");
        Assert.Contains("Revision 2 cannot be shown.", page.Find(".notice").TextContent, StringComparison.Ordinal);
        Assert.Equal("ui/keys?rev=5", page.Find(".notice a").GetAttribute("href"));
    }

    [Fact]
    public void Two_revisions_are_compared_line_by_line()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/diff?prefix=/a/&from=4");
        page.WaitForAssertion(() => Assert.Equal(["changed", "added", "removed"], page.FindAll(".differences .tag").Select(tag => tag.TextContent)), DashboardContext.Patience);
        Assert.Equal(["two", "2", "fresh", "old"], page.FindAll(".brief__text").Select(text => text.TextContent));
        page.Find(".differences__open").Click();
        Assert.Equal(["−two", "+2"], page.WaitForElements(".diff__line--removed, .diff__line--added").Select(line => line.TextContent));
    }

    [Fact]
    public void Two_times_are_compared_at_their_revisions()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/diff");
        page.Find("input[name=diff-from]").Change("2020-01-31T12:04:30");
        page.Find("input[name=diff-to]").Change("2020-01-31T12:06");
        page.Find(".bulk__form").Submit();
        string address = _context.Services.GetRequiredService<NavigationManager>().Uri;
        Assert.EndsWith("/ui/diff?from=4&to=6", address, StringComparison.Ordinal);
        page = _context.Open<KeysPage>(address);
        page.WaitForAssertion(() => Assert.Equal(["31 Jan 2020, 12:04", "31 Jan 2020, 12:06"], page.FindAll(".bulk time").Select(time => time.TextContent)), DashboardContext.Patience);
    }

    [Fact]
    public void The_next_page_compares_the_same_two_revisions()
    {
        for (int i = 0; i < RevisionComparison.MaxKeys + 10; i++)
        {
            _context.Store.Put($"/many/{i:d4}", "v");
        }

        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/diff?prefix=/many/&from=7");
        page.WaitForAssertion(() => Assert.Equal(DifferenceTable.PageSize, page.FindAll(".differences .brief").Count), DashboardContext.Patience);
        string next = page.FindAll(".pager a").Single().GetAttribute("href")!;
        Assert.Contains("&to=1017&", next, StringComparison.Ordinal);
        page = _context.Open<KeysPage>(next);
        page.WaitForAssertion(() => Assert.Equal(10, page.FindAll(".differences .brief").Count), DashboardContext.Patience);
    }

    [Fact]
    public void Invalid_revisions_show_a_problem()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/diff");
        Assert.Contains("Choose a revision", page.Markup, StringComparison.Ordinal);
        page.Find(".bulk__form").Submit();
        Assert.Contains("Enter a revision or time to compare from", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        page.Find("input[name=diff-from]").Change("2");
        page.Find("input[name=diff-to]").Change("2019-01-31");
        page.Find(".bulk__form").Submit();
        Assert.Contains("times are known from 31 Jan 2020, 12:02 on, when revision 2 was made", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        page = _context.Open<KeysPage>("/ui/diff?from=900");
        Assert.Contains("future revision", page.Find(".notice").TextContent, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
