using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Dashboard;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tls;
using WebEtcd.Shared.Memory;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>A complete node in this process, with the smallest memory budget, and client ports with and without TLS.</summary>
internal sealed class ListeningNode : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("webetcd-listening-").FullName;
    private readonly WebApplication _app;
    private Task? _stop;

    private ListeningNode(Action<IServiceCollection>? replace, string[] moreFlags)
    {
        string[] flags =
        [
            $"--data-dir={_directory}",
            $"--listen-client-urls=http://{Plain},https://{Encrypted}",
            $"--advertise-client-urls=http://{Plain}",
            "--auto-tls",
            "--listen-peer-urls=http://127.0.0.1:0",

            // A single member campaigns at once, so this only gives its requests more time on a busy machine.
            "--election-timeout=10000",
            .. moreFlags,
        ];
        NodeOptionsResult parsed = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        Assert.Empty(parsed.Errors);
        NodeOptions options = parsed.Options!;
        var port = new ClientPortOptions
        {
            InitialStreamWindowBytes = RequestBuffers.WindowBytesOf(Memory.Requests),
            MaxUnsentBytesPerConnection = Memory.Responses.LimitBytes / 4,
        };
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().SetMinimumLevel(LogLevel.Error).AddProvider(Errors);
        builder.ListenOnClientPort([Plain], port);
        builder.ListenOnTlsPort([Encrypted], port);
        builder.Services.AddNode(options, memory: Memory).AddApis(options).AddDashboard().AddClusterHub();
        builder.Services.AddSingleton(p => new ConnectionGuard(Memory, p.GetRequiredService<ILogger<ConnectionGuard>>()));
        replace?.Invoke(builder.Services);
        _app = builder.Build();
        _app.MapApis(options.Proxy, pages =>
        {
            pages.MapClusterHub();
            pages.MapDashboard();
        });
    }

    public IPEndPoint Plain { get; } = new(IPAddress.Loopback, LoopbackPorts.Free());

    public IPEndPoint Encrypted { get; } = new(IPAddress.Loopback, LoopbackPorts.Free());

    public IServiceProvider Services => _app.Services;

    public MemoryBudget Memory { get; } = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));

    /// <summary>The log, from the level Error.</summary>
    public CapturedLogs Errors { get; } = new();

    public static async Task<ListeningNode> StartAsync(Action<IServiceCollection>? replace = null, params string[] flags)
    {
        var node = new ListeningNode(replace, flags);
        await node._app.StartAsync().Soon();
        return node;
    }

    public T Get<T>()
        where T : notnull => _app.Services.GetRequiredService<T>();

    /// <summary>Begins to stop the host. May be called again.</summary>
    public Task StopAsync() => _stop ??= _app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await StopAsync().Soon();
        await Task.Run(_app.Services.GetRequiredService<NodeRuntime>().Dispose).Soon();
        await _app.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }
}
