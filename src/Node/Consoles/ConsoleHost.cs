using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection.Extensions;
using WebEtcd.Dashboard;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Logic.Values;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services.Browsing;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Consoles;

/// <summary>
/// A node in the console's own process, whose only way in is the dashboard behind a <see cref="ConsoleGate"/>. It has no peer port, and maps no
/// API. Its host reads neither variables nor appsettings.json: on a machine with etcd they name the real data directory and ports.
/// </summary>
internal sealed class ConsoleHost : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(3);

    private readonly WebApplication _app;
    private readonly ConsoleGate _gate = new();
    private NodeRuntime? _node;

    /// <param name="writeRefusal">Why the pages change nothing; null if they may.</param>
    /// <param name="addSubject">Registers what the console shows.</param>
    public ConsoleHost(string dataDirectory, int port, ClusterLabel label, string? writeRefusal, Action<IServiceCollection> addSubject)
    {
        NodeOptions options = OptionsOf(dataDirectory);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Listen(IPAddress.Loopback, port, static listener => listener.Protocols = HttpProtocols.Http1);
        });
        builder.AddNodeLogging(options.Log);
        builder.Services.Configure<HostOptions>(static host =>
        {
            host.ShutdownTimeout = StopTimeout;
            host.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore;
        });

        // The node reads counters of the APIs, so their services are needed although no route leads to them.
        builder.Services.AddNode(options).AddApis(options);

        // Without this service, pages offer neither uploads nor restores from backups.
        builder.Services.RemoveAll<IBackupReadService>();
        var restrictions = new DashboardRestrictions { IsReadOnly = writeRefusal is not null, ReadOnlyReason = writeRefusal };
        builder.Services.AddDashboard(restrictions, label);
        addSubject(builder.Services);
        _app = builder.Build();
        _app.Use(_gate.RunAsync);
        _app.UseRouting();

        // The handler of live connections counts their memory for the caller that this finds.
        _app.Use(NegotiationLimit.AdmitAsync);
        _app.MapDashboard();
    }

    public IServiceProvider Services => _app.Services;

    /// <summary>The address of the dashboard, with the secret. Known after the start.</summary>
    public string Address => _gate.AddressAt(new Uri(_app.Urls.Single()).Port);

    /// <summary>Canceled when the host stops by itself, as after a failure of the disk.</summary>
    public CancellationToken Stopping => _app.Lifetime.ApplicationStopping;

    public Exception? Failure => _node?.FailStop.Failure;

    /// <summary>Finds out before a long copy whether the port can be used.</summary>
    /// <exception cref="IOException">It cannot.</exception>
    public static void RequireFreePort(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
        }
        catch (SocketException error)
        {
            throw new IOException($"Port {port} cannot be used: {error.Message}. Without --port, a free one is chosen.", error);
        }
    }

    public async Task StartAsync(CancellationToken cancellation)
    {
        _node = Services.GetRequiredService<NodeRuntime>();
        ValueFailureLog failures = new(_app.Logger, TimeProvider.System);
        Interpretation.Connect(new ValueHost(Services.GetRequiredService<Ledger>(), failures.Report));
        await _app.StartAsync(cancellation);
        HostShutdown.WatchServices(Services, _node.FailStop);
    }

    public async ValueTask DisposeAsync()
    {
        // The node is disposed after the hosted services have stopped, and before the services that it uses.
        await using (_app)
        {
            using (_node)
            {
                await _app.StopAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    internal static NodeOptions OptionsOf(string dataDirectory)
    {
        string[] flags =
        [
            "--name=webetcd console",
            $"--data-dir={dataDirectory}",

            // With the default token, the copy would have the cluster ID of an etcd with default flags, and take that etcd for itself.
            $"--initial-cluster-token={Guid.NewGuid():N}",
            "--quota-backend-bytes=-1",
            "--auto-compaction-retention=0",
            "--history-size=0",
            "--verify-every=0",
            "--log-level=error",
            "--log-format=console",
        ];
        NodeOptionsResult parsed = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        NodeOptions options = parsed.Options ?? throw new IOException(string.Join(' ', parsed.Errors));
        options.Member.ListenPeerUrls = [];
        options.Member.AdvertiseClientUrls = [];
        return options;
    }
}
