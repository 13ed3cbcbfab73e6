using System.Collections.Concurrent;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>The script of docs/reference/rest-api.md that follows a folder, as printed.</summary>
[Collection(BrowserCollection.Name)]
public sealed class EventSourceTests(ChromiumFixture browser, KeysNode node) : IClassFixture<KeysNode>
{
    [Fact]
    public async Task The_example_of_the_manual_comes_through_a_502_a_503_and_a_compaction()
    {
        string manual = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "rest-api.md"));
        string example = manual.ReplaceLineEndings("\n").Split("```js\n")[1].Split("```")[0];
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

    private async Task<long> PutAsync(string name, string value) =>
        (await node.Client.PutAsync($"/keys/shop/{name}", value)).Ok().Json.GetProperty("revision").GetInt64();
}
