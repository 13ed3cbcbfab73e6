using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Dashboard;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Retention;

namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>A complete node with default flags in this process. Its clock is a day behind until <see cref="PassDayAsync"/>.</summary>
internal sealed class NodeOfYesterday : IAsyncDisposable
{
    private readonly Harness.TestDirectory _directory = new();
    private readonly MovedDate _date = new() { Shift = TimeSpan.FromDays(-1) };
    private readonly WebApplication _app;

    private NodeOfYesterday()
    {
        var ports = Harness.ServerPorts.Free();
        Api = new RemoteNode(new Uri(ports.ClientUrl));
        NodeOptions options = NodeOptionsParser.Parse(
            [
                $"--data-dir={_directory["data"]}",
                $"--listen-client-urls={ports.ClientUrl}",
                $"--advertise-client-urls={ports.ClientUrl}",
                $"--listen-peer-urls=http://127.0.0.1:{ports.Peer}",
            ],
            new Dictionary<string, string?>()).Options!;
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.ListenOnClientPort(ListenAddresses.Of(options.Member.ListenClientUrls));
        builder.Services.AddNode(options).AddApis(options).AddDashboard();
        builder.Services.AddSingleton<TimeProvider>(_date);

        // PassDayAsync runs the checks instead of the timer.
        builder.Services.Remove(builder.Services.Single(service => service.ImplementationType == typeof(AutoCompaction)));
        _app = builder.Build();
        _app.MapApis(options.Proxy, pages => pages.MapDashboard());
    }

    public RemoteNode Api { get; }

    public static async Task<NodeOfYesterday> StartAsync()
    {
        NodeOfYesterday node = new();
        await node._app.StartAsync();
        return node;
    }

    /// <summary>Moves the date and the clock of automatic compaction on by a day, minute by minute.</summary>
    public async Task PassDayAsync()
    {
        using AutoCompaction compaction = ActivatorUtilities.CreateInstance<AutoCompaction>(_app.Services);
        for (int minute = 1; minute <= 24 * 60; minute++)
        {
            _date.Shift += TimeSpan.FromMinutes(1);
            await compaction.CheckAsync(minute * 60_000L, CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Api.DisposeAsync();
        await _app.StopAsync();
        _app.Services.GetRequiredService<NodeRuntime>().Dispose();
        await _app.DisposeAsync();
        _directory.Dispose();
    }

    private sealed class MovedDate : TimeProvider
    {
        public TimeSpan Shift { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
    }
}
