using AngleSharp.Dom;
using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Browse;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

/// <summary>What is cut, formatted or masked for display is never copied, compared or measured in place of the value.</summary>
public sealed class ShownValueTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["vault/"u8.ToArray()] });

    [Theory]
    [InlineData("one\r\ntwo")]
    [InlineData("\uFEFFport: 1")]
    [InlineData("""{"url":"http:\/\/h","n":1.0}""")]
    public void Copy_takes_the_stored_text(string value)
    {
        _context.Store.Put("k", value);
        Assert.Equal(("Copy the value", value), CopyOf("key=k"));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(128 * 1024, true)]
    [InlineData((128 * 1024) + 2, false)]
    public void A_text_above_128_KiB_offers_only_its_download(int bytes, bool isCopied)
    {
        string value = $"[{string.Join(',', Enumerable.Repeat(1, (bytes / 2) - 1))} ]";
        _context.Store.Put("k", value);
        Assert.Equal(isCopied ? ("Copy the value", value) : null, CopyOf("key=k"));
    }

    [Theory]
    [InlineData("\uFEFFa", true)]
    [InlineData("a", false)]
    public void A_byte_order_mark_reaches_the_copy_button_as_an_attribute(string value, bool hasMark)
    {
        _context.Store.Put("k", value);
        IElement button = _context.Open<KeysPage>("/ui/keys?key=k").WaitForElement("code-view [data-copy]");
        Assert.Equal((hasMark, hasMark ? "a" : ""), (button.HasAttribute("data-order-mark"), button.GetAttribute("data-copy")));
    }

    [Theory]
    [InlineData("password", "", false)]
    [InlineData("password", "&rev=3", false)]
    [InlineData("port", "", true)]
    public async Task A_panel_that_follows_the_cursor_hides_a_secret_until_the_key_is_opened(string key, string query, bool isShown)
    {
        _context.Store.Put(key, "hunter2");
        _context.Store.Put("a", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=a" + query);
        await page.InvokeAsync(() => page.FindComponent<KeyTable>().Instance.Open(key));
        page.WaitForAssertion(() => Assert.Contains(isShown ? "hunter2" : "Press Enter", page.Find(".panel .value").TextContent, StringComparison.Ordinal));
        Assert.Equal(isShown, page.Markup.Contains("hunter2", StringComparison.Ordinal));

        string link = page.Find($"[data-key={key}] .entry").GetAttribute("href")!;
        await page.InvokeAsync(() => _context.Services.GetRequiredService<NavigationManager>().NavigateTo(link));
        page.WaitForAssertion(() => Assert.Equal("hunter2", page.Find(".panel .value").TextContent));
    }

    [Fact]
    public void Hex_and_YAML_are_copied_under_their_own_names_and_only_whole()
    {
        _context.Store.Put("bytes"u8.ToArray(), [0, 255]);
        _context.Store.Put("large"u8.ToArray(), new byte[(32 * 1024) + 1]);
        _context.Store.Put("map"u8.ToArray(), Of("v1", "ConfigMap", Message(1, Text(1, "app"))));
        _context.Store.Put("hidden"u8.ToArray(), Of("v1", "Secret", Message(1, Text(1, "db")), Entry(2, "a", "hunter2")));
        Assert.Equal(("Copy as hex", "00 ff"), CopyOf("key=bytes"));
        Assert.Null(CopyOf("key=bytes&as=text"));
        Assert.Null(CopyOf("key=large"));
        Assert.Equal("Copy as YAML", CopyOf("key=map")?.Label);
        Assert.Null(CopyOf("key=hidden"));
    }

    [Theory]
    [InlineData("""{"a":"http:\/\/h"}""", "", true)]
    [InlineData("""{"a":"\u00e9"}""", "", true)]
    [InlineData("""{"a":"\u00e9"}""", "&as=text", false)]
    [InlineData("""{"a":"é\n\\/\u0001"}""", "", false)]
    public void A_view_that_has_decoded_an_escape_says_how_to_search_for_it(string value, string query, bool hasNote)
    {
        _context.Store.Put("k", value);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k" + query);
        page.WaitForElement("code-view");
        Assert.Equal(hasNote, page.Markup.Contains("the spelling of the Text tab", StringComparison.Ordinal));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("// a comment\n")]
    [InlineData("{")]
    public void JSON_that_is_shown_as_stored_has_no_such_note_when_it_is_cut(string start)
    {
        _context.Store.Put("k", $$"""{{start}}{"a":"{{new string('x', 140_000)}}\/"}""");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k&as=json");
        page.WaitForElement("[data-show-all]");
        Assert.DoesNotContain("the spelling of the Text tab", page.Markup, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/ui/keys?key=vault/a", ".value")]
    [InlineData("/ui/keys?key=vault/a&rev=2", ".value")]
    [InlineData("/ui/keys?key=vault/a&versions=all", ".history__detail")]
    [InlineData("/ui/diff?prefix=vault/&with=folder&other=open/", ".differences")]
    public void A_masked_value_has_no_size_no_copy_and_no_verdict(string address, string part)
    {
        _context.Store.Put("vault/a", "first value");
        _context.Store.Put("vault/a", "second value");
        _context.Store.Put("open/a", "other value");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(address);
        page.WaitForAssertion(() => Assert.Contains("masked", page.Find(part).TextContent, StringComparison.Ordinal));
        Assert.DoesNotMatch(@"same value|\b6\sB|keys? differ|Copy the value", page.Markup);
    }

    [Fact]
    public void A_search_says_that_it_skips_masked_values()
    {
        _context.Store.Put("vault/a", "needle");
        _context.Open<KeysPage>("/ui/keys?find=needle").WaitForElement("p.find__state");
    }

    [Fact]
    public async Task Combining_shows_and_keeps_the_line_ends_of_the_other_user()
    {
        _context.Store.Put("k", "a\nb\nc\n");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k");
        await ClickAsync(page, "Edit");
        await page.InvokeAsync(() => page.Find("textarea[name=value]").Change("a\nb\nmine\n"));
        _context.Store.Put("k", "a\r\nb\r\nc\r\n");
        await page.InvokeAsync(() => page.Find("form.writing").Submit());
        page.WaitForAssertion(() => Assert.Contains("their value has CRLF", page.Find(".conflict").TextContent, StringComparison.Ordinal));
        await ClickAsync(page, "Combine both changes");
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".conflict")));
        await page.InvokeAsync(() => page.Find("form.writing").Submit());
        page.WaitForAssertion(() => Assert.Equal("a\r\nb\r\nmine\r\n", _context.Store.All()[0].Value.ToStringUtf8()));
    }

    [Fact]
    public async Task The_notice_that_a_key_exists_goes_with_its_name()
    {
        _context.Store.Put("k", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?new=1");
        await page.InvokeAsync(() => page.WaitForElement("[name=key]").Change("k"));
        await page.InvokeAsync(() => page.Find("form.writing").Submit());
        page.WaitForElement(".writing__foot .notice");
        await page.InvokeAsync(() => page.Find("[name=key]").Change("k2"));
        Assert.Empty(page.FindAll(".writing__foot .notice"));
    }

    [Fact]
    public void A_certain_refusal_is_not_called_unconfirmed()
    {
        ActionResult result = new();
        foreach (EtcdError error in new[] { EtcdErrors.NoSpace, EtcdErrors.PermissionDenied, EtcdErrors.InvalidAuthToken, EtcdErrors.RequestTooLarge })
        {
            result.FailWith(error, "open");
            Assert.Equal("The request was refused.", result.Title);
        }

        foreach (EtcdError error in new[] { EtcdErrors.Timeout, EtcdErrors.TimeoutDueToConnectionLost, EtcdErrors.ContextDeadlineExceeded, EtcdErrors.Stopped })
        {
            result.FailWith(error, "open");
            Assert.Equal("open", result.Title);
        }
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static Task ClickAsync(IRenderedComponent<KeysPage> page, string text)
    {
        page.WaitForState(() => page.FindAll("button").Any(button => button.TextContent == text));
        return page.InvokeAsync(() => page.FindAll("button").Single(button => button.TextContent == text).Click());
    }

    /// <summary>Returns the name of the copy button, and what the script copies; null without a button.</summary>
    private (string? Label, string Text)? CopyOf(string query)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?" + query);
        IElement view = page.WaitForElement("code-view");
        Assert.NotNull(view.QuerySelector("[download]"));
        return page.FindComponent<ValueView>().FindComponents<CopyButton>() is [{ Instance: var button }]
            ? (button.Label, button.Text.Length > 0 ? button.Text : view.QuerySelector("pre")!.TextContent)
            : null;
    }
}
