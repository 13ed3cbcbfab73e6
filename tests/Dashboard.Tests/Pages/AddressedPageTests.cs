using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages;

public sealed class AddressedPageTests
{
    [Fact]
    public async Task A_page_follows_the_query_of_its_address()
    {
        await using DashboardContext context = new();
        NavigationManager navigation = context.Services.GetRequiredService<NavigationManager>();
        navigation.NavigateTo("ui/diff?prefix=/a");
        IRenderedComponent<Router> router = context.Render<Router>(parameters => parameters
            .Add(router => router.AppAssembly, typeof(AddressedPage).Assembly)
            .Add(router => router.Found, route => builder =>
            {
                builder.OpenComponent<RouteView>(0);
                builder.AddComponentParameter(1, nameof(RouteView.RouteData), route);
                builder.CloseComponent();
            }));
        Assert.Equal("/a", router.Find("input[name=diff-prefix]").GetAttribute("value"));

        await router.InvokeAsync(() => navigation.NavigateTo("ui/diff?prefix=/b"));
        Assert.Equal("/b", router.Find("input[name=diff-prefix]").GetAttribute("value"));

        await router.InvokeAsync(() => navigation.NavigateTo("ui/changes?prefix=/c&as=text"));
        Assert.Equal("prefix: /c", router.Find(".chip-field__term").TextContent);
    }
}
