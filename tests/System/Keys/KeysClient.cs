using System.Text;
using System.Text.Json;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Keys;

/// <summary>Calls <c>/api/v1</c> with unchanged addresses, which other clients normalize.</summary>
/// <param name="description">Checks each answer, if it is given.</param>
internal sealed class KeysClient(string url, ApiDescription? description = null) : IDisposable
{
    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false }) { Timeout = TimeSpan.FromSeconds(60) };

    /// <param name="target">The address after <c>/api/v1</c>.</param>
    public async Task<KeysAnswer> SendAsync(string method, string target, byte[]? body = null, params (string Name, string Value)[] headers)
    {
        using HttpRequestMessage request = Request(method, target, body, headers);
        using HttpResponseMessage response = await _http.SendAsync(request);
        Dictionary<string, string> all = new(StringComparer.OrdinalIgnoreCase) { ["Content-Type"] = "" };
        foreach ((string name, IEnumerable<string> values) in response.Headers.Concat(response.Content.Headers))
        {
            all[name] = string.Join(",", values);
        }
        KeysAnswer answer = new((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(), all);
        description?.Check(method, target, answer);
        return answer;
    }

    public Task<KeysAnswer> GetAsync(string target, params (string Name, string Value)[] headers) => SendAsync("GET", target, null, headers);

    public Task<KeysAnswer> PutAsync(string target, string value, params (string Name, string Value)[] headers) => SendAsync("PUT", target, Encoding.UTF8.GetBytes(value), headers);

    public Task<KeysAnswer> TxnAsync(string json) => SendAsync("POST", "/txn", Encoding.UTF8.GetBytes(json));

    /// <summary>All recorded changes, newest first, as JSON.</summary>
    public async Task<string[]> AllChangesAsync(params (string Name, string Value)[] headers)
    {
        List<string> changes = [];
        string cursor = "";
        while (true)
        {
            JsonElement page = (await GetAsync($"/changes?limit=1000{cursor}", headers)).Ok().Json;
            changes.AddRange(page.GetProperty("changes").EnumerateArray().Select(change => change.GetRawText()));
            if (!page.TryGetProperty("next", out JsonElement next))
            {
                return [.. changes];
            }
            cursor = $"&cursor={next}";
        }
    }

    public async Task<EventStream> WatchAsync(string target, string? lastEventId = null)
    {
        HttpRequestMessage request = Request("GET", target, null, lastEventId is null ? [] : [("Last-Event-ID", lastEventId)]);
        HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.True(response.IsSuccessStatusCode, $"{(int)response.StatusCode}: {(response.IsSuccessStatusCode ? "" : await response.Content.ReadAsStringAsync())}");
        Assert.Equal("text/event-stream; charset=utf-8", response.Content.Headers.ContentType?.ToString());
        return new EventStream(response, await response.Content.ReadAsStreamAsync());
    }

    /// <summary>Calls the JSON gateway of the same store.</summary>
    public async Task<JsonElement> GatewayAsync(string path, string json)
    {
        using HttpResponseMessage response = await _http.PostAsync(new Uri($"{url}{path}"), new StringContent(json));
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonElement.Parse(text);
    }

    public void Dispose() => _http.Dispose();

    private HttpRequestMessage Request(string method, string target, byte[]? body, (string Name, string Value)[] headers)
    {
        HttpRequestMessage request = new(new HttpMethod(method), new Uri($"{url}/api/v1{target}", AsWritten));
        request.Content = body is null ? null : new ByteArrayContent(body);
        foreach ((string name, string value) in headers)
        {
            Assert.True(request.Headers.TryAddWithoutValidation(name, value) || request.Content!.Headers.TryAddWithoutValidation(name, value), name);
        }
        return request;
    }
}

/// <summary>A response of <c>/api/v1</c>.</summary>
internal sealed record KeysAnswer(int Status, byte[] Body, IReadOnlyDictionary<string, string> Headers)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public JsonElement Json => JsonDocument.Parse(Body).RootElement;

    /// <summary>The <c>code</c> of an error; empty for other responses.</summary>
    public string Problem => Headers["Content-Type"] == "application/problem+json" ? Json.GetProperty("code").GetString()! : "";

    public KeysAnswer Ok()
    {
        Assert.True(Status is 200 or 201, $"{Status}: {Text}");
        return this;
    }
}

/// <summary>A real node for the tests of a class.</summary>
public sealed class KeysNode : IAsyncLifetime
{
    private readonly TestDirectory _directory = new();

    internal ServerNode Server { get; private set; } = null!;

    internal KeysClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        Server = await ServerNode.StartAsync(ServerProgram.Target(), _directory["data"], "--cors=http://friend.example");
        Client = new KeysClient(Server.Ports.ClientUrl, await ApiDescription.ReadAsync(Server));
    }

    public async ValueTask DisposeAsync()
    {
        Client?.Dispose();
        if (Server is not null)
        {
            await Server.DisposeAsync();
        }
        _directory.Dispose();
    }
}

/// <summary>Reads server-sent events as a browser does.</summary>
internal sealed class EventStream(HttpResponseMessage response, Stream body) : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly StreamReader _lines = new(body, Encoding.UTF8);

    /// <summary>The ID that a browser would send with its next connection.</summary>
    public string LastEventId { get; private set; } = "";

    /// <summary>The type of the last event; empty if it had none.</summary>
    public string LastType { get; private set; } = "";

    /// <summary>The next event; null at the end of the stream.</summary>
    public async Task<JsonElement?> NextAsync()
    {
        using CancellationTokenSource patience = new(Deadline);
        string id = LastEventId;
        string type = "";
        StringBuilder data = new();
        while (await _lines.ReadLineAsync(patience.Token) is { } line)
        {
            if (line.Length == 0)
            {
                LastEventId = id;
                if (data.Length > 0)
                {
                    LastType = type;
                    return JsonElement.Parse(data.ToString());
                }
            }
            else if (line.StartsWith("id: ", StringComparison.Ordinal))
            {
                id = line[4..];
            }
            else if (line.StartsWith("event: ", StringComparison.Ordinal))
            {
                type = line[7..];
            }
            else if (line.StartsWith("data: ", StringComparison.Ordinal))
            {
                data.Append(line[6..]);
            }
        }
        return null;
    }

    public void Dispose()
    {
        _lines.Dispose();
        response.Dispose();
    }
}
