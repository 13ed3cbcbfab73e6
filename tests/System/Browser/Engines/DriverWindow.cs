using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Engines;

/// <summary>A browser window behind the W3C WebDriver protocol. Elements are named by a CSS selector, and a part of their text.</summary>
internal sealed class DriverWindow(DriverProcess driver) : IDisposable
{
    public const string Enter = "\uE007";

    private const string FindScript = """
        const [selector, text] = arguments;
        const isShown = (element) => element.getClientRects().length > 0 && getComputedStyle(element).visibility === "visible";
        return [...document.querySelectorAll(selector)].find((element) => isShown(element) && element.textContent.includes(text)) ?? null;
        """;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(150);

    /// <summary>The page was changing, and the command has had no effect.</summary>
    private static readonly string[] PassingErrors = ["stale element reference", "element click intercepted", "element not interactable"];

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new Uri($"http://127.0.0.1:{driver.Port}"),
        Timeout = Eventually.Deadline,
    };

    private string _session = "/session";

    public async Task OpenAsync()
    {
        await Eventually.TrueAsync("the driver answers", async () =>
        {
            Assert.False(driver.HasExited, $"the driver has ended: {driver.LastOutput}");
            try
            {
                using HttpResponseMessage status = await _http.GetAsync("/status");
                return status.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        });

        // geckodriver waits a minute for its browser, which is too short on a busy machine.
        JsonObject request = new() { ["capabilities"] = new JsonObject { ["alwaysMatch"] = driver.Capabilities } };
        JsonNode session = await Eventually.GetAsync("the browser has started", async () =>
        {
            JsonNode? answer = await SendAsync("", request);
            return ErrorOf(answer) == "timeout" ? null : answer;
        });
        Assert.True(ErrorOf(session) is null, $"{session}\n{driver.LastOutput}");
        _session += $"/{session["sessionId"]}";
        await CallAsync("/window/rect", new() { ["width"] = 1440, ["height"] = 1000 });
    }

    /// <summary>Repeats the command if the window still has its first, empty document. An empty page from the node is not loaded again.</summary>
    public Task GoAsync(Uri address) => Eventually.TrueAsync($"the browser has opened {address}", async () =>
    {
        await CallAsync("/url", new() { ["url"] = address.ToString() });
        JsonNode? location = await SendAsync("/execute/sync", new() { ["script"] = "return location.href", ["args"] = new JsonArray() });
        return location?.ToString().StartsWith("http", StringComparison.Ordinal) == true;
    });

    public Task<JsonNode?> RunAsync(string script) => CallAsync("/execute/sync", new() { ["script"] = script, ["args"] = new JsonArray() });

    public Task ExpectAsync(string selector, string text = "") => WithElementAsync(selector, text, _ => Task.FromResult<JsonNode?>(null));

    public Task ClickAsync(string selector, string text = "") =>
        WithElementAsync($"{selector}:not(:disabled)", text, element => SendAsync($"/element/{element}/click", []));

    public Task TypeAsync(string selector, string keys) =>
        WithElementAsync(selector, "", element => SendAsync($"/element/{element}/value", new() { ["text"] = keys }));

    /// <summary>Waits until the page has given a field the focus, and types over its text.</summary>
    public async Task ReplaceAsync(string selector, string keys)
    {
        await ExpectAsync($"{selector}:focus");
        await RunAsync("document.activeElement.select()");
        JsonArray strokes = [];
        foreach (char key in keys)
        {
            strokes.Add(new JsonObject { ["type"] = "keyDown", ["value"] = $"{key}" });
            strokes.Add(new JsonObject { ["type"] = "keyUp", ["value"] = $"{key}" });
        }

        JsonObject keyboard = new() { ["type"] = "key", ["id"] = "keyboard", ["actions"] = strokes };
        await CallAsync("/actions", new() { ["actions"] = new JsonArray(keyboard) });
    }

    public async Task<byte[]> ShootAsync() => Convert.FromBase64String((await CallAsync("/screenshot", null))!.ToString());

    public void Dispose() => _http.Dispose();

    private static string? ErrorOf(JsonNode? answer) => (answer as JsonObject)?["error"]?.ToString();

    private async Task WithElementAsync(string selector, string text, Func<string, Task<JsonNode?>> act)
    {
        JsonNode? answer = null;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Eventually.Deadline; await Task.Delay(PollInterval))
        {
            // A script fails while the browser loads another document.
            answer = await SendAsync("/execute/sync", new() { ["script"] = FindScript, ["args"] = new JsonArray(selector, text) });
            if (answer is not JsonObject element || ErrorOf(answer) is not null)
            {
                continue;
            }

            answer = await act(element.Single().Value!.ToString());
            if (ErrorOf(answer) is not { } error)
            {
                return;
            }

            Assert.True(PassingErrors.Contains(error), $"{selector}: {answer}");
        }

        JsonNode? page = await RunAsync("return `${location.href} (${document.readyState}) says: ${document.body.innerText}`");
        Assert.Fail($"no usable {selector} with '{text}'. {answer}\n{page}\n{driver.LastOutput}");
    }

    private async Task<JsonNode?> CallAsync(string path, JsonObject? body)
    {
        JsonNode? answer = await SendAsync(path, body);
        Assert.True(ErrorOf(answer) is null, $"{_session}{path}: {answer}\n{driver.LastOutput}");
        return answer;
    }

    private async Task<JsonNode?> SendAsync(string path, JsonObject? body)
    {
        using HttpRequestMessage request = new(body is null ? HttpMethod.Get : HttpMethod.Post, _session + path);
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await _http.SendAsync(request);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!["value"];
    }
}
