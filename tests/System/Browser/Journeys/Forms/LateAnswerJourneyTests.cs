using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>The navigation after an answer can cross a click of the user, or be lost with the connection.</summary>
[Collection(BrowserCollection.Name)]
public sealed class LateAnswerJourneyTests(ChromiumFixture chromium)
{
    // Keeps the node's call until the test calls arrive().
    private const string HoldNavigation = """
        () => {
          const navigate = webetcd.navigateFrom;
          webetcd.navigateFrom = (...values) => new Promise(resolve => { window.arrive = () => resolve(navigate(...values)); });
        }
        """;

    [Theory]
    [InlineData(false, "/ui/keys?key=c")]
    [InlineData(true, "/ui/keys?key=b")]
    public async Task A_new_key_opens_unless_the_user_has_opened_another_one(bool opensOther, string expected)
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("b", "1");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.ShowAsync("/ui/keys?new=1");
        await page.EvaluateAsync(HoldNavigation);
        await page.Locator("input[name=key]").FillAsync("c");
        await page.Keyboard.PressAsync("Enter");
        await page.WaitForFunctionAsync("() => 'arrive' in window");
        await Expect(page.Locator(".writing[data-answers='1'] [type=submit]")).ToBeEnabledAsync();
        if (opensOther)
        {
            await page.Locator("[data-key=b] .entry").ClickAsync();
        }

        Assert.Equal(expected, await page.EvaluateAsync<string>("() => { arrive(); return location.pathname + location.search; }"));
    }
}
