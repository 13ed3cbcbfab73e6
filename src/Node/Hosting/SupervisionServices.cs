using WebEtcd.Node.Joining;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Node.Services.Members;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers what ties the server to its process: the memory limit, the end after a failure, and systemd.</summary>
internal static class SupervisionServices
{
    public static IServiceCollection AddSupervision(this IServiceCollection services, ProcessMemory process, HeapGuard guard, FatalExit fatalExit)
    {
        // HostShutdown.WatchServices stops the node instead.
        services.Configure<HostOptions>(static host => host.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore);
        services.AddSingleton(process);
        services.AddSingleton(guard);
        services.AddSingleton(fatalExit);
        services.AddHostedService<MemoryLimitWatch>();
        return services.AddHostedService(static p => new SystemdNotifier(
            SystemdSocket.OfProcess,
            Environment.GetEnvironmentVariable,
            new StartReadiness(p.GetRequiredService<INodeHealth>(), isPromotedAutomatically: p.GetService<MembershipKeeper>() is not null)
                .FindObstacleAsync,
            new NodePulse(p.GetRequiredService<NodeRuntime>()).Check,
            p.GetRequiredService<IHostApplicationLifetime>(),
            p.GetRequiredService<TimeProvider>(),
            p.GetRequiredService<ILogger<SystemdNotifier>>()));
    }
}

/// <summary>Follows a memory limit that changes while the node runs, as that of a pod which is resized in place.</summary>
internal sealed partial class MemoryLimitWatch(
    ProcessMemory process,
    HeapGuard guard,
    MemoryBudget budget,
    FatalExit fatalExit,
    NodeRuntime node,
    TrafficMeter traffic,
    LeaseService leases,
    ILogger<MemoryLimitWatch> logger) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>Reads and lease renewals add no entry to the log, so they are counted separately.</summary>
    internal static long CountCalls(ulong appliedIndex, TrafficMeter traffic, long renewals) =>
        (long)appliedIndex + traffic.Ranges.Count + traffic.ReadTxns.Count + traffic.WriteTxns.Count + renewals;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        guard.CountCalls = () => CountCalls(node.Consensus.State.AppliedIndex, traffic, leases.Renewals.Value);
        using var timer = new PeriodicTimer(Interval, node.Clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (process.Refresh())
            {
                Apply(process.Limit);
            }
        }
    }

    private void Apply(MemoryLimit limit)
    {
        budget.Resize(limit.Bytes, limit.HeapBytes);
        BufferPool.OfProcess.Limit(budget);
        fatalExit.SetLimit(limit);
        LogChanged(limit.Text);
        if (!process.IsHeapLimited)
        {
            LogTooLow();
        }
        else if (limit.Warning is { } warning)
        {
            LogSmall(warning);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The memory limit has changed to {Limit}")]
    private partial void LogChanged(string limit);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The node holds more than its new memory limit allows, so the kernel may slow it down or kill it. "
            + "Raise the limit, or delete keys and compact")]
    private partial void LogTooLow();

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    private partial void LogSmall(string warning);
}
