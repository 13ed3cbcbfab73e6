using System.Collections.Concurrent;
using System.Text;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Nodes;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys.Forms;

/// <summary>The race that event-order.js prevents needs a thread of the node to pause at one instruction, so this checks the messages.</summary>
[Collection(BrowserCollection.Name)]
public sealed class EventOrderJourneyTests(ChromiumFixture chromium)
{
    private static readonly (string Method, char Letter)[] Letters =
        [("BeginInvokeDotNetFromJS", 'e'), ("ReceiveJSDataChunk", 'b'), ("OnRenderCompleted", 'c')];

    [Fact]
    public async Task A_barrier_lies_between_an_event_and_the_next_confirmation_and_nowhere_else()
    {
        await using DemoNode node = await DemoNode.StartAsync();
        await using Window window = await chromium.OpenAsync(node.Address);
        ConcurrentQueue<string> frames = new();
        window.Page.WebSocket += (_, socket) => socket.FrameSent += (_, frame) => frames.Enqueue(Encoding.Latin1.GetString(frame.Binary ?? []));
        await window.GoAsync("/ui/storage");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Compact…" }).ClickAsync();
        await Expect(window.Page.Locator("dialog[open]")).ToBeVisibleAsync();

        string sent = Letters.Aggregate(string.Concat(frames), (text, name) => text.Replace(name.Method, $"✓{name.Letter}", StringComparison.Ordinal));
        Assert.Matches("^c+(e+bc+)+e*b?$", string.Concat(sent.Split('✓').Skip(1).Select(rest => rest[0])));
    }
}
