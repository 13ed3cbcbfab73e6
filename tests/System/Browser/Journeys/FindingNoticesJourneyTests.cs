using Microsoft.Playwright;
using WebEtcd.Shared.Observation;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Findings are also shown on pages other than the overview.</summary>
[Collection(BrowserCollection.Name)]
public sealed class FindingNoticesJourneyTests(ChromiumFixture chromium)
{
    [Theory]
    [InlineData(390)]
    [InlineData(1440)]
    public async Task New_findings_appear_on_the_open_page(int width)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);
        DemoData.Fill(node);
        await using Window window = await chromium.OpenAsync(node.Address, width);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/config/app/&key=/config/app/greeting");
        ClusterView healthy = node.Observer.Current;
        node.Observer.Publish(healthy.With(3, member => member with { Reachable = false }));
        ILocator notice = page.Locator(".news__item");
        await Assertions.Expect(notice).ToContainTextAsync("infra2 cannot be reached");
        await Assertions.Expect(page).ToHaveTitleAsync("(1) /config/app/greeting · Keys · WebEtcd");
        await Assertions.Expect(page.Locator(".trouble")).ToBeVisibleAsync();
        await window.AssertCleanInBothThemesAsync("a page with a notice");
        Assert.True(await page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"));

        // The notice is below the content.
        bool covers = await page.EvaluateAsync<bool>("document.querySelector('.news').getBoundingClientRect().top < document.querySelector('.keys').getBoundingClientRect().bottom - 1");
        Assert.False(covers);

        node.Observer.Publish(healthy);
        await Assertions.Expect(notice).ToHaveCountAsync(0);
        await Assertions.Expect(page).ToHaveTitleAsync("/config/app/greeting · Keys · WebEtcd");
    }
}
