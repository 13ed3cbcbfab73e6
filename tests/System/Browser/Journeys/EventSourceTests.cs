using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The scripts of the manual that follow a folder, as printed.</summary>
[Collection(BrowserCollection.Name)]
public sealed class EventSourceTests(ChromiumFixture browser, KeysNode node) : IClassFixture<KeysNode>
{
    [Fact]
    public async Task The_example_of_the_manual_comes_through_a_502_a_503_and_a_compaction()
    {
        string example = await ReadExampleAsync("rest-api.md");
        await PutAsync("a", "1");
        await PutAsync("b", "1");
        await using Window window = await browser.OpenAsync(new Uri(node.Server.Ports.ClientUrl));
        window.Expect("status of 502", "status of 503", "status of 410");
        await window.GoAsync("/ui");

        // Each fault meets one request. Streams end soon, so that the browser reconnects, and lists have several pages.
        ConcurrentQueue<Func<IRoute, Task>> faults = new();
        await window.Page.RouteAsync("**/api/v1/**", route => faults.TryDequeue(out Func<IRoute, Task>? fault)
            ? fault(route)
            : route.ContinueAsync(new() { Url = route.Request.Url + (route.Request.ResourceType == "fetch" ? "&limit=1" : "&timeout=1") }));
        await window.Page.EvaluateAsync($"() => {{ const show = values => window.shown = [...values].join(' ');\n{example}}}");
        Task ShownAsync(string expected) =>
            Eventually.TrueAsync(expected, async () => await window.Page.EvaluateAsync<string?>("window.shown") == expected);
        await ShownAsync("shop/a,1 shop/b,1");

        faults.Enqueue(route => route.FulfillAsync(new() { Status = 502 }));
        faults.Enqueue(async route =>
        {
            await PutAsync("a", "2");
            await route.FulfillAsync(new() { Status = 503, Body = """{"code":"unavailable"}""" });
        });
        await ShownAsync("shop/a,2 shop/b,1");

        faults.Enqueue(async route =>
        {
            (await node.Client.SendAsync("DELETE", "/keys/shop/a")).Ok();
            await node.Client.GatewayAsync("/v3/kv/compaction", $$"""{"revision":{{await PutAsync("b", "2")}}}""");
            await route.ContinueAsync();
        });
        await ShownAsync("shop/b,2");

        await PutAsync("c", "1");
        (await node.Client.SendAsync("DELETE", "/keys/shop/b")).Ok();
        await ShownAsync("shop/c,1");
    }

    [Fact]
    public async Task The_watch_with_a_token_resumes_after_a_502_and_ends_when_the_token_is_revoked()
    {
        using TestDirectory directory = new();
        await File.WriteAllTextAsync(directory["password"], "rpw");
        await using ServerNode server = await ServerNode.StartAsync(
            ServerProgram.Target(), directory["data"], $"--root-password-file={directory["password"]}", "--bcrypt-cost=4");
        using KeysClient client = new(server.Ports.ClientUrl);
        (string, string) root = ("Authorization", "Basic " + Convert.ToBase64String("root:rpw"u8));
        JsonElement token = (await client.SendAsync("POST", "/tokens", """{"name":"page"}"""u8.ToArray(), root)).Ok().Json;
        (await client.PutAsync("/keys/shop/a", "1", root)).Ok();
        await using Window window = await browser.OpenAsync(new Uri(server.Ports.ClientUrl));
        window.Expect("status of 502", "status of 401");
        await window.Page.GotoAsync("/ui/login");

        // The key b is written between two streams.
        int requests = 0;
        await window.Page.RouteAsync("**/api/v1/**", async route =>
        {
            if (Interlocked.Increment(ref requests) != 2)
            {
                await route.ContinueAsync();
                return;
            }

            (await client.PutAsync("/keys/shop/b", "2", root)).Ok();
            await route.FulfillAsync(new() { Status = 502 });
        });
        await window.Page.EvaluateAsync($$"""
            () => {
              {{await ReadExampleAsync("recipes.md")}}
              window.seen = []
              watch('/api/v1/watch/shop/?prefix&revision=1&timeout=1', '{{token.GetProperty("token")}}', change => seen.push(change.key))
                .then(status => seen.push(status))
            }
            """);
        Task SeenAsync(string expected) =>
            Eventually.TrueAsync(expected, async () => await window.Page.EvaluateAsync<string>("seen.join(' ')") == expected);
        await SeenAsync("shop/a shop/b");

        (await client.SendAsync("DELETE", $"/tokens/{token.GetProperty("id")}", null, root)).Ok();
        await SeenAsync("shop/a shop/b 401");
    }

    private static async Task<string> ReadExampleAsync(string page)
    {
        string manual = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, page));
        return manual.ReplaceLineEndings("\n").Split("```js\n")[1].Split("```")[0];
    }

    private async Task<long> PutAsync(string name, string value) =>
        (await node.Client.PutAsync($"/keys/shop/{name}", value)).Ok().Json.GetProperty("revision").GetInt64();
}
