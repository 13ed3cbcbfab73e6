using Microsoft.Extensions.Logging;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Observation;

public sealed class FrequentEventTests
{
    [Theory]
    [InlineData(8000, true)]
    [InlineData(200, false)]
    public void Only_a_long_stall_is_logged_after_three_slow_syncs(int ms, bool isLogged)
    {
        using var logs = new CapturedLogs();
        using var loggers = new LoggerFactory([logs]);
        var events = new NodeEvents(1, TestParts.State(), new SteppedTime(), loggers.CreateLogger<NodeEvents>());
        for (int i = 0; i < 3; i++)
        {
            events.Add(ClusterEventKind.SlowSync, "short");
        }

        logs.Clear();
        events.Add(new ClusterEvent(0, 0, default, 1, ClusterEventKind.SlowSync, 0, "last") { Duration = TimeSpan.FromMilliseconds(ms) });
        Assert.Equal(isLogged, logs.Lines.Any(line => line.Level == LogLevel.Information));
    }

    [Theory]
    [InlineData(ClusterEventKind.LeaseExpired, 100, 4, "100 expired leases in the last minute")]
    [InlineData(ClusterEventKind.SlowSync, 4, 4, "4 slow syncs of the WAL in the last minute")]
    [InlineData(ClusterEventKind.LeaseExpired, 3, 3, "LeaseExpired: event 3")]
    [InlineData(ClusterEventKind.AlarmRaised, 100, 100, "AlarmRaised: event 100")]
    public void Only_routine_events_are_summarized(ClusterEventKind kind, int count, int lines, string lastLine)
    {
        var time = new SteppedTime();
        using var logs = new CapturedLogs();
        using var loggers = new LoggerFactory([logs]);
        var events = new NodeEvents(1, TestParts.State(), time, loggers.CreateLogger<NodeEvents>());
        for (int period = 1; period <= 2; period++)
        {
            logs.Clear();
            for (int i = 1; i <= count; i++)
            {
                events.Add(kind, $"event {i}");
            }

            Assert.Equal(count, logs.Lines.Count);
            time.Advance(3 * LogSummary.Period);

            Assert.Equal(lines, logs.Lines.Count(line => line.Level == LogLevel.Information));
            Assert.StartsWith(lastLine, logs.Lines.Last().Text, StringComparison.Ordinal);
            Assert.Equal(period * count, events.Ring.After(0).Count);
            Assert.Equal(0, time.TimerCount);
        }
    }
}
