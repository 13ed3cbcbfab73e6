using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace WebEtcd.Bench.Circuits;

/// <summary>
/// An open page of the dashboard without a browser: it fetches the HTML, opens the circuit, reads and acknowledges every render batch, and responds to every
/// script call. It renders nothing. The server receives the same messages as from the page's own script, also with compression.
/// </summary>
internal sealed class OpenPage : IAsyncDisposable
{
    // The page's own script makes this call when the page is live.
    private const string LiveCall = "webetcd.live";
    private static readonly TimeSpan LiveDeadline = TimeSpan.FromSeconds(60);

    private readonly HttpClient _http;
    private readonly Uri _address;
    private readonly PageSocket _socket = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<string> _circuitStarted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _pageLive = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _awaitedTextShown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly byte[] _awaitedText;
    private readonly CookieContainer? _cookies;
    private readonly ButtonPress? _buttonPress;
    private Task _reading = Task.CompletedTask;
    private string _circuit = "";

    private OpenPage(HttpClient http, string route, string awaitedText = "", CookieContainer? cookies = null, ButtonPress? press = null)
    {
        (_http, _cookies, _buttonPress) = (http, cookies, press);
        _awaitedText = Encoding.UTF8.GetBytes(awaitedText);
        Route = route;
        _address = new Uri(http.BaseAddress!, route);
    }

    /// <summary>The address of the page, from <c>/ui</c> on.</summary>
    public string Route { get; }

    /// <summary>Number of received render batches. All were acknowledged.</summary>
    public long Batches { get; private set; }

    /// <summary>Received bytes after decompression.</summary>
    public long Bytes => _socket.BytesRead;

    /// <summary>Called with each message that has a render batch, on the thread that reads the connection.</summary>
    public Action<ReadOnlySpan<byte>>? BatchReceived { get; set; }

    /// <summary>The reason why the page is no longer live; null while the page is live.</summary>
    public string? Problem { get; private set; }

    /// <exception cref="IOException">The page does not become live in time; the message says at which step.</exception>
    public static async Task<OpenPage> OpenAsync(HttpClient http, string route, bool compressed)
    {
        var page = new OpenPage(http, route);
        try
        {
            await page.StartAsync(compressed).WaitAsync(LiveDeadline);
            return page;
        }
        catch (Exception e) when (e is TimeoutException or WebSocketException or HttpRequestException or InvalidDataException)
        {
            await page.BreakConnectionAsync();
            throw new IOException($"{route} did not become live: {page.Problem ?? e.Message}", e);
        }
    }

    /// <summary>Opens a page, waits until its live part shows an element of a class, and closes it.</summary>
    /// <exception cref="IOException">The element does not appear in time.</exception>
    public static Task VisitAsync(HttpClient http, string route, string elementClass) => VisitAsync(new OpenPage(http, route, elementClass), elementClass);

    /// <summary>Opens a page, clicks the button with this text, waits until another text is shown, and closes the page.</summary>
    /// <param name="cookies">The session of the signed-in user.</param>
    /// <param name="shown">The text that the page shows when the action is finished.</param>
    /// <exception cref="IOException">The text does not appear in time.</exception>
    public static Task PressAsync(HttpClient http, CookieContainer cookies, string route, string button, string shown) =>
        VisitAsync(new OpenPage(http, route, shown, cookies, new ButtonPress(button)), shown);

    private static async Task VisitAsync(OpenPage page, string awaitedText)
    {
        try
        {
            await page.StartAsync(compressed: false).WaitAsync(LiveDeadline);
            await page._awaitedTextShown.Task.WaitAsync(LiveDeadline);
        }
        catch (TimeoutException e)
        {
            throw new IOException($"{page.Route} shows no {awaitedText}", e);
        }
        finally
        {
            await page.DisposeAsync();
        }
    }

    /// <summary>Sends a ping, as the page's script does every five seconds.</summary>
    public Task PingAsync() => Problem is null ? SendAsync(HubFrame.Ping) : Task.CompletedTask;

    /// <summary>Closes the page as a browser does. The server removes its circuit at once.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_circuit.Length > 0)
        {
            using var disconnect = new MultipartFormDataContent { { new StringContent(_circuit), "circuitId" } };
            using HttpResponseMessage response = await _http.PostAsync(new Uri("_blazor/disconnect", UriKind.Relative), disconnect);
        }
        await BreakConnectionAsync();
    }

    /// <summary>Breaks the connection without closing the page. The server keeps its circuit for a while.</summary>
    public async Task BreakConnectionAsync()
    {
        Problem ??= "closed";
        await _stop.CancelAsync();
        _socket.Dispose();
        await _reading;
        _stop.Dispose();
    }

    private async Task StartAsync(bool compressed)
    {
        var page = PageDescriptors.Find(await _http.GetStringAsync(_address));
        using HttpResponseMessage response = await _http.PostAsync(new Uri("_blazor/negotiate?negotiateVersion=1", UriKind.Relative), null);
        JsonNode? negotiated = await JsonNode.ParseAsync(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync());
        string token = negotiated?["connectionToken"]?.GetValue<string>() ?? throw new InvalidDataException("the hub negotiated no connection");
        await _socket.ConnectAsync(_http.BaseAddress!, token, compressed, _cookies, _stop.Token);
        await SendAsync([.. Encoding.UTF8.GetBytes("""{"protocol":"blazorpack","version":1}"""), HubFrame.HandshakeEnd]);
        _reading = Task.Run(ReadAsync);
        byte[] start = HubFrame.Call("StartCircuit", 4, call => call.Text(_http.BaseAddress!.AbsoluteUri).Text(_address.AbsoluteUri).Text("[]").Text(page.State), "0");
        await SendAsync(start);
        _circuit = await _circuitStarted.Task;
        await SendAsync(HubFrame.Call("UpdateRootComponents", 2, call => call.Text(page.Operations).Text(page.State)));
        await _pageLive.Task;
    }

    private async Task ReadAsync()
    {
        try
        {
            await _socket.ReadHandshakeAsync(_stop.Token);
            List<byte[]> responses = [];
            do
            {
                // The first messages may have arrived together with the handshake.
                Handle(responses);
                foreach (byte[] message in responses)
                {
                    await SendAsync(message);
                }
                responses.Clear();
            }
            while (await _socket.ReadAsync(_stop.Token));
            Problem ??= "the server closed the connection";
        }
        catch (Exception e) when (e is WebSocketException or InvalidDataException or OperationCanceledException or ObjectDisposedException)
        {
            Problem ??= e.Message;
        }
        var connectionError = new IOException(Problem);
        if (_circuitStarted.TrySetException(connectionError) | _pageLive.TrySetException(connectionError) | _awaitedTextShown.TrySetException(connectionError))
        {
            _ = _circuitStarted.Task.Exception;
            _ = _pageLive.Task.Exception;
            _ = _awaitedTextShown.Task.Exception;
        }
    }

    private void Handle(List<byte[]> responses)
    {
        ReadOnlySpan<byte> stream = _socket.Unread;
        while (HubFrame.TryReadMessage(ref stream, out ReadOnlySpan<byte> message))
        {
            if (_awaitedText.Length > 0 && message.IndexOf(_awaitedText) >= 0)
            {
                _awaitedTextShown.TrySetResult();
            }
            var reader = new PackReader(message);
            reader.ReadArrayLength();
            switch ((HubMessageType)reader.ReadNumber())
            {
                case HubMessageType.Invocation:
                    reader.Skip();
                    reader.Skip();
                    long batches = Batches;
                    OnCall(reader, responses);
                    if (Batches > batches)
                    {
                        BatchReceived?.Invoke(message);
                    }
                    break;
                case HubMessageType.Completion:
                    OnCompletion(reader);
                    break;
                case HubMessageType.Close:
                    Problem ??= "the server ended the circuit: " + reader.ReadText();
                    break;
            }
        }
        _socket.ConsumeAllExcept(stream.Length);
    }

    private void OnCall(PackReader call, List<byte[]> responses)
    {
        string? method = call.ReadText();
        call.ReadArrayLength();
        switch (method)
        {
            case "JS.RenderBatch":
                long batch = call.ReadNumber();
                Batches++;
                responses.Add(HubFrame.Call("OnRenderCompleted", 2, message => message.Number(batch).Nil()));
                if (_buttonPress?.CreateClick(call.ReadBinary()) is { } press)
                {
                    responses.Add(press);
                }
                break;
            case "JS.BeginInvokeJS":
                long task = call.ReadNumber();
                string? function = call.ReadText();
                if (function == LiveCall)
                {
                    _pageLive.TrySetResult();
                }
                else if (function == ButtonPress.ReceiverCall)
                {
                    _buttonPress?.SetReceiver(call.ReadText());
                }
                if (task != 0)
                {
                    responses.Add(HubFrame.Call("EndInvokeJSFromDotNet", 3, message => message.Number(task).Bool(true).Text($"[{task},true,null]")));
                }
                break;
            case "JS.Error":
                Problem ??= "the circuit failed: " + call.ReadText();
                break;
        }
    }

    // Items: headers, ID, kind of the result (1: an error, 3: a value), result.
    private void OnCompletion(PackReader response)
    {
        response.Skip();
        response.Skip();
        long kind = response.ReadNumber();
        if (kind == 3 && response.ReadText() is { } circuit)
        {
            _circuitStarted.TrySetResult(circuit);
        }
        else
        {
            _circuitStarted.TrySetException(new InvalidDataException(kind == 1 ? $"the circuit was refused: {response.ReadText()}" : "the circuit was refused"));
        }
    }

    private async Task SendAsync(byte[] message)
    {
        try
        {
            await _socket.SendAsync(message, _stop.Token);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            Problem ??= e.Message;
        }
    }
}

/// <summary>The comments in the HTML of a page that describe its live part: the components that the server must activate, and the state that it expects back.</summary>
/// <param name="Operations">The first update of the root components, as the hub expects it.</param>
/// <param name="State">The protected state, which the client returns unchanged; empty if the page has no state.</param>
internal sealed partial record PageDescriptors(string Operations, string State)
{
    /// <exception cref="InvalidDataException">The page has no live part.</exception>
    public static PageDescriptors Find(string html)
    {
        // Skip the comment at the end of a component: it has no descriptor, only the ID of the comment at the beginning.
        JsonNode[] markers = [.. Marker().Matches(html).Select(match => JsonNode.Parse(match.Groups[1].Value)!).Where(marker => marker["descriptor"] is not null)];
        if (markers.Length == 0)
        {
            throw new InvalidDataException("the page has no live part: is this WebEtcd's dashboard?");
        }
        IEnumerable<JsonNode> add = markers.OrderBy(marker => marker["sequence"]!.GetValue<int>())
            .Select((marker, i) => (JsonNode)new JsonObject { ["type"] = "add", ["ssrComponentId"] = i + 1, ["marker"] = marker.DeepClone() });
        return new PageDescriptors(
            new JsonObject { ["batchId"] = 1, ["operations"] = new JsonArray([.. add]) }.ToJsonString(),
            StateComment().Match(html).Groups[1].Value);
    }

    [GeneratedRegex("<!--Blazor:(\\{.*?\\})-->", RegexOptions.Singleline)]
    private static partial Regex Marker();

    [GeneratedRegex("<!--Blazor-Server-Component-State:([a-zA-Z0-9+/=]+)-->")]
    private static partial Regex StateComment();
}
