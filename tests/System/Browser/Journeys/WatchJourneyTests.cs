using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Browser.Journeys;

[Collection(BrowserCollection.Name)]
public sealed class WatchJourneyTests(ChromiumFixture chromium)
{
    private const int PutsMeasured = 11;

    private readonly string _folder = $"/watched-{Guid.NewGuid():N}/";

    [Fact]
    public async Task A_heartbeat_is_one_row_that_opens_to_its_puts()
    {
        await using RealNode node = await RealNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync("/ui/changes");
        for (int i = 0; i < 4; i++)
        {
            await node.PutAsync("services/web-1", "10.0.0.7");
        }

        ILocator rows = window.Page.Locator(".change__key");
        await Assertions.Expect(rows).ToContainTextAsync(["3 updates", "create"]);
        await rows.First.ClickAsync();
        await Assertions.Expect(window.Page.Locator(".change--part")).ToHaveCountAsync(3);
        await window.AssertCleanInBothThemesAsync("an opened fold");
    }

    [Fact]
    public async Task Changes_appear_as_they_happen()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync("/ui/changes?as=text");
        await page.Locator("input[name=changes-search]").FillAsync(_folder);
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator(".empty")).ToContainTextAsync(_folder);
        await Assertions.Expect(page.Locator(".live")).ToHaveTextAsync("Live");
        await node.PutAsync(_folder + "a", "one");
        await node.PutAsync(_folder + "a", "two");
        await node.DeleteAsync(_folder + "a");
        await Assertions.Expect(page.Locator(".change .tag")).ToHaveTextAsync(["delete", "update", "create"]);
        await Assertions.Expect(page.Locator(".change").Nth(1)).ToContainTextAsync("two");
    }

    // Ends as soon as the event is in the list. It does not poll the page, since it measures the time.
    private const string WaitForKey = """
        key => {
            window.seen = new Promise(resolve => {
                const look = () => {
                    if ([...document.querySelectorAll('.change__key .mono')].some(cell => cell.textContent.trim() === key)) {
                        observer.disconnect();
                        resolve(Date.now());
                    }
                };
                const observer = new MutationObserver(look);
                observer.observe(document.body, { childList: true, subtree: true, characterData: true });
                look();
            });
        }
        """;

    [Fact]
    public async Task A_put_by_another_client_appears_on_the_page_that_watches()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync($"/ui/changes?prefix={_folder}&as=text");
        await Assertions.Expect(page.Locator(".live")).ToHaveTextAsync("Live");
        List<double> asked = [];
        List<double> acknowledged = [];
        for (int i = 0; i < PutsMeasured; i++)
        {
            string key = $"{_folder}put-{i}";
            await page.EvaluateAsync(WaitForKey, key);
            long before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            await OtherClient.PutAsync(node, key, "v" + i);
            long after = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            double seen = await page.EvaluateAsync<double>("window.seen").WaitAsync(Patience.Long, TestContext.Current.CancellationToken);
            Assert.True(seen >= before, $"{key} was shown before it was put");
            asked.Add(seen - before);
            acknowledged.Add(seen - after);
        }

        asked.Sort();
        acknowledged.Sort();
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{PutsMeasured} puts by {OtherClient.Name}, shown after (ms, median and most): since asked {asked[PutsMeasured / 2]} and {asked[^1]}, since acknowledged {acknowledged[PutsMeasured / 2]} and {acknowledged[^1]}");
    }

    [Fact]
    public async Task Pause_holds_the_view_and_resume_catches_up()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await window.GoAsync($"/ui/changes?prefix={_folder}&as=text");
        await Assertions.Expect(page.Locator(".live")).ToHaveTextAsync("Live");
        await page.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await Assertions.Expect(page.Locator(".live")).ToHaveTextAsync("Paused");
        await node.PutAsync(_folder + "a", "one");
        await Assertions.Expect(page.GetByText("1 waiting")).ToBeVisibleAsync();
        await Assertions.Expect(page.Locator(".change")).ToHaveCountAsync(0);
        await page.GetByRole(AriaRole.Button, new() { Name = "Resume" }).ClickAsync();
        await Assertions.Expect(page.Locator(".change")).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task After_a_flood_the_list_has_the_newest_changes_and_leads_to_the_others()
    {
        await using INodeUnderTest node = await NodesUnderTest.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        await window.GoAsync($"/ui/changes?prefix={_folder}&as=text");
        await Assertions.Expect(window.Page.Locator(".live")).ToHaveTextAsync("Live");
        for (int i = 0; i < 130; i++)
        {
            await node.PutAsync(_folder + "k", "v" + i);
        }

        await Assertions.Expect(window.Page.Locator(".change__value").First).ToHaveTextAsync("v129");
        await Assertions.Expect(window.Page.Locator(".change")).ToHaveCountAsync(50);
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Older", Exact = true }).ClickAsync();
        await Assertions.Expect(window.Page.Locator(".change__value").First).ToHaveTextAsync("v79");
    }
}
