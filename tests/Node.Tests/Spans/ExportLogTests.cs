using Microsoft.Extensions.Logging;
using WebEtcd.Node.Spans;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Spans;

public sealed class ExportLogTests
{
    [Fact]
    public void A_collector_that_comes_and_goes_causes_two_lines_in_each_period()
    {
        using CapturedLogs logs = new();
        ManualTime time = new();
        ExportLog log = new("collector", time, logs);
        log.OnExported(hasSucceeded: true, cause: "");
        Assert.Empty(logs.Lines);

        for (int period = 0; period < 2; period++)
        {
            for (int export = 0; export < 100; export++)
            {
                log.OnExported(hasSucceeded: export % 3 == 2, "refused");
            }

            time.Advance(ExportLog.Period);
        }

        Assert.Equal([LogLevel.Warning, LogLevel.Information, LogLevel.Warning, LogLevel.Information], logs.Lines.Select(line => line.Level));
        Assert.Contains("refused", logs.Lines.First().Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_export_that_does_not_end_causes_one_warning()
    {
        using CapturedLogs logs = new();
        SteppedTime time = new();
        ExportLog log = new("collector", time, logs);

        using (log.WatchExport(() => "refused"))
        {
            Assert.Empty(logs.Lines);
            time.Advance(ExportLog.LongDelay);
            time.Advance(ExportLog.LongDelay);
        }

        time.Advance(ExportLog.Period);
        log.OnExported(hasSucceeded: true, cause: "");
        Assert.Equal([LogLevel.Warning, LogLevel.Information], logs.Lines.Select(line => line.Level));
        Assert.Contains("queue is full: refused", logs.Lines.First().Text, StringComparison.Ordinal);
    }
}
