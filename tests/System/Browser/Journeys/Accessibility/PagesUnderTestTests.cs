using System.Reflection;
using Microsoft.AspNetCore.Components;
using WebEtcd.Dashboard;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Shared.Services;

namespace WebEtcd.SystemTests.Browser.Journeys.Accessibility;

/// <summary>Every new page must be added to <see cref="PagesUnderTest"/>.</summary>
public sealed class PagesUnderTestTests
{
    private const string CatchAll = "/ui/{*Rest}";

    [Fact]
    public void Every_page_of_the_directory_is_tested()
    {
        PageEntry[] pages = [.. PageDirectory.Of(new Everything())];
        Assert.Contains(pages, page => page.Needs is not null);
        Assert.All(pages, page => Assert.Contains(PagesUnderTest.All, known => known.Link == PathOf(page) && known.OnlyInPlayground == (page.Needs == typeof(IPlaygroundService))));
    }

    [Fact]
    public void Every_routed_component_is_tested_and_in_the_directory()
    {
        string[] routes = [.. typeof(DashboardEndpoints).Assembly.GetTypes().SelectMany(type => type.GetCustomAttributes<RouteAttribute>()).Select(route => route.Template)];
        Assert.Contains(CatchAll, routes);
        string[] pages = [.. routes.Where(route => route != CatchAll).Order(StringComparer.Ordinal)];
        Assert.Equal(pages, PagesUnderTest.All.Where(page => !page.IsMissing).Select(page => page.Link).Distinct().Order(StringComparer.Ordinal));
        Assert.Equal(pages, PageDirectory.Of(new Everything()).Select(PathOf).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Every_page_has_a_view_in_every_state() => Assert.All(PagesUnderTest.All, page => Assert.NotEmpty(page.Everywhere));

    // Links are relative to the base of the page, and a part of a page may have its own entry.
    private static string PathOf(PageEntry page) => "/" + page.Link.Split('?')[0];

    /// <summary>Returns a service of every type, as far as this test needs them.</summary>
    private sealed class Everything : IServiceProvider
    {
        public object GetService(Type serviceType) => this;
    }
}
