using System.Text;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Journeys.Access;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Roles, the holder of a lock and the phase of a standby change under an open page.</summary>
[Collection(BrowserCollection.Name)]
public sealed class ChangingWorldJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task Open_tabs_lose_the_keys_of_a_revoked_role_but_no_draft_and_get_them_back()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Size = 1, Flags = ["--bcrypt-cost=4"] });
        await cluster.StartAsync();
        ClusterMember member = cluster.Members[0];
        await ClusterUsers.EnableAsync(member);
        await ClusterUsers.ChangeAsync(member, "role/add", new { name = "app" });
        await ClusterUsers.ChangeAsync(
            member, "role/grant", new { name = "app", perm = new { permType = "READWRITE", key = Base64("/a/"), range_end = Base64("/a0") } });
        await ClusterUsers.ChangeAsync(member, "user/add", new { name = "ann", password = ClusterUsers.Password });
        await ClusterUsers.ChangeAsync(member, "user/grant", new { user = "ann", role = "app" });
        await using Window keys = await chromium.OpenAsync(new Uri(member.Ports.ClientUrl));
        await keys.Page.GotoAsync("/ui/keys?prefix=/a/&key=/a/k");
        await ClusterUsers.SignInAsync(keys.Page, "ann");
        await Button(keys, "Edit").ClickAsync();
        await keys.Page.Locator("textarea[name=value]").FillAsync("mine");
        await using Window changes = await keys.OpenTabAsync();
        await changes.GoAsync("/ui/changes");
        await using Window overview = await keys.OpenTabAsync();
        await overview.GoAsync("/ui");
        ILocator[] rows = [keys.Page.Locator(".entry__name"), changes.Page.Locator(".changes"), overview.Page.Locator(".recent__row")];
        await Task.WhenAll(rows.Select(row => Expect(row).ToHaveCountAsync(1)));

        await ClusterUsers.ChangeAsync(member, "user/revoke", new { name = "ann", role = "app" });
        await Task.WhenAll(rows.Select(row => Expect(row).ToHaveCountAsync(0)));
        await Expect(keys.Page.Locator(".panel .notice--error")).ToContainTextAsync("Your roles do not allow this.");
        await Expect(keys.Page.Locator("textarea[name=value]")).ToHaveValueAsync("mine");

        await ClusterUsers.ChangeAsync(member, "user/grant", new { user = "ann", role = "app" });
        await Task.WhenAll(rows.Select(row => Expect(row).ToHaveCountAsync(1)));
        await Button(keys, "Save").ClickAsync();
        await Expect(keys.Page.Locator("pre.value")).ToHaveTextAsync("mine");
    }

    [Fact]
    public async Task A_release_asks_again_when_the_lease_of_the_holder_has_ended()
    {
        await using RealNode node = await RealNode.StartAsync();
        long[] leases = [await node.GrantAsync(600), await node.GrantAsync(600)];
        await node.PutAsync($"job/{leases[0]:x}", "", leases[0]);
        await node.PutAsync($"job/{leases[1]:x}", "", leases[1]);
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/leases?show=locks");
        await Button(window, "Release job").ClickAsync();
        ILocator dialog = window.Page.Locator("dialog[open]");
        await dialog.Locator("input").FillAsync($"{leases[0]:x}");

        using HttpClient http = new() { BaseAddress = node.Address };
        using StringContent lease = new($$"""{"ID":"{{leases[0]}}"}""");
        using HttpResponseMessage ended = await http.PostAsync("/v3/lease/revoke", lease, TestContext.Current.CancellationToken);
        ended.EnsureSuccessStatusCode();
        await Button(window, "Revoke lease").ClickAsync();

        await Expect(dialog).ToContainTextAsync("The holder has changed.");
        await Expect(dialog.Locator("input")).ToHaveValueAsync("");
        await dialog.Locator("input").FillAsync($"{leases[1]:x}");
        await Button(window, "Revoke lease").ClickAsync();
        await Expect(window.Page.Locator(".result")).ToContainTextAsync($"Lease {leases[1]:x} is revoked");
    }

    [Fact]
    public async Task A_rehearsal_gives_way_to_the_takeover_of_another_client_and_to_its_reversal()
    {
        await using RealNode source = await RealNode.StartAsync();
        await source.PutAsync("k", "v");
        await using RealNode standby = await RealNode.StartAsync($"--follow={source.Address.GetLeftPart(UriPartial.Authority)}");
        await using Window watching = await chromium.OpenAsync(standby.Address);
        await watching.GoAsync("/ui/follow");
        await Button(watching, "Rehearse").ClickAsync();
        ILocator note = watching.Page.Locator("#steps-title + p");
        await Expect(note).ToContainTextAsync("ready, nothing was changed");

        await using Window acting = await watching.OpenTabAsync();
        await acting.GoAsync("/ui/follow");
        await Button(acting, "Take over…").ClickAsync();
        await acting.Page.GetByLabel("Block writes at the source first").CheckAsync();
        await acting.Page.Locator("input[name=confirm]").FillAsync("take over");
        await Button(acting, "Take over").ClickAsync();
        await Expect(note).ToHaveTextAsync("done");

        await Button(acting, "Go back…").ClickAsync();
        await Button(acting, "Go back").ClickAsync();
        await Expect(Button(watching, "Rehearse")).ToBeVisibleAsync();
        await Expect(watching.Page.Locator(".step")).ToHaveCountAsync(0);
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static ILocator Button(Window window, string name) => window.Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });
}
