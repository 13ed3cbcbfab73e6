using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Streams;

public sealed class PendingNavigationTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();
    private readonly Asking _component;

    public PendingNavigationTests() => _component = _context.Open<Asking>("/ui/start").Instance;

    private string Address => _context.Services.GetRequiredService<NavigationManager>().Uri;

    [Fact]
    public void The_answer_to_an_older_request_does_not_navigate()
    {
        PendingNavigation older = _component.Ask();
        PendingNavigation newer = _component.Ask();
        older.NavigateTo("ui/older");
        newer.NavigateTo("ui/newer");
        Assert.EndsWith("/ui/newer", Address, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_component_that_has_left_the_page_does_not_navigate()
    {
        PendingNavigation navigation = _component.Ask();
        await _component.DisposeAsync();
        navigation.NavigateTo("ui/other");
        Assert.EndsWith("/ui/start", Address, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private sealed class Asking : LiveComponent
    {
        public PendingNavigation Ask() => BeginNavigation();
    }
}
