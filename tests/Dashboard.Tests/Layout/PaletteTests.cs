using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Tests.Layout;

public sealed class PaletteTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);

    [Fact]
    public void It_offers_every_page_of_the_navigation()
    {
        IRenderedComponent<CommandPalette> palette = Open("");
        Assert.Subset(Titles(palette, "Pages").ToHashSet(), PageDirectory.Of(_context.Services).Select(page => page.Name).ToHashSet());
        Assert.Contains("Metrics", Titles(Open("monitoring"), "Pages"));
        Assert.Contains("Access", Titles(Open("users and roles"), "Pages"));
        Assert.Equal("Watch", Titles(Open("watch"), "Pages")[0]);
        Assert.Equal("Changes", Titles(Open("changes"), "Pages")[0]);
        Assert.Contains("Compare revisions", Titles(palette, "Pages"));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("compaction", "Storage")]
    [InlineData("mvcc", "Changes")]
    [InlineData("linearizable", "Trace a request")]
    [InlineData("serializable", "Trace a request")]
    [InlineData("trace a request", "Trace a request")]
    [InlineData("cpu", "Metrics: Database and process")]
    [InlineData("memory", "Metrics: Database and process")]
    [InlineData("latency", "Metrics: Request latency")]
    [InlineData("replication", "Raft entries")]
    [InlineData("candidate", "Elections")]
    [InlineData("heartbeat", "Cluster")]
    [InlineData("kubernetes", "Keys")]
    [InlineData("replace member", "Members")]
    public void A_term_of_etcd_finds_the_page_that_shows_it(string term, string page) =>
        Assert.Equal(page, Titles(Open(term), "Pages")[0]);

    [Fact]
    public void A_query_beyond_the_limit_of_its_field_is_ignored()
    {
        Assert.Equal(["Elections"], Titles(Open("vote".PadRight(2048)), "Pages"));
        Assert.Equal(Titles(Open(""), "Pages"), Titles(Open("vote".PadRight(2049)), "Pages"));
    }

    [Fact]
    public void Words_find_pages_members_and_actions()
    {
        Assert.Equal(["Elections"], Titles(Open("vote"), "Pages"));
        Assert.Equal(["infra1"], Titles(Open("infra1"), "Members"));
        Assert.Equal(["Export keys"], Titles(Open("export"), "Actions"));
        Assert.Equal(["Theme: dark"], Titles(Open("theme dark"), "Actions"));
        Assert.Equal(["New key /a", "Watch /a"], Titles(Open("/a"), "Actions"));
    }

    [Theory]
    [InlineData("wal")]
    [InlineData("WAL")]
    [InlineData("fsync")]
    [InlineData("snapshot")]
    [InlineData("wal snapshots")]
    public void The_words_of_etcd_for_its_disk_find_the_picture_and_the_charts(string words) =>
        Assert.Equal(["Storage", "Metrics: WAL and snapshots"], Titles(Open(words), "Pages"));

    [Fact]
    public void Keys_are_found_by_the_server_a_few_of_them()
    {
        for (int i = 0; i < 30; i++)
        {
            _context.Store.Put($"/config/app/{i:d2}", "v");
        }

        IRenderedComponent<CommandPalette> palette = Open("/config/app/1");
        palette.WaitForAssertion(() => Assert.Equal(10, Titles(palette, "Keys").Length), DashboardContext.Patience);
        Assert.Equal("/config/app/10", Titles(palette, "Keys")[0]);
        Assert.Equal("/config/app/1", Titles(palette, "Keys")[^2]);
        Assert.Contains("search names and values", palette.Find("#palette-list").TextContent, StringComparison.Ordinal);
        Press(palette, "ArrowDown");
        Press(palette, "Enter");
        Assert.EndsWith("/ui/keys?prefix=/config/app/&key=/config/app/11", Navigation.Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void Arrows_go_around_and_the_input_names_the_active_option()
    {
        IRenderedComponent<CommandPalette> palette = Open("keys");
        string last = palette.FindAll("[role=option]")[^1].Id!;
        Assert.Equal("palette-0", palette.Find("[role=combobox]").GetAttribute("aria-activedescendant"));
        Press(palette, "ArrowUp");
        Assert.Equal(last, palette.Find("[role=combobox]").GetAttribute("aria-activedescendant"));
        Assert.Equal("true", palette.Find("#" + last).GetAttribute("aria-selected"));
        Press(palette, "ArrowDown");
        Press(palette, "Enter");
        Assert.EndsWith("/ui/keys", Navigation.Uri, StringComparison.Ordinal);
        Assert.Contains(_context.JSInterop.Invocations, call => call.Identifier == "webetcdPalette.close");
    }

    [Fact]
    public void Recent_pages_come_first_without_the_current_one()
    {
        IRenderedComponent<CommandPalette> palette = Open("");
        Navigation.NavigateTo("/ui/keys?prefix=/a/&key=/a/k");
        Navigation.NavigateTo("/ui/cluster?term=4");
        Navigation.NavigateTo("/ui/storage");
        palette.Find("#palette-input").Focus();
        Assert.Equal(["Cluster · 4", "Keys · /a/k"], Titles(palette, "Recent").Take(2));
    }

    [Fact]
    public void A_search_of_values_is_no_recent_page()
    {
        IRenderedComponent<CommandPalette> palette = Open("");
        Navigation.NavigateTo("/ui/leases?find=jobs");
        Navigation.NavigateTo("/ui/keys?find=hunter2");
        Navigation.NavigateTo("/ui/cluster");
        palette.Find("#palette-input").Focus();
        Assert.Equal("Leases · jobs", Titles(palette, "Recent").First());
    }

    [Fact]
    public void Recent_pages_with_one_name_are_one_row_that_opens_the_newest()
    {
        IRenderedComponent<CommandPalette> palette = Open("");
        Navigation.NavigateTo("/ui/cluster?lesson=kill");
        Navigation.NavigateTo("/ui/cluster?member=n1");
        Navigation.NavigateTo("/ui/cluster?lesson=cut");
        Navigation.NavigateTo("/ui/leases");
        palette.Find("#palette-input").Focus();
        Assert.Equal(["Cluster", "Cluster · n1"], Titles(palette, "Recent").Where(title => title.StartsWith("Cluster", StringComparison.Ordinal)));
        Press(palette, "Enter");
        Assert.EndsWith("/ui/cluster?lesson=cut", Navigation.Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void Keys_are_found_by_any_part_of_their_names()
    {
        _context.Store.Put("/config/app/billing", "v");
        _context.Store.Put("/services/billing-api/1", "v");
        _context.Store.Put("/services/web/1", "billing");
        IRenderedComponent<CommandPalette> palette = Open("Billing");
        palette.WaitForAssertion(() => Assert.Equal(["/config/app/billing", "/services/billing-api/1", "Billing"], Titles(palette, "Keys")), DashboardContext.Patience);
        palette.FindAll("[role=option]").First(option => option.TextContent.Contains("search names and values", StringComparison.Ordinal)).Click();
        Assert.EndsWith("/ui/keys?find=Billing", Navigation.Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void Keys_with_the_query_in_their_names_come_before_recent_pages()
    {
        _context.Store.Put("/services/payment", "v");
        IRenderedComponent<CommandPalette> palette = Open("");
        Navigation.NavigateTo("/ui/changes?contains=payment");
        Navigation.NavigateTo("/ui/storage");
        palette.Find("#palette-input").Input("payment");
        palette.WaitForAssertion(() => Assert.Equal("/services/payment", palette.Find("[aria-selected=true] .palette__title").TextContent), DashboardContext.Patience);
        Assert.Equal("Changes · payment", palette.FindAll(".palette__title")[^1].TextContent);
        Press(palette, "Enter");
        Assert.EndsWith("/ui/keys?prefix=/services/&key=/services/payment", Navigation.Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void Enter_waits_for_the_keys_when_nothing_else_has_that_name()
    {
        TaskCompletionSource answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _context.Store.Put("/services/payment", "v");
        _context.Browser.HoldsSearches = answer;
        IRenderedComponent<CommandPalette> palette = Open("payment");
        Press(palette, "Enter");
        Assert.EndsWith("localhost/", Navigation.Uri, StringComparison.Ordinal);
        answer.SetResult();
        palette.WaitForAssertion(() => Assert.EndsWith("&key=/services/payment", Navigation.Uri, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Theory]
    [InlineData("cart/timeout", "?prefix=config/prod/cart/&key=config/prod/cart/timeout")]
    [InlineData("timeout cart", "?prefix=config/prod/cart/&key=config/prod/cart/timeout")]
    [InlineData("cart/", "?prefix=config/prod/cart/&key=config/prod/cart/timeout")]
    [InlineData("config/prod/", "?prefix=config/prod/")]
    public async Task Enter_opens_what_the_search_finds(string query, string address)
    {
        TaskCompletionSource answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _context.Store.Put("config/prod/cart/timeout", "v");
        _context.Browser.HoldsSearches = answer;
        Raise(Open(query), input => input.KeyDown(new KeyboardEventArgs { Key = "Enter" }));
        TaskCompletionSource<string> opened = new();
        Navigation.LocationChanged += (_, change) => opened.TrySetResult(change.Location);
        answer.SetResult();
        Assert.EndsWith("/ui/keys" + address, await opened.Task.WaitAsync(DashboardContext.Patience), StringComparison.Ordinal);
    }

    [Fact]
    public void Saved_views_are_offered_first_and_found_by_their_names()
    {
        _context.JSInterop.Setup<SavedView[]?>("webetcdViews.read").SetResult([new("Shop", "ui/changes?prefix=/shop/"), new("/prod", "ui/keys?prefix=/production/"), new("Keys · /a/", "ui/keys?prefix=/a/")]);
        IRenderedComponent<CommandPalette> palette = Open("");
        Assert.Equal(["Shop", "/prod", "Keys · /a/"], palette.FindAll(".palette__title").Take(3).Select(title => title.TextContent));
        Assert.Equal("Changes · /shop/", palette.Find(".palette__note").TextContent);
        Assert.Equal("/prod", First(palette, "/pr"));
        Assert.Equal("/a", First(palette, "/a"));
        Assert.Equal("Keys", First(palette, "keys"));
        Assert.Equal("Shop", First(palette, "sho"));
        Press(palette, "Enter");
        Assert.EndsWith("/ui/changes?prefix=/shop/", Navigation.Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void A_search_that_is_refused_says_why_and_pages_stay()
    {
        _context.Browser.Failure = EtcdErrors.PermissionDenied;
        IRenderedComponent<CommandPalette> palette = Open("keys");
        palette.WaitForAssertion(() => Assert.Contains("Your roles do not allow this", palette.Find("[role=status]").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Contains("Keys", Titles(palette, "Pages"));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private NavigationManager Navigation => _context.Services.GetRequiredService<NavigationManager>();

    private IRenderedComponent<CommandPalette> Open(string query)
    {
        IRenderedComponent<CommandPalette> palette = _context.Render<CommandPalette>();
        Raise(palette, input => input.Focus());
        Raise(palette, input => input.Input(query));
        return palette;
    }

    // While another render is under way, an event is only queued. So it is raised on the renderer's dispatcher.
    private static void Raise(IRenderedComponent<CommandPalette> palette, Action<AngleSharp.Dom.IElement> raise) =>
        palette.InvokeAsync(() => raise(palette.Find("#palette-input"))).GetAwaiter().GetResult();

    private static string First(IRenderedComponent<CommandPalette> palette, string query)
    {
        Raise(palette, input => input.Input(query));
        return palette.Find("[aria-selected=true] .palette__title").TextContent;
    }

    private static void Press(IRenderedComponent<CommandPalette> palette, string key) => palette.Find("#palette-input").KeyDown(new KeyboardEventArgs { Key = key });

    private static string[] Titles(IRenderedComponent<CommandPalette> palette, string group) =>
        [.. palette.FindAll($"[role=group][aria-label='{group}'] .palette__title").Select(title => title.TextContent)];
}
