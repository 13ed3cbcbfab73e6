using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>A draft returns whole, and only where it was typed.</summary>
[Collection(BrowserCollection.Name)]
public sealed class DraftJourneyTests(ChromiumFixture chromium)
{
    [Fact]
    public async Task A_new_key_returns_with_its_expiry_in_its_own_folder()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        ILocator name = tab.Page.Locator("[name=key]");
        await tab.Window.GoAsync("/ui/keys?prefix=prod/&new=1");
        await Expect(name).ToBeFocusedAsync();

        // The value stays empty.
        await name.FillAsync("prod/maintenance");
        await ExpireAsync(tab);

        await tab.Page.EvaluateAsync("Blazor.navigateTo('ui/keys?prefix=staging/&new=1')");
        await Expect(name).ToHaveValueAsync("staging/");
        await Expect(name).ToHaveAttributeAsync("data-takes-focus", "1");
        await Expect(name).ToHaveValueAsync("staging/");
        await Expect(tab.NoteField).ToHaveValueAsync("");

        await tab.Page.GoBackAsync();
        await Expect(name).ToHaveValueAsync("prod/maintenance");
        await ExpectExpiryAsync(tab);
        await tab.Page.ReloadAsync();
        await ExpectExpiryAsync(tab);
        await tab.Button("Create key").ClickAsync();
        await Expect(tab.Page.Locator(".keyfacts")).ToContainTextAsync("expires in");
        await tab.Page.WaitForFunctionAsync("() => !webetcdDrafts.any()");
    }

    [Theory]
    [InlineData(4, "port00=1\r\ntimeout=30")]
    [InlineData(17, "port=1\r\ntimeout=3000")]
    public async Task A_draft_returns_with_its_cursor_and_its_format(int cursor, string saved)
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        await tab.EditAsync("app", "port=1\r\ntimeout=3");
        await tab.Value.FillAsync("port=1\ntimeout=30");
        await tab.Value.EvaluateAsync("(field, at) => field.setSelectionRange(at, at)", cursor);
        await node.PutAsync("app", "one line");

        await tab.Page.ReloadAsync();
        await Expect(tab.Value).ToBeFocusedAsync();
        await tab.Page.Keyboard.TypeAsync("00");
        await Expect(tab.Page.Locator(".editor__state")).ToContainTextAsync("CRLF");
        await tab.Button("Save").ClickAsync();
        await tab.Button("Overwrite with mine").ClickAsync();
        await Expect(tab.Value).ToHaveCountAsync(0);
        Assert.Equal(saved, await tab.StoredAsync("app"));
    }

    [Fact]
    public async Task A_draft_that_never_reaches_the_node_returns_with_the_next_load()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        await tab.EditAsync("app", "old");
        await tab.Value.FillAsync("typed");

        // On the next load, the browser hands out the draft, but its answer never arrives.
        await tab.Page.AddInitScriptAsync("""
            if (!sessionStorage.wasTaken) {
              const takeDraft = (name) => new Promise(() => { sessionStorage.wasTaken = webetcdDrafts.take(name)[0]; });
              let calls;
              Object.defineProperty(window, "webetcd", { get: () => calls, set: (given) => { calls = { ...given, takeDraft }; } });
            }
            """);
        await tab.Page.ReloadAsync();
        await tab.Page.WaitForFunctionAsync("() => sessionStorage.wasTaken === 'typed' && document.documentElement.dataset.live");

        await tab.Page.ReloadAsync();
        await Expect(tab.Value).ToHaveValueAsync("typed");
    }

    [Fact]
    public async Task The_editor_keeps_its_expiry_and_a_link_needs_a_connection()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        ILocator otherKey = tab.Page.Locator("[data-key=other] .entry");
        await node.PutAsync("other", "v");
        await tab.EditAsync("app", "old");
        await ExpireAsync(tab);

        await tab.CutAsync();
        await tab.NoticeAsync();
        await otherKey.ClickAsync();
        await Expect(tab.Note).ToContainTextAsync("The link was not opened");
        await tab.RestoreAsync();
        await Expect(tab.Note).ToBeHiddenAsync();

        await otherKey.ClickAsync();
        await Expect(tab.Page.Locator(".panel__title")).ToHaveTextAsync("other");
        await tab.Page.GoBackAsync();
        await ExpectExpiryAsync(tab);

        // Before the browser has noticed the cut, the address changes, but the form stays.
        await tab.CutAsync();
        await otherKey.ClickAsync();
        await tab.NoticeAsync();
        await ExpectExpiryAsync(tab);
    }

    [Fact]
    public async Task A_transaction_returns_after_Back_and_not_at_another_address()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        IPage page = tab.Page;
        ILocator kept = page.Locator("[type=hidden][data-draft]");
        await tab.Window.GoAsync("/ui/txn?then=put%20t%20v");
        await tab.Value.FillAsync("typed");
        await tab.NoteField.FillAsync("why");
        await Expect(kept).ToHaveValueAsync("then put t typed");

        foreach ((string other, string shown) in new[] { ("ui/keys", ".keys"), ("ui/txn?then=get%20x", "[type=hidden][value='then get x']") })
        {
            await page.EvaluateAsync("address => Blazor.navigateTo(address)", other);
            await Expect(page.Locator(shown)).ToBeAttachedAsync();
            await page.GoBackAsync();
            await Expect(tab.Value).ToHaveValueAsync("typed");
            await Expect(tab.NoteField).ToHaveValueAsync("why");
        }

        await tab.Button("Clear").ClickAsync();
        await page.ReachAsync("/ui/txn");
        await Expect(kept).ToHaveAttributeAsync("data-draft", "txn");
        await page.GoBackAsync();
        await Expect(tab.Value).ToHaveValueAsync("v");
        Assert.Empty(await page.EvaluateAsync<string[]>("webetcdDrafts.list('txn')"));
    }

    [Fact]
    public async Task A_draft_survives_reloads_at_an_address_that_changed_without_a_connection()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        await node.PutAsync("other", "v");
        await tab.EditAsync("app", "old");
        await tab.Value.FillAsync("typed");
        await ExpireAsync(tab);

        await tab.CutAsync();
        await tab.Page.Locator("[data-key=other] .entry").ClickAsync();
        await tab.Page.WaitForFunctionAsync("() => location.search.includes('key=other')");
        await tab.NoticeAsync();
        await tab.RestoreAsync();
        for (int i = 0; i < 2; i++)
        {
            await tab.Page.ReloadAsync();
            await Expect(tab.Page.Locator("html[data-live] [data-loaded-key=other]")).ToBeVisibleAsync();
        }

        await tab.Page.Locator("[data-key=app] .entry").ClickAsync();
        await Expect(tab.Value).ToHaveValueAsync("typed");
        await ExpectExpiryAsync(tab);
    }

    [Fact]
    public async Task A_transaction_that_has_written_is_no_draft_until_it_is_changed()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        IPage page = tab.Page;
        await tab.Window.GoAsync("/ui/txn?then=put%20t%20v");

        await RunAsync("first");
        await LeaveAsync();
        Assert.Empty(await page.EvaluateAsync<string[]>("webetcdDrafts.list('txn')"));
        await page.GoBackAsync();
        await Expect(tab.Value).ToHaveValueAsync("v");

        await RunAsync("second");
        Assert.DoesNotContain("second", await page.EvaluateAsync<string>("webetcdDrafts.keep(), JSON.stringify(sessionStorage)"), StringComparison.Ordinal);
        await TypeAsync("third");
        await LeaveAsync();
        await page.GoBackAsync();
        await Expect(tab.Value).ToHaveValueAsync("third");

        async Task TypeAsync(string value)
        {
            await tab.Value.FillAsync(value);
            await Expect(page.Locator("[type=hidden][data-draft]")).ToHaveValueAsync("then put t " + value);
        }

        async Task RunAsync(string value)
        {
            await TypeAsync(value);
            await tab.Button("Run transaction").ClickAsync();
            await Expect(page.Locator("[role=status][data-result='1']")).ToBeVisibleAsync();
            Assert.Equal(value, await tab.StoredAsync("t"));
        }

        async Task LeaveAsync()
        {
            await page.EvaluateAsync("Blazor.navigateTo('ui/keys')");
            await Expect(page.Locator(".keys")).ToBeAttachedAsync();
        }
    }

    [Fact]
    public async Task Clear_at_a_link_keeps_the_draft_of_the_plain_address()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        ILocator kept = tab.Page.Locator("[type=hidden][data-draft]");
        await tab.Window.GoAsync("/ui/txn");
        await tab.Button("Add operation to Then").ClickAsync();
        await tab.Page.Locator("input[name=key]").FillAsync("t");
        await tab.Value.FillAsync("typed");
        await Expect(kept).ToHaveValueAsync("then put t typed");

        await tab.Page.EvaluateAsync("Blazor.navigateTo('ui/txn?then=get%20x')");
        await Expect(kept).ToHaveValueAsync("then get x");
        await tab.Button("Clear").ClickAsync();
        await Expect(kept).ToHaveValueAsync("then put t typed");
    }

    private static async Task ExpireAsync(CutPage tab)
    {
        await tab.Page.Locator("[name=expiry]").SelectOptionAsync("Expire");
        await tab.Page.Locator("[name=expiry-text]").FillAsync("10m");
        await tab.NoteField.FillAsync("why");
    }

    private static async Task ExpectExpiryAsync(CutPage tab)
    {
        await Expect(tab.Page.Locator("[name=expiry-text]")).ToHaveValueAsync("10m");
        await Expect(tab.Page.Locator("[name=expiry]")).ToHaveValueAsync("Expire");
        await Expect(tab.NoteField).ToHaveValueAsync("why");
    }
}
