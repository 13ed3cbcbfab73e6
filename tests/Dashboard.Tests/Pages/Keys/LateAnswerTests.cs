using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys;

/// <summary>After a write, the page lists the folder again before it navigates. The user can move on meanwhile.</summary>
public sealed class LateAnswerTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();
    private readonly TaskCompletionSource _listing = new();

    public LateAnswerTests()
    {
        _context.Store.Put("a", "1");
        _context.Store.Put("b", "1");
    }

    private NavigationManager Navigation => _context.Services.GetRequiredService<NavigationManager>();

    [Theory]
    [InlineData(null, "ui/keys")]
    [InlineData("ui/keys?key=b", "ui/keys?key=b")]
    [InlineData("ui/keys?key=a&sort=size", "ui/keys?key=a&sort=size")]
    public async Task A_deletion_closes_its_key_only_if_the_user_has_stayed(string? next, string expected)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=a");
        await ClickAsync(page, "Delete key…");
        Assert.Equal(expected, await AddressAfterAsync(page, () => page.Find("[data-deletes]").ClickAsync(new()), next));
        Assert.Equal("b", Assert.Single(_context.Store.All()).Key.ToStringUtf8());
    }

    [Theory]
    [InlineData(null, "ui/keys?key=c")]
    [InlineData("ui/keys?key=b", "ui/keys?key=b")]
    public async Task A_new_key_opens_only_if_the_user_has_stayed(string? next, string expected)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?new=1");
        page.Find("input[name=key]").Change("c");
        Assert.Equal(expected, await AddressAfterAsync(page, () => page.Find(".writing").SubmitAsync(), next));
        Assert.Equal(3, _context.Store.All().Count);
    }

    [Fact]
    public async Task The_form_of_a_new_key_is_usable_although_the_browser_has_lost_the_calls_after_the_write()
    {
        _context.JSInterop.SetupVoid("webetcd.dropDraft", _ => true);
        _context.JSInterop.SetupVoid("webetcd.navigateFrom", _ => true);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?new=1");
        page.Find("input[name=key]").Change("c");
        page.Find(".writing").Submit();

        page.WaitForAssertion(() => Assert.Equal("1", page.Find(".writing").GetAttribute("data-answers")));
        Assert.False(page.Find(".writing [type=submit]").HasAttribute("disabled"));
        Assert.Equal(3, _context.Store.All().Count);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static Task ClickAsync(IRenderedComponent<KeysPage> page, string text) =>
        page.InvokeAsync(() => page.FindAll("button").Single(button => button.TextContent == text).ClickAsync(new()));

    /// <param name="next">The address that the user opens while the folder is listed; null to stay.</param>
    private async Task<string> AddressAfterAsync(IRenderedComponent<KeysPage> page, Func<Task> write, string? next)
    {
        Task answer = Task.CompletedTask;
        await page.InvokeAsync(() =>
        {
            _context.Browser.HoldsFolders = _listing;
            answer = write();
            Assert.False(answer.IsCompleted);
            if (next is not null)
            {
                Navigation.NavigateTo(next);
            }
        });
        _listing.SetResult();
        await answer;
        return Navigation.ToBaseRelativePath(Navigation.Uri);
    }
}
