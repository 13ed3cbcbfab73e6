using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using WebEtcd.Testing;

namespace WebEtcd.Cli.Tests;

/// <summary>A member whose routes give the answers that a test has listed, in order. The last answer of a route repeats.</summary>
internal sealed class ScriptedMember : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, RequestDelegate[]> _scripts = new();
    private readonly ConcurrentQueue<SeenRequest> _requests = [];
    private readonly WebApplication _app;

    private ScriptedMember(WebApplication app) => _app = app;

    /// <summary>No test depends on these limits, unless it shortens one.</summary>
    public static WaitLimits Patient { get; } = new()
    {
        Probe = Patience.Long,
        ProbeInterval = 10 * Patience.Long,
        Outage = 10 * Patience.Long,
        Silence = 10 * Patience.Long,
        Progress = 10 * Patience.Long,
        Pause = TimeSpan.FromMilliseconds(1),
    };

    public static RequestDelegate Cut { get; } = static http =>
    {
        http.Abort();
        return Task.CompletedTask;
    };

    public static RequestDelegate Hang { get; } = static http => Task.Delay(Timeout.Infinite, http.RequestAborted);

    public string Url { get; private set; } = "";

    public static async Task<ScriptedMember> StartAsync(string clusterId = "c1")
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        ScriptedMember member = new(builder.Build());
        member._app.Urls.Add("http://127.0.0.1:0");
        member._app.Run(member.AnswerAsync);
        await member._app.StartAsync();
        member.Url = member._app.Urls.Single();
        return member.On("cluster", Json($"{{'clusterId':'{clusterId}','clusterName':''}}"));
    }

    /// <param name="json">With apostrophes in place of quotes.</param>
    public static RequestDelegate Json(string json, int status = 200) => http =>
    {
        http.Response.StatusCode = status;
        return http.Response.WriteAsync(json.Replace('\'', '"'));
    };

    public static RequestDelegate Problem(int status, string code, string more = "") =>
        Json($"{{'status':{status},'code':'{code}','detail':'Detail of {code}.'{more}}}", status);

    /// <summary>Sends a text, and then does the rest.</summary>
    public static RequestDelegate Stream(string text, RequestDelegate? rest = null) => async http =>
    {
        await Json(text)(http);
        await (rest?.Invoke(http) ?? Task.CompletedTask);
    };

    /// <param name="route">The last part of the path, or dryRun or follow for a request with that parameter.</param>
    public ScriptedMember On(string route, params RequestDelegate[] answers)
    {
        _scripts[route] = answers;
        return this;
    }

    public SeenRequest[] Seen(string route) => [.. _requests.Where(request => request.Route == route)];

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task AnswerAsync(HttpContext http)
    {
        string route = Array.Find(["dryRun", "follow"], http.Request.Query.ContainsKey) ?? http.Request.Path.Value!.Split('/')[^1];
        using MemoryStream body = new();
        await http.Request.Body.CopyToAsync(body);
        int earlier = Seen(route).Length;
        _requests.Enqueue(new SeenRequest(
            route,
            http.Request.Query.ToDictionary(pair => pair.Key, pair => pair.Value.ToString()),
            http.Request.Headers.ToDictionary(pair => pair.Key, pair => pair.Value.ToString(), StringComparer.OrdinalIgnoreCase),
            body.ToArray()));
        RequestDelegate[] script = _scripts.GetValueOrDefault(route) ?? [Problem(400, "unexpected_" + route)];
        await script[Math.Min(earlier, script.Length - 1)](http);
    }
}

internal sealed record SeenRequest(string Route, Dictionary<string, string> Query, Dictionary<string, string> Headers, byte[] Body);

/// <summary>Collects what a command prints, while a test reads it.</summary>
internal sealed class PrintedText : TextWriter
{
    private readonly ConcurrentQueue<char> _letters = [];

    public PrintedText() => NewLine = "\n";

    public override System.Text.Encoding Encoding => System.Text.Encoding.UTF8;

    public string[] Lines => ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public override void Write(char value) => _letters.Enqueue(value);

    public bool Has(string text) => ToString().Contains(text, StringComparison.Ordinal);

    public override string ToString() => string.Concat(_letters);
}
