using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Tests.Pages.Keys;

public sealed class FindTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    private string Address => new Uri(_context.Services.GetRequiredService<NavigationManager>().Uri).PathAndQuery;

    [Fact]
    public void Spaces_at_the_ends_of_a_found_name_are_shown()
    {
        _context.Store.Put("/my app /db host ", "3");
        IRenderedComponent<KeysPage> page = Open("/ui/keys?find=host");
        Assert.Equal(["db host␣", "/my app␣/"], page.FindAll(".hit__name, .hit__folder").Select(name => name.TextContent.Trim()));
        Assert.Equal("host", page.Find(".hit mark").TextContent);
    }

    [Fact]
    public void Matches_in_names_and_values_are_highlighted()
    {
        _context.Store.Put("/config/billing/retry", "3");
        _context.Store.Put("/config/mail", "from: billing@example.com");
        _context.Store.Put("/config/web", "none");
        IRenderedComponent<KeysPage> page = Open("/ui/keys?find=Billing");
        Assert.Equal(["retry", "mail"], page.FindAll(".hit__name").Select(name => name.TextContent.Trim()));
        Assert.Equal(["/config/billing/", "/config/"], page.FindAll(".hit__folder").Select(name => name.TextContent.Trim()));
        Assert.Equal(["billing", "billing"], page.FindAll(".hit mark").Select(mark => mark.TextContent));
        Assert.Equal("from: billing@example.com", page.Find(".hit__value").TextContent);
        Assert.Equal("2 found in 3 keys.", page.Find(".find__state p").TextContent);
        Assert.Equal("ui/keys?find=Billing&key=/config/mail", page.FindAll(".hit")[1].GetAttribute("href"));
    }

    [Fact]
    public async Task The_search_is_in_the_address()
    {
        _context.Store.Put("/config/a", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/config/");
        await page.Find("input[name=search-part]").ChangeAsync("b c");
        await page.Find("form[role=search]").SubmitAsync();
        Assert.Equal("/ui/keys?prefix=/config/&find=b%20c&scope=folder", Address);
        page = Open(Address);
        await page.Find("select[name=search-in]").ChangeAsync("values");
        Assert.Equal("/ui/keys?prefix=/config/&find=b%20c&in=values&scope=folder", Address);
        page = Open(Address);
        await page.Find("select[name=search-scope]").ChangeAsync("");
        Assert.Equal("/ui/keys?prefix=/config/&find=b%20c&in=values", Address);
        page = Open(Address);
        await page.Find(".find__pattern").ClickAsync();
        await Open(Address).Find(".find__word").ClickAsync();
        Assert.Equal("/ui/keys?prefix=/config/&find=b%20c&in=values&regex=1&word=1", Address);
        Assert.Equal("ui/keys?prefix=/config/", page.Find(".find__close").GetAttribute("href"));
    }

    [Fact]
    public async Task A_choice_that_is_sent_again_keeps_the_key_open()
    {
        _context.Store.Put("/config/a", "1");
        IRenderedComponent<KeysPage> page = Open("/ui/keys?prefix=/config/&find=a&in=names&key=/config/a");
        await page.InvokeAsync(() => page.Find("select[name=search-in]").ChangeAsync("names"));
        await page.InvokeAsync(() => page.Find("select[name=search-scope]").ChangeAsync(""));
        Assert.Contains("key=/config/a", Address, StringComparison.Ordinal);
    }

    [Fact]
    public void An_address_without_a_scope_searches_everywhere()
    {
        _context.Store.Put("/a/word", "v");
        _context.Store.Put("/b/word", "v");
        Assert.Equal(2, Open("/ui/keys?prefix=/a/&find=word").FindAll(".hit").Count);
    }

    [Fact]
    public async Task A_name_is_found_by_fragments_and_Enter_opens_it()
    {
        _context.Store.Put("config/cart/retries", "timeout of the cart");
        _context.Store.Put("config/cart/timeout", "5");
        IRenderedComponent<KeysPage> page = Open("/ui/keys?find=timeout%20cart");
        Assert.Equal(["timeout", "cart"], page.FindAll(".hit mark").Select(mark => mark.TextContent));
        Assert.Equal("config/cart/", page.Find(".hit__folder").TextContent);
        await page.Find("form[role=search]").SubmitAsync();
        Assert.Equal("/ui/keys?find=timeout%20cart&key=config/cart/timeout", Address);
    }

    [Fact]
    public void An_empty_search_of_a_folder_offers_to_search_everywhere()
    {
        _context.Store.Put("/a/k", "v");
        _context.Store.Put("/b/word", "v");
        IRenderedComponent<KeysPage> page = Open("/ui/keys?prefix=/a/&find=word&scope=folder");
        Assert.Contains("No name or value contains “word” in /a/.", page.Find(".empty").TextContent, StringComparison.Ordinal);
        Assert.Equal("ui/keys?prefix=/a/&find=word", page.Find(".empty a").GetAttribute("href"));
    }

    [Fact]
    public void A_running_search_shows_matches_and_can_be_stopped()
    {
        _context.Store.Put("first-word", "v");
        _context.Store.Put("second-word", "v");
        _context.Browser.HoldsSearches = new TaskCompletionSource();
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?find=word");
        page.WaitForAssertion(() => Assert.Single(page.FindAll(".hit")), DashboardContext.Patience);
        Assert.Equal("1 found, 1 key searched…", page.Find(".find__state p").TextContent);
        page.Find(".find__state button").Click();
        page.WaitForAssertion(() => Assert.Equal("1 found before the search was stopped.", page.Find(".find__state p").TextContent), DashboardContext.Patience);
        Assert.Single(page.FindAll(".hit"));
    }

    [Fact]
    public void Search_results_follow_changes_of_the_store()
    {
        _context.Services.AddSingleton<TimeProvider>(new InstantQueries());
        _context.Store.Put("/config/limit", "five apples");
        IRenderedComponent<KeysPage> page = Open("/ui/keys?find=apples");
        _context.Store.Put("/config/limit", "six apples");
        _context.Store.Put("/config/other", "no apples");
        page.WaitForAssertion(() => Assert.Equal(["six apples", "no apples"], page.FindAll(".hit__value").Select(value => value.TextContent)), DashboardContext.Patience);
    }

    [Fact]
    public void A_stopped_search_can_be_repeated_after_a_change()
    {
        _context.Store.Put("first-word", "v");
        _context.Browser.HoldsSearches = new TaskCompletionSource();
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?find=word");
        page.WaitForAssertion(() => Assert.Single(page.FindAll(".hit")), DashboardContext.Patience);
        page.Find(".find__state button").Click();
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".find__state button")), DashboardContext.Patience);
        _context.Browser.HoldsSearches = null;
        _context.Store.Put("second-word", "v");
        page.WaitForAssertion(() => Assert.Equal("Search again", page.Find(".find__state button").TextContent), DashboardContext.Patience);
        page.Find(".find__state button").Click();
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".hit").Count), DashboardContext.Patience);
    }

    [Fact]
    public void A_failed_search_shows_the_error()
    {
        _context.Store.Put("k", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        _context.Browser.Failure = new EtcdError(StatusCode.InvalidArgument, "This is not a valid regular expression: ( is open.");
        page = _context.Open<KeysPage>("/ui/keys?find=(&regex=1");
        page.WaitForAssertion(() => Assert.Contains("( is open", page.Find(".notice--error").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public async Task Masked_values_are_not_searched()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/secret/"u8.ToArray()] });
        context.Store.Put("/secret/a", "word");
        context.Store.Put("/secret/word", "x");
        context.Store.Put("/open/a", "word");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?find=word");
        page.WaitForAssertion(() => Assert.Contains("2 found", page.Find(".find__state p").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal(["/secret/", "/open/"], page.FindAll(".hit__folder").Select(name => name.TextContent.Trim()));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IRenderedComponent<KeysPage> Open(string address)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(address);
        page.WaitForAssertion(() => Assert.DoesNotContain('…', page.Find(".find__state p").TextContent), DashboardContext.Patience);
        return page;
    }
}
