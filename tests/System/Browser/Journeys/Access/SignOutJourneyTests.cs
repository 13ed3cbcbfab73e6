using System.Net;
using System.Net.Http.Json;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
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
        await ClusterUsers.SignInAsync(window.Page);
        await Expect(window.Page.Locator("pre.value")).ToHaveTextAsync("old");

        // The new login has ended the one that it replaced.
        await ExpectStatusAsync(cluster.Members[0], token, HttpStatusCode.Unauthorized);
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
