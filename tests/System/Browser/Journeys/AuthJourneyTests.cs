using System.Text;
using System.Text.Json;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Turns authentication on, and adds a user who can see and change one prefix only, on every page and on the hub.</summary>
[Collection(BrowserCollection.Name)]
public sealed class AuthJourneyTests(ChromiumFixture chromium)
{
    private const string RootPassword = "correct horse";
    private const string AlicePassword = "battery staple";

    [Fact]
    public async Task A_user_limited_to_one_prefix_sees_and_can_do_just_that()
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        await node.PutAsync("/app/a", "before");
        await node.PutAsync("/other/x", "hidden");
        await using Window admin = await chromium.OpenAsync(node.Address);
        await EnableAsync(admin);
        await SignInAsync(admin, "root", RootPassword);
        await AssertNavigationFitsAsync(admin);
        await CreateAliceAsync(admin);

        await using Window alice = await chromium.OpenAsync(node.Address);
        await alice.Page.GotoAsync("/ui/keys?prefix=/app/");
        await Expect(alice.Page).ToHaveURLAsync(new Uri(node.Address, "/ui/login?to=/ui/keys%3Fprefix%3D/app/").AbsoluteUri);
        await SignInAsync(alice, "alice", AlicePassword);
        await Expect(alice.Page).ToHaveURLAsync(new Uri(node.Address, "/ui/keys?prefix=/app/").ToString());
        await KeysAsync(alice);
        await WatchAsync(alice);
        await AdministrationAsync(alice);
        await HubAsync(node);
        await SignOutAsync(alice);
        await DisableAsync(admin);
    }

    private static async Task SignOutAsync(Window window)
    {
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await window.Page.ReachAsync("the login", address => address.AbsolutePath == "/ui/login");
        await window.Page.GotoAsync("/ui/changes");
        await Expect(window.Page.Locator("input[name=password]")).ToBeVisibleAsync();
    }

    private static async Task EnableAsync(Window admin)
    {
        IPage page = admin.Page;
        await admin.GoAsync("/ui/users");
        await page.GetByRole(AriaRole.Button, new() { Name = "Turn authentication on…" }).ClickAsync();
        await page.Locator("dialog.dialog input[name=password]").FillAsync(RootPassword);
        await page.Locator("dialog.dialog input[name=repeat]").FillAsync(RootPassword);
        await page.GetByRole(AriaRole.Button, new() { Name = "Turn on", Exact = true }).ClickAsync();
        await page.ReachAsync("the login", address => address.AbsolutePath == "/ui/login");
    }

    private static async Task SignInAsync(Window window, string user, string password)
    {
        IPage page = window.Page;
        await page.Locator("input[name=name]").FillAsync(user);
        await page.Locator("input[name=password]").FillAsync(password);
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(page.Locator(".session__user")).ToHaveTextAsync(user);
        Assert.DoesNotContain(password.Split(' ')[0], page.Url, StringComparison.Ordinal);
    }

    /// <summary>In a window 900 pixels high, all pages are visible beside a signed-in user, with room for the one that only a copy has.</summary>
    private static async Task AssertNavigationFitsAsync(Window window) => Assert.True(await window.Page.EvaluateAsync<bool>("""
        () => {
          const pages = document.querySelector(".nav");
          const room = document.querySelector(".frame__foot").getBoundingClientRect().top - pages.getBoundingClientRect().bottom;
          return pages.scrollHeight <= pages.clientHeight && room >= document.querySelector(".nav__link").offsetHeight;
        }
        """));

    private static async Task CreateAliceAsync(Window admin)
    {
        IPage page = admin.Page;
        await admin.GoAsync("/ui/users?show=roles&new=1");
        await page.Locator("input[name=name]").FillAsync("app");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add" }).ClickAsync();
        await page.Locator(".permission-form select[name=type]").SelectOptionAsync("Readwrite");
        await page.Locator(".permission-form input[name=key]").FillAsync("/app/");
        await page.Locator(".permission-form button[type=submit]").ClickAsync();
        await Expect(page.Locator(".notice")).ToContainTextAsync("Role app may read and write every key that starts with /app/.");
        await admin.GoAsync("/ui/users?new=1");
        await page.Locator("input[name=name]").FillAsync("alice");
        await page.Locator("input[name=password]").FillAsync(AlicePassword);
        await page.Locator("input[name=repeat]").FillAsync(AlicePassword);
        await page.GetByRole(AriaRole.Button, new() { Name = "Add" }).ClickAsync();
        await page.Locator(".row__panel select[name=role]").SelectOptionAsync("app");
        await page.Locator(".row__panel .inline-form button[type=submit]").ClickAsync();
        await Expect(page.Locator(".notice")).ToContainTextAsync("alice now has the role app.");
        await admin.GoAsync("/ui/users?show=check&name=alice&kind=key&key=/app/a");
        await Expect(page.Locator(".verdicts")).ToContainTextAsync("granted by the role app");
        await admin.GoAsync("/ui/users?show=check&name=alice&kind=key&key=/other/x");
        await Expect(page.Locator(".verdicts")).ToContainTextAsync("no role allows it");
    }

    private static async Task KeysAsync(Window alice)
    {
        IPage page = alice.Page;
        await alice.GoAsync("/ui/keys");
        await page.ReachAsync("/ui/keys?prefix=/app/");
        await page.Locator(".entry__name:text-is('a')").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.Locator("textarea").FillAsync("by alice");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("by alice");
        await alice.GoAsync("/ui/keys?prefix=/other/&key=/other/x");
        await Expect(page.Locator(".panel [role=alert]")).ToContainTextAsync("Your roles do not allow this");
        await Expect(page.Locator("main")).Not.ToContainTextAsync("hidden");
        await alice.GoAsync("/ui/keys?prefix=/other/&new=1");
        await page.Locator("input[name=key]").FillAsync("/other/new");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create" }).ClickAsync();
        await Expect(page.Locator(".panel [role=alert]")).ToContainTextAsync("Your roles do not allow this");
        await alice.GoAsync("/ui/keys?prefix=/other/&key=/other/x&versions=all");
        await Expect(page.Locator("main [role=alert]").First).ToContainTextAsync("Your roles do not allow this");
    }

    private static async Task WatchAsync(Window alice)
    {
        IPage page = alice.Page;
        await alice.GoAsync("/ui/changes?prefix=/app/&since=1&as=text");
        await Expect(page.Locator(".changes")).ToContainTextAsync("by alice");
        await alice.GoAsync("/ui/changes?since=1&as=text");
        await Expect(page.Locator("main")).ToContainTextAsync("by alice");
        await Expect(page.Locator("main")).Not.ToContainTextAsync("hidden");
    }

    private static async Task AdministrationAsync(Window alice)
    {
        IPage page = alice.Page;
        await alice.GoAsync("/ui/users");
        await Expect(page.Locator(".notice")).ToContainTextAsync("Only root can manage users");
        await Expect(page.Locator(".row__name")).ToHaveTextAsync("app");
        await Expect(page.Locator("main button")).ToHaveCountAsync(0);
        await alice.GoAsync("/ui/logs");
        await Expect(page.Locator("main [role=alert]")).ToContainTextAsync("Only root can read the log.");
        await alice.GoAsync("/ui/settings");
        await Expect(page.Locator("main [role=alert]")).ToContainTextAsync("Only root can see the settings.");
        await alice.GoAsync("/ui/metrics");
        await Expect(page.Locator(".chart").First).ToBeVisibleAsync();
    }

    private static async Task HubAsync(RealNode node)
    {
        string token = await TokenAsync(node, "alice", AlicePassword);
        await using HubScript script = await HubScript.OpenAsync(node.Address, token: token);
        await script.StreamAsync("own", "WatchKeys", Base64("/app/"), Base64("/app0"), 1);
        Assert.True((await script.ItemAsync("own")).GetProperty("created").GetBoolean());
        Assert.Equal(Base64("before"), (await script.ItemAsync("own")).GetProperty("events")[0].GetProperty("value").GetString());
        await script.StreamAsync("other", "WatchKeys", Base64("/other/"), Base64("/other0"), 1);
        JsonElement refused = await script.ItemAsync("other");
        while (!refused.GetProperty("canceled").GetBoolean())
        {
            Assert.Empty(refused.GetProperty("events").EnumerateArray());
            refused = await script.ItemAsync("other");
        }
    }

    private static async Task DisableAsync(Window admin)
    {
        IPage page = admin.Page;
        await admin.GoAsync("/ui/users");
        await page.GetByRole(AriaRole.Button, new() { Name = "Turn authentication off…" }).ClickAsync();
        await page.Locator("dialog.dialog input").FillAsync("off");
        await page.GetByRole(AriaRole.Button, new() { Name = "Turn off", Exact = true }).ClickAsync();
        await Expect(page.Locator(".setup")).ToContainTextAsync("Anyone can read and change everything");
    }

    private static async Task<string> TokenAsync(RealNode node, string name, string password)
    {
        using HttpClient http = new() { BaseAddress = node.Address };
        using HttpResponseMessage answer = await http.PostAsJsonAsync("/v3/auth/authenticate", new { name, password });
        return (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("token").GetString()!;
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
