using System.Text;
using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Browse;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys;

/// <summary>Values that are edited in their rows, and keys that are renamed or duplicated.</summary>
public sealed class DirectEditTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    private string Content => string.Join('|', _context.Store.All().Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()} {kv.Lease}"));

    private string Address => _context.Services.GetRequiredService<NavigationManager>().Uri;

    [Fact]
    public async Task A_value_is_edited_in_its_row_keeps_its_lease_and_can_be_undone()
    {
        _context.Store.Put("/a/limit", "10", lease: 7);
        RowField field = Edit();
        Assert.Equal("10", field.Page.Find(".keytable__editable").GetAttribute("data-text"));
        await field.SaveAsync(" 二十 ");
        field.Page.WaitForAssertion(() => Assert.Equal("␣二十␣", field.Page.Find(".entry__value").TextContent));
        Assert.Equal("/a/limit= 二十  7", Content);
        Click(field.Page, "Undo");
        field.Page.WaitForAssertion(() => Assert.Equal("/a/limit=10 7", Content));
    }

    [Theory]
    [InlineData("modified")]
    [InlineData("size")]
    public async Task A_saved_row_keeps_its_place_in_a_sorted_table(string column)
    {
        _context.Store.Put("/a/first", "1");
        _context.Store.Put("/a/second", "22");
        RowField field = Edit("&sort=" + column);
        await field.SaveAsync("333");
        field.Page.WaitForAssertion(
            () => Assert.Equal(["333", "22"], field.Page.FindAll(".entry__value").Select(value => value.TextContent)),
            DashboardContext.Patience);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_list_holds_still_while_a_field_is_open_and_says_so()
    {
        const string Note = "Paused while you edit a value.";
        _context.Store.Put("/a/limit", "10");
        RowField field = Edit();
        await field.SetOpenAsync(true);
        _context.Store.Put("/a/first", "1");
        field.Page.WaitForAssertion(() => Assert.Contains(Note, field.Page.Find(".keys__foot").TextContent, StringComparison.Ordinal));
        Assert.Single(field.Page.FindAll(".entry"));

        await field.SetOpenAsync(false);
        field.Page.WaitForAssertion(() => Assert.Equal(2, field.Page.FindAll(".entry").Count));
        Assert.DoesNotContain(Note, field.Page.Markup, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task A_saved_value_shows_at_once_but_moves_no_row_while_the_next_field_is_open(bool opensNext, int rowCount)
    {
        _context.Store.Put("/a/limit", "10");
        RowField field = Edit();
        await field.SetOpenAsync(true);
        _context.Store.Put("/a/first", "1");
        field.Page.WaitForAssertion(() => Assert.Contains("Paused", field.Page.Find(".keys__foot").TextContent, StringComparison.Ordinal));

        await field.Page.InvokeAsync(() =>
        {
            UnsavedRows rows = field.Page.FindComponent<UnsavedRows>().Instance;
            rows.SetFieldOpen(opensNext);
            return rows.Save(field.Key, "4711", field.Revision);
        });

        field.Page.WaitForAssertion(() => Assert.Contains("4711", field.Page.Find("table").TextContent, StringComparison.Ordinal));
        Assert.Equal(rowCount, field.Page.FindAll(".entry").Count);
        Assert.Equal(opensNext, field.Page.Find(".keys__foot").TextContent.Contains("Paused", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_unchanged_value_is_neither_written_nor_listed()
    {
        _context.Store.Put("/a/limit", "10");
        RowField field = Edit();
        await field.SaveAsync("10");
        await field.KeepAsync("10");
        Assert.Empty(field.Page.FindAll(".unsaved"));
        Assert.Equal(2, _context.Store.Revision);
    }

    [Fact]
    public async Task A_row_is_edited_again_before_it_shows_the_last_save()
    {
        _context.Store.Put("/a/limit", "10");
        RowField field = Edit();
        await Task.WhenAll(field.SaveAsync("11"), field.SaveAsync("12"), field.SaveAsync("10"));
        Assert.Equal(("/a/limit=10 0", 5), (Content, _context.Store.Revision));
        _context.Store.Put("/a/limit", "theirs");
        await field.SaveAsync("13");
        Assert.Equal("/a/limit=theirs 0", Content);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_change_of_another_user_is_overwritten_only_by_the_button_of_its_warning(bool comesDuringSave)
    {
        _context.Store.Put("/a/limit", "10");
        RowField field = Edit();
        if (comesDuringSave)
        {
            _context.Keys.BeforeTxn = () => _context.Store.Put("/a/limit", "theirs");
        }
        else
        {
            _context.Store.Put("/a/limit", "theirs");
        }

        await field.SaveAsync("mine");
        await field.SaveAsync("mine");
        Assert.Contains("has changed this key meanwhile", field.Page.Find(".unsaved__problem").TextContent, StringComparison.Ordinal);
        Assert.Equal("/a/limit=theirs 0", Content);
        Click(field.Page, "Overwrite with mine");
        field.Page.WaitForAssertion(() => Assert.Equal("/a/limit=mine 0", Content));
    }

    [Theory]
    [InlineData("theirs", "Its value is now “theirs”.")]
    [InlineData("postgres://app:hunter2@db", "Its new value is shown only in the open key.")]
    [InlineData("two\nlines", "Its new value is shown only in the open key.")]
    public async Task The_warning_has_the_value_of_the_other_user_if_a_row_may_show_it(string theirs, string expected)
    {
        _context.Store.Put("/a/limit", "10");
        RowField field = Edit();
        _context.Store.Put("/a/limit", theirs);
        await field.SaveAsync("mine");
        Assert.EndsWith($"meanwhile. {expected}", field.Page.Find(".unsaved__problem").TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("/a/other")]
    [InlineData("/b")]
    public async Task Typed_text_waits_when_its_key_is_deleted(string otherKey)
    {
        _context.Store.Put("/a/limit", "10");
        _context.Store.Put(otherKey, "20");
        RowField field = Edit();
        IRenderedComponent<KeysPage> page = field.Page;
        _context.Store.Delete("/a/limit");
        await field.KeepAsync("11");
        Assert.Equal("/a/limit = 11", page.Find(".unsaved__text").TextContent);
        Click(page, "Save");
        Assert.Contains("has deleted this key", page.WaitForElement(".unsaved__problem").TextContent, StringComparison.Ordinal);
        Click(page, "Overwrite with mine");
        page.WaitForAssertion(() => Assert.Equal($"/a/limit=11 0|{otherKey}=20 0", Content));
    }

    [Fact]
    public void Text_that_the_browser_has_kept_overwrites_no_later_change_unnoticed()
    {
        _context.Store.Put("/a/limit", "10");
        _context.Store.Put("/a/limit", "theirs");
        _context.JSInterop.Setup<string[]?>("webetcd.listDrafts", "row:").SetResult(["/a/limit", "mine", "2"]);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        Click(page, "Save");
        Assert.Contains("Its value is now “theirs”", page.WaitForElement(".unsaved__problem").TextContent, StringComparison.Ordinal);
        Click(page, "Overwrite with mine");
        page.WaitForAssertion(() => Assert.Equal("/a/limit=mine 0", Content));
    }

    [Theory]
    [InlineData("a: 1\nb:\n  c: 2\n", "a: 1\nb:\n  c: 2\n d: 3\n", "YAML")]
    [InlineData("a: 1\nb: 2\n", "a: 1\nb: 2\na: 3\n", "YAML")]
    [InlineData("// c\n{\"a\": 1, \"b\": 2}", "// c\n{\"a\": 1 \"b\": 2}", "JSON")]
    [InlineData("[db]\nport = 1\n", "[db]\nport = \n", "TOML")]
    public void The_editor_asks_before_a_valid_value_becomes_invalid(string before, string after, string format)
    {
        _context.Store.Put("/a/app", before);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/&key=/a/app");
        Click(page, "Edit");
        page.WaitForElement("textarea").Change(after);
        page.Find(".writing").Submit();
        Assert.Equal($"This is no longer valid {format}.", page.WaitForElement(".writing .notice__title").TextContent);
        Assert.Equal($"/a/app={before} 0", Content);
    }

    [Theory]
    [InlineData("{\"a\": 1}", 1)]
    [InlineData("// c\n{\"a\": 1}", 0)]
    public void The_editor_offers_to_format_only_json_without_comments(string value, int buttons)
    {
        _context.Store.Put("/a/app", value);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/&key=/a/app");
        Click(page, "Edit");
        page.WaitForElement("textarea");
        page.WaitForAssertion(() => Assert.Equal(buttons, page.FindAll("[data-format]").Count));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("[1]")]
    [InlineData("[1")]
    public void The_editor_asks_before_broken_json_overwrites_another_change(string first)
    {
        IRenderedComponent<KeysPage> page = OverwriteWithBrokenJson(first);
        Assert.Equal("This is no longer valid JSON.", page.WaitForElement(".conflict .notice__title").TextContent);
        Assert.Equal("/a/app=[2] 0", Content);
        Click(page, "Overwrite anyway");
        page.WaitForAssertion(() => Assert.Equal("/a/app=[3, 0", Content));
    }

    [Fact]
    public void The_syntax_warning_overwrites_only_the_change_that_the_user_has_chosen()
    {
        IRenderedComponent<KeysPage> page = OverwriteWithBrokenJson("[1]");
        _context.Store.Put("/a/app", "[4]");
        Click(page, "Overwrite anyway");
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".conflict .notice__title")));
        Click(page, "Overwrite with mine");
        page.WaitForElement(".conflict .notice__title");
        page.Find(".writing").Submit();
        Click(page, "Save anyway");
        page.WaitForAssertion(() => Assert.Equal("3", page.Find(".conflict").GetAttribute("data-result")));
        Assert.Empty(page.FindAll(".conflict .notice__title"));
        Assert.Equal("/a/app=[4] 0", Content);
    }

    [Fact]
    public async Task Both_editors_take_the_format_from_the_name_of_the_key()
    {
        _context.Store.Put("/a/db.yaml", "host: alpha");
        RowField field = Edit();
        await field.SaveAsync("host: [alpha");
        Assert.Contains("no longer valid YAML", field.Page.Find(".unsaved__problem").TextContent, StringComparison.Ordinal);

        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/&key=/a/db.yaml");
        Click(page, "Edit");
        page.WaitForElement("textarea").Change("host: [alpha");
        page.Find(".writing").Submit();
        Assert.Equal("This is no longer valid YAML.", page.WaitForElement(".writing .notice__title").TextContent);
    }

    [Fact]
    public async Task Broken_json_is_saved_only_after_a_warning()
    {
        _context.Store.Put("/a/limit", "[1]");
        RowField field = Edit();
        await field.SaveAsync("[1");
        Assert.Contains("no longer valid JSON", field.Page.Find(".unsaved__problem").TextContent, StringComparison.Ordinal);
        Assert.Equal("/a/limit=[1] 0", Content);
        Click(field.Page, "Save anyway");
        field.Page.WaitForAssertion(() => Assert.Equal("/a/limit=[1 0", Content));
    }

    [Theory]
    [InlineData("/a/password", "hunter2")]
    [InlineData("/a/db", """{"password":"hunter2"}""")]
    [InlineData("/a/lines", "one\n")]
    [InlineData("/a/marked", "\ufeffone")]
    public void A_value_that_a_field_would_reveal_or_damage_is_not_given_to_its_row(string key, string value)
    {
        _context.Store.Put(key, value);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/");
        page.WaitForElement(".keytable__editable .entry__value");
        Assert.Empty(page.FindAll("[data-text], [data-revision]"));
    }

    [Fact]
    public async Task Rows_are_not_edited_on_a_read_only_dashboard_or_in_the_past()
    {
        await using DashboardContext readOnly = new(switches: new DashboardRestrictions { IsReadOnly = true });
        foreach ((DashboardContext context, string query) in new[] { (readOnly, ""), (_context, "&rev=2") })
        {
            context.Store.Put("/a/limit", "10");
            IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?prefix=/a/" + query);
            page.WaitForElement("td:has(.entry__value)");
            Assert.Empty(page.FindAll(".keytable__editable, [data-text]"));
        }
    }

    [Fact]
    public void A_key_is_renamed_alone_with_its_lease_and_the_undo_takes_both_names_back()
    {
        _context.Store.Put("/a/rate-limit", "10", lease: 7);
        _context.Store.Put("/a/rate-limit-burst", "20");
        IRenderedComponent<KeysPage> page = Copy("Rename", "/a/max-requests");
        page.WaitForAssertion(() => Assert.Equal("/a/max-requests", page.Find(".panel__title").TextContent));
        Assert.Equal("/a/max-requests=10 7|/a/rate-limit-burst=20 0", Content);
        Click(page, "Undo");
        page.WaitForAssertion(() => Assert.EndsWith("key=/a/rate-limit", Address, StringComparison.Ordinal));
        Assert.Equal("/a/rate-limit=10 7|/a/rate-limit-burst=20 0", Content);
    }

    [Theory]
    [InlineData("/a/masked", 0)]
    [InlineData("/a/plain", 1)]
    public async Task The_keyboard_renames_no_masked_key(string key, int dialogs)
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/a/masked"u8.ToArray()] });
        context.Store.Put(key, "10");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?prefix=/a/&key=" + key);
        page.WaitForElement(".panel__more");
        KeyIntent intent = new(Encoding.UTF8.GetBytes(key), KeyAction.Rename);
        await page.InvokeAsync(() => page.FindComponent<KeyTable>().Instance.OnIntent.InvokeAsync(intent));
        page.WaitForAssertion(() => Assert.Equal((true, dialogs), (intent.IsTaken, page.FindAll("input[name=key-name]").Count)));
    }

    [Fact]
    public void A_rename_is_not_undone_over_a_new_key_with_the_old_name()
    {
        _context.Store.Put("/a/rate-limit", "10");
        IRenderedComponent<KeysPage> page = Copy("Rename", "/a/max");
        page.WaitForElement(".undo");
        _context.Store.Put("/a/rate-limit", "theirs");
        Click(page, "Undo");
        page.WaitForAssertion(() => Assert.Contains("exists again", page.Find(".undo").TextContent, StringComparison.Ordinal));
        Assert.Equal("/a/max=10 0|/a/rate-limit=theirs 0", Content);
    }

    [Fact]
    public void A_duplicate_replaces_a_key_only_after_its_value_was_shown()
    {
        _context.Store.Put("/a/rate-limit", "10", lease: 7);
        _context.Store.Put("/a/other", "20");
        IRenderedComponent<KeysPage> page = Copy("Duplicate", "/a/other");
        Assert.Equal("20", page.WaitForElement("dialog del").TextContent);
        Assert.Equal("/a/other=20 0|/a/rate-limit=10 7", Content);
        Click(page, "Replace it");
        page.WaitForAssertion(() => Assert.Equal("/a/other=10 0|/a/rate-limit=10 7", Content));
    }

    [Theory]
    [InlineData("", "Enter a name.")]
    [InlineData("/a/rate-limit", "Enter another name.")]
    [InlineData("\\q", "escape")]
    public void A_bad_name_shows_the_reason(string name, string words)
    {
        _context.Store.Put("/a/rate-limit", "10");
        Assert.Contains(words, Copy("Rename", name).WaitForElement("dialog [role=alert]").TextContent, StringComparison.Ordinal);
        Assert.Equal("/a/rate-limit=10 0", Content);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("/a/host ", "The name ends with a space.")]
    [InlineData("/a/ host", "The name begins with a space.")]
    [InlineData("/b /host", "A folder ends with a space.")]
    [InlineData("/b/", "The name ends with a slash, like that of a folder.")]
    public void A_new_name_with_a_space_at_an_end_needs_a_confirmation(string name, string warning)
    {
        _context.Store.Put("/a/rate-limit", "10");
        IRenderedComponent<KeysPage> page = Copy("Rename", name);
        Assert.Equal(warning, page.WaitForElement("dialog .notice__title").TextContent);
        Assert.Equal("/a/rate-limit=10 0", Content);
        Click(page, "Use this name anyway");
        page.WaitForAssertion(() => Assert.Equal(name.Replace(' ', '␣'), page.Find(".panel__title").TextContent));
        Assert.Equal($"{name}=10 0", Content);
    }

    [Fact]
    public void A_key_with_a_space_at_its_end_is_created_only_after_a_warning()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?new=1");
        page.WaitForElement("input[name=key]").Change("host ");
        page.Find(".writing").Submit();
        page.Find(".writing").Submit();
        Assert.Equal("The name ends with a space.", page.WaitForElement(".writing .notice__title").TextContent);
        Assert.Equal("", Content);
        Click(page, "Use this name anyway");
        page.WaitForAssertion(() => Assert.Equal("host␣", page.Find(".entry__name").TextContent));
    }

    [Theory]
    [InlineData("edited", true)]
    [InlineData("old", false)]
    public void A_rename_mentions_a_kept_draft(string text, bool isKept)
    {
        _context.Store.Put("k", "old");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k");
        Click(page, "Edit");
        page.WaitForElement("textarea[name=value]").Change(text);
        page.Find("code-editor").TriggerEvent("oncancel", EventArgs.Empty);
        page.WaitForElement("#key-menu").Children[0].Click();
        Assert.Equal(isKept, page.WaitForElement("dialog").TextContent.Contains("Your kept draft is not saved", StringComparison.Ordinal));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static void Click(IRenderedComponent<KeysPage> page, string text)
    {
        page.WaitForAssertion(() => Assert.Contains(page.FindAll("button"), button => button.TextContent == text));
        page.FindAll("button").Single(button => button.TextContent == text).Click();
    }

    private IRenderedComponent<KeysPage> OverwriteWithBrokenJson(string first)
    {
        _context.Store.Put("/a/app", first);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/&key=/a/app");
        Click(page, "Edit");
        page.WaitForElement("textarea").Change("[3]");
        _context.Store.Put("/a/app", "[2]");
        page.Find(".writing").Submit();
        page.WaitForElement(".conflict");
        page.Find("textarea").Change("[3,");
        Click(page, "Overwrite with mine");
        return page;
    }

    private RowField Edit(string query = "")
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/" + query);
        AngleSharp.Dom.IElement cell = page.WaitForElement("[data-revision]");
        return new RowField(page, cell.ParentElement!.GetAttribute("data-key")!, cell.GetAttribute("data-revision")!);
    }

    private IRenderedComponent<KeysPage> Copy(string verb, string name)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/&key=/a/rate-limit");
        Click(page, verb + "…");
        page.Find("input[name=key-name]").Change(name);
        page.Find("dialog form").Submit();
        return page;
    }

    /// <summary>Makes the calls of the script for a field that was opened in a row.</summary>
    private sealed record RowField(IRenderedComponent<KeysPage> Page, string Key, string Revision)
    {
        public Task SaveAsync(string text) => Page.InvokeAsync(() => Page.FindComponent<UnsavedRows>().Instance.Save(Key, text, Revision));

        public Task SetOpenAsync(bool isOpen) => Page.InvokeAsync(() => Page.FindComponent<UnsavedRows>().Instance.SetFieldOpen(isOpen));

        public Task KeepAsync(string text) => Page.InvokeAsync(() => Page.FindComponent<UnsavedRows>().Instance.Keep(Key, text, Revision));
    }
}
