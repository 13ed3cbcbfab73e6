using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>A dialog that will show a secret stays open from its submit until the answer.</summary>
[Collection(BrowserCollection.Name)]
public sealed class AwaitedSecretJourneyTests(ChromiumFixture chromium)
{
    // Holds the messages of the page back until the test calls deliver(). The test also decides when 20 seconds have passed.
    private const string HoldMessages = """
        () => {
          const [send, setTimer, held] = [WebSocket.prototype.send, setTimeout, []];
          WebSocket.prototype.send = function (data) { held.push(() => send.call(this, data)); };
          window.deliver = () => {
            WebSocket.prototype.send = send;
            held.forEach(message => message());
          };
          window.setTimeout = (action, ms, ...rest) => (ms === 20000 ? void (window.passTime = action) : setTimer(action, ms, ...rest));
        }
        """;

    // Ends the connection when the submit has left the browser, so that no answer arrives.
    private const string CloseAfterSubmit = """
        () => {
          const send = WebSocket.prototype.send;
          WebSocket.prototype.send = function (data) {
            send.call(this, data);
            if (new TextDecoder().decode(data).includes('"submit"')) {
              WebSocket.prototype.send = send;
              this.close();
            }
          };
        }
        """;

    [Theory]
    [InlineData("token-name", "Copy the token now.")]
    [InlineData("share-person", "Give bob this password.")]
    public async Task Escape_and_Cancel_wait_for_the_secret(string field, string answer)
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        await using CutPage cut = await OpenDialogAsync(node, field);
        ILocator dialog = cut.Page.Locator("dialog[open]");
        await SubmitAsync(cut, field, "bob");

        await cut.Page.Keyboard.PressAsync("Escape");
        await cut.Page.Keyboard.PressAsync("Escape");
        await cut.Button("Cancel").ClickAsync();
        Assert.Equal(1, await dialog.CountAsync());
        await Expect(dialog.Locator("[data-unanswered]")).ToBeHiddenAsync();
        await cut.Page.EvaluateAsync("deliver()");

        await Expect(dialog).ToContainTextAsync(answer);
        await cut.Button("Done").ClickAsync();
        await Expect(dialog).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Leaving_the_page_before_the_answer_says_that_the_token_may_exist()
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        await using CutPage cut = await OpenDialogAsync(node, "token-name");
        await cut.Page.EvaluateAsync(
            "{ const dialog = location.href; history.replaceState(null, '', '/ui/keys'); history.pushState(null, '', dialog); }");
        await SubmitAsync(cut, "token-name", "deploy");

        await cut.Page.EvaluateAsync("history.back()");
        await Expect(cut.Note).ToContainTextAsync("The token may exist.");
        await cut.Page.EvaluateAsync("deliver()");

        await Expect(cut.Page.Locator("dialog[open]")).ToHaveCountAsync(0);
        await Expect(cut.Note).ToContainTextAsync("The token may exist.");
    }

    [Fact]
    public async Task An_error_lets_the_dialog_close()
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        await using CutPage cut = await OpenDialogAsync(node, "token-name");
        await cut.Button("Create token").ClickAsync();
        await Expect(cut.Page.Locator("dialog[open]")).ToContainTextAsync("Enter a name for the token.");
        await Expect(cut.Page.Locator("[data-unanswered]")).ToBeHiddenAsync();
        await cut.Page.Keyboard.PressAsync("Escape");
        await Expect(cut.Page.Locator("dialog[open]")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task After_20_seconds_the_dialog_says_that_the_token_may_exist_and_can_be_closed()
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        await using CutPage cut = await OpenDialogAsync(node, "token-name");
        await SubmitAsync(cut, "token-name", "deploy");
        await cut.Page.EvaluateAsync("passTime()");
        await Expect(cut.Page.GetByText("The token may exist.")).ToBeVisibleAsync();
        await cut.Page.Keyboard.PressAsync("Escape");
        await Expect(cut.Page.Locator("dialog[open]")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task After_a_lost_answer_the_dialog_says_that_the_user_may_exist_and_can_be_closed()
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        await using CutPage cut = await OpenDialogAsync(node, "share-person");
        await cut.Page.Locator("input[name=share-person]").FillAsync("bob");
        await cut.Page.EvaluateAsync(CloseAfterSubmit);
        await cut.Page.RouteAsync("**/_blazor/negotiate*", route => route.AbortAsync("connectionrefused"));
        await cut.Page.Keyboard.PressAsync("Enter");
        await Expect(cut.Page.GetByText("The user may exist")).ToBeVisibleAsync();
        await cut.Button("Cancel").ClickAsync();
        await Expect(cut.Page.Locator("dialog[open]")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_submit_that_never_left_the_browser_has_created_nothing_and_can_be_repeated()
    {
        await using RealNode node = await RealNode.StartAsync("--bcrypt-cost=4");
        await using CutPage cut = await OpenDialogAsync(node, "share-person");
        await cut.Page.Locator("input[name=share-person]").FillAsync("bob");
        await cut.CutAsync();
        await cut.Page.Keyboard.PressAsync("Enter");
        await cut.NoticeAsync();
        await Expect(cut.Note).ToContainTextAsync(CutPage.NothingSaved);
        await Expect(cut.Page.Locator("[data-unanswered]")).ToBeHiddenAsync();

        await cut.RestoreAsync();
        await cut.Button("Share").ClickAsync();
        await Expect(cut.Page.Locator("dialog[open]")).ToContainTextAsync("Give bob this password.");
    }

    private static async Task SubmitAsync(CutPage cut, string field, string name)
    {
        await cut.Page.Locator($"input[name={field}]").FillAsync(name);
        await cut.Page.EvaluateAsync(HoldMessages);
        await cut.Page.Keyboard.PressAsync("Enter");
    }

    private async Task<CutPage> OpenDialogAsync(RealNode node, string field)
    {
        CutPage cut = await CutPage.OpenAsync(chromium, node);
        await cut.CallAsync("auth/user/add", new { name = "alice", password = "secret" });
        if (field == "token-name")
        {
            await cut.Window.GoAsync("/ui/users?show=tokens&new=1");
        }
        else
        {
            await node.PutAsync("app/k", "1");
            await cut.Window.GoAsync("/ui/keys?prefix=app/");
            await cut.Page.Locator("[popovertarget=folder-menu]:not(#folder-menu *)").ClickAsync();
            await cut.Button("Share…").ClickAsync();
        }

        await Expect(cut.Page.Locator($"dialog[open] input[name={field}]")).ToBeVisibleAsync();
        return cut;
    }
}
