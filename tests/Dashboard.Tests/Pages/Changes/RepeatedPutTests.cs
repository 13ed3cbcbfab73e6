using Bunit;
using Google.Protobuf;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Changes;

/// <summary>Puts that repeat the value of their key, as heartbeats do. The first write of each test has revision 2.</summary>
public sealed class RepeatedPutTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["vault/"u8.ToArray()] });

    [Theory]
    [InlineData("web", "10.0.0.7", "same value 10.0.0.7")]
    [InlineData("web", "", "same value (empty)")]
    [InlineData("web", "masked", "same value masked")]
    [InlineData("db/password", "hunter2", "same value ••••••")]
    [InlineData("vault/a", "hunter2", "masked")]
    public void A_repeated_value_is_named_with_its_start_on_both_pages(string key, string value, string shown)
    {
        Put(key, value, value);
        Assert.Equal($"update {key} {shown}", Rows(Open(""))[0]);
        Assert.Equal([shown], Texts(_context.Render<RecentChanges>(), ".recent__what"));
    }

    [Fact]
    public void A_list_of_values_shows_a_repeated_value_once()
    {
        Put("web", "a", "a");
        Assert.Equal("update web same value a", Rows(Open("as=text"))[0]);
    }

    [Theory]
    [InlineData("web")]
    [InlineData("db/password")]
    public void A_changed_value_is_not_called_the_same(string key)
    {
        Put(key, "hunter1", "hunter2");
        AssertNothingIsTheSame("3.0");
    }

    [Fact]
    public async Task Values_that_only_look_alike_are_not_the_same()
    {
        Put("web", "a", "b");
        ValueHistory history = new(_context.Keys, Interpretation.Host.Ledger, (_, _, _) => (ByteString.Empty, ByteString.Empty));
        RecordedChange update = new("web"u8.ToArray(), new ChangePlace(3, 0), ChangeKind.Updated, null);
        Assert.Null((await history.ReadChangeAsync(update, compacted: 0, CallContext.None)).RepeatedRevision);
    }

    [Theory]
    [InlineData("a", "")]
    [InlineData("b", "")]
    [InlineData("a", "&as=text")]
    public void A_masked_key_says_only_masked(string later, string format)
    {
        Put("vault/a", "a", later, later);
        IRenderedComponent<ChangesPage> page = Open("open=4.0" + format);
        Assert.Equal(
            ["update vault/a masked All versions of this key", "update vault/a masked", "create vault/a masked"], Rows(page));
    }

    [Fact]
    public void A_put_whose_previous_value_is_compacted_is_not_called_the_same()
    {
        Put("web", "a", "a");
        _context.Store.Compact(2);
        Assert.Equal(["Written again with the same value.", "All versions of this key"], Texts(Open("key=web&open=3.0"), ".change__detail p"));
        _context.Store.Compact(3);
        AssertNothingIsTheSame("3.0");
    }

    [Fact]
    public void A_deletion_whose_value_is_compacted_is_not_called_the_same()
    {
        Put("web", "a");
        _context.Store.Delete("web");
        _context.Store.Compact(3);
        Assert.Equal(["The previous value has been compacted.", "All versions of this key"], Texts(Open("since=3&open=3.0"), ".change__detail p"));
    }

    [Fact]
    public void Values_that_were_not_read_keep_their_rows()
    {
        // Three pairs of these values exceed what one read of a list takes.
        string large = new('x', 1024 * 1024);
        Put("web", large, large, large, large, large, large);
        IRenderedComponent<ChangesPage> page = Open("");
        page.WaitForAssertion(() => Assert.Equal(["3 updates web", "update web", "update web", "create web"], Texts(page, ".change__key")));
        Assert.Single(page.FindAll(".change__same"));
    }

    [Theory]
    [InlineData("a a", "update web, create web")]
    [InlineData("a a a", "2 updates web, create web")]
    [InlineData("a a a a b b b", "2 updates web, update web, 3 updates web, create web")]
    [InlineData("a b a b", "update web, update web, update web, create web")]
    public void Only_puts_that_repeat_the_value_fold(string values, string rows)
    {
        Put("web", values.Split(' '));
        Assert.Equal(rows, string.Join(", ", Texts(Open(""), ".change__key")));
    }

    [Theory]
    [InlineData("nothing", 2)]
    [InlineData("note", 4)]
    [InlineData("user", 4)]
    [InlineData("program", 4)]
    [InlineData("unknown author", 4)]
    public void A_note_or_another_author_keeps_the_rows(string difference, int rows)
    {
        Put("web", "a", "a", "a", "a");
        switch (difference)
        {
            case "note": _context.Store.Notes[3] = _context.Store.Notes[4] = _context.Store.Notes[5] = "OPS-1"; break;
            case "user": _context.Store.Clients.Remove(4); break;
            case "program": _context.Store.Clients[4] = "other"; break;
            case "unknown author": _context.Changes.FirstWithOrigin = 6; break;
        }

        Assert.Equal(rows, Open("").FindAll(".change").Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData("key=first")]
    [InlineData("key=second")]
    public void Transactions_of_several_keys_keep_their_rows(string filter)
    {
        for (int i = 0; i < 3; i++)
        {
            _context.Store.Write(revision => [.. PutIn(revision, "first"), .. PutIn(revision, "second")]);
            _context.Store.Clients[_context.Store.Revision] = "agent";
        }

        Assert.Equal(3, Open(filter).FindAll(".change").Count);
    }

    [Fact]
    public void Heartbeats_of_two_keys_do_not_fold_together()
    {
        Put("one", "a");
        Put("two", "a");
        Put("one", "a");
        Put("two", "a");
        Assert.Equal(["update two", "update one", "create two", "create one"], Texts(Open(""), ".change__key"));
    }

    [Fact]
    public void Puts_do_not_fold_over_a_change_that_a_filter_hides()
    {
        Put("web", "a", "a", "b", "b");
        _context.Store.Clients.Remove(4);
        Assert.Equal(["update web same value b", "update web same value a", "create web to a"], Rows(Open("user=bob")));
    }

    [Fact]
    public void A_fold_counts_only_the_puts_of_its_page()
    {
        Put("web", [.. Enumerable.Repeat("a", ChangeTimeline.PageSize + 4)]);
        IRenderedComponent<ChangesPage> page = Open("");
        Assert.Equal(["50 updates web same value a"], Rows(page));
        Assert.Equal(["revisions 6 to 55"], Texts(page, ".change__place"));
        Assert.Equal(["3 updates web", "create web"], Texts(Open("at=6.0"), ".change__key"));
    }

    [Fact]
    public async Task A_fold_has_no_undo_and_opens_to_its_puts()
    {
        Put("web", "a", "a", "a");
        IRenderedComponent<ChangesPage> page = Open("");
        Assert.Empty(page.FindAll(".change:first-child .change__undo"));

        await FollowFoldAsync(page);
        page.WaitForAssertion(() => Assert.Equal(["revision 4", "revision 3"], Texts(page, ".change--part .change__place")));
        Assert.Equal(2, page.FindAll(".change--part .change__undo").Count);

        await FollowFoldAsync(page);
        page.WaitForAssertion(() => Assert.Equal(["2 updates web", "create web"], Texts(page, ".change__key")));
    }

    [Theory]
    [InlineData(4, 3)]
    [InlineData(ChangeTimeline.PageSize + 10, 2)]
    public void A_link_to_one_put_opens_its_fold(int puts, int parts)
    {
        Put("web", [.. Enumerable.Repeat("a", puts)]);
        IRenderedComponent<ChangesPage> page = Open("open=4.0");
        Assert.Equal(parts, page.FindAll(".change--part").Count);
        Assert.Equal(["revision 4"], Texts(page, ".change:has(.change__detail) .change__place"));
    }

    [Fact]
    public void The_page_has_the_name_of_its_menu_entry() => Assert.Equal(["Changes and Watch"], Texts(Open(""), "h1"));

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static string[] Rows(IRenderedComponent<ChangesPage> page) => Texts(page, ".change__keys > li");

    /// <summary>The words of each element, with a space between those of its parts.</summary>
    private static string[] Texts<T>(IRenderedComponent<T> page, string selector)
        where T : IComponent =>
        [.. page.FindAll(selector).Select(element => string.Join(' ', WordsOf(element)))];

    private static IEnumerable<string> WordsOf(AngleSharp.Dom.INode node) => node.HasChildNodes
        ? node.ChildNodes.SelectMany(WordsOf)
        : node.TextContent.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private void AssertNothingIsTheSame(string place)
    {
        string[] pages = [Open("").Markup, Open("as=text").Markup, Open("open=" + place).Markup, _context.Render<RecentChanges>().Markup];
        Assert.All(pages, markup => Assert.DoesNotContain("same value", markup, StringComparison.Ordinal));
    }

    private Task FollowFoldAsync(IRenderedComponent<ChangesPage> page)
    {
        string link = page.Find(".change__key").GetAttribute("href")!;
        return page.InvokeAsync(() => _context.Services.GetRequiredService<NavigationManager>().NavigateTo(link));
    }

    /// <summary>Writes the values one after the other, all with one author.</summary>
    private void Put(string key, params string[] values)
    {
        foreach (string value in values)
        {
            _context.Store.Put(key, value);
            _context.Store.Clients[_context.Store.Revision] = "agent";
        }
    }

    private IReadOnlyList<Event> PutIn(long revision, string key) => _context.Store.Put(new PutRequest { Key = ByteString.CopyFromUtf8(key) }, revision);

    private IRenderedComponent<ChangesPage> Open(string query) => _context.Open<ChangesPage>("/ui/changes?" + query);
}
