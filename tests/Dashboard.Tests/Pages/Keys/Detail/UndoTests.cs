using Bunit;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

public sealed class UndoTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_saved_value_is_put_back()
    {
        _context.Store.Put("k"u8.ToArray(), "old"u8.ToArray(), 0xabc);
        IRenderedComponent<KeysPage> page = SaveOver("k", "mine");
        Undo(page);
        page.WaitForAssertion(() => Assert.Contains("Undone.", page.Find(".undo").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal(("old", 0xabc), (Value("k"), _context.Store.All().Single().Lease));
        page.WaitForAssertion(() => Assert.Equal("old", page.Find("pre.value").TextContent), DashboardContext.Patience);
    }

    [Fact]
    public void A_later_change_of_someone_else_is_not_undone()
    {
        _context.Store.Put("k", "old");
        IRenderedComponent<KeysPage> page = SaveOver("k", "mine");
        _context.Store.Put("k", "theirs");
        Undo(page);
        page.WaitForAssertion(() => Assert.Contains("ann has changed this key since", page.Find(".undo").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal("theirs", Value("k"));
    }

    [Fact]
    public void A_deleted_key_comes_back()
    {
        _context.Store.Put("/a/k", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/&key=/a/k");
        Press(page, "Delete key…");
        page.FindAll("dialog button").Single(button => button.TextContent == "Delete key").Click();
        page.WaitForAssertion(() => Assert.Contains("Deleted /a/k", page.Find(".undo").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Undo(page);
        page.WaitForAssertion(() => Assert.Equal("v", Value("/a/k")), DashboardContext.Patience);
    }

    [Fact]
    public void A_created_key_is_deleted_again()
    {
        _context.Store.Put("other", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?new=1");
        page.Find("input[name=key]").Change("k");
        page.Find(".panel form").Submit();
        page.WaitForAssertion(() => Assert.Contains("Created k", page.Find(".undo").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Undo(page);
        page.WaitForAssertion(() => Assert.Equal(1, _context.Store.Count), DashboardContext.Patience);
    }

    [Fact]
    public void A_conflict_names_the_other_user()
    {
        _context.Store.Put("k", "old");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k");
        Press(page, "Edit");
        page.Find("textarea").Change("mine");
        _context.Keys.BeforeTxn = () => _context.Store.Put("k", "theirs");
        page.Find(".panel form").Submit();
        page.WaitForAssertion(() => Assert.Equal("bob changed this key while you were editing", page.Find(".conflict__title").TextContent), DashboardContext.Patience);
        Assert.StartsWith("bob’s change", page.Find(".conflict__label").TextContent, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IRenderedComponent<KeysPage> SaveOver(string key, string value)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>($"/ui/keys?key={key}");
        Press(page, "Edit");
        page.Find("textarea").Change(value);
        page.Find(".panel form").Submit();
        page.WaitForAssertion(() => Assert.Contains($"Saved {key}", page.Find(".undo").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal(value, Value(key));
        return page;
    }

    private string Value(string key) => _context.Store.All().Single(kv => kv.Key.ToStringUtf8() == key).Value.ToStringUtf8();

    private static void Undo(IRenderedComponent<KeysPage> page) => page.FindAll(".undo button").Single(button => button.TextContent == "Undo").Click();

    private static void Press(IRenderedComponent<KeysPage> page, string text) => page.FindAll("button").First(button => button.TextContent.Trim() == text).Click();
}
