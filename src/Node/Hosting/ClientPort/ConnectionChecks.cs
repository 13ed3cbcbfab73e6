using WebEtcd.Node.Memory;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Hosting.ClientPort;

/// <summary>Runs the checks of the <see cref="ConnectionGuard"/>, which is created before the store is open.</summary>
internal sealed class ConnectionChecks(ConnectionGuard guard, EtcdStateMachine stateMachine, MemoryBudget memory, CoalescedTime time)
    : BackgroundService
{
    private const int WatcherBytes = 400;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(ConnectionGuard.CheckInterval, time);
        do
        {
            long watcherBytes = (long)stateMachine.Watches.WatcherCount * WatcherBytes;

            // The index of a snapshot replaces the current one. Both are kept at once only in memory that connections do not hold.
            long storeBytes = Math.Max(IndexSize.BytesOf(stateMachine), memory.ArrivingIndexBytes) + watcherBytes;
            guard.Check(storeBytes);
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
