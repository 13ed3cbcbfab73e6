using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tls;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Secrets;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Testing;

/// <summary>A client port on a free loopback port, with the gRPC API over fakes and a few HTTP/1.1 routes.</summary>
internal sealed class ClientPortServer : IAsyncDisposable
{
    private WebApplication _app = null!;

    private ClientPortServer()
    {
    }

    public FakeKeyValueService KeyValue { get; } = new();

    public FakeWatchService Watch { get; } = new();

    public FakeHealth Node { get; } = new();

    public CapturedLogs Logs { get; } = new();

    public IPEndPoint Address { get; private set; } = new(IPAddress.Loopback, 0);

    public GrpcMethodTable Methods => _app.Services.GetRequiredService<GrpcMethodTable>();

    /// <summary>Starts a server; on a port of its own unless an address is given.</summary>
    /// <param name="isEncrypted">Whether the port uses TLS, with a generated certificate.</param>
    /// <param name="routes">Maps further routes.</param>
    /// <param name="time">The clock of the wait for a connection's first bytes.</param>
    /// <param name="guard">Limits the memory of connections. The test runs its checks.</param>
    public static async Task<ClientPortServer> StartAsync(
        Action<ClientPortOptions>? port = null,
        Action<GrpcApiOptions>? grpc = null,
        IPEndPoint? address = null,
        bool isEncrypted = false,
        Action<WebApplication>? routes = null,
        TimeProvider? time = null,
        ConnectionGuard? guard = null)
    {
        var options = new ClientPortOptions();
        port?.Invoke(options);
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(20));
        EndPoint[] addresses = [address ?? new IPEndPoint(IPAddress.Loopback, 0)];
        builder.ListenOnClientPort(isEncrypted ? [] : addresses, options);
        if (isEncrypted)
        {
            var generated = new TlsOptions { Auto = true, SelfSignedYears = 1 };
            var tls = new PortTls(generated, AuthorityKind.Clients, ["localhost"], TimeProvider.System, NullLogger.Instance);
            builder.Services.AddSingleton(new NodeTls(tls, null));
            builder.ListenOnTlsPort(addresses, options);
        }

        if (time is not null)
        {
            builder.Services.AddSingleton(new CoalescedTime(time));
        }

        if (guard is not null)
        {
            builder.Services.AddSingleton(guard);
        }

        builder.Services.AddGrpcApi(api =>
        {
            // How long a call takes here says something of the machine alone.
            api.SlowCall = TimeSpan.Zero;
            grpc?.Invoke(api);
        });

        var server = new ClientPortServer();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<ILoggerProvider>(_ => server.Logs);
        builder.Services.AddSingleton<IKeyValueService>(_ => server.KeyValue);
        builder.Services.AddSingleton<IRangeSource, CompactedRanges>();
        builder.Services.AddSingleton<IWatchService>(_ => server.Watch);
        builder.Services.AddSingleton<INodeHealth>(server.Node);
        builder.Services.AddSingleton<ILeaseService, FakeLeaseService>();
        builder.Services.AddSingleton<IClusterService, FakeClusterService>();
        builder.Services.AddSingleton<IMaintenanceService, FakeMaintenanceService>();
        builder.Services.AddSingleton(new ClientConnections(TimeProvider.System));
        builder.Services.AddSingleton(UnusedService.Of<IAuthService>());
        builder.Services.AddSingleton(UnusedService.Of<ILockService>());
        builder.Services.AddSingleton(UnusedService.Of<IElectionService>());

        WebApplication app = builder.Build();
        app.UseGrpcApi();
        app.UseRouting();
        app.MapGet("/version", () => "http1");
        app.MapPost("/echo", async (HttpRequest request) => await new StreamReader(request.Body).ReadToEndAsync());
        routes?.Invoke(app);
        server._app = app;
        try
        {
            await app.StartAsync();
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }

        server.Address = IPEndPoint.Parse(new Uri(app.Urls.First()).Authority);
        return server;
    }

    /// <summary>Begins to stop, as at SIGTERM.</summary>
    public Task StopAsync() => _app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }
}
