using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Operations;

namespace WebEtcd.Bench.Compare;

/// <summary>The server's CPU time for requests to the REST API. A server without that API gets the same requests at its JSON gateway.</summary>
internal static class RestRows
{
    private const int Keys = 10_000;
    private const int Clients = 16;

    public static IEnumerable<Row> All(CompareOptions options) =>
    [
        RowOf("get", $"a get, {Clients} clients", "µs", run => RepeatAsync(run, Clients, 1e6, api => api.GetAsync(RandomKey()))),
        RowOf("put", $"a put, {Clients} clients", "µs", run => RepeatAsync(run, Clients, 1e6, api => api.PutAsync(RandomKey()))),
        RowOf("list", $"a list of {Keys:N0} keys", "ms", run => RepeatAsync(run, 1, 1e3, api => api.ListAsync(Keys))),
        RowOf("streams", $"an event on one of {options.Watchers:N0} streams", "µs", StreamAsync),
    ];

    private static Row RowOf(string id, string title, string unit, Func<Measurement, Task<Sample>> measure) =>
        new($"rest-{id}", $"REST or gateway: CPU time for {title}", unit, false, measure);

    private static string RandomKey()
    {
        Span<byte> key = stackalloc byte[32];
        KeySpace.WriteKey(key, Random.Shared.Next(Keys));
        return Encoding.ASCII.GetString(key);
    }

    private static async Task<Sample> RepeatAsync(Measurement measurement, int clients, double unitsPerSecond, Func<HttpKeys, Task> call)
    {
        using ServerProcess server = await measurement.StartAsync();
        await Measurement.PreloadAsync(server.Endpoint, new LoadOptions { Load = LoadKind.Put, Server = server.Endpoint, Keys = Keys });
        using HttpClient http = server.CreateHttpClient();
        HttpKeys api = await HttpKeys.OfAsync(http);
        return new Sample(unitsPerSecond * await MeasureAsync(measurement, server, clients, () => call(api)));
    }

    /// <summary>Each stream has its own connection. The next put follows when all streams have the event of the last one.</summary>
    private static async Task<Sample> StreamAsync(Measurement measurement)
    {
        int streams = measurement.Options.Watchers;
        string key = RandomKey();
        using ServerProcess server = await measurement.StartAsync();
        using HttpClient http = server.CreateHttpClient();
        HttpKeys api = await HttpKeys.OfAsync(http);
        List<StreamReader> readers = [];
        try
        {
            while (readers.Count < streams)
            {
                readers.Add(await api.WatchAsync(key));
            }
            double seconds = await MeasureAsync(measurement, server, 1, async () =>
            {
                await api.PutAsync(key);
                await Task.WhenAll(readers.Select(HttpKeys.ReadEventAsync)).WaitAsync(http.Timeout);
            });
            return new Sample(1e6 * seconds / streams);
        }
        finally
        {
            readers.ForEach(reader => reader.Dispose());
        }
    }

    /// <summary>Returns the server's CPU seconds for one call.</summary>
    private static async Task<double> MeasureAsync(Measurement measurement, ServerProcess server, int clients, Func<Task> call)
    {
        await CallForAsync(measurement.Options.WarmupSeconds);
        double before = server.CpuSeconds;
        int calls = await CallForAsync(measurement.Options.Seconds);
        return (server.CpuSeconds - before) / calls;

        async Task<int> CallForAsync(double seconds)
        {
            var clock = Stopwatch.StartNew();
            int count = 0;
            await Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
            {
                do
                {
                    await call();
                    Interlocked.Increment(ref count);
                }
                while (clock.Elapsed.TotalSeconds < seconds);
            }));
            return count;
        }
    }
}

/// <summary>Reads and writes keys through the REST API or the JSON gateway. A response that lacks its data is an error.</summary>
internal sealed class HttpKeys(HttpClient http, bool hasRest)
{
    private const int ValueBytes = 256;
    private static readonly string Value = new('v', ValueBytes);

    public static async Task<HttpKeys> OfAsync(HttpClient http)
    {
        using HttpResponseMessage response = await http.GetAsync(new Uri("/api/v1/cluster", UriKind.Relative));
        return new HttpKeys(http, response.IsSuccessStatusCode);
    }

    /// <summary>Skips the lines before the next event. In both formats, only an event has a key.</summary>
    public static async Task ReadEventAsync(StreamReader stream)
    {
        while (await stream.ReadLineAsync() is { } line)
        {
            if (line.Contains("\"key\"", StringComparison.Ordinal))
            {
                return;
            }
        }
        throw new IOException("the server ended a watch");
    }

    public Task GetAsync(string key) =>
        SendAsync(hasRest ? Rest(HttpMethod.Get, $"keys/{key}") : Gateway("kv/range", new() { ["key"] = Base64(key) }), ValueBytes);

    public Task PutAsync(string key) => SendAsync(
        hasRest ? Rest(HttpMethod.Put, $"keys/{key}", Value) : Gateway("kv/put", new() { ["key"] = Base64(key), ["value"] = Base64(Value) }), 1);

    /// <summary>The gateway sends all keys at once, and the REST API in its largest pages.</summary>
    public async Task ListAsync(int keys)
    {
        long bytes = 0;
        if (!hasRest)
        {
            bytes = (await SendAsync(Gateway("kv/range", new() { ["key"] = Base64("bench/"), ["range_end"] = Base64("bench0") }), 1)).Length;
        }
        for (string? cursor = ""; hasRest && cursor is not null;)
        {
            byte[] page = await SendAsync(Rest(HttpMethod.Get, $"keys/bench/?prefix&limit=1000{cursor}"), 1);
            using var json = JsonDocument.Parse(page);
            cursor = json.RootElement.TryGetProperty("next", out JsonElement next) ? $"&cursor={next}" : null;
            bytes += page.Length;
        }
        if (bytes < (long)keys * ValueBytes)
        {
            throw new IOException("the list is shorter than the stored data");
        }
    }

    /// <summary>Returns when the server has confirmed the watch.</summary>
    public async Task<StreamReader> WatchAsync(string key)
    {
        using HttpRequestMessage request = hasRest
            ? Rest(HttpMethod.Get, $"watch/{key}")
            : Gateway("watch", new() { ["create_request"] = new JsonObject { ["key"] = Base64(key) } });
        HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var reader = new StreamReader(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync());
        await reader.ReadLineAsync().WaitAsync(http.Timeout);
        return reader;
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static HttpRequestMessage Rest(HttpMethod method, string path, string? body = null) =>
        new(method, $"/api/v1/{path}") { Content = body is null ? null : new StringContent(body) };

    private static HttpRequestMessage Gateway(string path, JsonObject body) =>
        new(HttpMethod.Post, $"/v3/{path}") { Content = new StringContent(body.ToJsonString()) };

    private async Task<byte[]> SendAsync(HttpRequestMessage request, int minBytes)
    {
        using (request)
        {
            using HttpResponseMessage response = await http.SendAsync(request);
            byte[] body = await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync();
            return body.Length >= minBytes ? body : throw new IOException($"{request.RequestUri}: the answer is shorter than the stored data");
        }
    }
}
