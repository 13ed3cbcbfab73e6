using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Testing;

/// <summary>Stands in for a service that no test of the port calls.</summary>
public class UnusedService : DispatchProxy
{
    public static T Of<T>()
        where T : class => Create<T, UnusedService>();

    /// <summary>Adds one for each service of the gateway that is not registered.</summary>
    public static void AddForGateway(IServiceCollection services)
    {
        services.TryAddSingleton(Of<IWatchService>());
        services.TryAddSingleton(Of<ILeaseService>());
        services.TryAddSingleton(Of<IClusterService>());
        services.TryAddSingleton(Of<IMaintenanceService>());
        services.TryAddSingleton(Of<IAuthService>());
        services.TryAddSingleton(Of<ILockService>());
        services.TryAddSingleton(Of<IElectionService>());
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => throw new NotSupportedException($"{targetMethod} is not expected here");
}
