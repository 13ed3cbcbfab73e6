using WebEtcd.Node.Busiest;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Fairness;
using WebEtcd.Node.Limits;
using WebEtcd.Node.Services.Limits;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers what deals with the load of writes: the fair queue, the counts for the Busiest page, and the limits of folders.</summary>
internal static class LoadServices
{
    public static IServiceCollection AddLoad(this IServiceCollection services)
    {
        services.AddSingleton(CreateAdmission);
        services.AddSingleton(p => new LeaseHolders(p.GetRequiredService<EtcdStateMachine>(), Random.Shared));
        services.AddSingleton(CreateHistory);
        services.AddSingleton(p => new LoadFindings(
            p.GetRequiredService<WriteHistory>(), p.GetRequiredService<EtcdStateMachine>().QuotaBytes, p.GetRequiredService<TimeProvider>()));
        services.AddSingleton<IBusiestService, BusiestService>();
        services.AddSingleton(p => new FolderGuard(
            p.GetRequiredService<EtcdStateMachine>(), p.GetRequiredService<MemoryBudget>().Writes, p.GetRequiredService<TimeProvider>()));
        services.AddSingleton<LimitFindings>();
        services.AddSingleton<ILimitService, LimitService>();
        services.AddHostedService<LoadSampler>();
        return services;
    }

    private static WriteAdmission CreateAdmission(IServiceProvider services)
    {
        WritePressure pressure = services.GetRequiredService<ConsensusState>().Pressure;
        MemoryShare memory = services.GetRequiredService<MemoryBudget>().Writes;
        return new WriteAdmission(memory, () => pressure.AreWritesLate, services.GetRequiredService<TimeProvider>());
    }

    private static WriteHistory CreateHistory(IServiceProvider services)
    {
        var history = new WriteHistory(services.GetRequiredService<TimeProvider>(), Random.Shared.Next(1 << 30))
        {
            Leases = services.GetRequiredService<LeaseHolders>(),
        };
        services.GetRequiredService<EtcdStateMachine>().Kv.Observer = history;
        return history;
    }
}

/// <summary>Ends a slice of the counted writes, and samples the rates of folders with a limit.</summary>
internal sealed class LoadSampler(WriteHistory history, FolderGuard limits, CoalescedTime time) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(WriteHistory.RotationInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            history.Rotate();
            limits.Sample();
        }
    }
}
