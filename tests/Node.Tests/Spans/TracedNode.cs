using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Spans;
using WebEtcd.Node.Tests.Options;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Spans;

/// <summary>A whole member that exports spans as its flags and variables say.</summary>
internal sealed class TracedNode : IAsyncDisposable
{
    /// <summary>An exporter samples the spans of all members in the process, so the tests of spans must not run beside each other.</summary>
    public const string Collection = "spans";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-export-");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private WebApplication _app = null!;
    private NodeRuntime _runtime = null!;

    public CapturedLogs Logs { get; } = new();

    public IEnumerable<string> Warnings => Logs.Lines.Where(line => line.Level == LogLevel.Warning).Select(line => line.Text);

    /// <param name="settings">Flags and variables; a later variable overrides an earlier one.</param>
    public static Task<TracedNode> StartAsync(params string[] settings) => StartAsync(exportTime: null, settings);

    /// <param name="exportTime">The clock of the export's log; null for that of the member.</param>
    /// <param name="settings">Flags and variables.</param>
    public static async Task<TracedNode> StartAsync(TimeProvider? exportTime, string[] settings)
    {
        TracedNode node = new();
        string[] own = [$"--data-dir={node._folder.FullName}", "--listen-peer-urls=http://127.0.0.1:0", "--enable-distributed-tracing"];
        NodeOptions options = TracingFlagsTests.Parse([.. own, "OTEL_BSP_SCHEDULE_DELAY=10", .. settings]).Options!;
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(node.Logs).AddFilter((category, _) => category == typeof(SpanExport).FullName);
        builder.ListenOnClientPort([new IPEndPoint(IPAddress.Loopback, 0)], new ClientPortOptions());
        builder.Services.AddNode(options).AddApis(options);
        if (exportTime is not null)
        {
            builder.Services.AddSingleton(p =>
                new SpanExport(options.Tracing, options.Member, exportTime, p.GetRequiredService<ILogger<SpanExport>>()));
        }

        node._app = builder.Build();
        node._runtime = await Task.Run(node._app.Services.GetRequiredService<NodeRuntime>).Soon();
        node._app.MapApis(options.Proxy, _ => { });
        await node._app.StartAsync().Soon();
        node._http.BaseAddress = new Uri(node._app.Urls.First());
        return node;
    }

    /// <summary>Makes a request in a new trace, and returns the ID of that trace.</summary>
    public async Task<byte[]> CallAsync(bool isSampled = true)
    {
        byte[] traceId = RandomNumberGenerator.GetBytes(16);
        using HttpRequestMessage request = new(HttpMethod.Post, "/v3/kv/range") { Content = new StringContent("""{"key":"YQ=="}""") };
        request.Headers.Add("traceparent", $"00-{Convert.ToHexStringLower(traceId)}-00000000000000aa-0{(isSampled ? 1 : 0)}");
        using HttpResponseMessage response = await _http.SendAsync(request);
        response.EnsureSuccessStatusCode();
        return traceId;
    }

    public async Task<string> NextWarningAsync()
    {
        await Patience.UntilAsync(Warnings.Any);
        return Warnings.First();
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _app.StopAsync();
        _runtime.Dispose();
        await Task.Run(() => _app.DisposeAsync().AsTask()).Soon();
        _folder.Delete(recursive: true);
    }
}
