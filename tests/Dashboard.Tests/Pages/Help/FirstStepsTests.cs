using Bunit;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Help;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Security;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Help;

public sealed class FirstStepsTests
{
    [Theory]
    [InlineData(0, true)]
    [InlineData(3, false)]
    public async Task The_overview_of_an_empty_store_shows_a_plain_curl_line(long keys, bool isShown)
    {
        await using DashboardContext context = new();
        context.Observer.Publish(context.Observer.Current.With(1, member => member with { Store = member.Store with { KeyCount = keys } }));
        string markup = context.Open<OverviewPage>("/ui").Markup;
        Assert.Equal(isShown, markup.Contains("curl -X PUT -d world http://localhost:80/api/v1/keys/hello", StringComparison.Ordinal));
    }

    [Fact]
    public async Task One_click_removes_the_sample_keys_and_no_others()
    {
        await using DashboardContext context = new();
        IRenderedComponent<HelpPage> page = context.Open<HelpPage>("/ui/help");
        await page.Find(".first-steps button.button:not([data-copy])").ClickAsync();
        Assert.Equal(SampleKeys.Count, context.Store.All().Count);

        context.Store.Put("sample/mine", "kept");
        await page.Find(".first-steps button.button:not([data-copy])").ClickAsync();
        Assert.Equal("sample/mine", context.Store.All().Single().Key.ToStringUtf8());
    }

    [Fact]
    public async Task The_card_stays_on_top_when_its_own_button_has_written_the_first_keys()
    {
        await using DashboardContext context = new();
        void SetKeyCount(long keys) =>
            context.Observer.Publish(context.Observer.Current.With(1, member => member with { Store = member.Store with { KeyCount = keys } }));
        SetKeyCount(0);
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        await page.Find(".first-steps button.button:not([data-copy])").ClickAsync();
        SetKeyCount(SampleKeys.Count);
        page.WaitForAssertion(() => Assert.Contains("Browse", page.Find(".first-steps").TextContent, StringComparison.Ordinal));
        Assert.Equal("First steps", page.Find("h2").TextContent);
    }

    [Fact]
    public async Task Sample_keys_overwrite_nothing()
    {
        await using DashboardContext context = new();
        context.Store.Put("sample/README", "mine");
        IRenderedComponent<HelpPage> page = context.Open<HelpPage>("/ui/help");
        await page.Find(".first-steps button.button:not([data-copy])").ClickAsync();
        Assert.Equal("mine", context.Store.All().Single().Value.ToStringUtf8());
        Assert.Contains("Nothing was changed", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("help", "ui/help")]
    [InlineData("swagger", "swagger/index.html")]
    [InlineData("token", "ui/users?show=tokens&new=1")]
    public async Task The_palette_finds_help(string query, string link)
    {
        await using DashboardContext context = new();
        PaletteItem[] items = [.. PaletteOffers.OfPages(PageDirectory.Of(context.Services)), .. PaletteOffers.OfActions(query, PageRights.All)];
        Assert.Equal(link, PaletteMatch.Filter(items, query).First().Link);
    }
}
