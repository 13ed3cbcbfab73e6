using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Transaction;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Layout;

public sealed class SavedViewsTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    public SavedViewsTests() => _context.JSInterop.Setup<bool>("webetcdViews.write", _ => true).SetResult(true);

    [Fact]
    public void The_present_view_is_saved_under_the_name_that_is_suggested()
    {
        Keep(new SavedView("Other", "ui/logs?level=warning"));
        IRenderedComponent<SaveView> star = Open("/ui/changes?prefix=/payment/&since=1h#x");
        Assert.Equal("Bookmark this view", star.Find(".star").GetAttribute("aria-label"));
        star.Find(".star").Click();
        Assert.Equal("Changes · /payment/", star.Find("input[name=view-name]").GetAttribute("value"));
        star.Find("form").Submit();
        Assert.Equal([new SavedView("Changes · /payment/", "ui/changes?prefix=/payment/&since=1h"), new SavedView("Other", "ui/logs?level=warning")], Written());
        Assert.Equal("Bookmarked as Changes · /payment/", star.Find(".star--kept").GetAttribute("aria-label"));
        Assert.Empty(star.FindAll("dialog"));
    }

    [Theory]
    [InlineData(1, "ui/txn?then=put")]
    [InlineData(7000, null)]
    public async Task A_typed_transaction_is_saved_with_its_lines_or_not_at_all(int valueLength, string? address)
    {
        _context.JSInterop.Setup<string[]?>("webetcd.takeDraft", "txn").SetResult([$"then put k {new string('v', valueLength)}", ""]);
        IRenderedComponent<TxnPage> page = _context.Open<TxnPage>("/ui/txn");
        SavedViews views = _context.Services.GetRequiredService<SavedViews>();
        page.WaitForAssertion(() => Assert.NotEqual("ui/txn", views.Here));
        Assert.StartsWith(address ?? "", views.Here, StringComparison.Ordinal);
        Assert.Equal(address is null, views.Suggest(views.Here) is null);

        await _context.DisposeComponentsAsync();
        Assert.Equal("ui/txn", views.Here);
    }

    [Fact]
    public void A_long_name_is_not_cut_through_a_character() => Assert.EndsWith(
        "🙂…", _context.Services.GetRequiredService<SavedViews>().Suggest("ui/keys?key=a" + string.Concat(Enumerable.Repeat("🙂", 60))));

    [Fact]
    public void Views_are_renamed_removed_and_brought_back()
    {
        SavedView logs = new("Logs", "ui/logs");
        SavedView keys = new("Keys", "ui/keys");
        Keep(logs, keys);
        IRenderedComponent<SaveView> star = Open("/ui/keys");
        star.Find(".star--kept").Click();
        Assert.Empty(star.FindAll("input[name=view-name]"));
        Assert.Equal("http://localhost/ui/logs", star.Find("[data-copy]").GetAttribute("data-copy"));
        star.Find("input[aria-label='Name of Logs']").Change("  Warnings ");
        Assert.Equal([logs with { Name = "Warnings" }, keys], Written());
        star.Find("input[aria-label='Name of Keys']").Change(" ");
        Assert.Equal([logs, keys], Written());
        star.Find("button[aria-label='Remove Logs']").Click();
        Assert.Equal([keys], Written());
        Keep(keys);
        star.FindAll("button").Single(button => button.TextContent == "Undo").Click();
        Assert.Equal([logs, keys], Written());
    }

    [Fact]
    public async Task Views_of_other_sites_are_ignored()
    {
        SavedView good = new("Good", "ui/keys?prefix=/a/");
        Keep(
            good,
            good with { Name = "The same again" },
            new SavedView("Elsewhere", "https://example.invalid/ui/keys"),
            new SavedView("A script", "javascript:alert(1)"),
            new SavedView("A file", "ui/backup"),
            new SavedView("No standby here", "ui/follow"),
            new SavedView("Too long", "ui/keys?prefix=" + new string('a', 5000)),
            new SavedView("", "ui/changes?as=text"),
            new SavedView(null!, null!));
        SavedViews views = _context.Services.GetRequiredService<SavedViews>();
        await views.LoadAsync();
        Assert.Equal([good], views.All);
    }

    [Fact]
    public async Task The_number_of_views_is_limited_with_a_message()
    {
        Keep([.. Enumerable.Range(0, 120).Select(i => new SavedView($"View {i}", $"ui/keys?prefix=/{i}/"))]);
        SavedViews views = _context.Services.GetRequiredService<SavedViews>();
        Assert.Contains("100 views are saved", await views.SaveAsync("ui/logs", "One more"), StringComparison.Ordinal);
        Assert.Equal(SavedViews.Most, views.All.Count);
        Assert.Null(await views.SaveAsync("ui/keys?prefix=/7/", "Another name"));
        Assert.Equal("Another name", Written()[7].Name);
    }

    [Fact]
    public void A_browser_without_storage_causes_a_message()
    {
        _context.JSInterop.Setup<bool>("webetcdViews.write", _ => true).SetResult(false);
        IRenderedComponent<SaveView> star = Open("/ui/keys");
        star.Find(".star").Click();
        star.Find("form").Submit();
        Assert.Contains("does not let the page store", star.Find("[role=alert]").TextContent, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IRenderedComponent<SaveView> Open(string address) => _context.Open<SaveView>(address);

    private void Keep(params SavedView[] views) => _context.JSInterop.Setup<SavedView[]?>("webetcdViews.read").SetResult(views);

    private SavedView[] Written() => (SavedView[])_context.JSInterop.Invocations["webetcdViews.write"][^1].Arguments[0]!;
}
