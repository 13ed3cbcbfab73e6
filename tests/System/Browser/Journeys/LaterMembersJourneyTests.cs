using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Journeys.Access;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Members start and die under an open page.</summary>
[Collection(BrowserCollection.Name)]
public sealed class LaterMembersJourneyTests(ChromiumFixture chromium)
{
    private const string KnowsBoth = "() => webetcdLaterMembers.list().length === 2";

    [Fact]
    public async Task An_idle_page_reloads_and_then_moves_while_a_page_in_use_stays_and_gets_links()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        ClusterMember first = cluster.Members[0];
        cluster.Launch(first);
        await Eventually.TrueAsync("the first member's page", () => AnswersAsync(first));
        await using Window idle = await chromium.OpenAsync(new Uri(first.Ports.ClientUrl));
        idle.Expect(Complaints.NodeGone);
        await using Window typing = await idle.OpenTabAsync();
        await using Window asking = await idle.OpenTabAsync();
        await idle.GoAsync("/ui");
        await typing.GoAsync("/ui/txn?then=put%20k%20v");
        await typing.Page.Locator("textarea[name=value]").FillAsync("half-written");
        await typing.Page.Locator("textarea[name=value]").BlurAsync();
        await asking.GoAsync("/ui/storage");
        await asking.Page.GetByRole(AriaRole.Button, new() { Name = "Defragment…" }).DispatchEventAsync("click");
        await Expect(asking.Page.Locator("dialog[open]")).ToBeVisibleAsync();

        cluster.Launch(cluster.Members[1]);
        cluster.Launch(cluster.Members[2]);
        await typing.Page.WaitForFunctionAsync(KnowsBoth);
        await asking.Page.WaitForFunctionAsync(KnowsBoth);
        await Expect(idle.Page.Locator("html[data-live] meta[name=webetcd-member]")).ToHaveCountAsync(2);
        await first.KillAsync();

        await Expect(idle.Page.Locator("#moved")).ToContainTextAsync($"{first.Name} stopped answering.");
        await Expect(asking.Page.Locator("#connection-links a")).ToHaveCountAsync(2);
        await Expect(asking.Page.Locator("dialog[open]")).ToBeVisibleAsync();
        await Expect(asking.Page.Locator(".serving__health")).ToBeHiddenAsync();
        await Expect(asking.Page.Locator(".live")).ToBeHiddenAsync();
        await Expect(typing.Page.Locator("#connection-links a[target=_blank]")).ToHaveCountAsync(2);
        await Expect(typing.Page.Locator("textarea[name=value]")).ToHaveValueAsync("half-written");
        string link = await typing.Page.Locator("#connection-links a").First.GetAttributeAsync("href") ?? "";
        Assert.Contains(cluster.Running, member => link == $"{member.Ports.ClientUrl}/ui/txn?then=put%20k%20v");
    }

    [Fact]
    public async Task A_page_whose_node_dies_while_it_connects_moves_to_another_member()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        await cluster.StartAsync();
        ClusterMember first = await cluster.LeaderAsync();
        await using Window window = await chromium.OpenAsync(new Uri(first.Ports.ClientUrl));
        window.Expect(Complaints.NodeGone);
        await window.Page.RouteAsync($"{first.Ports.ClientUrl}/_blazor/negotiate*", async route =>
        {
            if (first.IsRunning)
            {
                await first.KillAsync();
            }

            await route.ContinueAsync();
        });
        await window.Page.GotoAsync("/ui");
        await Expect(window.Page.Locator("#moved")).ToContainTextAsync($"{first.Name} stopped answering.");
    }

    [Fact]
    public async Task A_move_to_the_cookie_of_another_user_asks_for_a_sign_in_and_the_old_origin_forgets_the_draft()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Flags = ["--bcrypt-cost=4"] });
        await cluster.StartAsync();
        ClusterMember first = await cluster.LeaderAsync();
        await ClusterUsers.EnableAsync(first);
        await ClusterUsers.ChangeAsync(first, "user/add", new { name = "ann", password = ClusterUsers.Password });
        Uri origin = new UriBuilder(first.Ports.ClientUrl) { Host = "localhost" }.Uri;
        await using Window window = await chromium.OpenAsync(origin);
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        await page.AddInitScriptAsync(ClusterUsers.NoteTicket);
        await page.GotoAsync(first.Ports.ClientUrl + "/ui/login");
        await ClusterUsers.SignInAsync(page, "ann");
        await page.GotoAsync("/ui/keys?prefix=/a/&key=/a/k");
        await ClusterUsers.SignInAsync(page);
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit", Exact = true }).ClickAsync();
        await page.Locator("textarea[name=value]").FillAsync("half-written");
        await page.WaitForFunctionAsync("() => window.hasTicket");
        await page.EvaluateAsync("() => webetcd.keepTicket('')");

        await first.KillAsync();
        await Expect(page.Locator("#ended")).ToContainTextAsync("signed in here as ann");
        await Expect(page.Locator("#moved")).ToContainTextAsync("to continue; your draft is kept.");
        await ClusterUsers.SignInAsync(page);
        await Expect(page.Locator("textarea[name=value]")).ToHaveValueAsync("half-written");
        await Expect(page.Locator(".session__user")).ToHaveTextAsync("root");

        // A page without scripts shows what the old origin has stored.
        await page.RouteAsync("**/stored", route => route.FulfillAsync(new() { ContentType = "text/html", Body = "<link rel=icon href=data:,>" }));
        await page.GotoAsync("/stored");
        Assert.Null(await page.EvaluateAsync<string?>("() => sessionStorage.getItem('webetcd-drafts')"));
    }

    private static async Task<bool> AnswersAsync(ClusterMember member)
    {
        using HttpClient http = new();
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri(member.Ports.ClientUrl + "/ui"), TestContext.Current.CancellationToken);
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
