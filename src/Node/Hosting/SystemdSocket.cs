using System.Net.Sockets;
using System.Text;

namespace WebEtcd.Node.Hosting;

/// <summary>Sends the state of this process to systemd, for units with <c>Type=notify</c>. Does nothing without systemd. Thread-safe.</summary>
/// <param name="path">The value of <c>NOTIFY_SOCKET</c>.</param>
internal sealed class SystemdSocket(string? path, TimeProvider time)
{
    /// <summary>systemd drops messages of more than 4,096 bytes.</summary>
    private const int MaxStatusLength = 1000;

    /// <summary>A start may wait for other members for any time, so the unit's <c>TimeoutStartSec=</c> is extended by a minute again and again.</summary>
    private const string Extension = "EXTEND_TIMEOUT_USEC=60000000";

    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private ITimer? _repeating;
    private string _status = "";
    private bool _hasStartEnded;

    /// <summary>Static, because a process reports why it waits before it has any services.</summary>
    public static SystemdSocket OfProcess { get; } = new(Environment.GetEnvironmentVariable("NOTIFY_SOCKET"), TimeProvider.System);

    public bool IsPresent => !string.IsNullOrEmpty(path);

    /// <summary>Sets the line that <c>systemctl status</c> shows during the start. Does nothing after the start.</summary>
    public void ReportWaiting(string status)
    {
        // A line break would begin another assignment.
        string line = status[..Math.Min(status.Length, MaxStatusLength)].ReplaceLineEndings(" ");
        lock (_gate)
        {
            if (IsPresent && !_hasStartEnded && line != _status)
            {
                _status = line;
                _repeating ??= time.CreateTimer(_ => SendStatus(), null, RepeatInterval, RepeatInterval);
                SendStatus();
            }
        }
    }

    /// <summary>Returns false if systemd has not taken the message.</summary>
    public bool TryReportReady() => EndStart("READY=1");

    public void ReportStopping() => EndStart("STOPPING=1");

    public void FeedWatchdog() => Send("WATCHDOG=1");

    private bool EndStart(string state)
    {
        lock (_gate)
        {
            _hasStartEnded = true;
            _repeating?.Dispose();

            // An empty status removes the last reason to wait.
            return Send($"{state}\nSTATUS=");
        }
    }

    private void SendStatus()
    {
        lock (_gate)
        {
            if (!_hasStartEnded)
            {
                Send($"STATUS={_status}\n{Extension}");
            }
        }
    }

    private bool Send(string state)
    {
        if (string.IsNullOrEmpty(path))
        {
            return false;
        }

        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { Blocking = false };

            // A leading @ means an abstract socket, whose address begins with a zero byte.
            socket.SendTo(Encoding.UTF8.GetBytes(state), new UnixDomainSocketEndPoint(path[0] == '@' ? "\0" + path[1..] : path));
            return true;
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            // systemd does not listen on the socket, or does not read. The node can run without the notification.
            return false;
        }
    }
}
