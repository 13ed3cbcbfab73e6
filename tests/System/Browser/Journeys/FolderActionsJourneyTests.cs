using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Promotes keys, takes a run back, and changes keys by keyboard, on a real node.</summary>
[Collection(BrowserCollection.Name)]
public sealed class FolderActionsJourneyTests(ChromiumFixture chromium)
{
    private const int Keys = 540;

    [Fact]
    public async Task Three_of_twenty_differences_are_promoted_in_at_most_eight_clicks()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await FillAsync(node, "/config/prod/", _ => "old");
        await FillAsync(node, "/config/staging/", i => i % 27 == 26 ? $"new {i}" : "old");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/config/staging/");
        await page.EvaluateAsync("() => { window.clicks = 0; document.addEventListener('mousedown', () => window.clicks++, true); }");
        await ChooseAsync(page, "Promote to…");
        await page.GetByRole(AriaRole.Button, new() { Name = "/config/prod/" }).ClickAsync();
        await Expect(page.Locator(".bulk__fates button")).ToHaveTextAsync(["20 to change", "520 unchanged"]);
        foreach (int row in new[] { 0, 1, 3 })
        {
            ILocator line = page.Locator(".differences tbody tr").Nth(row);
            await Expect(line.Locator(".brief__text")).ToHaveTextAsync(["old", $"new {(27 * row) + 26}"]);
            await line.GetByRole(AriaRole.Checkbox).CheckAsync();
        }

        await window.AssertCleanInBothThemesAsync("a promotion");
        await page.GetByRole(AriaRole.Button, new() { Name = "Promote 3 keys" }).ClickAsync();
        await Expect(page.Locator(".bulk__result")).ToContainTextAsync("3 keys promoted.");
        await Expect(page.Locator(".bulk__result")).ToBeFocusedAsync();
        Assert.InRange(await page.EvaluateAsync<int>("window.clicks"), 1, 8);

        await page.SetViewportSizeAsync(390, 900);
        await ChooseAsync(page, "Compare with…");
        await page.GetByRole(AriaRole.Button, new() { Name = "/config/prod/" }).ClickAsync();
        await Expect(page.Locator(".bulk__subject")).ToContainTextAsync("17 of 540 keys differ.");
        await Expect(page.Locator(".differences tbody td").First).ToHaveTextAsync("/config/prod/080");
        await page.Locator(".differences__open").First.ClickAsync();
        await Expect(page.Locator(".diff__line--added")).ToContainTextAsync("new 80");
        await window.AssertCleanInBothThemesAsync("two folders in a narrow window");
        Assert.Equal(0, await page.Locator(".bulk").EvaluateAsync<int>("form => form.scrollWidth - form.clientWidth"));
    }

    [Fact]
    public async Task One_undo_takes_back_a_renamed_folder()
    {
        await using RealNode node = await RealNode.StartAsync();
        await FillAsync(node, "/old/", i => $"value {i}");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/old/");
        await ChooseAsync(page, "Rename folder…");
        await page.Locator("input[name=bulk-target]").FillAsync("/new");
        await page.Keyboard.PressAsync("Enter");
        await page.GetByRole(AriaRole.Button, new() { Name = "Rename 540 keys" }).ClickAsync();
        await Expect(page.Locator(".bulk__result")).ToContainTextAsync("540 keys renamed.");
        await node.PutAsync("/new/007", "edited since");

        await window.GoAsync("/ui/changes");
        await Expect(page.Locator(".change__key--run")).ToHaveTextAsync(["rename 540 keys from /old/ to /new/"]);
        await window.AssertCleanInBothThemesAsync("a run among the changes");
        await page.Locator(".change:has(.change__key--run) .change__undo").ClickAsync();
        await Expect(page.Locator(".bulk__left")).ToContainTextAsync("left alone: /new/007");
        await page.Locator(".bulk__run .button").ClickAsync();
        await Expect(page.Locator(".bulk__result")).ToContainTextAsync("Partly undone: 540 keys restored, 539 deleted.");
        await window.AssertCleanInBothThemesAsync("an undone run");
        await window.GoAsync("/ui/keys?prefix=/new/");
        await Expect(page.Locator(".entry__value")).ToHaveTextAsync(["edited since"]);
        await window.GoAsync("/ui/diff?from=541");
        await Expect(page.Locator(".differences tbody td:first-child")).ToHaveTextAsync(["/new/007"]);
    }

    [Fact]
    public async Task Keys_are_changed_renamed_and_deleted_by_keyboard_alone()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await node.PutAsync("/app/host", "db1");
        await node.PutAsync("/app/limit", "10");
        await node.PutAsync("/app/notes", "one\ntwo");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        ILocator focusedRow = page.Locator(".entry:focus");
        await window.GoAsync("/ui/keys?prefix=/app/");
        await Expect(page.Locator(".entry[tabindex='0']")).ToHaveCountAsync(1);
        await PressAsync(page, "ArrowDown", "ArrowDown", "F2");
        await Expect(page.Locator(".rowedit__input")).ToBeFocusedAsync();
        await window.AssertCleanInBothThemesAsync("a value that is edited in its row");
        await PressAsync(page, "9", "Escape");
        await Expect(focusedRow).ToHaveTextAsync("limit");

        await PressAsync(page, "F2", "2", "5", "Enter");
        await Expect(page.Locator(".entry__value")).ToHaveTextAsync(["db1", "25", "one two"]);
        await Expect(focusedRow).ToHaveTextAsync("limit");

        await PressAsync(page, "Shift+F2");
        await Expect(page.Locator("input[name=key-name]")).ToBeFocusedAsync();
        await window.AssertCleanInBothThemesAsync("the dialog that renames a key");
        await PressAsync(page, "m", "a", "x", "Enter");
        await Expect(page.Locator(".panel__title:focus")).ToHaveTextAsync("/app/max");
        await PressAsync(page, "Escape");
        await Expect(page.Locator(".keys__detail")).ToHaveCountAsync(0);
        await Expect(focusedRow).ToHaveTextAsync("max");

        // A value of several lines opens in the editor.
        await PressAsync(page, "ArrowDown", "F2");
        await Expect(page.Locator(".writing :focus")).ToHaveCountAsync(1);
        await PressAsync(page, "Control+a", "x", "Control+s");
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("x");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Edit", Exact = true })).ToBeFocusedAsync();
        await PressAsync(page, "Delete");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Delete key" })).ToBeFocusedAsync();
        await PressAsync(page, "Enter");
        await Expect(page.Locator(".entry__name")).ToHaveTextAsync(["host", "max"]);
        await Expect(focusedRow).ToHaveTextAsync("max");
    }

    [Fact]
    public async Task Text_in_a_row_survives_another_row_and_a_reload_and_Tab_saves()
    {
        await using RealNode node = await RealNode.StartBusyAsync();
        await node.PutAsync("/app/a", "first");
        await node.PutAsync("/app/b", "second");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/keys?prefix=/app/");
        foreach ((string row, string text) in new[] { ("/app/a", "one"), ("/app/b", "two") })
        {
            await page.Locator($"tr:has(a[href*='key={row}']) .keytable__editable").ClickAsync();
            await Expect(page.Locator($"[data-key='{row}'] .rowedit__input")).ToBeFocusedAsync();
            await page.Keyboard.TypeAsync(text);
        }

        await Expect(page.Locator(".unsaved__text")).ToHaveTextAsync(["/app/a = one"]);
        await window.AssertCleanInBothThemesAsync("an unsaved value");
        await window.GoAsync("/ui/keys?prefix=/app/");
        await Expect(page.Locator(".unsaved__text")).ToHaveTextAsync(["/app/a = one", "/app/b = two"]);
        await page.GetByRole(AriaRole.Button, new() { Name = "Discard: /app/a" }).ClickAsync();
        await page.Locator(".keytable__editable").Last.ClickAsync();
        await Expect(page.Locator(".rowedit__input")).ToBeFocusedAsync();
        await PressAsync(page, "Tab");
        await Expect(page.Locator(".undo")).ToContainTextAsync("Undo writes “second”.");
        await window.GoAsync("/ui/keys?prefix=/app/");
        await Expect(page.Locator(".entry__value")).ToHaveTextAsync(["first", "two"]);
        await Expect(page.Locator(".unsaved")).ToHaveCountAsync(0);
    }

    private static Task FillAsync(RealNode node, string folder, Func<int, string> valueOf) => Parallel.ForEachAsync(
        Enumerable.Range(0, Keys),
        new ParallelOptions { MaxDegreeOfParallelism = 16 },
        (i, _) => new ValueTask(node.PutAsync($"{folder}{i:d3}", valueOf(i))));

    private static async Task ChooseAsync(IPage page, string item)
    {
        await page.Locator(".menu__open").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = item }).ClickAsync();
    }

    private static async Task PressAsync(IPage page, params string[] keys)
    {
        foreach (string key in keys)
        {
            await page.Keyboard.PressAsync(key);
        }
    }
}
