using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

public sealed class KeyHistoryTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    private string Address => new Uri(_context.Services.GetRequiredService<NavigationManager>().Uri).PathAndQuery;

    public KeyHistoryTests()
    {
        _context.Store.Put("k", "one\ntwo");
        _context.Store.Put("other", "x");
        _context.Store.Put("k", "one\n2");
        _context.Store.Delete("k");
        _context.Store.Put("k", "new");
    }

    [Fact]
    public void Versions_from_before_a_deletion_are_listed_too()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k&versions=all");
        Assert.Equal(["6", "5", "4", "2"], page.FindAll(".version").Select(item => item.GetAttribute("title")!.Split(' ')[^1]));
        Assert.Equal(["by ann", "by bob", "by ann", "by ann"], page.FindAll(".version__who").Select(item => item.TextContent));
        Assert.Equal("two 2", string.Join(' ', page.FindAll(".version")[2].QuerySelectorAll(".brief__text").Select(text => text.TextContent)));
        Assert.Equal(["current", "deleted", "", ""], page.FindAll(".version__note").Select(item => item.TextContent));
        Assert.Equal("ui/keys?key=k&versions=4", page.FindAll(".version")[2].GetAttribute("href"));
        Assert.Equal("+new", page.Find(".diff").TextContent.Trim());
    }

    [Fact]
    public void A_version_is_compared_with_the_previous_or_any_other()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k&versions=4");
        Assert.Equal([" one", "−two", "+2"], page.FindAll(".diff__line").Select(line => line.TextContent));
        page.Find("select[name=against]").Change("6");
        Assert.Equal("/ui/keys?key=k&versions=4-6", Address);
        page = _context.Open<KeysPage>("/ui/keys?key=k&versions=4-6");
        Assert.Equal(["−new", "+one", "+2"], page.FindAll(".diff__line").Select(line => line.TextContent));
    }

    [Fact]
    public void A_version_is_restored_over_the_revision_that_was_read()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k&versions=2");
        Press(page, "Restore this version");
        Assert.Equal("Restore the value of 31 Jan 2020, 12:02?", page.Find(".dialog__title").TextContent);
        Assert.Equal(["−new", "+one", "+two"], page.FindAll("dialog .diff__line").Select(line => line.TextContent));
        page.FindAll("dialog button").Single(button => button.TextContent == "Restore value").Click();
        page.WaitForAssertion(() => Assert.Contains("Saved k", page.Find(".undo").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal("one\ntwo", _context.Store.All().Single(kv => kv.Key.ToStringUtf8() == "k").Value.ToStringUtf8());
    }

    [Fact]
    public void A_change_in_between_stops_the_restore()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k&versions=2");
        Press(page, "Restore this version");
        _context.Keys.BeforeTxn = () => _context.Store.Put("k", "theirs");
        page.FindAll("dialog button").Single(button => button.TextContent == "Restore value").Click();
        page.WaitForAssertion(() => Assert.Contains("bob changed the key first", page.Find(".notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal("theirs", _context.Store.All().Single(kv => kv.Key.ToStringUtf8() == "k").Value.ToStringUtf8());
    }

    [Fact]
    public void A_deleted_key_can_be_restored()
    {
        _context.Store.Delete("k");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k");
        Assert.Contains("Key not found", page.Markup, StringComparison.Ordinal);
        page = _context.Open<KeysPage>("/ui/keys?key=k&versions=6");
        Press(page, "Restore this version");
        page.FindAll("dialog button").Single(button => button.TextContent == "Restore value").Click();
        page.WaitForAssertion(() => Assert.Equal("new", _context.Store.All().Single(kv => kv.Key.ToStringUtf8() == "k").Value.ToStringUtf8()), DashboardContext.Patience);
    }

    [Theory]
    [InlineData(7, 7, "gets its earlier lease back")]
    [InlineData(8, 0, "never expires")]
    public void A_deleted_key_gets_its_lease_back_unless_that_has_ended(long lease, long restoredLease, string notice)
    {
        _context.Leases.SecondsLeft[7] = 30;
        _context.Store.Put("k", "leased", lease: lease);
        _context.Store.Delete("k");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k&versions=7");
        Press(page, "Restore this version");
        Assert.Contains(notice, page.WaitForElement("dialog", DashboardContext.Patience).TextContent, StringComparison.Ordinal);
        Press(page, "Restore value");
        page.WaitForAssertion(
            () => Assert.Equal(restoredLease, _context.Store.All().Single(kv => kv.Key.ToStringUtf8() == "k").Lease), DashboardContext.Patience);
    }

    [Fact]
    public void Compacted_versions_are_mentioned()
    {
        _context.Store.Compact(5);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k&versions=2");
        Assert.Contains("Versions before 31 Jan 2020, 12:05 (revision 5) have been compacted", page.Find(".panel").TextContent, StringComparison.Ordinal);
        Assert.Contains("Revision 2 is not in this list", page.Find(".panel").TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("all", 0, 0)]
    [InlineData("17", 17, 0)]
    [InlineData("17-12", 17, 12)]
    public void The_choice_is_part_of_the_address(string text, long revision, long against)
    {
        VersionChoice choice = new(revision, against);
        Assert.Equal(text, choice.ToString());
        Assert.Equal(choice, VersionChoice.Parse(text));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static void Press(IRenderedComponent<KeysPage> page, string text) =>
        page.FindAll("button").First(button => button.TextContent.Trim() == text).Click();
}
