using WebEtcd.Http2;
using WebEtcd.Node.ClientPort;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>By default, a ping follows 60 s of silence and must be answered in 20 s, and an idle connection lasts an hour.</summary>
public sealed class ConnectionTimeoutsTests
{
    private ConnectionTimeouts _timeouts = new(new ClientPortOptions().ToHttp2Options(), openedMs: 0);
    private int _second;
    private int _checks;

    [Fact]
    public void A_silent_client_is_checked_twice_per_ping_until_it_dies()
    {
        for (int ping = 1; ping <= 100; ping++)
        {
            Assert.Equal((TimeoutAction.Ping, 61 * ping), Run(seconds: 100, hasCalls: true));
            _timeouts.OnReceived(1000L * _second);
        }

        Assert.Equal(200, _checks);
        Assert.Equal((TimeoutAction.Ping, 6161), Run(seconds: 100, hasCalls: true));
        Assert.Equal((TimeoutAction.Abort, 6182), Run(seconds: 100, hasCalls: true));
    }

    [Fact]
    public void Without_pings_the_idle_time_begins_at_the_end_of_the_last_call()
    {
        _timeouts = new(new ClientPortOptions { KeepAlivePingDelay = TimeSpan.MaxValue }.ToHttp2Options(), openedMs: 0);
        Assert.Equal((TimeoutAction.None, 5000), Run(seconds: 5000, hasCalls: true));
        _timeouts.OnUsed(1000L * _second);
        Assert.Equal((TimeoutAction.GoAway, 8601), Run(seconds: 5000, hasCalls: false));
    }

    [Fact]
    public void A_closing_connection_is_checked_each_second()
    {
        Run(seconds: 10, hasCalls: true);
        long? reportedMs = null;
        _timeouts.BecameDue = () => reportedMs = _timeouts.NextCheckMs;
        _timeouts.KeepDue();
        Assert.Equal(0, reportedMs);
        Run(seconds: 10, hasCalls: true);
        Assert.Equal(11, _checks);
    }

    /// <summary>Ticks as the server does, until the first action.</summary>
    private (TimeoutAction Action, int Second) Run(int seconds, bool hasCalls)
    {
        TimeoutAction action = TimeoutAction.None;
        for (int i = 0; i < seconds && action == TimeoutAction.None; i++)
        {
            long nowMs = 1000L * ++_second;
            if (nowMs > _timeouts.NextCheckMs)
            {
                _checks++;
                action = _timeouts.Check(nowMs, hasCalls);
            }
        }

        return (action, _second);
    }
}
