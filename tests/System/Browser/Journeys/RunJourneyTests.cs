using System.Text.Json;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>A large run whose node dies is shown as unfinished by the other members, and finished there.</summary>
[Collection(BrowserCollection.Name)]
public sealed class RunJourneyTests(ChromiumFixture chromium)
{
    private const int KeyCount = 50_000;
    private const int KeysOfFile = 10_000;

    [Fact]
    public async Task A_rename_whose_node_is_killed_is_finished_on_another_member()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions());
        await cluster.StartAsync();
        ClusterMember first = await cluster.LeaderAsync();
        using KeysClient other = new(cluster.Members.First(member => member != first).Ports.ClientUrl);
        foreach (int[] numbers in Enumerable.Range(0, KeyCount).Chunk(KeysOfFile))
        {
            byte[] file = JsonSerializer.SerializeToUtf8Bytes(numbers.ToDictionary(i => $"{i:d5}", i => $"value {i}"));
            (await other.SendAsync("POST", "/import/old", file)).Ok();
        }

        // The limit keeps the run from ending before its node does.
        (await other.PutAsync("/limits/new", """{"maxWritesPerSecond": 100}""")).Ok();
        await using Window window = await chromium.OpenAsync(new Uri(first.Ports.ClientUrl));
        window.Expect(Complaints.NodeGone);
        IPage page = window.Page;
        await window.GoAsync("/ui/copy?from=old/&to=new/&rename=1");
        await Expect(page.Locator(".bulk__steps")).ToContainTextAsync("takes several steps");
        await page.Locator(".bulk__run .button").ClickAsync();
        await Eventually.TrueAsync("a step", async () => (await other.GetAsync("/runs")).Json.GetProperty("runs").GetArrayLength() > 0);
        await page.Locator("nav a[href*=changes]").First.ClickAsync();
        await Expect(page.Locator(".change__key--run").First).ToContainTextAsync("running: ");
        await first.KillAsync();

        await Expect(page.Locator(".unfinished")).ToContainTextAsync("keys renamed from old/ to new/");
        JsonElement run = (await other.GetAsync("/runs")).Ok().Json.GetProperty("runs")[0];
        int written = run.GetProperty("written").GetInt32();
        Assert.Equal((KeyCount, written), (run.GetProperty("total").GetInt32(), await CountAsync(other, "new/")));
        Assert.InRange(written, 1, KeyCount - 1);
        await window.AssertCleanInBothThemesAsync("an unfinished run");
        (await other.SendAsync("DELETE", "/limits/new")).Ok();

        await page.GetByRole(AriaRole.Link, new() { Name = "Finish…" }).ClickAsync();
        await page.Locator(".bulk__run .button").ClickAsync();
        await Eventually.TrueAsync("the end of the run", async () => await CountAsync(other, "old/") == 0);
        await Expect(page.Locator(".bulk__result")).ToContainTextAsync("keys renamed.");
        await Expect(page.Locator(".unfinished")).ToHaveCountAsync(0);
        JsonElement all = await other.GatewayAsync("/v3/kv/range", """{"key": "AA==", "range_end": "AA=="}""");
        Assert.Equal(
            Enumerable.Range(0, KeyCount).Select(i => $"new/{i:d5}=value {i}"),
            all.GetProperty("kvs").EnumerateArray().Select(kv => $"{TextOf(kv.GetProperty("key"))}={TextOf(kv.GetProperty("value"))}"));
    }

    private static string TextOf(JsonElement bytes) => System.Text.Encoding.UTF8.GetString(bytes.GetBytesFromBase64());

    private static async Task<int> CountAsync(KeysClient client, string folder) =>
        (await client.GetAsync($"/keys/{folder}?prefix&limit=1&keysOnly")).Ok().Json.GetProperty("count").GetInt32();
}
