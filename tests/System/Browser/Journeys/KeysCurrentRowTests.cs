using System.Text.Json.Nodes;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>Edits and deletions reach exactly the rows that the page marks. WEBETCD_ROW_SEEDS chooses the seeds.</summary>
[Collection(BrowserCollection.Name)]
public sealed class KeysCurrentRowTests(ChromiumFixture chromium)
{
    private const int Steps = 60;

    public static TheoryData<int> Seeds => [.. SeedRange.Of("WEBETCD_ROW_SEEDS", 2)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Clicks_keys_and_other_clients_never_lead_to_another_row(int seed)
    {
        await using RealNode node = await RealNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address, 1920, 1200);
        Table table = new(node, window.Page);
        Random random = new(seed);
        for (int i = 0; i < 8; i++)
        {
            await table.PutAsync($"app/k{i}5", i % 3 == 0 ? "two\nlines" : "v");
        }

        // In the order of the last change, every write moves rows.
        await table.OpenAsync(window, seed % 2 == 0 ? "&sort=-modified" : "");
        for (int step = 0; step < Steps; step++)
        {
            string key = table.Keys[random.Next(table.Keys.Length)];
            int kind = table.Keys.Length < 5 ? 0 : random.Next(12);
            TestContext.Current.TestOutputHelper?.WriteLine($"step {step}: kind {kind}, {key}, current {table.Current}");
            await (kind switch
            {
                0 or 1 => table.PutAsync($"app/k{random.Next(9)}{random.Next(2)}", random.Next(3) == 0 ? $"other\n{step}" : $"other{step}"),
                2 => table.DeleteAsOtherAsync(random.Next(2) == 0 ? table.Current ?? key : key),
                3 or 4 => table.ClickAsync(key, random.Next(1, 5)),
                5 => table.MoveAsync(isDown: random.Next(2) == 0),
                6 or 7 => table.TickAsync(key, extends: random.Next(2) == 0),
                8 or 9 => table.EditAsync($"mine{step}"),
                10 => table.DeleteAsync(),
                _ => table.DeleteTickedAsync(),
            });
            await table.CheckAsync();
        }
    }

    [Fact]
    public async Task A_shortcut_brings_back_the_current_row_that_was_scrolled_out_of_the_page()
    {
        await using RealNode node = await RealNode.StartAsync();
        await Parallel.ForAsync(0, 400, (number, _) => new ValueTask(node.PutAsync($"app/{number:d3}", "v")));
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/keys?prefix=app/");
        IPage page = window.Page;
        ILocator current = page.Locator("tr[data-key='app/002'] .entry");
        await current.FocusAsync();
        await page.Locator(".keytable__box").EvaluateAsync("box => { box.scrollTop = box.scrollHeight; }");
        await Expect(current).ToHaveCountAsync(0);
        await Expect(page.Locator(".keytable__box")).ToBeFocusedAsync();

        await page.Keyboard.PressAsync("F2");

        await Expect(current).ToBeFocusedAsync();
    }

    [Fact]
    public async Task After_another_client_has_deleted_the_current_row_the_shortcuts_wait_for_a_new_choice()
    {
        await using RealNode node = await RealNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address, 1920, 1200);
        Table table = new(node, window.Page);
        await table.PutAsync("app/a", "1");
        await table.PutAsync("app/b", "two\nlines");
        await table.OpenAsync(window, "");
        Func<Task>[] steps =
        [
            () => table.ClickAsync("app/b", 2),
            () => table.EditAsync("edited"),
            () => table.ClickAsync("app/b", 3),
            () => table.DeleteAsOtherAsync("app/b"),
            () => table.EditAsync("lost"),
            table.DeleteAsync,

            // A key with the same name is not the one that the user chose.
            () => table.PutAsync("app/b", "new"),
            table.DeleteAsync,
            () => table.MoveAsync(isDown: true),
            table.DeleteAsync,

            // The same holds for a folder that is emptied and filled again.
            () => table.ClickAsync("app/a", 3),
            () => table.DeleteAsOtherAsync("app/a"),
            () => table.PutAsync("app/c", "1"),
            () => table.EditAsync("lost"),
        ];
        foreach (Func<Task> step in steps)
        {
            await step();
            await table.CheckAsync();
        }
    }

    [Fact]
    public async Task The_current_row_is_kept_while_it_is_scrolled_away_and_moved()
    {
        await using RealNode node = await RealNode.StartAsync();
        await Parallel.ForAsync(100, 500, async (i, _) => await node.PutAsync($"app/{i}", "v"));
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.ShowAsync("/ui/keys?prefix=app/");
        await Expect(page.Locator(".entry[tabindex='0']")).ToHaveCountAsync(1);
        await page.Locator("[data-key='app/103'] .keytable__when").ClickAsync();
        await page.Mouse.MoveAsync(0, 0);
        await page.Locator(".keytable__box").EvaluateAsync("box => { box.scrollTop = box.scrollHeight; }");
        await Expect(page.Locator("[data-key='app/103']")).ToHaveCountAsync(0);
        await node.PutAsync("app/000", "v");
        await Expect(page.Locator("tbody[data-total='401']")).ToBeAttachedAsync();
        await page.Locator(".keytable__box").EvaluateAsync("box => { box.scrollTop = 0; }");
        await Expect(page.Locator(".entry:focus")).ToHaveTextAsync("103");
    }

    /// <summary>Acts on the page, and keeps what the store, the mark and the ticks must be afterwards.</summary>
    private sealed class Table(RealNode node, IPage page)
    {
        // The rows that the user sees as marked. Only the mark has an outline.
        private const string Marked = """
            () => [...document.querySelectorAll("tr[data-row]")]
              .filter(row => getComputedStyle(row).outlineStyle !== "none").map(row => row.dataset.key).join()
            """;

        private const string Rows = """
            () => [...document.querySelectorAll("tr[data-row]")]
              .map(row => `${row.dataset.key}=${row.cells[2].textContent.trim()} ${row.matches(".keytable__row--picked")}`).sort().join()
            """;

        private readonly SortedDictionary<string, string> _values = new(StringComparer.Ordinal);
        private readonly SortedSet<string> _ticked = new(StringComparer.Ordinal);
        private string? _lastTicked;

        public string? Current { get; private set; }

        public string[] Keys => [.. _values.Keys];

        public async Task OpenAsync(Window window, string order)
        {
            await window.ShowAsync("/ui/keys?prefix=app/" + order);
            await Expect(page.Locator(".entry[tabindex='0']")).ToHaveCountAsync(1);
            await ClickAsync(Keys[0], 3);
        }

        public Task PutAsync(string key, string value)
        {
            _values[key] = value;
            return node.PutAsync(key, value);
        }

        public Task DeleteAsOtherAsync(string key)
        {
            Forget(key);
            return node.DeleteAsync(key);
        }

        /// <param name="column">1 for Name, 2 for Value, 3 for Changed, 4 for Size.</param>
        public async Task ClickAsync(string key, int column)
        {
            // Beside an open key the last columns are hidden, and the edge of the row takes their place.
            ILocator cell = Row(key).Locator("td").Nth(column);
            await (await cell.IsVisibleAsync() ? cell.ClickAsync() : Row(key).ClickAsync(new() { Position = new() { X = 4, Y = 4 } }));
            Current = key;
            if (column == 2 && IsEditedInRow(key))
            {
                await Expect(Row(key).Locator(".rowedit__input")).ToBeFocusedAsync();
                await page.Keyboard.PressAsync("Escape");
            }
            else if (column <= 2)
            {
                await Expect(page.Locator($".panel[data-loaded-key='{key}']")).ToBeVisibleAsync();
            }
        }

        public async Task MoveAsync(bool isDown)
        {
            string[] rows = await KeysOfAsync("tr[data-row]");
            await page.Keyboard.PressAsync(isDown ? "ArrowDown" : "ArrowUp");
            Current = Current is null
                ? await page.EvaluateAsync<string>(Marked)
                : rows[Math.Clamp(Array.IndexOf(rows, Current) + (isDown ? 1 : -1), 0, rows.Length - 1)];
            Assert.Contains(Current, rows);
            if (await page.Locator(".panel").CountAsync() > 0)
            {
                await Expect(page.Locator($".panel[data-loaded-key='{Current}']")).ToBeVisibleAsync();
            }
        }

        public async Task TickAsync(string key, bool extends)
        {
            string[] rows = await KeysOfAsync("tr[data-row]");
            int clicked = Array.IndexOf(rows, key);
            int from = extends && rows.Contains(_lastTicked) ? Array.IndexOf(rows, _lastTicked) : clicked;
            string[] range = rows[Math.Min(from, clicked)..(Math.Max(from, clicked) + 1)];
            Action<IEnumerable<string>> change = _ticked.Contains(key) ? _ticked.ExceptWith : _ticked.UnionWith;
            change(range);
            await Row(key).Locator("input").ClickAsync(new() { Modifiers = extends ? [KeyboardModifier.Shift] : [] });
            Current = _lastTicked = key;
        }

        public async Task EditAsync(string text)
        {
            if (await PressAsync("F2") is not { } key)
            {
                return;
            }

            bool isInRow = IsEditedInRow(key);
            await Expect(page.Locator(isInRow ? ".rowedit__input" : "textarea[name=value]")).ToBeFocusedAsync();
            await page.WaitForFunctionAsync("() => !webetcdWait.isWaiting()");
            await page.Keyboard.PressAsync("Control+a");
            await page.Keyboard.TypeAsync(text);
            await page.Keyboard.PressAsync(isInRow ? "Enter" : "Control+Enter");
            _values[key] = text;
            await Expect(page.Locator(".writing, [data-pending]")).ToHaveCountAsync(0);
            if (!isInRow)
            {
                // Closing the key leads back to its row.
                await Expect(page.Locator(".panel [aria-keyshortcuts=F2]")).ToBeFocusedAsync();
                await page.Keyboard.PressAsync("Escape");
                await Expect(page.Locator(".panel")).ToHaveCountAsync(0);
            }
        }

        public async Task DeleteAsync()
        {
            if (await PressAsync("Delete") is not { } key)
            {
                return;
            }

            string[] rows = await KeysOfAsync("tr[data-row]");
            await Expect(page.Locator("dialog[open] .dialog__name")).ToHaveTextAsync(key);
            await page.Keyboard.PressAsync("Enter");
            await Expect(page.Locator(".panel")).ToHaveCountAsync(0);
            Forget(key);

            // The user's own deletion moves on to the next row.
            int next = Array.IndexOf(rows, key) + 1;
            Current = rows[next < rows.Length ? next : ^2];
        }

        public async Task DeleteTickedAsync()
        {
            if (_ticked.Count == 0 || _ticked.Count == _values.Count)
            {
                return;
            }

            await page.Locator(".keys__foot").GetByRole(AriaRole.Button, new() { Name = "Delete…" }).ClickAsync();
            await page.GetByRole(AriaRole.Button, new() { Name = $"Delete {_ticked.Count} key" }).ClickAsync();
            await Expect(page.Locator(".bulk .notice")).ToContainTextAsync("deleted.");
            await page.GetByRole(AriaRole.Button, new() { Name = "Close", Exact = true }).ClickAsync();
            _ticked.ToList().ForEach(Forget);
            await Expect(page.Locator("tr[data-row]")).ToHaveCountAsync(_values.Count);
            await Expect(page.Locator(".entry[tabindex='0']")).ToHaveCountAsync(1);
            await ClickAsync(Keys[0], 3);
        }

        public async Task CheckAsync()
        {
            // The list pauses under the pointer.
            await page.Mouse.MoveAsync(0, 0);
            using HttpClient http = new() { BaseAddress = node.Address };
            JsonArray stored = JsonNode.Parse(await http.GetStringAsync(new Uri("/api/v1/keys/app/?prefix", UriKind.Relative)))!["keys"]!.AsArray();
            Assert.Equal(_values, stored.Select(entry => KeyValuePair.Create((string)entry!["key"]!, (string)entry["value"]!)));

            string rows = string.Join(',', _values.Select(
                entry => $"{entry.Key}={entry.Value.Replace('\n', ' ')} {(_ticked.Contains(entry.Key) ? "true" : "false")}"));
            await Eventually.TrueAsync($"the rows {rows}", async () => await page.EvaluateAsync<string>(Rows) == rows);
            Assert.Equal(_ticked, (await KeysOfAsync("tr[data-row]:has(:checked)")).Order(StringComparer.Ordinal));
            await Eventually.TrueAsync($"the mark on “{Current}”", async () => await page.EvaluateAsync<string>(Marked) == (Current ?? ""));
        }

        /// <summary>Returns the key on which the shortcut acts; null after the page has refused it.</summary>
        private async Task<string?> PressAsync(string shortcut)
        {
            await page.WaitForFunctionAsync("() => !webetcdWait.isWaiting() && document.querySelector('.keytable__box').webetcdGo");
            await page.Keyboard.PressAsync(shortcut);
            if (Current is null)
            {
                await Expect(page.Locator("#input-note")).ToContainTextAsync("No row is chosen.");
                await Expect(page.Locator(".rowedit, .writing, dialog[open]")).ToHaveCountAsync(0);
            }

            return Current;
        }

        private void Forget(string key)
        {
            _values.Remove(key);
            _ticked.Remove(key);
            Current = Current == key ? null : Current;
        }

        private bool IsEditedInRow(string key) => !_values[key].Contains('\n', StringComparison.Ordinal);

        private ILocator Row(string key) => page.Locator($"tr[data-key='{key}']");

        private Task<string[]> KeysOfAsync(string rows) => page.Locator(rows).EvaluateAllAsync<string[]>("rows => rows.map(row => row.dataset.key)");
    }
}
