using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Registers the REST API in a test's own web host. A later registration replaces a service.</summary>
internal static class RestHost
{
    private static readonly Type[] s_services =
    [
        typeof(IKeyValueService), typeof(KeyValueService), typeof(IRangeSource), typeof(ILeaseService), typeof(IWatchService),
        typeof(IAuthService), typeof(IAccessService), typeof(ICallerService), typeof(Authorizer), typeof(ICredentialService),
        typeof(IClusterService), typeof(IMaintenanceService), typeof(INodeHealth), typeof(IKeyBrowserService), typeof(IChangeLogService),
        typeof(IBackupReadService), typeof(IRunLog), typeof(ILimitService), typeof(IBusiestService), typeof(IClientInspector),
        typeof(ClientConnections), typeof(ClientMemory), typeof(MemoryBudget), typeof(TimeProvider), typeof(KeyReadBarrier),
    ];

    /// <summary>The routes call the services of a member.</summary>
    public static IServiceCollection AddRestApiOf(this IServiceCollection services, AuthNode node)
    {
        foreach (Type service in s_services)
        {
            services.AddSingleton(service, node.Get<IServiceProvider>().GetRequiredService(service));
        }

        return services.AddRestApi();
    }

    /// <summary>The test adds fakes for the services of its routes. Authentication is off, and no call may ask for a missing key.</summary>
    public static IServiceCollection AddRestApiWithoutNode(this IServiceCollection services, Action<RestApiOptions>? configure = null) => services
        .AddRestApi(configure)
        .AddSingleton(TimeProvider.System)
        .AddSingleton<ICallerService, OpenCallers>()
        .AddSingleton<INodeHealth, FakeHealth>()
        .AddSingleton(new MemoryBudget(heapBytes: 1L << 30))
        .AddSingleton(new NameHints(keys: null!, authorizer: null!));
}
