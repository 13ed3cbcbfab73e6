using AngleSharp.Dom;
using Bunit;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys;

/// <summary>Actions on the results of a search.</summary>
public sealed class ReplaceTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["masked/"u8.ToArray()] });

    public ReplaceTests()
    {
        _context.Store.Put("app/binary", "\0db.old");
        _context.Store.Put("app/json", """{"host":"db.old"}""");
        _context.Store.Put("app/text", "db.old");
        _context.Store.Put("app/url", "postgres://app:hunter2@db.old");
        _context.Store.Put("masked/a", "db.old");
        _context.Store.Put("masked/b", "other");
    }

    private string Values => string.Join('|', _context.Store.All().Select(kv => kv.Value.ToStringUtf8()));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Invalid_results_are_marked_and_binary_and_masked_values_are_counted()
    {
        IRenderedComponent<KeysPage> page = Search();
        await Button(page, "Replace in all values…").ClickAsync();
        await DryRunAsync(page, "db\"new");
        Assert.Equal(
            "1 binary value is left alone. 2 masked values are neither searched nor changed.", page.Find(".replace__left").TextContent.Trim());
        Assert.Equal("invalid JSON", page.Find(".differences .tag--bad").TextContent);
        Assert.DoesNotContain("hunter2", page.Markup, StringComparison.Ordinal);

        await Button(page, "Replace in 2 keys").ClickAsync();
        page.WaitForAssertion(
            () => Assert.Equal("\0db.old|{\"host\":\"db.old\"}|db\"new|postgres://app:hunter2@db\"new|db.old|other", Values), DashboardContext.Patience);
    }

    [Fact]
    public async Task A_secret_stays_hidden_when_the_replacement_removes_what_marks_it()
    {
        IRenderedComponent<KeysPage> page = Search();
        await Button(page, "Replace in all values…").ClickAsync();
        await page.WaitForElement("input[name=replace-find]", DashboardContext.Patience).ChangeAsync("postgres://");
        await DryRunAsync(page, "");
        Assert.DoesNotContain("hunter2", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_dry_run_names_its_folders_and_a_change_on_a_later_page_of_its_table()
    {
        for (int i = 0; i < 110; i++)
        {
            _context.Store.Put($"app/dev/{i:d3}", "db.old");
        }

        _context.Store.Put("app/prod/hosts", "a: db.old\nb: db.older\ntoken: hunter2");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?find=db.old");
        page.WaitForAssertion(() => Button(page, "Replace in all values…"), DashboardContext.Patience);
        await Button(page, "Replace in all values…").ClickAsync();
        await DryRunAsync(page, "db.new");
        Assert.Equal(
            ["110 in app/dev/", "3 directly in app/", "1 in app/prod/"], page.FindAll(".summary__parts li").Select(part => part.TextContent));
        Assert.Equal(["db.newer", "db.new", "••••••"], page.FindAll(".summary__words ins").Select(word => word.TextContent));
        Assert.Equal("part of a longer word", page.Find(".summary__words li:first-child .tag").TextContent);
        Assert.Empty(page.FindAll(".bulk__fates, .differences__change"));

        await page.Find("input[name=replace-word]").ChangeAsync(true);
        await DryRunAsync(page, "db.new");
        await Button(page, "Replace in 114 keys").ClickAsync();
        page.WaitForAssertion(() => Assert.Contains("a: db.new\nb: db.older\n", Values, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public async Task Only_ticked_results_are_replaced()
    {
        IRenderedComponent<KeysPage> page = Search();
        await page.Find("input[aria-label='Tick app/text']").ChangeAsync(true);
        await Button(page, "Replace…").ClickAsync();
        await DryRunAsync(page, "db.new");
        Assert.Equal("app/text", Assert.Single(page.FindAll(".differences tbody .differences__tick")).TextContent.Trim());
    }

    [Theory]
    [InlineData("Delete…", "Delete 3 keys")]
    [InlineData("Export as…", "Download 3 keys")]
    public async Task Ticked_results_are_deleted_or_exported(string action, string confirmation)
    {
        IRenderedComponent<KeysPage> page = Search();
        await page.Find("input[name=find-all]").ChangeAsync(true);
        await page.Find("input[aria-label='Tick app/text']").ChangeAsync(false);
        await Button(page, action).ClickAsync();
        page.WaitForAssertion(() => Button(page, confirmation), DashboardContext.Patience);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static IElement Button(IRenderedComponent<KeysPage> page, string text) =>
        Assert.Single(page.FindAll(".keys__list button"), button => button.TextContent == text);

    private static async Task DryRunAsync(IRenderedComponent<KeysPage> page, string replacement)
    {
        await page.WaitForElement("input[name=replace-with]", DashboardContext.Patience).ChangeAsync(replacement);
        await page.Find(".bulk__form").SubmitAsync();
        page.WaitForElement(".differences .brief", DashboardContext.Patience);
    }

    private IRenderedComponent<KeysPage> Search()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?find=db.old");
        page.WaitForAssertion(() => Assert.StartsWith("4 found in", page.Find(".find__state p").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        return page;
    }
}
