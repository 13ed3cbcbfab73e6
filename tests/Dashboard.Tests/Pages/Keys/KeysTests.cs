using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Browse;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Tests.Pages.Keys;

public sealed class KeysTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    private string Address => new Uri(_context.Services.GetRequiredService<NavigationManager>().Uri).PathAndQuery;

    [Fact]
    public void Links_of_folders_and_keys_contain_the_state_of_the_page()
    {
        _context.Store.Put("/config/app", "1");
        _context.Store.Put("/config/web", "2");
        _context.Store.Put("/readme", "three");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/");
        Assert.Equal(["config/", "readme"], Names(page));
        Assert.Equal("ui/keys?prefix=/config/", page.Find(".entry--folder").GetAttribute("href"));
        Assert.Equal(["2 keys", "three"], page.FindAll(".keytable__row td:nth-child(3)").Select(cell => cell.TextContent.Trim()));
        Assert.Equal("5 B", page.Find("td.num").TextContent);
        Assert.Equal("ui/keys?prefix=/&key=/readme", page.FindAll(".entry")[1].GetAttribute("href"));
    }

    [Theory]
    [InlineData("/ui/keys?prefix=/reg", "registry/", "reg")]
    [InlineData("/ui/keys?prefix=/registry/po", "pods/", "po")]
    [InlineData("/ui/keys?prefix=top", "topmost", "top")]
    public void A_prefix_that_cuts_a_name_in_half_shows_whole_names(string address, string name, string start)
    {
        _context.Store.Put("/registry/pods/a", "1");
        _context.Store.Put("/registry/nodes/b", "2");
        _context.Store.Put("topmost", "3");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(address);
        Assert.Equal([name], Names(page));
        Assert.Equal(start, page.Find(".chip .mono").TextContent);
        Assert.DoesNotContain(page.FindAll(".trail a"), link => link.TextContent == start);
    }

    [Fact]
    public async Task A_long_folder_is_loaded_completely_but_renders_only_visible_rows()
    {
        for (int i = 0; i < 2500; i++)
        {
            _context.Store.Put($"k{i:d4}", "v");
        }

        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        page.WaitForAssertion(() => Assert.Equal("2\u202F500 keys", page.Find(".keys__foot > span").TextContent), DashboardContext.Patience);
        Assert.Equal("2501", page.Find("table").GetAttribute("aria-rowcount"));
        Assert.InRange(page.FindAll(".entry").Count, 20, 400);
        IRenderedComponent<KeyTable> table = page.FindComponent<KeyTable>();
        await table.InvokeAsync(() => table.Instance.Show(2000, 30));
        page.WaitForAssertion(() => Assert.Contains("k2000", Names(page)), DashboardContext.Patience);
        Assert.Equal(2400, table.Instance.Find("K24", 0));
        Assert.Equal(2401, table.Instance.Find("k24", 2401));
        Assert.Equal(2400, table.Instance.Find("k24", 2500));
        Assert.Equal(-1, table.Instance.Find("none", 0));
    }

    [Fact]
    public void A_click_on_a_column_sorts_the_table()
    {
        _context.Store.Put("a", "longest");
        _context.Store.Put("b", "1");
        _context.Store.Put("c/1", "x");
        _context.Store.Put("d", "four");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        Assert.Equal("ui/keys?sort=-size", Head(page, "Size"));
        page = _context.Open<KeysPage>("/ui/keys?sort=-size");
        Assert.Equal(["c/", "a", "d", "b"], Names(page));
        Assert.Equal("descending", page.Find("th[aria-sort]").GetAttribute("aria-sort"));
        Assert.Equal("ui/keys?sort=size", Head(page, "Size"));
        Assert.Equal(["c/", "d", "b", "a"], Names(_context.Open<KeysPage>("/ui/keys?sort=-modified")));
        Assert.Equal(["d", "c/", "b", "a"], Names(_context.Open<KeysPage>("/ui/keys?sort=-name")));
        Assert.Equal(["a", "b", "c/", "d"], Names(_context.Open<KeysPage>("/ui/keys?sort=nonsense")));
    }

    [Fact]
    public void Rows_are_selected_one_by_one_as_a_range_and_all()
    {
        foreach (string key in new[] { "a", "b", "c", "d/1", "d/2" })
        {
            _context.Store.Put(key, "v");
        }

        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        Box(page, "Select b").Click();
        Assert.Equal("1 key selected", page.Find(".keys__picked").TextContent);
        Box(page, "Select d/").Click(new MouseEventArgs { ShiftKey = true });
        Assert.Equal("4 keys selected", page.Find(".keys__picked").TextContent);
        Box(page, "Select c").Click();
        Assert.Equal("3 keys selected", page.Find(".keys__picked").TextContent);
        Box(page, "Select all").Click();
        Assert.Equal("5 keys selected", page.Find(".keys__picked").TextContent);
        Box(page, "Select all").Click();
        Assert.Empty(page.FindAll(".keys__picked"));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("a +e +d", "a b c")]
    [InlineData("a +e b +d", "a e")]
    [InlineData("a +e b +b", "a b c d e")]
    [InlineData("d +b", "b c d")]
    [InlineData("+c", "c")]
    public void Shift_gives_a_range_the_new_state_of_the_clicked_box(string clicks, string selected)
    {
        foreach (string key in new[] { "a", "b", "c", "d", "e" })
        {
            _context.Store.Put(key, "v");
        }

        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        foreach (string click in clicks.Split(' '))
        {
            Box(page, "Select " + click[^1]).Click(new MouseEventArgs { ShiftKey = click[0] == '+' });
        }

        Assert.Equal(selected.Split(' '), page.FindAll(".keytable__row--picked").Select(row => row.GetAttribute("data-key")));
    }

    [Fact]
    public void The_tree_opens_the_path_to_the_folder_and_on_click()
    {
        foreach (string key in new[] { "/registry/pods/default/a", "/registry/pods/system/b", "/registry/nodes/c", "/config/app/d", "/config/e" })
        {
            _context.Store.Put(key, "v");
        }

        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/registry/pods/default/");
        Assert.Equal(["/config", "/registry", "nodes", "pods", "default", "system"], page.FindAll(".tree__name").Select(name => name.TextContent));
        Assert.Equal("default", page.Find(".tree__link[aria-current] .tree__name").TextContent);
        page.Find(".tree__toggle[aria-label='Folders in /config/']").Click();
        page.WaitForAssertion(() => Assert.Equal(["/config", "app", "/registry"], page.FindAll(".tree__name").Select(name => name.TextContent).Take(3)), DashboardContext.Patience);
        page.Find(".tree__toggle[aria-label='Folders in /registry/']").Click();
        page.WaitForAssertion(() => Assert.Equal(["/config", "app", "/registry"], page.FindAll(".tree__name").Select(name => name.TextContent)), DashboardContext.Patience);
    }

    [Fact]
    public void An_empty_store_shows_examples_until_the_first_key()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        Assert.Contains("curl -X PUT -d world http://localhost:80/api/v1/keys/hello", page.Markup, StringComparison.Ordinal);
        Assert.Contains("etcdctl --endpoints=http://localhost:80 put hello world", page.Markup, StringComparison.Ordinal);
        _context.Store.Put("hello", "world");
        page.WaitForAssertion(() => Assert.Equal("hello", page.Find(".entry__name").TextContent), DashboardContext.Patience);
    }

    [Fact]
    public void Values_are_never_rendered_as_markup()
    {
        _context.Store.Put("<b>x</b>", "<script>alert(1)</script>");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=%3Cb%3Ex%3C/b%3E");
        Assert.Equal("<script>alert(1)</script>", page.Find("pre.value").TextContent);
        Assert.Empty(page.FindAll("script"));
        Assert.Empty(page.FindAll("main b, .entry b"));
        Assert.Equal("<b>x</b>", page.Find(".panel__title").TextContent);
    }

    [Fact]
    public async Task A_failed_listing_shows_the_error_and_can_be_repeated()
    {
        _context.Browser.Failure = EtcdErrors.NoLeader;
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        Assert.Contains("has no leader at the moment", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        _context.Store.Put("k", "v");

        // Find and click in one step: the page also retries by itself, which removes the button.
        await page.InvokeAsync(() =>
        {
            _context.Browser.Failure = null;
            page.Find("[role=alert] button").Click();
        });
        page.WaitForAssertion(() => Assert.Equal("k", page.Find(".entry__name").TextContent), DashboardContext.Patience);
    }

    [Fact]
    public void Saving_over_another_users_change_asks_first()
    {
        _context.Store.Put("k", "old");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k");
        Press(page, "Edit");
        page.Find("textarea").Change("mine");
        _context.Keys.BeforeTxn = () => _context.Store.Put("k", "theirs");
        page.Find(".panel form").Submit();
        page.WaitForElement(".conflict", DashboardContext.Patience);
        Assert.Equal("theirs", page.Find(".conflict pre").TextContent);
        Assert.Equal("mine", page.Find("textarea").GetAttribute("value") ?? page.Find("textarea").TextContent);
        Press(page, "Overwrite with mine");
        page.WaitForAssertion(() => Assert.Equal("mine", page.Find("pre.value").TextContent), DashboardContext.Patience);
        Assert.Equal("mine", _context.Store.All().Single().Value.ToStringUtf8());
    }

    [Fact]
    public void Deleting_asks_first_and_returns_to_the_folder()
    {
        _context.Store.Put("/a/k", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/&key=/a/k");
        Press(page, "Delete key…");
        Assert.Equal(1, _context.Store.Count);
        page.FindAll("dialog button").Single(button => button.TextContent == "Delete key").Click();
        page.WaitForAssertion(() => Assert.Equal(0, _context.Store.Count), DashboardContext.Patience);
        Assert.Equal("/ui/keys?prefix=/a/", Address);
    }

    [Fact]
    public void A_new_key_needs_an_unused_name()
    {
        _context.Store.Put("taken", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?new=1");
        page.Find(".panel form").Submit();
        Assert.Contains("Enter a key", page.Find(".panel [role=alert]").TextContent, StringComparison.Ordinal);
        page.Find("input[name=key]").Change("taken");
        page.Find(".panel form").Submit();
        page.WaitForAssertion(() => Assert.Contains("already exists", page.Find(".panel").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        page.Find("input[name=key]").Change("free");
        page.Find("textarea").Change("value");
        page.Find(".panel form").Submit();
        page.WaitForAssertion(() => Assert.Equal("/ui/keys?key=free", Address), DashboardContext.Patience);
        Assert.Equal(2, _context.Store.Count);
    }

    [Fact]
    public void An_empty_store_shows_only_how_to_create_a_key()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        page.WaitForElement(".keys--alone .empty", DashboardContext.Patience);
        Assert.Empty(page.FindAll("form[role=search]"));
        _context.Store.Put("k", "v");
        page.WaitForElement("form[role=search]", DashboardContext.Patience);
        Assert.Empty(page.FindAll(".keys--alone"));
        page = _context.Open<KeysPage>("/ui/keys?prefix=none");
        page.WaitForElement(".empty", DashboardContext.Patience);
        Assert.Single(page.FindAll("form[role=search]"));
    }

    [Fact]
    public void A_key_with_a_lease_shows_the_time_left()
    {
        _context.Leases.SecondsLeft[0xabc] = 27;
        _context.Store.Put("k"u8.ToArray(), "v"u8.ToArray(), 0xabc);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k");
        AngleSharp.Dom.IElement lease = page.Find(".keyfacts a");
        Assert.Equal(("expires in 27 s", "lease abc"), (lease.TextContent, lease.GetAttribute("title")));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static IEnumerable<string> Names(IRenderedComponent<KeysPage> page) => page.FindAll(".entry__name").Select(name => name.TextContent);

    private static string? Head(IRenderedComponent<KeysPage> page, string title) => page.FindAll(".keytable__sort").Single(head => head.TextContent == title).GetAttribute("href");

    private static AngleSharp.Dom.IElement Box(IRenderedComponent<KeysPage> page, string label) => page.Find($"input[aria-label='{label}']");

    private static void Press(IRenderedComponent<KeysPage> page, string text) =>
        page.FindAll("button").First(button => button.TextContent.Trim() == text).Click();
}
