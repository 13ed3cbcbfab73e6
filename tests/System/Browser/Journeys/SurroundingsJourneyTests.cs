using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Pages work over plain HTTP, on a slow link, and while the browser translates them.</summary>
[Collection(BrowserCollection.Name)]
public sealed class SurroundingsJourneyTests(ChromiumFixture chromium)
{
    // Replaces each text node by two font elements, as Chrome does.
    private const string Translate =
        """
        () => {
          const texts = [];
          for (const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); walker.nextNode();) texts.push(walker.currentNode);
          for (const text of texts.filter((node) => node.data.trim() && node.parentElement.translate && !node.parentElement.closest("font"))) {
            const font = document.createElement("font");
            font.appendChild(document.createElement("font")).textContent = `«${text.data}»`;
            text.replaceWith(font);
          }
        }
        """;

    [Fact]
    public async Task A_button_copies_without_the_clipboard_API()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;

        // A page that is opened over HTTP has it only on localhost.
        await page.AddInitScriptAsync("delete Navigator.prototype.clipboard");
        await window.GoAsync("/ui/help");
        ILocator button = page.Locator("main [data-copy]").First;
        string command = (await button.GetAttributeAsync("data-copy"))!;
        await button.ClickAsync();

        await window.GoAsync("/ui/changes");
        await page.Locator("[name=changes-search]").PressAsync("ControlOrMeta+v");
        await Expect(page.Locator("[name=changes-search]")).ToHaveValueAsync(command);
    }

    [Fact]
    public async Task Text_that_is_typed_before_the_page_is_live_is_kept()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        TaskCompletionSource hasTyped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await page.RouteAsync("**/_blazor/negotiate*", async route =>
        {
            await hasTyped.Task;
            await route.ContinueAsync();
        });
        await page.GotoAsync("/ui/keys?new=1");
        await page.Locator("input[name=key]").FillAsync("config/prod/limit");
        await page.Keyboard.PressAsync("Enter");
        await page.Locator("textarea[name=value]").FillAsync("first");

        hasTyped.SetResult();
        await Expect(page.Locator("html[data-live]")).ToBeAttachedAsync();
        await page.Keyboard.TypeAsync(" second");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create key" }).ClickAsync();

        await Expect(page.Locator("pre.value")).ToHaveTextAsync("first second");
        await Expect(page.Locator(".panel__title")).ToContainTextAsync("config/prod/limit");
    }

    [Fact]
    public async Task A_translated_page_follows_changes_and_keeps_keys_and_values()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await node.PutAsync("shop/greeting", "good morning");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=shop/&key=shop/greeting");
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("good morning");

        await page.EvaluateAsync(Translate);
        await Expect(page.Locator("main h1")).ToHaveTextAsync("«Keys»");
        await Expect(page.Locator("main font").Filter(new() { HasTextRegex = new("greeting|morning|shop") })).ToHaveCountAsync(0);

        // The next page removes translated nodes, and its button changes one.
        await page.Locator("nav a[href$='ui/changes']").First.ClickAsync();
        ILocator pause = page.Locator(".page-head__actions button").Last;
        await Expect(pause).ToHaveTextAsync("Pause");
        await page.EvaluateAsync(Translate);
        await Expect(page.Locator("main font").Filter(new() { HasTextRegex = new("greeting|morning") })).ToHaveCountAsync(0);
        await pause.ClickAsync();
        await Expect(pause).ToHaveTextAsync("Resume");
    }
}
