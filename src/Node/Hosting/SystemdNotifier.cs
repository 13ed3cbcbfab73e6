using System.Globalization;
using WebEtcd.Node.Api.Operations;
using WebEtcd.Node.Services.Members;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Reports to the log and to systemd when the member can serve. Also reports its stop to systemd, and feeds the watchdog of units with
/// <c>WatchdogSec=</c>.
/// </summary>
/// <param name="getVariable">Reads an environment variable.</param>
/// <param name="findObstacle">Returns why the member cannot serve yet; null if it can.</param>
/// <param name="isAlive">Whether the node has shown since the last call that it works.</param>
internal sealed partial class SystemdNotifier(
    SystemdSocket systemd,
    Func<string, string?> getVariable,
    Func<CancellationToken, Task<string?>> findObstacle,
    Func<bool> isAlive,
    IHostApplicationLifetime lifetime,
    TimeProvider time,
    ILogger<SystemdNotifier> logger) : BackgroundService
{
    /// <summary>So a few checks in a row may fail before systemd ends the node.</summary>
    private const int ChecksPerTimeout = 6;

    private static readonly TimeSpan ReadinessInterval = TimeSpan.FromMilliseconds(200);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        lifetime.ApplicationStopping.Register(systemd.ReportStopping);
        return base.StartAsync(cancellationToken);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        systemd.IsPresent ? Task.WhenAll(ReportReadyAsync(stoppingToken), FeedWatchdogAsync(stoppingToken)) : ReportReadyAsync(stoppingToken);

    /// <summary>As in etcd, a member without a quorum is not ready, so that a rolling restart does not go on to the next member.</summary>
    private async Task ReportReadyAsync(CancellationToken stoppingToken)
    {
        // When the application has started, the ports are open.
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration registration = lifetime.ApplicationStarted.Register(started.SetResult);
        await started.Task.WaitAsync(stoppingToken);
        while (await findObstacle(stoppingToken) is { } obstacle)
        {
            systemd.ReportWaiting(obstacle);
            await Task.Delay(ReadinessInterval, time, stoppingToken);
        }

        IsReady();

        // The socket's queue may be full for a moment, and without this message the start of the unit never ends.
        while (systemd.IsPresent && !lifetime.ApplicationStopping.IsCancellationRequested && !systemd.TryReportReady())
        {
            await Task.Delay(ReadinessInterval, time, stoppingToken);
        }
    }

    /// <summary>Runs on the thread pool, so a pool that takes no more work starves the watchdog too.</summary>
    private async Task FeedWatchdogAsync(CancellationToken stoppingToken)
    {
        if (FindWatchdogTimeout() is not { } timeout)
        {
            return;
        }

        double intervalMs = Math.Clamp(timeout.TotalMilliseconds / ChecksPerTimeout, 1, 60_000);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(intervalMs), time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (isAlive())
            {
                systemd.FeedWatchdog();
            }
        }
    }

    /// <summary>Null without a watchdog, or if the variables were inherited from the process that systemd watches.</summary>
    private TimeSpan? FindWatchdogTimeout()
    {
        string? watched = getVariable("WATCHDOG_PID");
        bool isWatched = string.IsNullOrEmpty(watched) || watched == Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        return isWatched && long.TryParse(getVariable("WATCHDOG_USEC"), CultureInfo.InvariantCulture, out long microseconds) && microseconds > 0
            ? TimeSpan.FromMilliseconds(Math.Min(microseconds / 1000, int.MaxValue))
            : null;
    }

    // Test harnesses of other projects wait for these words of etcd.
    [LoggerMessage(Level = LogLevel.Information, Message = "ready to serve client requests")]
    private partial void IsReady();
}

/// <summary>Decides when the start of a member has ended: when <c>/readyz</c> passes, or when a learner that an operator must promote has caught up.</summary>
/// <param name="isPromotedAutomatically">True with --join.</param>
internal sealed class StartReadiness(INodeHealth node, bool isPromotedAutomatically)
{
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns why the member cannot serve yet; null if it can.</summary>
    public async Task<string?> FindObstacleAsync(CancellationToken cancellation)
    {
        if (!node.HasLeader)
        {
            return "Waiting for a quorum: start the other members, and check that their peer URLs are reachable";
        }

        // Scripts promote a learner after "systemctl start" has returned.
        foreach (HealthCheck check in new HealthChecks(node).Ready.Where(check => isPromotedAutomatically || check.Name != HealthChecks.NonLearner))
        {
            if (await HealthReport.TryAsync(check.RunAsync, CheckTimeout, cancellation) is { } failure)
            {
                return check.Name == HealthChecks.NonLearner ? "Waiting for the promotion of this learner" : $"Not ready: {failure}";
            }
        }

        return null;
    }
}
