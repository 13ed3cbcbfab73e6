using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Metrics;
using WebEtcd.Dashboard.Security;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Rendering;

/// <summary>Renders pages with fake services.</summary>
internal sealed class DashboardContext : BunitContext
{
    public DashboardContext(int members = 1, DashboardRestrictions? switches = null, bool keepsHistory = true)
    {
        Auth = new FakeAuthService(Access);
        Observer = new FakeObserver(Views.Cluster(members));
        Keys = new FakeKeyValueService(Store);
        RunLog = new FakeRunLog(Store);
        Leases.Store = Store;
        Browser = new FakeKeyBrowserService(Store);
        Changes = new FakeChangeLogService(Store);
        Queues = new FakeQueueBrowserService(Store);
        Members = new FakeClusterService(Observer);
        Upkeep = new FakeMaintenanceService(Observer);
        Store.Written += _ => Observer.Publish(Observer.Current.With(1, member => member with { Store = member.Store with { Revision = Store.Revision } }));
        Services.AddSingleton(TimeProvider.System);
        Services.AddSingleton<IClusterObserver>(Observer);
        Services.AddSingleton<IKeyValueService>(Keys);
        Services.AddSingleton<IKeyBrowserService>(Browser);
        Services.AddSingleton<IChangeLogService>(Changes);
        Services.AddSingleton<IQueueBrowserService>(Queues);
        Services.AddSingleton<ILeaseService>(Leases);
        Services.AddSingleton<IClusterService>(Members);
        Services.AddSingleton<IMaintenanceService>(Upkeep);
        Services.AddSingleton<IRaftLogService>(Log);
        Services.AddSingleton<IRequestTracer>(new FakeRequestTracer(Keys));
        Services.AddSingleton<IClientInspector>(Clients);
        Services.AddSingleton<IAuthService>(Auth);
        Services.AddSingleton<IAccessService>(Access);
        Services.AddSingleton<ICallerService, OpenCallers>();
        Services.AddSingleton(PageMemory.CreateSmall());
        Services.AddSingleton<ICredentialService>(Credentials);
        Services.AddSingleton<INodeLogService>(Logs);
        Services.AddSingleton<IClusterLogService>(Logs);
        Services.AddSingleton<INodeSettingsService>(Settings);
        Services.AddSingleton<ISlowRequestReader>(SlowRequests);
        Services.AddSingleton<IBusiestService>(Load).AddSingleton<ILimitService>(Load);
        if (keepsHistory)
        {
            Services.AddSingleton<IClusterArchive>(Archive);
        }

        Services.AddSingleton(switches ?? new DashboardRestrictions());
        Services.AddSingleton(ClusterLabel.None);
        Services.AddScoped<PageUser>();
        Services.AddScoped(provider => TimeZone is { } zone ? LocalTime.Of(zone) : provider.GetRequiredService<PageUser>().Time);
        Services.AddScoped<PageServices>();
        Services.AddScoped<PageCommands>();
        Services.AddSingleton<ClusterHistory>();
        Services.AddSingleton<Ledger>().AddSingleton<FileConversions>();
        Services.AddSingleton<IRunLog>(RunLog).AddSingleton<RunService>();
        Services.AddSingleton<MetricBoardCache>();
        Services.AddSingleton<PageUpdateThrottle>();
        Services.AddScoped<ClusterFeed>();
        Services.AddScoped<PageFindings>();
        Services.AddScoped<PlaygroundFeed>();
        Services.AddScoped<RecentPlaces>();
        Services.AddScoped<OwnAddress>();
        Services.AddScoped<SavedViews>();
        DefaultWaitTimeout = Patience;
        JSInterop.Mode = JSRuntimeMode.Loose;
        FakeNavigationScript.AddTo(this);
        this.AddAuthorization();
    }

    /// <summary>A rate needs two samples.</summary>
    public void SampleASecond()
    {
        ClusterHistory history = Services.GetRequiredService<ClusterHistory>();
        for (int i = 0; i < 2; i++)
        {
            Observer.Publish(Observer.Current.AfterASecond());
            history.Sample();
        }
    }

    /// <summary>Authentication is on, and the user does not have the role root.</summary>
    public static DashboardContext ForLimitedUser()
    {
        DashboardContext context = new();
        context.Services.AddSingleton<ICallerService>(new FakeCallers { AnybodyIs = "alice", AllAreRoot = false });
        return context;
    }

    /// <summary>Timeout for the expected content of a page. Long enough for slow machines; tests continue as soon as the content appears.</summary>
    public static readonly TimeSpan Patience = Testing.Patience.Long;

    /// <summary>The time zone of the browser, as in its cookie; null for UTC.</summary>
    public string? TimeZone { get; set; }

    public FakeStore Store { get; } = new();

    public FakeObserver Observer { get; }

    public FakeKeyValueService Keys { get; }

    public FakeRunLog RunLog { get; }

    public FakeKeyBrowserService Browser { get; }

    public FakeChangeLogService Changes { get; }

    public FakeQueueBrowserService Queues { get; }

    public FakeClusterService Members { get; }

    public FakeMaintenanceService Upkeep { get; }

    public FakeLeaseService Leases { get; } = new();

    public FakeRaftLogService Log { get; } = new();

    public FakeClientInspector Clients { get; } = new();

    public FakeAccess Access { get; } = new();

    public FakeLoad Load { get; } = new();

    public FakeAuthService Auth { get; }

    public FakeCredentials Credentials { get; } = new();

    public FakeArchive Archive { get; } = new();

    public FakeNodeLogService Logs { get; } = new();

    public FakeNodeSettingsService Settings { get; } = new();

    public FakeSlowRequests SlowRequests { get; } = new();

    public IRenderedComponent<TPage> Open<TPage>(string address)
        where TPage : Microsoft.AspNetCore.Components.IComponent
    {
        Services.GetRequiredService<Microsoft.AspNetCore.Components.NavigationManager>().NavigateTo(address);
        return Render<TPage>();
    }
}
