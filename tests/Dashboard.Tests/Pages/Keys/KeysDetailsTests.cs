using Bunit;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys;

public sealed class KeysDetailsTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    [Fact]
    public void A_new_key_starts_in_its_name()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?new=1");
        page.WaitForElement("input[name=key][data-takes-focus]", DashboardContext.Patience);
    }

    [Fact]
    public void Share_is_in_the_menu_while_authentication_is_off()
    {
        _context.Store.Put("/app/a", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/app/");
        Assert.NotNull(page.FindAll("button").Single(button => button.TextContent == "Share…").Closest(".menu"));
    }

    [Fact]
    public void The_JSON_view_shows_emoji_and_keeps_backslashes()
    {
        _context.Store.Put("a", """["😀","\\uD83D\\uDE00"]""");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=a");
        string shown = page.WaitForElement("pre.value", DashboardContext.Patience).TextContent;
        Assert.Equal("""["😀","\\uD83D\\uDE00"]""", string.Concat(shown.Where(character => !char.IsWhiteSpace(character))));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task New_keys_wait_while_the_pointer_is_on_the_list()
    {
        SteppingTime time = new();
        _context.Services.AddSingleton<TimeProvider>(time);
        _context.Store.Put("b", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        await page.InvokeAsync(() => page.Find(".keys__list").TriggerEventAsync("onpointerenter", new PointerEventArgs()));
        _context.Store.Put("b", "2");
        page.WaitForAssertion(() => Assert.Equal("2", page.Find(".entry__value").TextContent), DashboardContext.Patience);
        _context.Store.Put("a", "1");
        page.WaitForAssertion(() => Assert.Contains(PointerHold.Note, page.Find(".keys__foot").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Single(page.FindAll(".entry"));
        time.Step(TimeSpan.FromSeconds(3));
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".entry").Count), DashboardContext.Patience);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
