using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Hosting;

public sealed class SystemdNotifierTests
{
    [Fact]
    public async Task Systemd_is_notified_of_start_and_stop()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "systemd is Linux's");
        string path = Path.Combine(Path.GetTempPath(), $"webetcd-notice-{Guid.NewGuid():N}");
        try
        {
            using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            manager.Bind(new UnixDomainSocketEndPoint(path));
            using var lifetime = new Lifetime();
            using SystemdNotifier notifier = Create(lifetime, path);
            await notifier.StartAsync(CancellationToken.None);
            await lifetime.Started.CancelAsync();
            Assert.Equal("READY=1\nSTATUS=", await ReceiveAsync(manager));
            lifetime.StopApplication();
            Assert.Equal("STOPPING=1\nSTATUS=", await ReceiveAsync(manager));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public async Task A_missing_systemd_is_no_failure()
    {
        using var lifetime = new Lifetime();
        using SystemdNotifier without = Create(lifetime, null);
        using SystemdNotifier missing = Create(lifetime, "/no/such/socket");
        await without.StartAsync(CancellationToken.None);
        await missing.StartAsync(CancellationToken.None);
        await lifetime.Started.CancelAsync();
        await missing.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task A_reason_to_wait_is_one_line_and_extends_the_start_until_it_ends()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "systemd is Linux's");
        string name = $"webetcd-notice-{Guid.NewGuid():N}";
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint("\0" + name));
        var time = new OneTimer();
        var systemd = new SystemdSocket("@" + name, time);

        systemd.ReportWaiting("a\nREADY=1");
        systemd.ReportWaiting("a\nREADY=1");
        time.Fire();
        Assert.True(systemd.TryReportReady());
        systemd.ReportWaiting("late");
        time.Fire();
        systemd.FeedWatchdog();

        const string Waiting = "STATUS=a READY=1\nEXTEND_TIMEOUT_USEC=60000000";
        foreach (string expected in (string[])[Waiting, Waiting, "READY=1\nSTATUS=", "WATCHDOG=1"])
        {
            Assert.Equal(expected, await ReceiveAsync(manager));
        }
    }

    [Fact]
    public async Task A_member_is_ready_when_it_can_serve_and_a_learner_unless_it_is_promoted_automatically()
    {
        var node = new FakeHealth { HasLeader = false };
        Task<string?> FindAsync(bool joins) => new StartReadiness(node, joins).FindObstacleAsync(CancellationToken.None);

        Assert.StartsWith("Waiting for a quorum", await FindAsync(joins: false), StringComparison.Ordinal);
        node.HasLeader = true;
        node.Linearizable = static _ => throw new IOException("no answer");
        Assert.Equal("Not ready: no answer", await FindAsync(joins: false));
        node.Linearizable = static _ => ValueTask.CompletedTask;
        Assert.Null(await FindAsync(joins: true));
        node.IsLearner = true;
        Assert.Null(await FindAsync(joins: false));
        Assert.Equal("Waiting for the promotion of this learner", await FindAsync(joins: true));
    }

    [Fact]
    public async Task Only_a_live_node_feeds_the_watchdog()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "systemd is Linux's");
        string name = $"webetcd-notice-{Guid.NewGuid():N}";
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint("\0" + name));
        using var lifetime = new Lifetime();
        int checks = 0;
        using SystemdNotifier notifier = Create(lifetime, "@" + name, $"{Environment.ProcessId}", () => Interlocked.Increment(ref checks) == 2);
        await notifier.StartAsync(CancellationToken.None);
        await Patience.UntilAsync(() => Volatile.Read(ref checks) > 5);
        lifetime.StopApplication();
        Assert.Equal("WATCHDOG=1", await ReceiveAsync(manager));
        Assert.Equal("STOPPING=1\nSTATUS=", await ReceiveAsync(manager));
    }

    [Fact]
    public async Task The_watchdog_of_another_process_is_left_alone()
    {
        using var lifetime = new Lifetime();
        using SystemdNotifier notifier = Create(lifetime, "/no/such/socket", "0", () => throw new InvalidOperationException("checked"));
        await notifier.StartAsync(CancellationToken.None);
        await lifetime.Started.CancelAsync();
        lifetime.StopApplication();
        await notifier.ExecuteTask!.Soon();
    }

    [Fact]
    public async Task A_node_is_alive_while_its_raft_thread_takes_work()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        var pulse = new NodePulse(node.Runtime);
        using var entered = new SemaphoreSlim(0);
        using var release = new ManualResetEventSlim();
        node.Runtime.Consensus.Inbox.Post(_ =>
        {
            entered.Release();
            release.Wait(CancellationToken.None);
        });
        try
        {
            await entered.WaitAsync(TestContext.Current.CancellationToken).Soon();
            pulse.Check();
            Assert.False(pulse.Check());
            Assert.False(pulse.Check());
        }
        finally
        {
            release.Set();
        }

        await Patience.UntilAsync(pulse.Check);
    }

    /// <param name="watchedProcess">Null for no watchdog.</param>
    private static SystemdNotifier Create(Lifetime lifetime, string? socket, string? watchedProcess = null, Func<bool>? isAlive = null)
    {
        var variables = new Dictionary<string, string?>
        {
            ["WATCHDOG_PID"] = watchedProcess,
            ["WATCHDOG_USEC"] = watchedProcess is null ? null : "60000",
        };
        return new SystemdNotifier(
            new SystemdSocket(socket, TimeProvider.System),
            name => variables[name],
            static _ => Task.FromResult<string?>(null),
            isAlive ?? (static () => true),
            lifetime,
            TimeProvider.System,
            NullLogger<SystemdNotifier>.Instance);
    }

    private static async Task<string> ReceiveAsync(Socket socket)
    {
        byte[] buffer = new byte[64];
        int received = await socket.ReceiveAsync(buffer.AsMemory(), CancellationToken.None).AsTask().Soon();
        return Encoding.UTF8.GetString(buffer, 0, received);
    }

    private sealed class OneTimer : TimeProvider
    {
        public Action Fire { get; private set; } = static () => Assert.Fail("there is no timer");

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Assert.InRange(period, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
            Fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    private sealed class Lifetime : IHostApplicationLifetime, IDisposable
    {
        private readonly CancellationTokenSource _stopping = new();

        public CancellationTokenSource Started { get; } = new();

        public CancellationToken ApplicationStarted => Started.Token;

        public CancellationToken ApplicationStopping => _stopping.Token;

        public CancellationToken ApplicationStopped => CancellationToken.None;

        public void StopApplication() => _stopping.Cancel();

        public void Dispose()
        {
            Started.Dispose();
            _stopping.Dispose();
        }
    }
}
