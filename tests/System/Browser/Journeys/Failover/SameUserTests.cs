using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Journeys.Access;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Failover;

/// <summary>A tab never becomes another user's without a click, and its drafts wait for their owner.</summary>
[Collection(BrowserCollection.Name)]
public sealed class SameUserTests(ChromiumFixture chromium) : ClusterTest
{
    private const string NewKey = "/ui/keys?new=1";

    [Theory]
    [InlineData("127.0.0.2")]
    [InlineData("127.0.0.1")]
    public async Task A_move_to_the_session_of_another_user_asks_and_the_draft_waits_for_its_owner(string host)
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Flags = ["--bcrypt-cost=4"] });
        ClusterMember first = cluster.Members[0];
        Uri origin = new UriBuilder(first.Ports.ClientUrl) { Host = host }.Uri;
        string[] urls = [first.Ports.ClientUrl, origin.GetLeftPart(UriPartial.Authority)];
        first.OwnFlags = ["--listen-client-urls=" + string.Join(',', urls.Distinct())];
        await cluster.StartAsync();
        await using Window window = await SignInAsAnnAsync(cluster, origin);
        IPage page = window.Page;
        await ValueOf(page).FillAsync("of ann");
        await page.WaitForFunctionAsync("() => window.hasTicket");
        string root = await GiveCookieToRootAsync(page, first);

        await first.KillAsync();

        await Expect(page.Locator("#ended")).ToContainTextAsync("signed in here as root. Signing in as another user ends that session.");
        await Expect(page.Locator("#moved")).ToContainTextAsync("your draft is kept");
        Assert.Contains(await page.Context.CookiesAsync([page.Url]), cookie => cookie.Value == root);
        await window.AssertCleanInBothThemesAsync("the choice of a user");

        await page.GetByRole(AriaRole.Link, new() { Name = "Continue as root" }).ClickAsync();
        await Expect(page.Locator("html[data-live] input[name=key]")).ToBeFocusedAsync();
        await Expect(ValueOf(page)).ToHaveValueAsync("");
        await ValueOf(page).FillAsync("of root");
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await page.WaitForFunctionAsync("() => document.querySelector('main[data-session]') && !JSON.stringify(sessionStorage).includes('of root')");

        await ClusterUsers.SignInAsync(page, "ann");
        await window.GoAsync(new Uri(new Uri(page.Url), NewKey).AbsoluteUri);
        await Expect(ValueOf(page)).ToHaveValueAsync("of ann");
    }

    [Fact]
    public async Task A_page_asks_if_the_cookie_changes_while_it_loads_or_after_its_move()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1, Flags = ["--bcrypt-cost=4"] });
        await using Window window = await SignInAsAnnAsync(cluster, new Uri(cluster.Members[0].Ports.ClientUrl));
        window.Expect("status of 409", "status of 401");
        IPage page = window.Page;

        await LoadWhileAsync(() => GiveCookieToRootAsync(page, cluster.Members[0]));
        await Expect(page.Locator("#ended")).ToContainTextAsync("signed in here as root");

        await page.EvaluateAsync("() => webetcdSession.expectUser('ann')");
        await page.GotoAsync("/ui/leases", new() { WaitUntil = WaitUntilState.Commit });
        await Expect(page.Locator("input[name=to]")).ToHaveValueAsync("/ui/leases");

        await LoadWhileAsync(() => page.Context.ClearCookiesAsync());
        await Expect(page.Locator("main[data-session=none] h1")).ToHaveTextAsync("Sign in");

        async Task LoadWhileAsync(Func<Task> change)
        {
            await page.RouteAsync("**/js/page.js*", ChangeAsync, new() { Times = 1 });
            await page.GotoAsync("/ui/keys?key=/a/k", new() { WaitUntil = WaitUntilState.Commit });

            async Task ChangeAsync(IRoute route)
            {
                await change();
                await route.ContinueAsync();
            }
        }
    }

    [Fact]
    public async Task A_page_does_not_reload_for_later_members_with_the_cookie_of_another_user()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1, Flags = ["--bcrypt-cost=4"] });
        await using Window window = await SignInAsAnnAsync(cluster, new Uri(cluster.Members[0].Ports.ClientUrl));
        window.Expect("status of 409");
        IPage page = window.Page;
        await window.GoAsync("/ui/leases");
        await GiveCookieToRootAsync(page, cluster.Members[0]);

        await page.EvaluateAsync("() => { window.isSamePage = true; webetcdLaterMembers.set(['n2', 'http://127.0.0.1:1', 'link']); }");
        await page.WaitForResponseAsync(response => response.Status == 409);
        await page.WaitForResponseAsync(response => response.Status == 409);

        Assert.True(await page.EvaluateAsync<bool>("() => window.isSamePage === true"));
    }

    [Fact]
    public async Task A_sign_out_waits_for_the_node_and_the_login_notices_the_quorum()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 2, Flags = ["--bcrypt-cost=4"] });
        (ClusterMember first, ClusterMember second) = (cluster.Members[0], cluster.Members[1]);
        await using Window window = await SignInAsAnnAsync(cluster, new Uri(first.Ports.ClientUrl));
        IPage page = window.Page;

        // A killed member may forget that the change of authentication was committed. Its port then waits for a quorum.
        await second.KillAsync();
        await first.TerminateAsync();
        await Expect(page.Locator("#connection")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await Expect(page.Locator("#input-note")).ToContainTextAsync("You are still signed in");

        cluster.Launch(first);
        await Expect(page.Locator("#no-quorum")).ToContainTextAsync("named tokens need a quorum");
        cluster.Launch(second);
        await Expect(page.Locator("#no-quorum")).ToHaveCountAsync(0);
    }

    private static ILocator ValueOf(IPage page) => page.Locator("textarea[name=value]");

    /// <summary>Replaces the cookie of 127.0.0.1 without ending its session, and returns the new token.</summary>
    private static async Task<string> GiveCookieToRootAsync(IPage page, ClusterMember member)
    {
        string name = (await page.Context.CookiesAsync()).Single(cookie => cookie.Name.StartsWith("webetcd-session-", StringComparison.Ordinal)).Name;
        string token = await ClusterUsers.LogInAsync(member);
        await page.Context.AddCookiesAsync(
            [new Cookie { Name = name, Value = token, Domain = "127.0.0.1", Path = "/", HttpOnly = true, SameSite = SameSiteAttribute.Strict }]);
        return token;
    }

    private async Task<Window> SignInAsAnnAsync(ServerCluster cluster, Uri origin)
    {
        ClusterMember first = cluster.Members[0];
        await ClusterUsers.EnableAsync(first);
        await ClusterUsers.ChangeAsync(first, "user/add", new { name = "ann", password = ClusterUsers.Password });
        await ClusterUsers.ChangeAsync(first, "user/grant", new { user = "ann", role = "root" });
        Window window = await chromium.OpenAsync(origin);
        window.Expect([.. Complaints.NodeGone, "status of 401"]);
        await window.Page.AddInitScriptAsync(ClusterUsers.NoteTicket);
        await window.Page.GotoAsync(NewKey);
        await ClusterUsers.SignInAsync(window.Page, "ann");
        await Expect(window.Page.Locator("input[name=key]")).ToBeFocusedAsync();
        return window;
    }
}
