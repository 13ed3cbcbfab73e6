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
    public void A_value_is_edited_in_its_row_keeps_its_lease_and_can_be_undone()
    {
        _context.Store.Put("/a/limit", "10", lease: 7);
        IRenderedComponent<KeysPage> page = Edit();
        Save(page, " 二十 ");
        page.WaitForAssertion(() => Assert.Equal("二十", page.Find(".entry__value").TextContent));
        Assert.Equal("/a/limit= 二十  7", Content);
        Click(page, "Undo");
        page.WaitForAssertion(() => Assert.Equal("/a/limit=10 7", Content));
    }

    [Fact]
    public void An_unchanged_value_is_not_written()
    {
        _context.Store.Put("/a/limit", "10");
        IRenderedComponent<KeysPage> page = Edit();
        Save(page, "10");
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".rowedit")));
        Assert.Equal(2, _context.Store.Revision);
    }

    [Fact]
    public void A_change_of_another_user_is_overwritten_only_after_a_warning()
    {
        _context.Store.Put("/a/limit", "10");
        IRenderedComponent<KeysPage> page = Edit();
        _context.Keys.BeforeTxn = () => _context.Store.Put("/a/limit", "theirs");
        Save(page, "mine");
        Assert.Contains("has changed this key meanwhile", page.WaitForElement(".rowedit__note--problem").TextContent, StringComparison.Ordinal);
        Assert.Equal("/a/limit=theirs 0", Content);
        Save(page, "mine");
        page.WaitForAssertion(() => Assert.Equal("/a/limit=mine 0", Content));
    }

    [Theory]
    [InlineData("theirs", "Its value is now “theirs”.")]
    [InlineData("postgres://app:hunter2@db", "Its new value is shown only in the open key.")]
    [InlineData("two\nlines", "Its new value is shown only in the open key.")]
    public void The_warning_has_the_value_of_the_other_user_if_a_row_may_show_it(string theirs, string expected)
    {
        _context.Store.Put("/a/limit", "10");
        IRenderedComponent<KeysPage> page = Edit();
        _context.Keys.BeforeTxn = () => _context.Store.Put("/a/limit", theirs);
        Save(page, "mine");
        Assert.Contains($"meanwhile. {expected} Press", page.WaitForElement(".rowedit__note--problem").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Typed_text_waits_when_another_row_is_edited()
    {
        _context.Store.Put("/a/limit", "10");
        _context.Store.Put("/a/other", "20");
        IRenderedComponent<KeysPage> page = Edit();
        page.Find(".rowedit__input").Input("11");
        page.FindAll(".keytable__editable")[1].Click();
        Assert.Equal("/a/limit = 11", page.WaitForElement(".unsaved__text").TextContent);
        Assert.Equal("/a/limit=10 0|/a/other=20 0", Content);
        page.FindAll(".keytable__editable")[0].Click();
        page.WaitForAssertion(() => Assert.Equal("11", page.Find(".rowedit__input").GetAttribute("value")));
        Assert.Empty(page.FindAll(".unsaved"));
    }

    [Theory]
    [InlineData("/a/other")]
    [InlineData("/b")]
    public void Typed_text_waits_when_its_key_is_deleted(string otherKey)
    {
        _context.Store.Put("/a/limit", "10");
        _context.Store.Put(otherKey, "20");
        IRenderedComponent<KeysPage> page = Edit();
        page.Find(".rowedit__input").Input("11");
        _context.Store.Delete("/a/limit");
        Click(page, "Save");
        Assert.Empty(page.FindAll(".rowedit__note"));
        Assert.Contains("has deleted this key", page.WaitForElement(".unsaved__problem").TextContent, StringComparison.Ordinal);
        Click(page, "Save anyway");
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
        Click(page, "Save anyway");
        page.WaitForAssertion(() => Assert.Equal("/a/limit=mine 0", Content));
    }

    [Theory]
    [InlineData("a: 1\nb:\n  c: 2\n", "a: 1\nb:\n  c: 2\n d: 3\n", "YAML")]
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

    [Fact]
    public void Broken_json_is_saved_only_after_a_warning()
    {
        _context.Store.Put("/a/limit", "[1]");
        IRenderedComponent<KeysPage> page = Edit();
        Save(page, "[1");
        Assert.Contains("no longer valid JSON", page.WaitForElement(".rowedit__note--problem").TextContent, StringComparison.Ordinal);
        Assert.Equal("/a/limit=[1] 0", Content);
        Save(page, "[1");
        page.WaitForAssertion(() => Assert.Equal("/a/limit=[1 0", Content));
    }

    [Theory]
    [InlineData("/a/password", "hunter2")]
    [InlineData("/a/db", """{"password":"hunter2"}""")]
    [InlineData("/a/lines", "one\n")]
    [InlineData("/a/marked", "\ufeffone")]
    public void A_value_that_a_field_would_reveal_or_damage_opens_its_key_instead(string key, string value)
    {
        _context.Store.Put(key, value);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/");
        page.WaitForElement(".keytable__editable").Click();
        Assert.Equal(key, page.WaitForElement(".panel__title").TextContent);
        Assert.Empty(page.FindAll(".rowedit"));
    }

    [Fact]
    public async Task Rows_are_not_edited_on_a_read_only_dashboard_or_in_the_past()
    {
        await using DashboardContext readOnly = new(switches: new DashboardRestrictions { IsReadOnly = true });
        foreach ((DashboardContext context, string query) in new[] { (readOnly, ""), (_context, "&rev=2") })
        {
            context.Store.Put("/a/limit", "10");
            IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?prefix=/a/" + query);
            page.WaitForElement("td:has(.entry__value)").Click();
            Assert.Empty(page.FindAll(".keytable__editable, .rowedit"));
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

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static void Click(IRenderedComponent<KeysPage> page, string text)
    {
        page.WaitForAssertion(() => Assert.Contains(page.FindAll("button"), button => button.TextContent == text));
        page.FindAll("button").Single(button => button.TextContent == text).Click();
    }

    private static void Save(IRenderedComponent<KeysPage> page, string text)
    {
        page.Find(".rowedit__input").Input(text);
        page.Find(".rowedit").Submit();
    }

    private IRenderedComponent<KeysPage> Edit()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/");
        page.WaitForElement(".keytable__editable");
        page.Find(".keytable__editable").Click();
        page.WaitForElement(".rowedit");
        return page;
    }

    private IRenderedComponent<KeysPage> Copy(string verb, string name)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/&key=/a/rate-limit");
        Click(page, verb + "…");
        page.Find("input[name=key-name]").Change(name);
        page.Find("dialog form").Submit();
        return page;
    }
}
