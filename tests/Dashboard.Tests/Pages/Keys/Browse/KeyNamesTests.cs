using AngleSharp.Dom;
using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Browse;

public sealed class KeyNamesTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    private NavigationManager Navigation => _context.Services.GetRequiredService<NavigationManager>();

    [Fact]
    public void A_lease_is_a_labelled_link_beside_the_name_and_adds_no_column()
    {
        _context.Store.Put("jobs/leased", "1", 0xab);
        _context.Store.Put("jobs/plain", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=jobs/");
        IElement lease = page.WaitForElement("[data-key='jobs/leased'] td:has(.entry) .entry__lease");
        Assert.Equal("Lease ab", lease.GetAttribute("aria-label"));
        Assert.Equal("ui/leases?lease=ab", lease.GetAttribute("href"));
        Assert.Single(page.FindAll(".entry__lease"));
        Assert.Equal(5, page.FindAll(".keytable th").Count);
    }

    [Theory]
    [InlineData("", "By last change", "?sort=-modified", "Sort: last change ↓ ▾")]
    [InlineData("", "By lease", "?sort=-lease", "Sort: lease ↓ ▾")]
    [InlineData("?sort=-size", "By size ↓", "?sort=size", "Sort: size ↑ ▾")]
    [InlineData("?sort=-size", "By name", "", "Sort ▾")]
    public void The_menu_of_the_table_has_every_order(string query, string item, string newQuery, string label)
    {
        _context.Store.Put("k", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys" + query);
        page.WaitForElements("#sort-menu button").Single(button => button.TextContent == item).Click();
        page.WaitForAssertion(() => Assert.Equal(label, page.Find(".keytable__orders").TextContent));
        Assert.Equal(newQuery, new Uri(Navigation.Uri).Query);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("key=k")]
    [InlineData("new=1")]
    public void The_first_folder_brings_the_tree_only_after_the_panel_is_closed(string panel)
    {
        _context.Store.Put("k", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?" + panel);
        page.WaitForElement(".keys--open.keys--flat .entry");
        _context.Store.Put("folder/k", "1");
        page.WaitForElement(".tree__name", DashboardContext.Patience);
        Assert.Single(page.FindAll(".keys--flat"));

        Navigation.NavigateTo("ui/keys");
        page.WaitForElement(".keys:not(.keys--open, .keys--flat)");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_tree_stays_beside_a_panel_when_the_last_folder_is_deleted()
    {
        _context.Store.Put("k", "1");
        _context.Store.Put("folder/k", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k");
        page.WaitForElement(".tree__name");
        _context.Store.Delete("folder/k");
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".tree__name")), DashboardContext.Patience);
        Assert.Empty(page.FindAll(".keys--flat"));
    }

    [Fact]
    public void An_open_folder_and_an_open_key_link_to_their_live_changes()
    {
        _context.Store.Put("my app/k", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=my%20app/&key=my%20app/k");
        Assert.Equal("ui/changes?prefix=my%20app/", page.Find("[aria-label='Watch folder']").GetAttribute("href"));
        Assert.Equal("ui/changes?key=my%20app/k", page.WaitForElement("[aria-label='Watch key']").GetAttribute("href"));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
