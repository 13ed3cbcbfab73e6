using WebEtcd.Node.Memory;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.ClientPort;

/// <summary>Divides the pool, and runs the checks of the <see cref="ConnectionGuard"/>, which is created before the store is open.</summary>
internal sealed class ConnectionGuardLoop(
    ConnectionGuard guard, EtcdStateMachine stateMachine, WatchSessions watches, MemoryBudget memory, CoalescedTime time) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(ConnectionGuard.CheckInterval, time);
        do
        {
            // The index of a snapshot replaces the current one. Both are kept at once only in memory that clients do not hold.
            memory.DividePool(Math.Max(IndexSize.BytesOf(stateMachine), memory.ArrivingIndexBytes));
            guard.Check(watches.ListHolders());
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
