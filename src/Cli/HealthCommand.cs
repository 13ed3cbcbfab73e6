using System.Security.Cryptography;
using System.Text.Json;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>
/// The command <c>webetcd health</c>, for the health checks of containers and scripts. Exit codes: 0 all nodes are healthy, 1 a node is unhealthy or does not
/// answer, 2 bad arguments.
/// </summary>
internal static class HealthCommand
{
    private const int Unhealthy = 1;
    private const int BadOptions = 2;

    public static async Task<int> RunAsync(string[] args)
    {
        var options = HealthOptions.Parse(args);
        if (await options.PrintHelpOrErrorsAsync(Console.Out, Console.Error) is { } exitCode)
        {
            return exitCode;
        }

        try
        {
            using HealthClient client = new(options);
            string?[] problems = await Task.WhenAll(options.Nodes.Select(client.FindProblemAsync));
            foreach ((Uri endpoint, string? problem) in options.Nodes.Zip(problems))
            {
                await (problem is null ? Console.Out : Console.Error).WriteLineAsync($"{UrlText.Of(endpoint)} is {(problem is null ? "healthy" : $"unhealthy: {problem}")}");
            }

            return problems.All(problem => problem is null) ? 0 : Unhealthy;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            await Console.Error.WriteLineAsync($"webetcd health: {error.Message}");
            return BadOptions;
        }
    }
}

internal sealed class HealthOptions() : ClientOptions<HealthOptions>("health", Usage, Flags)
{
    private const string Usage = """
        Usage: webetcd health [flags]
        Checks that nodes are healthy: they have a leader, answer reads, and raise no alarm.
        Exit codes: 0 all nodes are healthy, 1 a node is unhealthy or does not answer, 2 bad arguments.
        """;

    private const int MaxTimeoutSeconds = 3600;

    private static readonly Flag<HealthOptions>[] Flags =
    [
        new("endpoints", "http://localhost:2379", "Client URLs or metrics URLs (--listen-metrics-urls) of the nodes, separated by commas.", (o, v) => o.Nodes = [.. FlagText.RequireText(v).Split(',', StringSplitOptions.TrimEntries).Select(ParseClientUrl)]),
        .. TlsFlags("key"),
        new("timeout", "5", "Time to wait for an answer, in seconds.", (o, v) => o.Timeout = TimeSpan.FromSeconds(FlagText.ParseCount(v, 1, MaxTimeoutSeconds))),
    ];

    public IReadOnlyList<Uri> Nodes { get; private set; } = [new("http://localhost:2379")];

    public TimeSpan Timeout { get; private set; } = TimeSpan.FromSeconds(5);

    public static HealthOptions Parse(string[] args)
    {
        var options = new HealthOptions();
        options.ReadArguments(args);
        options.CheckTls();
        return options;
    }
}

/// <summary>Reads <c>/health</c> of nodes.</summary>
internal sealed class HealthClient : IDisposable
{
    private readonly HttpClient _http;
    private readonly ClientTls _tls;

    /// <exception cref="IOException">A file of the options cannot be read.</exception>
    /// <exception cref="System.Security.Cryptography.CryptographicException">A file holds no certificate or key.</exception>
    public HealthClient(HealthOptions options)
    {
        _tls = options.Tls;

        // Uses no proxy, since a proxy could answer in place of the node.
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, SslOptions = options.Tls.Read() }) { Timeout = options.Timeout };
    }

    /// <summary>Returns why a node is not healthy; null for a healthy node.</summary>
    public async Task<string?> FindProblemAsync(Uri endpoint)
    {
        try
        {
            using HttpResponseMessage answer = await _http.GetAsync(new Uri(endpoint, "/health"));
            string body = await answer.Content.ReadAsStringAsync();
            return FindProblem(body, notFromEtcd: $"the answer is not from an etcd node (status {(int)answer.StatusCode})");
        }
        catch (OperationCanceledException)
        {
            return $"no answer within {_http.Timeout.TotalSeconds} s";
        }
        catch (HttpRequestException error)
        {
            return _tls.Describe(error, endpoint);
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Returns why a node is not healthy; null for a healthy node.</summary>
    private static string? FindProblem(string body, string notFromEtcd)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            if (document.RootElement.ValueKind != JsonValueKind.Object || !document.RootElement.TryGetProperty("health", out JsonElement health))
            {
                return notFromEtcd;
            }

            bool isHealthy = health.ToString() is "true" or "True";
            string reason = document.RootElement.TryGetProperty("reason", out JsonElement text) ? text.ToString() : "";
            return isHealthy ? null : reason.Length > 0 ? reason : "no reason given";
        }
        catch (JsonException)
        {
            return notFromEtcd;
        }
    }
}
