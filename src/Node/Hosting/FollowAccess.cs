using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Node.Services.Locks;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Hosting;

/// <summary>What clients and operators of a copy get beside the copied data: forwarded writes, findings, and the lag. Only nodes with --follow load it.</summary>
internal static class FollowAccess
{
    /// <summary>Call it before the audit log wraps the services.</summary>
    public static IServiceCollection AddFollowAccess(this IServiceCollection services, NodeOptions options)
    {
        services.AddSingleton(p => new FollowFindings(p.GetRequiredService<IFollowService>(), options));
        services.AddHostedService<UnusedFollowFlags>();
        return options.Follow.ForwardsWrites ? services.AddForwarding(options.Follow) : services;
    }

    /// <summary>Adds the lag to the headers of all responses.</summary>
    public static void UseLagHeader(this WebApplication app)
    {
        if (app.Services.GetService<IFollowService>() is { } follow)
        {
            app.Services.GetRequiredService<GrpcApiOptions>().AddHeaders = headers => LagHeader.Add(headers, follow);
            app.Use((http, next) =>
            {
                LagHeader.Add(http.Response.Headers, follow);
                return next(http);
            });
        }
    }

    /// <summary>Replaces the services that write, and those that write with their help.</summary>
    public static IServiceCollection AddForwarding(this IServiceCollection services, FollowOptions options)
    {
        services.AddSingleton(_ => new SourceConnection(options));
        services.AddSingleton(CreateForwarder);
        services.AddSingleton<ForwardingGuard>();
        services.AddSingleton(p => new ForwardingKeyValueService(
            p.GetRequiredService<KeyValueService>(),
            p.GetRequiredService<WriteForwarder>(),
            p.GetRequiredService<ForwardingGuard>(),
            p.GetRequiredService<Authorizer>(),
            p.GetRequiredService<EtcdStateMachine>()));
        services.AddSingleton(p => new ForwardingLeaseService(
            p.GetRequiredService<LeaseService>(),
            p.GetRequiredService<WriteForwarder>(),
            p.GetRequiredService<ForwardingGuard>(),
            p.GetRequiredService<Authorizer>(),
            p.GetRequiredService<EtcdStateMachine>()));
        services.AddSingleton<IKeyValueService>(p => p.GetRequiredService<ForwardingKeyValueService>());
        services.AddSingleton<ILeaseService>(p => p.GetRequiredService<ForwardingLeaseService>());
        services.AddSingleton(p => new LeaseQueue(p.GetRequiredService<ForwardingKeyValueService>(), p.GetRequiredService<WatchService>(), p.GetRequiredService<ForwardingLeaseService>()));
        services.AddSingleton<ILockService>(p => new LockService(p.GetRequiredService<LeaseQueue>(), p.GetRequiredService<ForwardingKeyValueService>()));
        services.AddSingleton<IElectionService>(p => new ElectionService(p.GetRequiredService<LeaseQueue>(), p.GetRequiredService<LeaderObserver>(), p.GetRequiredService<ForwardingKeyValueService>()));
        return services;
    }

    private static WriteForwarder CreateForwarder(IServiceProvider services)
    {
        IFollowSource source = services.GetRequiredService<IFollowSource>();
        CopyCluster cluster = services.GetRequiredService<CopyCluster>();
        return new WriteForwarder(
            services.GetRequiredService<SourceConnection>(),
            () => cluster.Machine.Follow.WriteError is not null,
            () => cluster.Revision,
            services.GetRequiredService<ResponseHeaders>(),
            cluster.Time)
        {
            RequireSameSource = () => HistoryGuard.RequireNotStopped(source, cluster.Machine),
        };
    }
}

/// <summary>Logs at the start that the flags of a former copy should be removed.</summary>
internal sealed partial class UnusedFollowFlags(EtcdStateMachine machine, ILogger<UnusedFollowFlags> logger) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (machine.Follow.State is { Phase: FollowTables.Types.Phase.Independent } follow)
        {
            Unused(follow.Source);
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(Level = LogLevel.Information, Message = "This cluster has taken over from {Source}, so --follow and the flags that begin with --follow- only keep that cluster from accepting writes. Remove them when it is stopped")]
    private partial void Unused(string source);
}
