using System.Security.Cryptography;
using System.Text.Json;
using WebEtcd.Shared.Connections;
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
            HealthClient client = new(options);
            string?[] problems = await Task.WhenAll(options.Members.Select(client.FindProblemAsync));
            foreach ((Uri endpoint, string? problem) in options.Members.Zip(problems))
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

internal sealed class HealthOptions() : ClientOptions<HealthOptions>("health", Usage, Flags, defaultEndpoint: "localhost:2379")
{
    private const string Usage = """
        Usage: webetcd health [flags]
        Checks that nodes are healthy: they have a leader, answer reads, and raise no alarm.
        Each node is checked separately. Only webetcd doctor checks that they form one cluster.
        --endpoints may also name metrics URLs (--listen-metrics-urls). The check needs no user, so --user has no effect.
        Exit codes: 0 all nodes are healthy, 1 a node is unhealthy or does not answer, 2 bad arguments.
        """;

    private const int MaxTimeoutSeconds = 3600;

    private static readonly Flag<HealthOptions>[] Flags =
    [
        new("timeout", "5", "Time to wait for an answer, in seconds or like 500ms.", (o, v) => o.Timeout = ParseTimeout(v))
        {
            Aliases = ["command-timeout"],
            Repeats = Repeats.AsInEtcd,
        },
    ];

    public TimeSpan Timeout { get; private set; } = TimeSpan.FromSeconds(5);

    public static HealthOptions Parse(string[] args)
    {
        var options = new HealthOptions();
        options.ReadClientArguments(args);
        return options;
    }

    private static TimeSpan ParseTimeout(string text) =>
        FlagText.TryParseDuration(text, out TimeSpan timeout) && timeout.TotalSeconds is > 0 and <= MaxTimeoutSeconds
            ? timeout
            : TimeSpan.FromSeconds(FlagText.ParseCount(text, 1, MaxTimeoutSeconds));
}

/// <summary>Reads <c>/health</c> of nodes.</summary>
internal sealed class HealthClient(HealthOptions options)
{
    /// <summary>Returns why a node is not healthy; null for a healthy node.</summary>
    /// <exception cref="IOException">A file of the options cannot be read.</exception>
    /// <exception cref="CryptographicException">A file holds no certificate or key.</exception>
    public async Task<string?> FindProblemAsync(Uri endpoint)
    {
        // Uses no proxy, since a proxy could answer in place of the node.
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, SslOptions = options.Tls.Read() };
        using var http = new HttpClient(options.Tls.AddHints(handler)) { BaseAddress = handler.ConnectTo(endpoint), Timeout = options.Timeout };
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri("/health", UriKind.Relative));
            string body = await answer.Content.ReadAsStringAsync();
            return FindProblem(body, notFromEtcd: $"the answer is not from an etcd node (status {(int)answer.StatusCode})");
        }
        catch (OperationCanceledException)
        {
            return $"no answer within {options.Timeout.TotalSeconds} s";
        }
        catch (HttpRequestException error)
        {
            return TlsHints.Describe(error, endpoint);
        }
    }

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
