using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace WebEtcd.Node.Hosting;

/// <summary>Notifies systemd of start and stop, for units with <c>Type=notify</c>, and feeds the watchdog of units with <c>WatchdogSec=</c>.</summary>
/// <param name="getVariable">Reads an environment variable.</param>
/// <param name="isAlive">Whether the node has shown since the last call that it works.</param>
internal sealed class SystemdNotifier(Func<string, string?> getVariable, Func<bool> isAlive, IHostApplicationLifetime lifetime, TimeProvider time)
    : BackgroundService
{
    /// <summary>So a few checks in a row may fail before systemd ends the node.</summary>
    private const int ChecksPerTimeout = 6;

    private readonly string? _socketPath = getVariable("NOTIFY_SOCKET");

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        if (!string.IsNullOrEmpty(_socketPath))
        {
            // When the application has started, the log is applied and the ports are open.
            lifetime.ApplicationStarted.Register(() => Notify(_socketPath, "READY=1"));
            lifetime.ApplicationStopping.Register(() => Notify(_socketPath, "STOPPING=1"));
        }

        return base.StartAsync(cancellationToken);
    }

    /// <summary>Runs on the thread pool, so a pool that takes no more work starves the watchdog too.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (string.IsNullOrEmpty(_socketPath) || FindWatchdogTimeout() is not { } timeout)
        {
            return;
        }

        double intervalMs = Math.Clamp(timeout.TotalMilliseconds / ChecksPerTimeout, 1, 60_000);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(intervalMs), time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (isAlive())
            {
                Notify(_socketPath, "WATCHDOG=1");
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

    private static void Notify(string path, string state)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { Blocking = false };

            // A leading @ means an abstract socket, whose address begins with a zero byte.
            socket.SendTo(Encoding.UTF8.GetBytes(state), new UnixDomainSocketEndPoint(path[0] == '@' ? "\0" + path[1..] : path));
        }
        catch (SocketException)
        {
            // systemd does not listen on the socket, or does not read. The node can run without the notification.
        }
    }
}
