using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Access;

/// <summary>Credentials in a bookmark, and a session cookie that does not come back.</summary>
[Collection(BrowserCollection.Name)]
public sealed class BrowserSettingsJourneyTests(ChromiumFixture chromium)
{
    private const string Password = "root-password";

    [Theory]
    [InlineData("")]
    [InlineData("#main")]
    public async Task A_page_with_credentials_in_its_url_becomes_live(string fragment)
    {
        await using RealNode node = await RealNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        string address = $"{node.Address.Authority}/ui/keys?prefix=app/{fragment}";
        await page.GotoAsync($"http://wall:secret@{address}", new() { WaitUntil = WaitUntilState.Commit });
        await Expect(page.Locator("html[data-live]")).ToBeAttachedAsync();
        Assert.Equal($"http://{address}", await page.EvaluateAsync<string>("document.URL"));
        await node.PutAsync("app/a", "1");
        await Expect(page.Locator(".entry__name")).ToHaveTextAsync("a");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_sign_in_names_the_cookie_only_if_it_is_lost(bool isLost)
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        using HttpClient http = new() { BaseAddress = node.Address };
        await PostAsync("user/add", new { name = "root", password = Password });
        await PostAsync("user/grant", new { user = "root", role = "root" });
        await PostAsync("enable", new { });
        string directives = isLost ? "proxy_hide_header Set-Cookie;" : "";
        await using ReverseProxy proxy = await ReverseProxy.StartNginxAsync(node.Address, directives, ProxyRecipe.Nginx);
        await using Window window = await chromium.OpenAsync(proxy.Root);
        IPage page = window.Page;
        ILocator problem = page.Locator(".sign-in [role=alert]");
        await page.GotoAsync("/ui/keys");
        await Expect(problem).ToHaveCountAsync(0);
        await page.Locator("input[name=name]").FillAsync("root");
        await page.Locator("input[name=password]").FillAsync(Password);
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        if (isLost)
        {
            await Expect(problem).ToContainTextAsync("Allow cookies for this site");
            return;
        }

        // A sign-out from the login page also returns there without a cookie.
        await Expect(page.Locator("html[data-live]")).ToBeAttachedAsync();
        await page.GotoAsync("/ui/login");
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await Expect(page.Locator("input[name=password]")).ToBeVisibleAsync();
        await page.WaitForLoadStateAsync();
        await Expect(problem).ToHaveCountAsync(0);

        async Task PostAsync(string path, object body)
        {
            using HttpResponseMessage response = await http.PostAsJsonAsync("/v3/auth/" + path, body);
            response.EnsureSuccessStatusCode();
        }
    }
}
