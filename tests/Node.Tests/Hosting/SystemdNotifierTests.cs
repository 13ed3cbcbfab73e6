using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Hosting;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Tests.Security;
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
            Assert.Equal("READY=1", await ReceiveAsync(manager));
            lifetime.StopApplication();
            Assert.Equal("STOPPING=1", await ReceiveAsync(manager));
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
        Assert.Equal("STOPPING=1", await ReceiveAsync(manager));
    }

    [Fact]
    public async Task The_watchdog_of_another_process_is_left_alone()
    {
        using var lifetime = new Lifetime();
        using SystemdNotifier notifier = Create(lifetime, "/no/such/socket", "0", () => throw new InvalidOperationException("checked"));
        await notifier.StartAsync(CancellationToken.None);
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
            ["NOTIFY_SOCKET"] = socket,
            ["WATCHDOG_PID"] = watchedProcess,
            ["WATCHDOG_USEC"] = watchedProcess is null ? null : "60000",
        };
        return new SystemdNotifier(name => variables[name], isAlive ?? (static () => true), lifetime, TimeProvider.System);
    }

    private static async Task<string> ReceiveAsync(Socket socket)
    {
        byte[] buffer = new byte[64];
        int received = await socket.ReceiveAsync(buffer.AsMemory(), CancellationToken.None).AsTask().Soon();
        return Encoding.UTF8.GetString(buffer, 0, received);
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
