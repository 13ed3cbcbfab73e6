using System.Text.Json.Nodes;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Journeys.Access;

/// <summary>Turns authentication on in a real cluster, and signs root in on its pages.</summary>
internal static class ClusterUsers
{
    /// <summary>Sets <c>hasTicket</c> when a page gets the ticket that keeps it signed in on another member, some time after it is live.</summary>
    public const string NoteTicket = """
        Object.defineProperty(window, "webetcd", {
          configurable: true,
          set(calls) {
            const keepTicket = ticket => { calls.keepTicket(ticket); window.hasTicket = true; };
            Object.defineProperty(window, "webetcd", { value: { ...calls, keepTicket } });
          },
        });
        """;

    public const string Password = "a long word";

    /// <summary>Also writes the key /a/k with the value "old".</summary>
    public static async Task EnableAsync(ClusterMember member)
    {
        await using (Nodes.RemoteNode node = new(new Uri(member.Ports.ClientUrl)))
        {
            await node.PutAsync("/a/k", "old");
        }

        using HttpClient http = new() { BaseAddress = new Uri(member.Ports.ClientUrl) };
        foreach ((string path, object request) in new (string, object)[]
        {
            ("user/add", new { name = "root", password = Password }),
            ("role/add", new { name = "root" }),
            ("user/grant", new { user = "root", role = "root" }),
            ("enable", new { }),
        })
        {
            using HttpResponseMessage answer = await http.PostAsJsonAsync("/v3/auth/" + path, request, TestContext.Current.CancellationToken);
            Assert.True(answer.IsSuccessStatusCode, $"{path}: {await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)}");
        }
    }

    /// <summary>Changes users or roles as root.</summary>
    public static async Task ChangeAsync(ClusterMember member, string path, object request)
    {
        using HttpClient http = ClientOf(member, await LogInAsync(member));
        using HttpResponseMessage answer = await http.PostAsJsonAsync("/v3/auth/" + path, request, TestContext.Current.CancellationToken);
        answer.EnsureSuccessStatusCode();
    }

    public static HttpClient ClientOf(ClusterMember member, string token) =>
        new() { BaseAddress = new Uri(member.Ports.ClientUrl), DefaultRequestHeaders = { { "Authorization", $"Bearer {token}" } } };

    /// <summary>Returns the token of a new login, without a browser.</summary>
    public static async Task<string> LogInAsync(ClusterMember member, string name = "root")
    {
        using HttpClient http = new() { BaseAddress = new Uri(member.Ports.ClientUrl) };
        using HttpResponseMessage answer = await http.PostAsJsonAsync("/v3/auth/authenticate", new { name, password = Password });
        return (string)JsonNode.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["token"]!;
    }

    /// <summary>Fills in the login that the page shows.</summary>
    public static async Task SignInAsync(IPage page, string name = "root")
    {
        await page.Locator("input[name=name]").FillAsync(name);
        await page.Locator("input[name=password]").FillAsync(Password);
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await page.Locator("html[data-live]").WaitForAsync(new() { State = WaitForSelectorState.Attached });
    }
}
