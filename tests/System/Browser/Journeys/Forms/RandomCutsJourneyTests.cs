using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.Testing;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>Cuts and restores the connection at random moments while the user types and submits. WEBETCD_FORM_SEEDS chooses the seeds.</summary>
[Collection(BrowserCollection.Name)]
public sealed class RandomCutsJourneyTests(ChromiumFixture chromium)
{
    // Each piece of typed text begins with it. The random IDs in addresses are too short to contain it by chance.
    private const string Mark = "typed";

    public static TheoryData<int> Seeds => [.. SeedRange.Of("WEBETCD_FORM_SEEDS", 2)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task What_is_stored_is_the_old_value_or_what_the_form_showed(int seed)
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        await using CutPage tab = await CutPage.OpenAsync(chromium, node);
        Typist typist = new(tab, new Random(seed));

        await tab.EditAsync("app", "old");
        string[] shown = await typist.FillAndSubmitAsync(["value"], "Save", "Control+s");
        await Expect(tab.Page.Locator(".undo")).ToBeVisibleAsync();
        Assert.Equal(shown[0], await tab.StoredAsync("app"));

        await tab.Window.ShowAsync("/ui/keys?new=1");
        await Expect(tab.Page.Locator("[name=key]")).ToBeFocusedAsync();
        shown = await typist.FillAndSubmitAsync(["key", "value"], "Create key", "Control+Enter");
        await Expect(tab.Page.Locator(".panel__title")).ToHaveTextAsync(shown[0]);
        Assert.Equal(shown[1], await tab.StoredAsync(shown[0]));

        await tab.Window.ShowAsync("/ui/txn?then=put%20t%20v");
        shown = await typist.FillAndSubmitAsync(["value", "key"], "Run transaction", "Enter");
        await Expect(tab.Page.Locator("form.txn + [role=status]")).ToBeVisibleAsync();
        Assert.Equal(shown[0], await tab.StoredAsync(shown[1]));
        Assert.DoesNotContain(Mark, tab.Page.Url, StringComparison.Ordinal);

        await tab.Window.ShowAsync("/ui/users?new=1");
        shown = await typist.FillAndSubmitAsync(["name", "password", "repeat"], "Add user", "Enter");
        await Expect(tab.Page.Locator("main")).ToContainTextAsync($"User {shown[0]} is added");

        // The old value and three submits: no refused submit was carried out later.
        Assert.Contains("\"revision\":\"5\"", await tab.CallAsync("auth/user/list", new { }), StringComparison.Ordinal);
        Assert.DoesNotContain(tab.Requests, address => address.Contains(Mark, StringComparison.Ordinal));

        await tab.Page.CloseAsync();
        await tab.CallAsync("auth/user/add", new { name = "root", password = "root" });
        await tab.CallAsync("auth/user/grant", new { user = "root", role = "root" });
        await tab.CallAsync("auth/enable", new { });
        await tab.CallAsync("auth/authenticate", new { name = shown[0], password = shown[1] });
    }

    private sealed class Typist(CutPage tab, Random random)
    {
        private const int Rounds = 3;

        /// <summary>Fills the fields in pieces during an outage with a refused submit, and then submits. Returns what the fields showed.</summary>
        public async Task<string[]> FillAndSubmitAsync(string[] names, string button, string shortcut)
        {
            ILocator[] fields = [.. names.Select(name => tab.Page.Locator($"main form [name={name}]"))];
            string[] before = await ReadAsync(fields);
            string usersAndRevision = await tab.CallAsync("auth/user/list", new { });
            Task SubmitAsync() => random.Next(2) == 0 ? tab.Button(button).ClickAsync() : fields[^1].PressAsync(shortcut);

            string[] pieces = [.. Enumerable.Range(0, Rounds).Select(_ => $"{Mark}{random.Next(100)}")];
            Queue<(ILocator Field, string Piece)> typing = new(pieces.SelectMany(piece => fields.Select(field => (field, piece))));
            List<Func<Task>> steps = [tab.CutAsync, tab.NoticeAsync, RestoreAsync, DeliverLateAsync];

            // Before or after the browser has noticed the cut.
            steps.Insert(random.Next(1, 3), SubmitAsync);
            for (int i = 0; i < typing.Count; i++)
            {
                steps.Insert(random.Next(steps.Count), () => TypeAsync(typing));
            }

            foreach (Func<Task> step in steps)
            {
                await step();
            }

            while (typing.Count > 0)
            {
                await TypeAsync(typing);
            }

            string[] shown = await ReadAsync(fields);
            Assert.Equal(before.Select(text => text + string.Concat(pieces)), shown);
            Assert.Equal(usersAndRevision, await tab.CallAsync("auth/user/list", new { }));
            await SubmitAsync();
            return shown;
        }

        private static Task<string[]> ReadAsync(ILocator[] fields) => Task.WhenAll(fields.Select(field => field.InputValueAsync()));

        private async Task TypeAsync(Queue<(ILocator Field, string Piece)> typing)
        {
            bool leavesField = random.Next(2) == 0;

            // The editor takes no keys while its submit waits for an answer.
            if (await tab.Page.EvaluateAsync<bool>("webetcdWait.isWaiting()"))
            {
                return;
            }

            (ILocator field, string piece) = typing.Dequeue();
            await field.PressAsync("End");
            await tab.Page.Keyboard.InsertTextAsync(piece);
            if (leavesField)
            {
                await field.BlurAsync();
            }
        }

        private async Task RestoreAsync()
        {
            await Expect(tab.Note).ToContainTextAsync(CutPage.NothingSaved);
            await tab.RestoreAsync();
        }

        private Task DeliverLateAsync()
        {
            tab.Link.DeliverLate();
            return Task.CompletedTask;
        }
    }
}
