using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Crowds;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Memory;
using WebEtcd.SystemTests.Upgrades;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>Texts that do not fit into one message reach the node whole, or stay in the page with the reason.</summary>
[Collection(BrowserCollection.Name)]
public sealed class LongTextJourneyTests(ChromiumFixture chromium) : ClusterTest
{
    private const string Editor = "html[data-live] textarea[name=value]";

    /// <summary>1.4 MB with escapes and characters of several bytes. A browser lays out few long lines faster than many short ones.</summary>
    private static readonly string Large = HardValues.Repeat(HardValues.Repeat("Grüße \"✓\" 12345 ", 70) + "\n", 1000);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_large_value_is_edited_moves_to_another_member_and_is_saved(bool isFromRelease, bool isToRelease)
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Program = ProgramOf(isToRelease), Flags = ["--memory-limit=256MiB"] });
        ClusterMember first = cluster.Members[0];
        first.Program = ProgramOf(isFromRelease);
        await cluster.StartAsync();
        await using Window window = await EditLargeValueAsync(first);

        await first.KillAsync();

        await Expect(window.Page.Locator("#moved")).ToContainTextAsync("What you were typing is kept");
        await SaveLargeDraftAsync(window.Page, cluster.Members[1]);
    }

    [Fact]
    public async Task A_large_draft_survives_the_upgrade_of_its_member()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1, Program = ServerProgram.Released() });
        await using Window window = await EditLargeValueAsync(cluster.Members[0]);

        await cluster.UpgradeAsync(cluster.Members[0]);

        await window.Page.WaitForFunctionAsync("() => 'webetcdPieces' in window");
        await SaveLargeDraftAsync(window.Page, cluster.Members[0]);
    }

    [Fact]
    public async Task A_text_beyond_the_limit_saves_nothing_and_returns_after_a_reload()
    {
        await using RealNode node = await RealNode.StartAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        await tab.EditAsync("app", "old");
        await tab.Value.FillAsync("earlier");
        await Expect(tab.Page.Locator(".draft-changes")).ToContainTextAsync("earlier");

        // Each of these characters takes three bytes in a message, and one place in the browser's storage.
        string text = HardValues.Repeat(new string('€', 2000) + "\n", 1420);
        await SetAsync(tab.Value, text);
        await ExpectRefusedSavesAsync(tab, "too long for the member");

        await tab.Page.ReloadAsync();
        await HasTextAsync(tab.Page, text);
        await Expect(tab.Note).ToContainTextAsync("too long for the member");
        await SetAsync(tab.Value, "shorter");
        await tab.Button("Save").ClickAsync();
        await Eventually.TrueAsync("the saved text", async () => await tab.StoredAsync("app") == "shorter");
        await Expect(tab.Note).ToBeHiddenAsync();
    }

    [Fact]
    public async Task A_text_for_which_the_node_has_no_memory_saves_nothing_and_waits_in_its_page()
    {
        await using RealNode node = await RealNode.StartAsync("--memory-limit=256MiB");
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        await tab.EditAsync("app", "old");
        await tab.Value.FillAsync("earlier");
        await Expect(tab.Page.Locator(".draft-changes")).ToContainTextAsync("earlier");

        using (await UseUpMemoryAsync(node))
        {
            await SetAsync(tab.Value, Large);
            await ExpectRefusedSavesAsync(tab, "no memory for so long a text");
        }

        await UntilReleasedAsync(node);
        await tab.Button("Save").ClickAsync();
        await Eventually.TrueAsync("the saved text", async () => await tab.StoredAsync("app") == Large);
    }

    [Fact]
    public async Task A_draft_for_which_the_node_has_no_memory_is_shown_when_it_has()
    {
        await using RealNode node = await RealNode.StartAsync("--memory-limit=256MiB");
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        await tab.EditAsync("app", "old");
        await SetAsync(tab.Value, Large);

        // The node drops unfinished texts after 30 s. If a slow load takes the draft only after that, the attempt is repeated.
        await Eventually.TrueAsync("a draft that waits for memory", async () =>
        {
            using Connections held = await UseUpMemoryAsync(node);
            await tab.Page.ReloadAsync();
            IJSHandle outcome = await tab.Page.WaitForFunctionAsync(
                $$"""
                () => document.getElementById("input-note").textContent.includes("Your draft is not shown yet") ? "waits"
                  : document.querySelector("{{Editor}}")?.value.length > 1000 && "shown"
                """);
            return await outcome.JsonValueAsync<string>() == "waits";
        });

        await HasTextAsync(tab.Page, Large);
        await Expect(tab.Note).ToBeHiddenAsync();
    }

    [Fact]
    public async Task A_transaction_with_a_long_value_and_a_long_key_returns_and_runs()
    {
        await using RealNode node = await RealNode.StartAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        (string key, string value) = (new string('k', 40_000), Large[..100_000]);
        await tab.Window.GoAsync("/ui/txn?then=put%20t%20v");
        await SetAsync(tab.Page.Locator("input[name=key]"), key);
        await SetAsync(tab.Value, value);
        await tab.Page.WaitForFunctionAsync("() => document.querySelector('[type=hidden][data-draft]').value.length > 140_000");

        await tab.Page.ReloadAsync();
        await HasTextAsync(tab.Page, value);
        await tab.Button("Run transaction").ClickAsync();

        await Expect(tab.Page.Locator("[role=status][data-result='1']")).ToBeVisibleAsync();
        string stored = await tab.CallAsync("kv/range", new { key = CrowdedNode.Utf8(key) });
        Assert.Contains(Convert.ToBase64String(CrowdedNode.Utf8(value)), stored, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_address_opens_and_one_beyond_the_limit_gets_a_message()
    {
        await using RealNode node = await RealNode.StartAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        await tab.Window.GoAsync("/ui/txn#" + new string('a', 100_000));

        await tab.Page.EvaluateAsync("Blazor.navigateTo('ui/txn?then=put%20t%20' + 'v'.repeat(100_000))");
        await HasTextAsync(tab.Page, new string('v', 100_000));

        await tab.Page.EvaluateAsync("Blazor.navigateTo('ui/txn?then=put%20t%20' + 'w'.repeat(140_000))");
        await Expect(tab.Note).ToContainTextAsync("its address has more than 128 KiB");
        await tab.Page.EvaluateAsync("Blazor.navigateTo('ui/txn?then=put%20t%20short')");
        await HasTextAsync(tab.Page, "short");
    }

    private static ServerProgram ProgramOf(bool isRelease) => isRelease ? ServerProgram.Released() : ServerProgram.Target();

    /// <summary>Playwright would type the text, which takes a browser minutes for many lines.</summary>
    private static async Task SetAsync(ILocator field, string text) => await field.EvaluateAsync(
        "(field, text) => { field.focus(); field.value = text; field.dispatchEvent(new Event('input', { bubbles: true })); }", text);

    private static async Task HasTextAsync(IPage page, string text) =>
        await page.WaitForFunctionAsync($"text => document.querySelector('{Editor}')?.value === text", text, new() { PollingInterval = 200 });

    private static async Task SaveLargeDraftAsync(IPage page, ClusterMember member)
    {
        await HasTextAsync(page, "new " + Large);
        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await Eventually.TrueAsync("the saved draft", async () =>
        {
            using HttpResponseMessage response = await member.Process.Http.GetAsync("/api/v1/keys/large", Cancellation);
            return await response.Content.ReadAsStringAsync(Cancellation) == "new " + Large;
        });
    }

    /// <summary>The node still has an earlier text of the field, which neither the first nor a second attempt may save.</summary>
    private static async Task ExpectRefusedSavesAsync(CutPage tab, string reason)
    {
        for (int attempt = 0; attempt < 2; attempt++)
        {
            await (attempt == 0 ? tab.Value.PressAsync("Control+s") : tab.Button("Save").ClickAsync());
            await Expect(tab.Note).ToContainTextAsync(reason);
            await tab.Page.WaitForFunctionAsync("() => webetcdActions.pendingSince() === undefined && !webetcdWait.isWaiting()");
            Assert.Equal("old", await tab.StoredAsync("app"));
            await Expect(tab.Page.Locator("#connection")).ToBeHiddenAsync();
        }
    }

    /// <summary>
    /// Begins ever shorter texts at the browser's address. Up to 5 MB of that caller's half stay free, since a text needs more while it arrives.
    /// </summary>
    private static async Task<Connections> UseUpMemoryAsync(RealNode node)
    {
        Connections held = [];
        foreach (int megabytes in (int[])[8, 8, 4, 4, 2, 1, 0, 0, 0, 0])
        {
            held.Add(await LiveConnection.OpenAsync(node.Address, Cancellation));
            byte[] pieces = LiveConnection.Pieces(new string('x', Math.Max(250_000, megabytes * 1_000_000)));
            await held[^1].CallAsync([.. pieces, .. LiveConnection.Call("ConnectCircuit", [""])], Cancellation);
        }

        return held;
    }

    private static async Task UntilReleasedAsync(RealNode node)
    {
        using HttpClient http = new() { BaseAddress = node.Address };
        await Eventually.TrueAsync("free memory", async () => await MemberMetrics.ReadAsync(http, MemberMetrics.Used("connections")) < 5_000_000);
    }

    private async Task<Window> EditLargeValueAsync(ClusterMember member)
    {
        await using (RemoteNode node = new(new Uri(member.Ports.ClientUrl)))
        {
            await node.PutAsync("large", Large);
        }

        Window window = await chromium.OpenAsync(new Uri(member.Ports.ClientUrl));
        window.Expect(Complaints.NodeGone);
        await window.GoAsync("/ui/keys?key=large");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Edit", Exact = true }).ClickAsync();
        await Expect(window.Page.Locator(Editor)).ToBeFocusedAsync();
        await window.Page.Keyboard.InsertTextAsync("new ");
        await HasTextAsync(window.Page, "new " + Large);
        await window.Page.Locator(Editor).BlurAsync();
        return window;
    }

    private sealed class Connections : List<LiveConnection>, IDisposable
    {
        public void Dispose() => ForEach(static connection => connection.Dispose());
    }
}
