using System.Text.Json.Nodes;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Following;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>On a slow link, a form that is submitted again before its answer writes once. Each answer lets it be submitted again.</summary>
[Collection(BrowserCollection.Name)]
public sealed class RepeatedSubmitJourneyTests(ChromiumFixture chromium)
{
    private const string IsIdle = "() => !webetcdWait.isWaiting() && webetcdActions.pendingSince() === undefined";

    // Submits the form again after each change of the page, until it is gone.
    private const string SubmitUntilGone = """
        form => new MutationObserver(() => form.isConnected && form.requestSubmit()).observe(form, { attributes: true, subtree: true })
        """;

    [Fact]
    public async Task One_lease_is_granted()
    {
        await using RealNode node = await RealNode.StartAsync();
        using SourceLink link = new(node.Address.Port);
        await using Window window = await OpenAsync(link, "/ui/leases?new=1");
        IPage page = window.Page;
        ILocator seconds = page.Locator("input[name=ttl]");
        await seconds.FillAsync("soon");
        await EnterTwiceAsync(seconds);
        await Expect(page.Locator(".plan__form")).ToContainTextAsync("Enter a whole number of seconds above 0.");

        // The form stays for a round trip after the lease is granted.
        await seconds.FillAsync("600");
        await page.Locator(".plan__form").EvaluateAsync(SubmitUntilGone);
        await EnterTwiceAsync(seconds);
        await Expect(page.Locator(".plan__form")).ToHaveCountAsync(0);
        Assert.Single((await GetAsync(node, "leases"))["leases"]!.AsArray());
    }

    [Fact]
    public async Task A_transaction_runs_once_for_each_answered_submit()
    {
        await using RealNode node = await RealNode.StartAsync();
        using SourceLink link = new(node.Address.Port);
        await using Window window = await OpenAsync(link, "/ui/txn?then=put%20k%20v");
        for (int runs = 1; runs <= 2; runs++)
        {
            // The same lines would run again only after a question.
            await window.Page.Locator(".txn textarea[name=value]").FillAsync($"v{runs}");
            await WriteOnceAsync(node, window.Page.Locator(".txn input[name=note]"), $"[role=status][data-result='{runs}']", runs);
        }
    }

    [Fact]
    public async Task A_traced_put_is_written_once()
    {
        await using RealNode node = await RealNode.StartAsync();
        using SourceLink link = new(node.Address.Port);
        await using Window window = await OpenAsync(link, "/ui/trace");
        IPage page = window.Page;
        await page.GetByRole(AriaRole.Button, new() { Name = "Put", Exact = true }).ClickAsync();
        await EnterTwiceAsync(page.Locator("input[name=trace-value]"));
        await Expect(page.Locator("main")).ToContainTextAsync("Enter the key to write.");
        await page.Locator("input[name=trace-key]").FillAsync("k");
        await WriteOnceAsync(node, page.Locator("input[name=trace-key]"), ".trace__result", version: 1);
    }

    [Fact]
    public async Task A_second_Enter_does_not_confirm_the_deletion_of_a_prefix()
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("app/a", "1");
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.ShowAsync("/ui/txn?then=delete-prefix%20app/");
        IPage page = window.Page;

        await page.Locator(".txn input[name=note]").PressAsync("Enter");
        await Expect(page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Cancel" })).ToBeFocusedAsync();
        await page.WaitForFunctionAsync(IsIdle);
        await page.Keyboard.PressAsync("Enter");

        await Expect(page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
        Assert.Single((await GetAsync(node, "keys/app/?prefix"))["keys"]!.AsArray());
    }

    [Fact]
    public async Task A_held_Enter_does_not_confirm_the_deletion_that_it_has_asked_for_but_a_new_one_does()
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("k", "1");
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.ShowAsync("/ui/keys?key=k");
        IPage page = window.Page;
        await page.Locator("[popovertarget=key-menu]:not(#key-menu *)").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Delete key…" }).FocusAsync();
        await page.Keyboard.DownAsync("Enter");
        await Expect(page.Locator("[data-deletes]")).ToBeFocusedAsync();
        await page.WaitForFunctionAsync(IsIdle);

        await page.Keyboard.DownAsync("Enter");
        await page.Keyboard.UpAsync("Enter");
        await page.WaitForFunctionAsync(IsIdle);
        Assert.Single((await GetAsync(node, "keys/k?prefix"))["keys"]!.AsArray());

        await page.Keyboard.PressAsync("Enter");
        await Eventually.TrueAsync("the deletion", async () => (await GetAsync(node, "keys/k?prefix"))["keys"]!.AsArray().Count == 0);
    }

    [Fact]
    public async Task Escape_closes_a_dialog_whose_form_is_waiting_for_its_answer()
    {
        await using RealNode node = await RealNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.ShowAsync("/ui/keys");
        IPage page = window.Page;

        // No component handles this form, so it gets no answer.
        await page.EvaluateAsync("""
            () => {
              const dialog = document.body.appendChild(Object.assign(document.createElement("dialog"), { id: "slow" }));
              dialog.innerHTML = "<form data-answers='0'><input></form>";
              dialog.addEventListener("submit", event => event.preventDefault());
              dialog.showModal();
            }
            """);
        await page.Keyboard.PressAsync("Enter");
        Assert.True(await page.EvaluateAsync<bool>("() => webetcdWait.isWaiting()"));

        await page.Keyboard.PressAsync("Escape");

        Assert.False(await page.EvaluateAsync<bool>("() => document.getElementById('slow').open"));
    }

    /// <summary>Submits again when the node has written, while its answer is still on the link.</summary>
    private static async Task WriteOnceAsync(RealNode node, ILocator field, string result, int version)
    {
        await field.PressAsync("Enter");
        await Eventually.TrueAsync("the write", async () => await VersionAsync() == version);
        await field.EvaluateAsync("(field, result) => document.querySelector(result) || field.form.requestSubmit()", result);
        await Expect(field.Page.Locator(result)).ToBeVisibleAsync();
        await field.Page.WaitForFunctionAsync(IsIdle);
        Assert.Equal(version, await VersionAsync());

        async Task<int> VersionAsync() => (int?)(await GetAsync(node, "keys/k?prefix"))["keys"]?.AsArray().FirstOrDefault()?["version"] ?? 0;
    }

    /// <summary>The page's clock stands still meanwhile, so that only an answer ends its wait.</summary>
    private static async Task EnterTwiceAsync(ILocator field)
    {
        IPage page = field.Page;
        await field.FocusAsync();
        await page.EvaluateAsync("() => { const now = performance.now(); performance.now = () => now; }");
        await page.Keyboard.PressAsync("Enter");
        await page.Keyboard.PressAsync("Enter");
        await page.WaitForFunctionAsync(IsIdle);
        await page.EvaluateAsync("() => { delete performance.now; }");
        await Expect(page.Locator("#waiting")).Not.ToContainTextAsync("type it again");
    }

    private static async Task<JsonNode> GetAsync(RealNode node, string path)
    {
        using HttpClient http = new() { BaseAddress = node.Address };
        return JsonNode.Parse(await http.GetStringAsync(new Uri("/api/v1/" + path, UriKind.Relative)))!;
    }

    private async Task<Window> OpenAsync(SourceLink link, string path)
    {
        Window window = await chromium.OpenAsync(new Uri(link.Url));
        await window.ShowAsync(path);
        link.Slow(TimeSpan.FromMilliseconds(500));
        return window;
    }
}
