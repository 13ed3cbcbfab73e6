namespace WebEtcd.Node.Logs;

/// <summary>
/// Keeps a frequent event from flooding the log. The first few of a minute get their own lines, and one line at its
/// end counts them all. Thread-safe.
/// </summary>
/// <param name="subject">The events in the plural, such as "expired leases".</param>
internal sealed partial class LogSummary(string subject, LogLevel level, ILogger logger, TimeProvider time)
{
    public const int LinesPerPeriod = 3;

    public static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private ITimer? _periodEnd;
    private long _count;

    /// <summary>Counts an event, and returns the level for its line: debug after the first few.</summary>
    public LogLevel Count()
    {
        if (!logger.IsEnabled(level))
        {
            return level;
        }

        lock (_gate)
        {
            _periodEnd ??= time.CreateTimer(static state => ((LogSummary)state!).EndPeriod(), this, Period, Timeout.InfiniteTimeSpan);
            return ++_count <= LinesPerPeriod ? level : LogLevel.Debug;
        }
    }

    private void EndPeriod()
    {
        long count;
        lock (_gate)
        {
            count = _count;
            _count = 0;
            _periodEnd?.Dispose();
            _periodEnd = null;
        }

        if (count > LinesPerPeriod)
        {
            LogCount(logger, level, count, subject);
        }
    }

    [LoggerMessage(Message = "{Count} {Subject} in the last minute; the log level debug shows each of them")]
    private static partial void LogCount(ILogger logger, LogLevel level, long count, string subject);
}
