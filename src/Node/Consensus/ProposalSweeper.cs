using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Completes proposals whose deadline has passed or whose client has cancelled. One timer for all proposals is cheaper than a timer and a cancellation
/// registration for each request.
/// </summary>
internal sealed class ProposalSweeper(ProposalTracker tracker, DriverInbox inbox, MonotonicClock clock) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    /// <summary>A stop during the start cancels the given token. The sweeper must go on then, until the other services have stopped.</summary>
    public override Task StartAsync(CancellationToken cancellationToken) => base.StartAsync(CancellationToken.None);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            timer.Period = tracker.Sweep() > 0 ? Interval : IdleInterval;
            inbox.DropAbandoned(tracker);
        }
    }
}
