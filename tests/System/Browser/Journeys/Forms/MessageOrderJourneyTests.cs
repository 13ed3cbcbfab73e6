using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>A busy node sends several messages as one. The page must handle them in their order.</summary>
[Collection(BrowserCollection.Name)]
public sealed class MessageOrderJourneyTests(ChromiumFixture chromium)
{
    private const int MaxRuns = 10;

    // Joins the result of a run with the call that focuses it. The node makes this call when the page acknowledges an earlier rendering of
    // the run, so the last acknowledgements are held back. They may all be of other components: then a timer delivers the result alone.
    private const string JoinResultAndFocus = """
        window.WebSocket = class extends WebSocket {
          #acknowledgements = [];
          #received = [];
          #timer = 0;

          constructor(...values) {
            super(...values);
            this.addEventListener("message", event => event.isTrusted && this.#receive(event));
          }

          send(bytes) {
            if (document.querySelector(".bulk__bar") && !document.querySelector(".bulk__result") && this.#has(bytes, "OnRenderCompleted")) {
              this.#acknowledgements.push(bytes);
              this.#acknowledgements.splice(0, this.#acknowledgements.length - 3).forEach(held => super.send(held));
            } else {
              super.send(bytes);
            }
          }

          #has = (bytes, text) => typeof bytes !== "string" && new TextDecoder().decode(bytes).includes(text);

          #receive(event) {
            if (this.#received.length === 0 && !this.#has(event.data, "bulk__result")) {
              return;
            }
            event.stopImmediatePropagation();
            this.#received.push(...new Uint8Array(event.data));
            this.#acknowledgements.splice(0).forEach(held => super.send(held));
            this.#timer ||= setTimeout(() => this.#deliver(), 3000);
            if (this.#has(event.data, "domWrapper.focus")) {
              window.hasJoined = true;
              this.#deliver();
            }
          }

          #deliver() {
            clearTimeout(this.#timer);
            this.#timer = 0;
            this.dispatchEvent(new MessageEvent("message", { data: new Uint8Array(this.#received.splice(0)).buffer }));
          }
        };
        """;

    [Fact]
    public async Task The_result_of_a_run_gets_the_focus_if_both_arrive_in_one_message()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        node.Store.Put("old/key", "value");
        await using Window window = await chromium.OpenAsync(node.Address);
        IPage page = window.Page;
        await page.AddInitScriptAsync(JoinResultAndFocus);
        for (int run = 0; !await page.EvaluateAsync<bool>("window.hasJoined === true"); run++)
        {
            Assert.True(run < MaxRuns, "the result and the call never came together");
            TaskCompletionSource step = new(TaskCreationOptions.RunContinuationsAsynchronously);
            node.Keys.BeforeStep = () => step.Task;
            await window.ShowAsync($"/ui/copy?from=old/&to=new{run}/");
            await page.Locator(".bulk__run .button").ClickAsync();
            await page.Locator(".bulk__bar").WaitForAsync();
            step.SetResult();

            await Expect(page.Locator(".bulk__result")).ToBeFocusedAsync();
            await Expect(page.Locator(".bulk__result")).ToContainTextAsync("1 key copied.");
        }
    }
}
