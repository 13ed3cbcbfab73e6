using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Rendering;

/// <summary>Serves the dashboard on a loopback port with fake services, for requests without a live page: login and downloads.</summary>
internal sealed class PageHost : IAsyncDisposable
{
    private readonly WebApplication _app;

    private PageHost(DashboardRestrictions? switches, ClusterLabel? label, TimeProvider? time)
    {
        Auth = new FakeAuthService(Access);
        Upkeep = new FakeMaintenanceService(Observer);
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddSingleton<IClusterObserver>(Observer);
        builder.Services.AddSingleton<IAuthService>(Auth);
        builder.Services.AddSingleton<ICallerService>(Callers);
        builder.Services.AddSingleton<ISignOutService>(Callers);
        builder.Services.AddSingleton<IPageTicketService>(Tickets);
        builder.Services.AddSingleton<IMaintenanceService>(Upkeep);
        builder.Services.AddSingleton<IClusterArchive>(Archive);
        builder.Services.AddSingleton<INodeLogService>(Logs);
        builder.Services.AddSingleton<IClusterLogService>(Logs);
        builder.Services.AddSingleton<IKeyValueService>(new FakeKeyValueService(new FakeStore()));
        builder.Services.AddSingleton<IKeyBrowserService>(new FakeKeyBrowserService(Store));
        builder.Services.AddSingleton<ILeaseService>(new FakeLeaseService());
        builder.Services.AddSingleton<IAccessService>(Access);
        builder.Services.AddSingleton<IChangeLogService>(new FakeChangeLogService(Store));
        builder.Services.AddSingleton<IRunLog>(new FakeRunLog(Store));
        builder.Services.AddSingleton(PageMemory.CreateSmall());
        builder.Services.AddSingleton(time ?? TimeProvider.System);
        builder.Services.AddDashboard(switches, label);
        _app = builder.Build();
        _app.MapDashboard();
    }

    public FakeObserver Observer { get; } = new(Views.Cluster(1));

    public FakeStore Store { get; } = new();

    public FakeAccess Access { get; } = new();

    public FakeAuthService Auth { get; }

    public FakeCallers Callers { get; } = new();

    public FakePageTickets Tickets { get; } = new();

    public FakeMaintenanceService Upkeep { get; }

    public FakeArchive Archive { get; } = new();

    public FakeNodeLogService Logs { get; } = new();

    /// <summary>Does not follow redirects or store cookies.</summary>
    public HttpClient Client { get; private set; } = null!;

    public static async Task<PageHost> StartAsync(DashboardRestrictions? switches = null, ClusterLabel? label = null, TimeProvider? time = null)
    {
        PageHost host = new(switches, label, time);
        await host._app.StartAsync();
        host.Client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false }) { BaseAddress = new Uri(host._app.Urls.First()) };
        return host;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _app.DisposeAsync();
    }
}
