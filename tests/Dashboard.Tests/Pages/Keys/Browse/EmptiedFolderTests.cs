using Bunit;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Browse;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Browse;

public sealed class EmptiedFolderTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_way_back_outlasts_a_failed_read_but_not_a_refused_one(bool isRefused)
    {
        await using DashboardContext context = new();
        context.Store.Put("/prod/a", "1");
        context.Store.Delete("/prod/a");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?prefix=/prod/");
        page.WaitForElement(".emptied__actions .button--primary", DashboardContext.Patience);

        context.Changes.Failure = isRefused ? EtcdErrors.PermissionDenied : EtcdErrors.Stopped;
        context.Store.Put("/other", "1");
        await Patience.UntilAsync(() => context.Changes.FailedLists > 0);
        await page.InvokeAsync(() => page.FindComponent<EmptiedFolder>().Render());

        Assert.Equal(isRefused, page.FindAll(".emptied__actions .button--primary").Count == 0);
    }
}
