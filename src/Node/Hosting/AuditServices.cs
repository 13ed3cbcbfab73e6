using Microsoft.Extensions.DependencyInjection.Extensions;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Audited;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Wraps each service with the audit log. gRPC, REST, pages and the hub all get the services from the container, so each call passes exactly one wrapper. Without
/// --audit-log there are no wrappers.
/// </summary>
internal static class AuditServices
{
    /// <summary>Returns an error message if the file of the audit log cannot be written.</summary>
    public static IEnumerable<string> Check(AuditOptions options) =>
        options.Path is { } path and not AuditOptions.StandardOutput && AuditFile.Check(path) is { } error ? [error] : [];

    /// <summary>Adds the audit log, and wraps the services that are registered already. So call it last.</summary>
    public static IServiceCollection AddAuditLog(this IServiceCollection services, NodeOptions options)
    {
        bool keepsAddresses = options.Security.KeepsOriginAddresses;
        services.AddSingleton(p => new AuditLog(OpenOutput(options.Audit, p), p.GetRequiredService<TimeProvider>(), p.GetRequiredService<ILogger<AuditLog>>()));
        services.AddSingleton(p => new CertificateRefusals(p.GetRequiredService<AuditLog>(), p.GetRequiredService<TimeProvider>(), keepsAddresses));
        services.AddSingleton(p => new AuditTrail(
            p.GetRequiredService<AuditLog>(),
            p.GetRequiredService<Authorizer>(),
            p.GetRequiredService<AuthStore>(),
            p.GetRequiredService<EtcdStateMachine>(),
            p.GetRequiredService<NodeStorage>().Revisions,
            p.GetRequiredService<TimeProvider>(),
            options.Audit,
            keepsAddresses));
        if (options.Follow.IsOn)
        {
            services.Wrap<IFollowService>(static (inner, trail) => new AuditedFollowService(inner, trail));
        }

        return services
            .Wrap<IKeyValueService>(static (inner, trail) => new AuditedKeyValueService(inner, trail))
            .Wrap<IRangeSource>(static (inner, trail) => new AuditedRangeSource(inner, trail))
            .Wrap<ILeaseService>(static (inner, trail) => new AuditedLeaseService(inner, trail))
            .Wrap<IWatchService>(static (inner, trail) => new AuditedWatchService(inner, trail))
            .Wrap<ILockService>(static (inner, trail) => new AuditedLockService(inner, trail))
            .Wrap<IElectionService>(static (inner, trail) => new AuditedElectionService(inner, trail))
            .Wrap<IClusterService>(static (inner, trail) => new AuditedClusterService(inner, trail))
            .Wrap<IMaintenanceService>(static (inner, trail) => new AuditedMaintenanceService(inner, trail))
            .Wrap<IAuthService>(static (inner, trail) => new AuditedAuthService(inner, trail))
            .Wrap<ICallerService>(static (inner, trail) => new AuditedCallerService(inner, trail))
            .Wrap<IAccessService>(static (inner, trail) => new AuditedAccessService(inner, trail))
            .Wrap<ICredentialService>(static (inner, trail) => new AuditedCredentialService(inner, trail))
            .Wrap<IKeyBrowserService>(static (inner, trail) => new AuditedKeyBrowserService(inner, trail))
            .Wrap<IChangeLogService>(static (inner, trail) => new AuditedChangeLogService(inner, trail))
            .Wrap<IQueueBrowserService>(static (inner, trail) => new AuditedQueueBrowserService(inner, trail))
            .Wrap<IBusiestService>(static (inner, trail) => new AuditedBusiestService(inner, trail))
            .Wrap<IBackupReadService>(static (inner, trail) => new AuditedBackupReadService(inner, trail))
            .Wrap<ILimitService>(static (inner, trail) => new AuditedLimitService(inner, trail))
            .Wrap<IRaftLogService>(static (inner, trail) => new AuditedRaftLogService(inner, trail))
            .Wrap<IRequestTracer>(static (inner, trail) => new AuditedRequestTracer(inner, trail))
            .Wrap<IClientInspector>(static (inner, trail) => new AuditedClientInspector(inner, trail))
            .Wrap<INodeLogService>(static (inner, trail) => new AuditedNodeLogService(inner, trail))
            .Wrap<IClusterLogService>(static (inner, trail) => new AuditedClusterLogService(inner, trail))
            .Wrap<INodeSettingsService>(static (inner, trail) => new AuditedNodeSettingsService(inner, trail));
    }

    private static IAuditOutput OpenOutput(AuditOptions options, IServiceProvider services) => options.Path is { } path and not AuditOptions.StandardOutput
        ? new AuditFile(path, options.MaxSizeBytes, options.MaxFiles, services.GetRequiredService<TimeProvider>(), services.GetRequiredService<ILogger<AuditLog>>())
        : new StandardOutput();

    private static IServiceCollection Wrap<T>(this IServiceCollection services, Func<T, AuditTrail, T> wrap)
        where T : class
    {
        ServiceDescriptor original = services.Last(service => service.ServiceType == typeof(T));
        services.Remove(original);
        Func<IServiceProvider, object>? getInner = original.ImplementationFactory;
        if (getInner is null)
        {
            // The class stays registered under its own name, so that the container still makes it.
            services.TryAddSingleton(original.ImplementationType!);
            getInner = p => p.GetRequiredService(original.ImplementationType!);
        }

        return services.AddSingleton(p => wrap((T)getInner(p), p.GetRequiredService<AuditTrail>()));
    }
}
