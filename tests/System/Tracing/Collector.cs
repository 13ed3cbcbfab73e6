using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Tracing;

/// <summary>A real collector: the Aspire dashboard, which also returns its spans as JSON.</summary>
internal sealed class Collector(ServerNode process, int grpcPort, int httpPort) : IAsyncDisposable
{
    private const string Variable = "WEBETCD_ASPIRE_DASHBOARD";

    public string GrpcAddress => $"127.0.0.1:{grpcPort}";

    public string HttpUrl => $"http://127.0.0.1:{httpPort}";

    /// <summary>Skips the test if the dashboard is missing.</summary>
    /// <param name="home">Gets the files that the dashboard writes.</param>
    public static async Task<Collector> StartAsync(string home)
    {
        string? file = Environment.GetEnvironmentVariable(Variable);
        Assert.SkipUnless(File.Exists(file), $"a collector is missing: set {Variable} to the program Aspire.Dashboard");
        var ports = ServerPorts.Free();
        int httpPort = LoopbackPorts.Free();
        string[] settings =
        [
            $"--chdir={Path.GetDirectoryName(file)}", $"HOME={home}", $"ASPNETCORE_URLS={ports.ClientUrl}",
            $"ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL={ports.PeerUrl}", $"ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL=http://127.0.0.1:{httpPort}",
            "ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS=true", "ASPIRE_DASHBOARD_TELEMETRY_OPTOUT=true", file,
        ];
        var process = ServerNode.LaunchWith(new ServerProgram("the Aspire dashboard", "env", settings), ports, []);
        try
        {
            await Eventually.PrintedAsync("OTLP/HTTP", () => process.Output);
            return new Collector(process, ports.Peer, httpPort);
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits for a span with this name.</summary>
    public Task<CollectedSpan> FindAsync(string name) =>
        Eventually.GetAsync($"the span {name}", async () => (await ReadAsync()).FirstOrDefault(span => span.Name == name));

    public async Task<CollectedSpan[]> ReadAsync()
    {
        JsonNode answer = JsonNode.Parse(await process.Http.GetStringAsync("/api/telemetry/spans"))!;
        return
        [
            .. from resource in Items(answer["data"], "resourceSpans")
               from scope in Items(resource, "scopeSpans")
               from span in Items(scope, "spans")
               select new CollectedSpan(span, AttributesOf(resource["resource"])),
        ];
    }

    public ValueTask DisposeAsync() => process.DisposeAsync();

    private static IEnumerable<JsonNode> Items(JsonNode? parent, string name) => parent?[name]?.AsArray().OfType<JsonNode>() ?? [];

    private static Dictionary<string, string?> AttributesOf(JsonNode? parent) =>
        Items(parent, "attributes").ToDictionary(pair => (string)pair["key"]!, pair => (string?)pair["value"]?["stringValue"]);
}

internal sealed record CollectedSpan(JsonNode Json, IReadOnlyDictionary<string, string?> Resource)
{
    public string? Name => (string?)Json["name"];

    public string? TraceId => (string?)Json["traceId"];

    public string? Id => (string?)Json["spanId"];

    public string? ParentId => (string?)Json["parentSpanId"];
}
