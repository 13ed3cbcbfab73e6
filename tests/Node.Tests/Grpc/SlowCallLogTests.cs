using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Grpc;

public sealed class SlowCallLogTests
{
    [Fact]
    public void A_period_logs_its_first_calls_and_then_how_many_were_left_out()
    {
        var time = new SteppedTime();
        using var logs = new CapturedLogs();
        using (var log = new SlowCallLog(logs.CreateLogger("grpc"), time))
        {
            AddCalls(log, 1000);
            Assert.Equal(SlowCallLog.LinesPerPeriod, logs.Lines.Count);
            time.Advance(SlowCallLog.Period);

            AddCalls(log, SlowCallLog.LinesPerPeriod);
            time.Advance(SlowCallLog.Period);
            AddCalls(log, SlowCallLog.LinesPerPeriod + 1);
        }

        string[] lines = [.. logs.Lines.Select(line => line.Text)];
        Assert.Equal((3 * SlowCallLog.LinesPerPeriod) + 2, lines.Length);
        Assert.StartsWith(
            "slow calls of the last 10 s that were not logged: 990; the longest took 1290 ms", lines[SlowCallLog.LinesPerPeriod], StringComparison.Ordinal);
        Assert.StartsWith(
            "slow calls of the last 10 s that were not logged: 1; the longest took 301 ms", lines[^1], StringComparison.Ordinal);
    }

    private static void AddCalls(SlowCallLog log, int count)
    {
        for (int i = count; i > 0; i--)
        {
            log.Add("/etcdserverpb.KV/Put", "127.0.0.1:1", TimeSpan.FromMilliseconds(300 + i));
        }
    }
}
