using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Views and edits one value.</summary>
[Collection(BrowserCollection.Name)]
public sealed class ValueJourneyTests(ChromiumFixture chromium)
{
    private const string Json = "{\"name\":\"web\",\"port\":80,\"list\":[1,2,3],\"more\":{\"a\":1,\"b\":2,\"since\":1767323045}}";

    // Special characters, escapes and unclosed brackets: the value must not change.
    private const string Odd = "{\"a\\\"b\": -1.5e3, 'x' <b>&amp;</b>\n- k: |\n    a: b\n\n  # c\n[t]\nx = \"\"\"\n<!-- \n--> <a b='c\n'>]]>\u2028\t\"open";

    private static readonly string[] Languages = ["json", "yaml", "toml", "xml", "pem", "facts", "none"];

    [Fact]
    public async Task The_parts_of_a_text_are_the_text()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await OpenAsync(node, Json);
        await window.Page.Locator(".code__line .syn-key").First.WaitForAsync();
        string[] broken = await window.Page.EvaluateAsync<string[]>(
            """
            ([text, languages]) => languages.filter((language) => {
              let state = null;
              return text.split("\n").some((line) => {
                const [parts, next] = webetcdSyntax.parts(language, line, state);
                state = next;
                return parts.map(([part]) => part).join("") !== line;
              });
            })
            """,
            new object[] { Odd, Languages });
        Assert.Empty(broken);
    }

    [Theory]
    [InlineData(1280)]
    [InlineData(390)]
    public async Task A_value_is_searched_folded_and_explained(int width)
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await OpenAsync(node, Json, width);
        IPage page = window.Page;
        await page.GetByLabel("Find in value").FillAsync("\"b\"");
        await Expect(page.Locator(".sheet__count")).ToHaveTextAsync("1 of 1");
        await page.GetByRole(AriaRole.Button, new() { Name = "Fold", Exact = true }).ClickAsync();
        await Expect(page.Locator(".code__line", new() { HasText = "\"b\"" })).ToBeHiddenAsync();
        await page.GetByLabel("Find in value").PressAsync("Enter");
        await Expect(page.Locator(".code__line", new() { HasText = "\"b\"" })).ToBeVisibleAsync();
        await Expect(page.Locator(".syn-explained")).ToHaveAttributeAsync("title", new System.Text.RegularExpressions.Regex("^2026-01-02 03:04:05 UTC"));
        await page.GetByRole(AriaRole.Button, new() { Name = "Explain" }).ClickAsync();
        await Expect(page.Locator("code-view[data-explained]")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task A_value_whose_layout_is_cut_is_copied_as_stored_and_searched_to_its_end()
    {
        string value = $"[{string.Join(',', Enumerable.Range(0, 3000).Select(i => $$"""{"id":{{i}},"name":"item-{{i}}"}"""))}]";
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await OpenAsync(node, value);
        IPage page = window.Page;
        await page.Context.GrantPermissionsAsync(["clipboard-read", "clipboard-write"]);
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Show everything" })).ToBeVisibleAsync();
        await page.GetByLabel("Copy the value").ClickAsync();
        await Expect(page.Locator("[data-copied=copied]")).ToBeVisibleAsync();
        Assert.Equal(value, await page.EvaluateAsync<string>("navigator.clipboard.readText()"));

        await page.GetByLabel("Find in value").PressSequentiallyAsync("item-2999", new() { Delay = 100 });
        await Expect(page.Locator(".sheet__count")).ToHaveTextAsync("1 of 1");
        await Expect(page.GetByLabel("Find in value")).ToHaveValueAsync("item-2999");
    }

    [Fact]
    public async Task A_kept_draft_is_offered_after_its_key_was_deleted()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await OpenAsync(node, "old");
        IPage page = window.Page;
        await EditAsync(page);
        await Field(page).FillAsync("mine");
        await page.Keyboard.PressAsync("Escape");
        await page.Keyboard.PressAsync("Escape");
        await Expect(page.Locator(".kept")).ToBeVisibleAsync();
        using HttpClient http = new() { BaseAddress = node.Address };
        (await http.DeleteAsync(new Uri("/api/v1/keys//value", UriKind.Relative))).EnsureSuccessStatusCode();
        await Expect(page.GetByText("Key not found")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Continue editing" }).ClickAsync();
        await Expect(Field(page)).ToHaveValueAsync("mine");
    }

    [Fact]
    public async Task The_menu_for_another_time_closes_with_its_choice()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await OpenAsync(node, Json);
        IPage page = window.Page;
        await page.Locator(".asof__open").ClickAsync();
        await page.Locator("[name=search-revision]").FillAsync("2");
        await page.Locator("[name=search-revision]").PressAsync("Enter");
        await Expect(page.Locator(".asof__open--past")).ToBeVisibleAsync();
        await Expect(page.Locator("#asof")).ToBeHiddenAsync();
    }

    [Fact]
    public async Task A_long_folder_leaves_room_for_its_keys_and_a_Japanese_key_survives_a_reload()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        string folder = new string('f', 3150) + "/";
        await node.PutAsync(folder + new string('鍵', 300), "found");
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/keys?prefix=" + folder);
        Assert.InRange((await window.Page.Locator(".keytable__box").BoundingBoxAsync())!.Height, 200, 2000);
        await window.Page.Locator("a.entry").ClickAsync();
        await Expect(window.Page.Locator("pre.value")).ToHaveTextAsync("found");
        await window.Page.ReloadAsync();
        await Expect(window.Page.Locator("pre.value")).ToHaveTextAsync("found");
    }

    [Fact]
    public async Task A_value_is_a_file_of_the_same_bytes()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await OpenAsync(node, Json);
        Task<IDownload> download = window.Page.WaitForDownloadAsync();
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Download the value" }).ClickAsync();
        Assert.Equal("value.json", (await download).SuggestedFilename);
        Assert.Equal(Json, await File.ReadAllTextAsync(await (await download).PathAsync(), TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Errors_in_a_text_are_shown_while_typing_and_before_saving()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartBusyAsync();
        await using Window window = await OpenAsync(node, Json);
        IPage page = window.Page;
        await EditAsync(page);
        await Expect(Field(page)).ToHaveValueAsync(new System.Text.RegularExpressions.Regex("^{\n  \"name\": \"web\",\n"));
        await Field(page).FillAsync("{\"a\":  [1.0]}");
        await page.GetByRole(AriaRole.Button, new() { Name = "Format" }).ClickAsync();
        await Expect(Field(page)).ToHaveValueAsync("{\n  \"a\": [\n    1.0\n  ]\n}");
        await Field(page).PressAsync("Control+End");
        await Field(page).PressAsync("Backspace");
        await Expect(page.Locator(".editor__state")).ToContainTextAsync("Line ");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await Expect(page.GetByText("This is no longer valid JSON.")).ToBeVisibleAsync();
        await Field(page).FillAsync("{\"name\":\"shop\"}");
        await Expect(page.Locator(".draft-changes")).ToContainTextAsync("+{\"name\":\"shop\"}");
        await Expect(page.GetByText("This is no longer valid JSON.")).ToBeHiddenAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("{\n  \"name\": \"shop\"\n}");
    }

    [Fact]
    public async Task Two_changes_of_one_text_are_combined()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartBusyAsync();
        await using Window window = await OpenAsync(node, "one\ntwo\nthree");
        IPage page = window.Page;
        await EditAsync(page);
        await Field(page).FillAsync("ONE\ntwo\nthree");
        await node.PutAsync("/value", "one\ntwo\nTHREE");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Combine both changes" }).ClickAsync();
        await Expect(Field(page)).ToHaveValueAsync("ONE\ntwo\nTHREE");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("ONE\ntwo\nTHREE");
    }

    [Fact]
    public async Task Typed_text_is_sent_before_the_field_is_left_and_not_afterwards()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartBusyAsync();
        await using Window window = await OpenAsync(node, "old");
        await EditAsync(window.Page);

        // Timers fire in order, so the editor's pause after typing ends before this one.
        string[] events = await Field(window.Page).EvaluateAsync<string[]>(
            """
            async field => {
              const events = [];
              field.addEventListener("change", () => events.push("sent"));
              field.focus();
              field.value = "new";
              field.dispatchEvent(new Event("input", { bubbles: true }));
              field.blur();
              events.push("left");
              await new Promise(resolve => setTimeout(resolve, 1000));
              return events;
            }
            """);
        Assert.Equal(["sent", "left"], events);
    }

    [Fact]
    public async Task A_draft_survives_leaving_and_reloading_the_page()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartBusyAsync();
        await using Window window = await OpenAsync(node, "old");
        IPage page = window.Page;
        await EditAsync(page);
        await Field(page).FillAsync("half-written");
        await page.GetByRole(AriaRole.Link, new() { Name = "Overview", Exact = true }).ClickAsync();
        await Expect(page.Locator("main h1")).ToHaveTextAsync("Overview");
        await page.GoBackAsync();
        await Expect(Field(page)).ToHaveValueAsync("half-written");
        await page.ReloadAsync();
        await Expect(Field(page)).ToHaveValueAsync("half-written");
        await page.GetByRole(AriaRole.Button, new() { Name = "Cancel" }).ClickAsync();
        await page.WaitForFunctionAsync("() => !webetcdDrafts.any()");
        await page.ReloadAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("old");
        Assert.Equal(0, await Field(page).CountAsync());
    }

    [Fact]
    public async Task Keys_of_the_editor_move_lines_in_and_let_go()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartBusyAsync();
        await using Window window = await OpenAsync(node, "{}");
        IPage page = window.Page;
        await EditAsync(page);
        await Field(page).PressAsync("Control+a");
        await page.Keyboard.TypeAsync("{");
        await page.Keyboard.PressAsync("Enter");
        await page.Keyboard.TypeAsync("\"a\": [");
        await Expect(Field(page)).ToHaveValueAsync("{\n  \"a\": []\n}");
        await page.Keyboard.PressAsync("Escape");
        await page.Keyboard.PressAsync("Tab");
        await Expect(Field(page)).Not.ToBeFocusedAsync();
    }

    [Fact]
    public async Task A_second_click_into_the_text_places_the_cursor_too()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartBusyAsync();
        await using Window window = await OpenAsync(node, "{\"colour\":\"red\"}");
        IPage page = window.Page;
        foreach (string colour in (string[])["blue", "green"])
        {
            await EditAsync(page);
            await page.Locator("code-editor .code__line").Nth(1).DblClickAsync(new() { Position = new() { X = 150, Y = 8 }, Force = true });
            await Expect(Field(page)).ToBeFocusedAsync();
            await page.Keyboard.TypeAsync(colour);
            await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
            await Expect(page.Locator("pre.value")).ToContainTextAsync(colour);
        }
    }

    [Fact]
    public async Task The_lines_of_the_editor_follow_every_change_of_the_text()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await OpenAsync(node, Json);
        await EditAsync(window.Page);
        string? wrong = await window.Page.EvaluateAsync<string?>(
            """
            () => {
              let seed = 1;
              const below = (limit) => (seed = seed * 48271 % 2147483647) % limit;
              const insertions = ["", "", "a", "\n", "\n\n", "a\na", "/*", "*/", "é😀", "a".repeat(2600)];
              const drawn = (lines) => lines.rows(0, lines.length, 0).map((row) => row.outerHTML).join("");
              const edited = new webetcdLines();
              let text = "";
              for (let step = 0; step < 1000; step++) {
                const from = below(text.length + 1);
                const to = from + below(step % 10 === 0 ? text.length + 1 : 3);
                text = step % 50 === 0 ? "" : text.slice(0, from) + insertions[below(insertions.length)] + text.slice(to);
                const whole = new webetcdLines();
                [edited, whole].forEach((lines) => lines.take(text, "json"));
                if (drawn(edited) !== drawn(whole) || edited.hasLongLine !== text.split("\n").some((line) => line.length > 5000)) {
                  return `step ${step}`;
                }
              }
              return null;
            }
            """);
        Assert.Null(wrong);
    }

    [Fact]
    public async Task The_partner_of_a_bracket_is_marked_at_the_end_of_a_long_text()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await OpenAsync(node, $"[{string.Join(',', Enumerable.Repeat(Json, 200))}]");
        IPage page = window.Page;
        await EditAsync(page);
        await Expect(page.Locator("code-editor[data-long]")).ToBeVisibleAsync();
        await page.Keyboard.PressAsync("Control+End");
        await page.Keyboard.PressAsync("Enter");
        await page.Keyboard.TypeAsync("(end");
        await Expect(page.Locator("code-editor .code__line").Last).ToHaveTextAsync("(end)");
        await page.Keyboard.PressAsync("End");
        await page.WaitForFunctionAsync("() => [...CSS.highlights.get('partner') ?? []].join('') === ')('");
    }

    // Chromium merges what all :has() rules can affect. One rule that can affect any element restyles the whole page, with every line
    // of a textarea, at each keystroke.
    [Fact]
    public async Task A_rule_that_depends_on_has_names_a_class_or_an_element()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await OpenAsync(node, Json);
        string[] unnamed = await window.Page.EvaluateAsync<string[]>(
            """
            () => {
              const selectorsOf = (rule) => [rule.selectorText ?? [], ...[...rule.cssRules ?? []].map(selectorsOf)].flat();
              const withoutArguments = (text) => (/\([^()]*\)/.test(text) ? withoutArguments(text.replace(/\([^()]*\)/g, "")) : text);
              const isUnnamed = (selector) => /:has.* (\*|:(?!is))[^ .]*$/.test(selector);
              return [...document.styleSheets].flatMap(selectorsOf)
                .filter((list) => withoutArguments(list.replace(/:not\(:has/g, ":has:not(")).split(",").some(isUnnamed));
            }
            """);
        Assert.Empty(unnamed);
    }

    private async Task<Window> OpenAsync(INodeUnderTest node, string value, int width = 1280)
    {
        await node.PutAsync("/value", value);
        Window window = await chromium.OpenAsync(node.Address, width);
        await window.GoAsync("/ui/keys?key=/value");
        return window;
    }

    private static async Task EditAsync(IPage page)
    {
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit", Exact = true }).ClickAsync();
        await page.Locator("code-editor .code__line").First.WaitForAsync();
        await Expect(Field(page)).ToBeFocusedAsync();
    }

    private static ILocator Field(IPage page) => page.Locator("textarea[name=value]");

    private static ILocatorAssertions Expect(ILocator locator) => Assertions.Expect(locator);
}
