using WebEtcd.Node.Memory;
using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Hosting.ClientPort;

/// <summary>Runs the checks of the <see cref="ConnectionGuard"/>, which is created before the store is open.</summary>
internal sealed class ConnectionChecks(ConnectionGuard guard, EtcdStateMachine stateMachine, CoalescedTime time) : BackgroundService
{
    private const int WatcherBytes = 400;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(ConnectionGuard.CheckInterval, time);
        do
        {
            long watcherBytes = (long)stateMachine.Watches.WatcherCount * WatcherBytes;
            guard.Check(IndexSize.BytesOf(stateMachine) + watcherBytes);
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
