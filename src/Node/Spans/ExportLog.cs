namespace WebEtcd.Node.Spans;

/// <summary>Logs a failed or delayed export, at most once in <see cref="Period"/>, and the next successful one. Thread-safe.</summary>
internal sealed partial class ExportLog(string collector, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(10);

    /// <summary>Longer than an export can take with the default timeout.</summary>
    public static readonly TimeSpan LongDelay = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private long? _warnedAt;
    private bool _isFailureLogged;

    public void OnExported(bool hasSucceeded, string cause)
    {
        lock (_gate)
        {
            if (hasSucceeded && _isFailureLogged)
            {
                _isFailureLogged = false;
                LogRecovered(logger, collector);
            }
            else if (!hasSucceeded && TryBeginPeriod())
            {
                LogFailed(logger, collector, cause);
            }
        }
    }

    /// <summary>Warns while an export lasts long, since one without a timeout never fails. Dispose the result when the export ends.</summary>
    public IDisposable WatchExport(Func<string> findCause) => time.CreateTimer(_ => OnDelayed(findCause()), null, LongDelay, LongDelay);

    private void OnDelayed(string cause)
    {
        lock (_gate)
        {
            if (TryBeginPeriod())
            {
                LogDelayed(logger, collector, cause);
            }
        }
    }

    private bool TryBeginPeriod()
    {
        if (_warnedAt is { } warnedAt && time.GetElapsedTime(warnedAt) < Period)
        {
            return false;
        }

        _warnedAt = time.GetTimestamp();
        _isFailureLogged = true;
        return true;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot export spans to {Collector}, so they are dropped: {Cause}")]
    private static partial void LogFailed(ILogger logger, string collector, string cause);

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "Cannot export spans to {Collector} yet, so new ones are dropped once the queue is full: {Cause}")]
    private static partial void LogDelayed(ILogger logger, string collector, string cause);

    [LoggerMessage(Level = LogLevel.Information, Message = "Spans reach {Collector} again")]
    private static partial void LogRecovered(ILogger logger, string collector);
}
