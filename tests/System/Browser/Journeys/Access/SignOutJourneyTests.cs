using System.Net;
using System.Text.Json;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Access;

/// <summary>How logins of the dashboard end, on real clusters.</summary>
[Collection(BrowserCollection.Name)]
public sealed class SignOutJourneyTests(ChromiumFixture chromium) : IDisposable
{
    private const string KeyPage = "/ui/keys?key=/a/k";

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Signing_out_ends_the_login_in_all_tabs_and_on_all_members(bool usesJwt)
    {
        await using ServerCluster cluster = Prepare(size: 3, usesJwt);
        await using Window window = await chromium.OpenAsync(await StartAsync(cluster));
        await window.Page.GotoAsync(KeyPage);
        await ClusterUsers.SignInAsync(window.Page);
        string token = await TokenOfAsync(window);
        string otherLogin = await ClusterUsers.LogInAsync(cluster.Members[0]);
        await using Window tab = await window.OpenTabAsync();
        await tab.GoAsync(cluster.Members[1].Ports.ClientUrl + KeyPage);
        await Expect(tab.Page.Locator("pre.value")).ToHaveTextAsync("old");

        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();

        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Sign in");
        foreach (ClusterMember member in cluster.Members)
        {
            await ExpectStatusAsync(member, token, HttpStatusCode.Unauthorized);
            await ExpectStatusAsync(member, otherLogin, HttpStatusCode.OK);
        }

        ClusterMember restarted = cluster.Members[2];
        await restarted.KillAsync();
        await cluster.RestartAsync(restarted);
        await ExpectStatusAsync(restarted, otherLogin, HttpStatusCode.OK);
        await ExpectStatusAsync(restarted, token, HttpStatusCode.Unauthorized);
    }

    [Fact]
    public async Task An_outdated_JWT_leads_to_the_login_which_says_why()
    {
        await using ServerCluster cluster = Prepare(size: 1, usesJwt: true);
        await using Window window = await chromium.OpenAsync(await StartAsync(cluster));
        await window.Page.GotoAsync(KeyPage);
        await ClusterUsers.SignInAsync(window.Page);
        string token = await TokenOfAsync(window);
        using HttpClient http = ClusterUsers.ClientOf(cluster.Members[0], token);

        using HttpResponseMessage added = await http.PostAsJsonAsync(
            "/v3/auth/user/add", new { name = "bob", password = "b" }, TestContext.Current.CancellationToken);

        await Expect(window.Page.Locator("#ended")).ToContainTextAsync("because users or roles have changed");
        await ExpectStatusAsync(cluster.Members[0], token, HttpStatusCode.OK);
        await ClusterUsers.SignInAsync(window.Page);
        await Expect(window.Page.Locator("pre.value")).ToHaveTextAsync("old");
        await ExpectStatusAsync(cluster.Members[0], token, HttpStatusCode.Unauthorized);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_link_from_another_site_and_a_second_sign_in_end_no_tab(bool usesJwt)
    {
        await using ServerCluster cluster = Prepare(size: 1, usesJwt);
        Uri address = await StartAsync(cluster);
        await using Window window = await chromium.OpenAsync(address);
        await using Window waiting = await window.OpenTabAsync();
        await waiting.Page.GotoAsync(KeyPage);
        await waiting.Page.WaitForLoadStateAsync(LoadState.NetworkIdle);
        await window.Page.GotoAsync(KeyPage);
        await ClusterUsers.SignInAsync(window.Page);
        string first = await TokenOfAsync(window);

        await ClusterUsers.SignInAsync(waiting.Page);
        await ExpectStatusAsync(cluster.Members[0], first, HttpStatusCode.OK);

        // For a browser, localhost and 127.0.0.1 are two sites.
        await waiting.Page.GotoAsync($"http://localhost:{address.Port}/livez");
        await waiting.Page.EvaluateAsync("link => { location.href = link; }", new Uri(address, "/ui/leases").ToString());
        await Expect(waiting.Page.Locator("h1")).ToHaveTextAsync("Signed in");
        await waiting.Page.GetByRole(AriaRole.Link, new() { Name = "Continue" }).ClickAsync();
        await Expect(waiting.Page.Locator("h1")).ToHaveTextAsync("Leases");
        await Expect(window.Page.Locator("pre.value")).ToHaveTextAsync("old");

        string last = await TokenOfAsync(window);
        await ClickAsync(waiting, "Sign out");
        await Expect(window.Page.Locator("h1")).ToHaveTextAsync("Sign in");
        await ExpectStatusAsync(cluster.Members[0], first, HttpStatusCode.Unauthorized);
        await ExpectStatusAsync(cluster.Members[0], last, HttpStatusCode.Unauthorized);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_password_outlasts_the_JWT_but_not_a_sign_out(bool signsOut)
    {
        await using ServerCluster cluster = Prepare(size: 1, usesJwt: true);
        await using Window window = await chromium.OpenAsync(await StartAsync(cluster));
        IPage page = window.Page;
        await page.GotoAsync("/ui/keys?prefix=/a/");
        await ClusterUsers.SignInAsync(page);
        await ClickAsync(window, "Share…");
        await page.Locator("input[name=share-person]").FillAsync("bob");
        await page.RunAndWaitForRequestFinishedAsync(() => ClickAsync(window, "Share"), new() { Predicate = IsSessionCheck });

        await using Window tab = await window.OpenTabAsync();
        await tab.Page.GotoAsync("/ui");
        await ClusterUsers.SignInAsync(tab.Page);
        await page.WaitForRequestFinishedAsync(new() { Predicate = IsSessionCheck });
        await Expect(page.Locator("dialog[open]")).ToContainTextAsync("It is not shown again.");

        await (signsOut ? ClickAsync(tab, "Sign out") : ClickAsync(window, "Done"));
        await Expect(page.Locator("h1")).ToHaveTextAsync(signsOut ? "Sign in" : "Signed in");
    }

    [Fact]
    public async Task A_new_password_stays_while_a_sign_in_waits_for_a_paused_member()
    {
        await using ServerCluster cluster = Prepare(size: 3, usesJwt: true);
        await cluster.StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        await ClusterUsers.EnableAsync(leader);
        ClusterMember[] followers = [.. cluster.Members.Where(member => member != leader)];
        await using Window window = await chromium.OpenAsync(new Uri(followers[0].Ports.ClientUrl));
        IPage page = window.Page;
        await page.GotoAsync("/ui/keys?prefix=/a/");
        await ClusterUsers.SignInAsync(page);
        string outdated = await TokenOfAsync(window);
        await ClickAsync(window, "Share…");
        await page.Locator("input[name=share-person]").FillAsync("bob");
        await page.RunAndWaitForRequestFinishedAsync(() => ClickAsync(window, "Share"), new() { Predicate = IsSessionCheck });

        // This sign-in never delivers its cookie, so the browser stays as it is during the wait, for any number of checks.
        await followers[1].PauseAsync();
        using HttpClient http = new(new SocketsHttpHandler { UseCookies = false, AllowAutoRedirect = false });
        http.DefaultRequestHeaders.Add("Cookie", string.Join("; ", (await page.Context.CookiesAsync()).Select(each => $"{each.Name}={each.Value}")));
        using FormUrlEncodedContent form = new([new("name", "root"), new("password", ClusterUsers.Password)]);
        Task signIn = http.PostAsync(new Uri(leader.Ports.ClientUrl + "/ui/login"), form, TestContext.Current.CancellationToken);
        await ExpectStatusAsync(followers[0], outdated, HttpStatusCode.Unauthorized);

        // The first check may have begun earlier, and the third begins only if the second has left the dialog open.
        for (int check = 0; check < 3; check++)
        {
            await page.WaitForRequestFinishedAsync(new() { Predicate = IsSessionCheck });
        }

        await Expect(page.Locator("dialog[open]")).ToContainTextAsync("It is not shown again.");
        await signIn;
        await followers[1].ResumeAsync();
    }

    [Fact]
    public async Task A_sign_out_asks_before_it_stops_a_bulk_operation_and_keeps_drafts_until_then()
    {
        await using ServerCluster cluster = Prepare(size: 1, usesJwt: false);
        await using Window window = await chromium.OpenAsync(await StartAsync(cluster));
        using KeysClient keys = new(cluster.Members[0].Ports.ClientUrl);
        (string, string) root = ("Authorization", $"Bearer {await ClusterUsers.LogInAsync(cluster.Members[0])}");
        byte[] file = JsonSerializer.SerializeToUtf8Bytes(Enumerable.Range(0, 2000).ToDictionary(i => $"{i:d4}", _ => "v"));
        (await keys.SendAsync("POST", "/import/old", file, root)).Ok();

        // The limit keeps the operation from ending.
        (await keys.PutAsync("/limits/new", """{"maxWritesPerSecond": 2}""", root)).Ok();
        IPage page = window.Page;
        await page.GotoAsync("/ui/copy?from=old/&to=new/&rename=1");
        await ClusterUsers.SignInAsync(page);
        await page.Locator(".bulk__run .button").ClickAsync();
        await Eventually.TrueAsync("a step", async () => (await keys.GetAsync("/runs", root)).Json.GetProperty("runs").GetArrayLength() > 0);
        await ClickAsync(window, "Sign out");
        await page.GetByRole(AriaRole.Link, new() { Name = "Stay signed in" }).ClickAsync();
        await Expect(page.Locator(".changes__run")).ToContainTextAsync("rename running");

        await window.GoAsync("/ui/keys?new=1");
        await page.Locator("textarea[name=value]").FillAsync("unsaved");

        await ClickAsync(window, "Sign out");
        await Expect(page.Locator("main")).ToContainTextAsync("keys renamed from old/ to new/");
        await window.AssertCleanInBothThemesAsync("the question before a sign-out");
        await page.GetByRole(AriaRole.Link, new() { Name = "Stay signed in" }).ClickAsync();
        await Expect(page.Locator("textarea[name=value]")).ToHaveValueAsync("unsaved");

        await ClickAsync(window, "Sign out");
        await ClickAsync(window, "Stop and sign out");
        await Expect(page.Locator("h1")).ToHaveTextAsync("Sign in");
        await page.WaitForFunctionAsync("() => sessionStorage.getItem('webetcd-drafts') === null");
    }

    [Fact]
    public async Task Two_clusters_on_one_host_keep_their_own_logins()
    {
        await using ServerCluster first = Prepare(size: 1, usesJwt: false);
        await using ServerCluster second = Prepare(size: 1, usesJwt: false);
        Uri[] addresses = await Task.WhenAll(StartAsync(first), StartAsync(second));
        await using Window window = await chromium.OpenAsync(addresses[0]);
        foreach (Uri address in addresses)
        {
            await window.Page.GotoAsync(new Uri(address, KeyPage).ToString());
            await ClusterUsers.SignInAsync(window.Page);
        }

        await window.GoAsync(KeyPage);
        await Expect(window.Page.Locator("pre.value")).ToHaveTextAsync("old");
    }

    private static bool IsSessionCheck(IRequest request) =>
        request.ResourceType == "fetch" && request.Url.EndsWith("/ui/login", StringComparison.Ordinal);

    private static Task ClickAsync(Window window, string button) =>
        window.Page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

    private static async Task<Uri> StartAsync(ServerCluster cluster)
    {
        await cluster.StartAsync();
        await ClusterUsers.EnableAsync(cluster.Members[0]);
        return new Uri(cluster.Members[0].Ports.ClientUrl);
    }

    private static async Task<string> TokenOfAsync(Window window) => (await window.Page.Context.CookiesAsync())
        .Single(cookie => cookie.Name.StartsWith("webetcd-session-", StringComparison.Ordinal)).Value;

    private static Task ExpectStatusAsync(ClusterMember member, string token, HttpStatusCode expected) =>
        Eventually.TrueAsync($"{member.Name} answers with {expected}", async () =>
        {
            using HttpClient http = ClusterUsers.ClientOf(member, token);
            using HttpResponseMessage answer = await http.GetAsync(new Uri("/api/v1/cluster", UriKind.Relative));
            return answer.StatusCode == expected;
        });

    private ServerCluster Prepare(int size, bool usesJwt)
    {
        File.WriteAllText(_directory["jwt.key"], Guid.NewGuid().ToString());
        string kind = usesJwt ? $"jwt,sign-method=HS256,priv-key={_directory["jwt.key"]},ttl=1h" : "simple";
        return ServerCluster.Prepare(new ClusterOptions { Size = size, Flags = [$"--auth-token={kind}"] });
    }
}
