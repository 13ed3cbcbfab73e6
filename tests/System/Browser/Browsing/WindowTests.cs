using WebEtcd.SystemTests.Browser.Nodes;

namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>Tests of the tools for browser tests.</summary>
[Collection(BrowserCollection.Name)]
public sealed class WindowTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task A_console_message_fails_a_test_unless_it_is_expected()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui");
        await window.Page.EvaluateAsync("console.error('on purpose')");
        await window.Page.EvaluateAsync("setTimeout(() => { throw new Error('thrown on purpose'); })");
        await window.Page.WaitForFunctionAsync("new Promise(resolve => setTimeout(() => resolve(true)))");
        Assert.Collection(window.Surprises(), text => Assert.StartsWith("on purpose", text, StringComparison.Ordinal), text => Assert.Contains("thrown on purpose", text, StringComparison.Ordinal));
        window.Expect("on purpose");
        Assert.Empty(window.Surprises());
        Assert.Equal(2, window.Complaints().Count);
    }

    [Theory]
    [InlineData("/livez", "connectionrefused", 0)]
    [InlineData("/readyz", "connectionrefused", 0)]
    [InlineData("/readyz", "accessdenied", 1)]
    [InlineData("/ui/move", "connectionrefused", 1)]
    public async Task Only_a_refused_probe_of_a_member_needs_no_announcement(string path, string error, int surprises)
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui");
        await window.Page.RouteAsync($"**{path}", route => route.AbortAsync(error));
        await window.Page.RunAndWaitForConsoleMessageAsync(() => window.Page.EvaluateAsync("path => fetch(path).catch(() => {})", path));
        Assert.Equal(surprises, window.Surprises().Count);
        window.Expect(path);
    }

    [Fact]
    public async Task A_page_that_an_error_has_replaced_fails_a_test_and_is_described()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        node.Store.Put("folder/key", "value");
        node.Clients.Watchers = _ => throw new InvalidOperationException("on purpose");
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/keys?prefix=folder/");
        await window.Page.GetByText("on purpose").WaitForAsync();
        Assert.Contains("on purpose", await window.DescribeAsync(Testing.Patience.Long), StringComparison.Ordinal);
        Assert.Contains("on purpose", Assert.Single(window.Surprises()), StringComparison.Ordinal);
        window.Expect("This page failed");
    }

    [Fact]
    public async Task Axe_finds_a_fault_in_a_frame_that_was_clean_and_in_a_page_whose_frame_it_leaves_out()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/help");
        await window.AssertCleanAsync("as it is");
        await window.Page.EvaluateAsync("document.documentElement.removeAttribute('lang')");
        Exception ofPage = await Assert.ThrowsAnyAsync<Exception>(() => window.AssertCleanAsync("page"));
        Assert.StartsWith("page:\nhtml-has-lang", ofPage.Message, StringComparison.Ordinal);

        await window.Page.EvaluateAsync("document.querySelector('.nav__link').style.color = '#ddd'");
        Exception ofFrame = await Assert.ThrowsAnyAsync<Exception>(() => window.AssertCleanAsync("frame"));
        Assert.StartsWith("frame:\ncolor-contrast", ofFrame.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Axe_finds_what_is_wrong_in_one_theme_alone()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui");
        await window.AssertCleanInBothThemesAsync("as it is");
        await window.Page.EvaluateAsync("document.querySelector('main h1').style.color = 'light-dark(#000, #222)'");
        Exception found = await Assert.ThrowsAnyAsync<Exception>(() => window.AssertCleanInBothThemesAsync("spoilt"));
        Assert.StartsWith("spoilt, dark:\ncolor-contrast", found.Message, StringComparison.Ordinal);
    }
}
