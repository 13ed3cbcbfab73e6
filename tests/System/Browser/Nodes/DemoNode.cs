using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using WebEtcd.Dashboard;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>The dashboard and the hub over fake services, for states that a real node cannot be brought into on request.</summary>
internal sealed class DemoNode : INodeUnderTest
{
    private readonly WebApplication _app;

    private DemoNode(WebApplication app, FakeStore store, FakeObserver observer, FakeKeyValueService keys, FakeLeaseService leases)
    {
        _app = app;
        Store = store;
        Observer = observer;
        Keys = keys;
        Leases = leases;
    }

    public Uri Address { get; private set; } = null!;

    public FakeStore Store { get; }

    public FakeObserver Observer { get; }

    public FakeKeyValueService Keys { get; }

    public FakeLeaseService Leases { get; }

    public required FakeClientInspector Clients { get; init; }

    public required FakeAccess Access { get; init; }

    public required FakeNodeLogService Logs { get; init; }

    public required FakeArchive Archive { get; init; }

    private FakePlayground? Playground { get; init; }

    private Outages Outages { get; init; } = null!;

    /// <summary>The error of every service; null for none. While it is set, the playground is gone too.</summary>
    public EtcdError? Outage
    {
        get => Outages.Error;
        set
        {
            Outages.Error = value;
            if (Playground is not null)
            {
                Playground.IsGone = value is not null;
            }
        }
    }

    public ClusterHistory History => _app.Services.GetRequiredService<ClusterHistory>();

    public static async Task<DemoNode> StartAsync(int members = 1, int port = 0, bool playground = false, ClusterLabel? label = null)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseKestrelCore().UseUrls($"http://127.0.0.1:{port}");
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = TimeSpan.FromSeconds(2));
        FakeStore store = new();
        FakeObserver observer = new(Views.Cluster(members, DateTimeOffset.UtcNow).With(1, member => AsStored(member, store)));
        FakeKeyValueService keys = new(store);
        FakeLeaseService leases = new() { Store = store };
        FakeClientInspector clients = new();
        FakeAccess access = new();
        FakeNodeLogService logs = new();
        FakeArchive archive = new();
        Outages outages = new();
        builder.Services.AddSingleton(outages.Before<IKeyValueService>(keys));
        builder.Services.AddSingleton<IRequestTracer>(new FakeRequestTracer(keys));
        builder.Services.AddSingleton(outages.Before<IKeyBrowserService>(new FakeKeyBrowserService(store)));
        builder.Services.AddSingleton(outages.Before<IChangeLogService>(new FakeChangeLogService(store)));
        builder.Services.AddSingleton(outages.Before<IQueueBrowserService>(new FakeQueueBrowserService(store)));
        builder.Services.AddSingleton(outages.Before<IWatchService>(new FakeWatchService(store)));
        builder.Services.AddSingleton(outages.Before<ILeaseService>(leases));
        builder.Services.AddSingleton(outages.Before<IClusterService>(new FakeClusterService(observer)));
        builder.Services.AddSingleton(outages.Before<IMaintenanceService>(new FakeMaintenanceService(observer)));
        builder.Services.AddSingleton(outages.Before<IRaftLogService>(new FakeRaftLogService()));
        builder.Services.AddSingleton(outages.Before<IClientInspector>(clients));
        builder.Services.AddSingleton(outages.Before<IAccessService>(access));
        builder.Services.AddSingleton(outages.Before<IAuthService>(new FakeAuthService(access)));
        builder.Services.AddSingleton(outages.Before<ICredentialService>(new FakeCredentials()));
        builder.Services.AddSingleton(outages.Before<INodeLogService>(logs));
        builder.Services.AddSingleton(outages.Before<IClusterLogService>(logs));
        builder.Services.AddSingleton(outages.Before<INodeSettingsService>(new FakeNodeSettingsService()));
        builder.Services.AddSingleton<IRunLog>(new FakeRunLog(store) { Limits = FakeRunLog.Small });
        builder.Services.AddSingleton<ICallerService, OpenCallers>().AddSingleton(PageMemory.CreateSmall());
        builder.Services.AddSingleton<IClusterObserver>(observer);
        builder.Services.AddSingleton<IClusterArchive>(archive);
        FakeSlowRequests slowRequests = new();
        slowRequests.AddWrite(DateTimeOffset.UtcNow.AddMinutes(-2), 312, 28);
        slowRequests.AddWrite(DateTimeOffset.UtcNow.AddMinutes(-1), 4, 90);
        builder.Services.AddSingleton<ISlowRequestReader>(slowRequests);
        FakeLoad load = new();
        load.AddExamples();
        builder.Services.AddSingleton<IBusiestService>(load).AddSingleton<ILimitService>(load);
        FakePlayground? fakePlayground = playground ? new FakePlayground() : null;
        if (fakePlayground is not null)
        {
            builder.Services.AddSingleton<IPlaygroundService>(fakePlayground);
        }

        builder.Services.AddDashboard(label: label);
        builder.Services.AddClusterHub();
        WebApplication app = builder.Build();
        app.MapDashboard();
        app.MapClusterHub();

        // Requests of a page to a node that does not respond.
        app.MapGet("/readyz", () => "ok");
        app.MapGet("/livez", () => "ok");
        DemoNode node = new(app, store, observer, keys, leases) { Clients = clients, Access = access, Logs = logs, Archive = archive, Playground = fakePlayground, Outages = outages };
        store.Written += _ => observer.Publish(observer.Current.With(1, member => AsStored(member, store)));
        await app.StartAsync();
        node.Address = new Uri(app.Urls.Single());
        return node;
    }

    public Task PutAsync(string key, string value, long lease = 0)
    {
        Store.Put(key, value, lease);
        return Task.CompletedTask;
    }

    public Task<long> GrantAsync(long seconds)
    {
        Leases.SecondsLeft[DemoData.Lease] = seconds;
        return Task.FromResult(DemoData.Lease);
    }

    public Task DeleteAsync(string key)
    {
        Store.Delete(key);
        return Task.CompletedTask;
    }

    public Task ClearAsync()
    {
        foreach (KeyValue kv in Store.All())
        {
            Store.Delete(kv.Key.ToStringUtf8());
        }

        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    private static MemberView AsStored(MemberView member, FakeStore store) => member with
    {
        ObservedAt = DateTimeOffset.UtcNow,
        Store = member.Store with { Revision = store.Revision, KeyCount = store.Count },
    };
}
