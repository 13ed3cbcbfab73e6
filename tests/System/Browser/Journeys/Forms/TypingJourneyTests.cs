using Microsoft.Playwright;
using WebEtcd.Shared.Observation;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>What happens in the cluster does not disturb a user who is typing.</summary>
[Collection(BrowserCollection.Name)]
public sealed class TypingJourneyTests(ChromiumFixture chromium)
{
    [Theory]
    [InlineData("input[name=key]")]
    [InlineData("textarea[name=value]")]
    public async Task Half_typed_text_stays_when_the_quorum_goes_and_returns(string selector)
    {
        await using DemoNode node = await DemoNode.StartAsync(members: 3);

        // Without a quorum, the browser would probe the other members, which do not exist.
        node.Observer.Publish(node.Observer.Current with { Members = [.. node.Observer.Current.Members.Select(member => member with { ClientUrls = [] })] });
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.ShowAsync("/ui/keys?new=1");
        ILocator submit = page.Locator(".writing [type=submit]");
        await page.Locator(selector).ClickAsync();
        await page.Keyboard.TypeAsync("ha");

        ClusterView healthy = node.Observer.Current;
        MemberView Cut(MemberView member) => member with { Reachable = member.MemberId == healthy.ServingMemberId };
        node.Observer.Publish(healthy with { Members = [.. healthy.Members.Select(Cut)] });
        await Expect(submit).ToBeDisabledAsync();
        await page.Keyboard.TypeAsync("l");
        node.Observer.Publish(healthy);
        await Expect(submit).ToBeEnabledAsync();
        await page.Keyboard.TypeAsync("f");

        await Expect(page.Locator(selector)).ToHaveValueAsync("half");
    }

    [Fact]
    public async Task The_list_holds_still_while_the_field_of_a_row_is_open()
    {
        await using RealNode node = await RealNode.StartAsync();
        await using CutPage cut = await EditRowAsync(node);
        IPage page = cut.Page;
        await Parallel.ForAsync(0, 100, async (i, _) => await node.PutAsync($"k{i}", "1"));
        await Expect(page.Locator(".keys__foot")).ToContainTextAsync("Paused while you edit a value.");
        await Expect(page.Locator(".entry")).ToHaveCountAsync(1);

        await page.Keyboard.TypeAsync(".example.com/v2\n");
        await Expect(page.Locator(".keys__foot")).ToContainTextAsync("101 keys");
        await Expect(page.Locator(".keys__foot")).Not.ToContainTextAsync("Paused");
        Assert.Equal("https://pay.example.com/v2", await cut.StoredAsync("url"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task A_field_that_the_user_has_left_holds_the_list_only_with_typed_text(bool hasTyped, bool leavesByFocus)
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("url", "old");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.ShowAsync("/ui/keys");
        await page.Locator("[data-key=url] [data-revision]").ClickAsync();
        await page.Keyboard.TypeAsync(hasTyped ? "new" : "");

        // Switching windows raises these events, and the field stays the active element.
        ILocator field = page.Locator(".rowedit__input");
        foreach (string type in new[] { "blur", "focusout", "focus", "focusin" })
        {
            await field.DispatchEventAsync(type);
        }

        await Expect(field).ToBeFocusedAsync();
        await (leavesByFocus ? page.Locator("#keys-search").FocusAsync() : page.Locator(".serving__word").DispatchEventAsync("pointerdown"));
        await page.Mouse.MoveAsync(0, 0);
        await Expect(field).ToHaveCountAsync(hasTyped ? 1 : 0);
        await node.PutAsync("later", "1");
        await Expect(page.Locator(".keys__foot")).ToContainTextAsync(hasTyped ? "Paused while you edit a value." : "2 keys");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_field_in_a_window_without_the_focus_holds_the_list_only_with_typed_text(bool hasTyped)
    {
        await using RealNode node = await RealNode.StartAsync();
        await node.PutAsync("url", "old");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.ShowAsync("/ui/keys");
        await page.Locator("[data-key=url] [data-revision]").ClickAsync();
        await page.Mouse.MoveAsync(0, 0);
        await page.Keyboard.TypeAsync(hasTyped ? "new" : "");

        await SwitchWindowAsync(page, hasFocus: false);
        await node.PutAsync("later", "1");
        ILocator foot = page.Locator(".keys__foot");
        await Expect(foot).ToContainTextAsync(hasTyped ? "Paused while you edit a value." : "2 keys");
        await Expect(page.Locator(".rowedit__input")).ToHaveCountAsync(1);

        await SwitchWindowAsync(page, hasFocus: true);
        await node.PutAsync("last", "1");
        await Expect(foot).ToContainTextAsync("Paused while you edit a value.");
    }

    [Fact]
    public async Task The_rest_of_a_text_whose_row_has_vanished_is_no_shortcut()
    {
        await using RealNode node = await RealNode.StartAsync();
        await Parallel.ForAsync(0, 300, async (i, _) => await node.PutAsync($"v{i}", "1"));
        await using CutPage cut = await EditRowAsync(node);
        IPage page = cut.Page;
        await page.Locator(".keytable__box").EvaluateAsync("box => box.scrollTop = box.scrollHeight");
        await Expect(page.Locator(".unsaved")).ToContainTextAsync("url = https://pay");

        await page.Keyboard.TypeAsync("/v2\n");
        await Expect(cut.Note).ToContainTextAsync("the page ignores your typing");
        await Expect(page.Locator("#keys-search")).Not.ToBeFocusedAsync();

        await page.Keyboard.PressAsync("Escape");
        await Expect(cut.Note).ToBeHiddenAsync();
        await page.Keyboard.PressAsync("/");
        await Expect(page.Locator("#keys-search")).ToBeFocusedAsync();
    }

    // An automated browser always reports the focus. The last call returns after the node has handled the field's report.
    private static async Task SwitchWindowAsync(IPage page, bool hasFocus) => await page.EvaluateAsync(
        """
        async hasFocus => {
          document.hasFocus = () => hasFocus;
          window.dispatchEvent(new Event(hasFocus ? "focus" : "blur"));
          await new Promise(resolve => setTimeout(resolve));
          await (await document.getElementById("rowedit-note").webetcdNode).invokeMethodAsync("Keep", "", "", "");
        }
        """,
        hasFocus);

    private async Task<CutPage> EditRowAsync(RealNode node)
    {
        await node.PutAsync("url", "old");
        CutPage cut = await CutPage.OpenAsync(chromium, node);
        await cut.Window.ShowAsync("/ui/keys");
        await cut.Page.Locator("[data-key=url] [data-revision]").ClickAsync();
        await cut.Page.Mouse.MoveAsync(0, 0);
        await cut.Page.Keyboard.TypeAsync("https://pay");

        // The node has handled the report of the open field when it answers a later call.
        await cut.Page.EvaluateAsync("async () => (await document.getElementById('rowedit-note').webetcdNode).invokeMethodAsync('Keep', '', '', '')");
        return cut;
    }
}
