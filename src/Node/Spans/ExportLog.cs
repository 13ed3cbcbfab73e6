using System.Diagnostics.Tracing;

namespace WebEtcd.Node.Spans;

/// <summary>Logs a failed export, at most once in <see cref="Period"/>, and the next successful one. Export thread only.</summary>
internal sealed partial class ExportLog(string collector, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(10);

    private long? _warnedAt;
    private bool _isFailureLogged;

    public void OnExported(bool hasSucceeded, string? cause)
    {
        if (hasSucceeded && _isFailureLogged)
        {
            _isFailureLogged = false;
            LogRecovered(logger, collector);
        }
        else if (!hasSucceeded && (_warnedAt is not { } warnedAt || time.GetElapsedTime(warnedAt) >= Period))
        {
            _warnedAt = time.GetTimestamp();
            _isFailureLogged = true;
            LogFailed(logger, collector, cause ?? "the cause is not known");
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot export spans to {Collector}, so they are dropped: {Cause}")]
    private static partial void LogFailed(ILogger logger, string collector, string cause);

    [LoggerMessage(Level = LogLevel.Information, Message = "Spans reach {Collector} again")]
    private static partial void LogRecovered(ILogger logger, string collector);
}

/// <summary>Keeps the cause of the last failed export, which the library reports only as an event.</summary>
internal sealed class ExportErrors : EventListener
{
    private const int MaxLength = 600;

    private string? _last;

    public string? TakeLast() => Interlocked.Exchange(ref _last, null);

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == "OpenTelemetry-Exporter-OpenTelemetryProtocol")
        {
            EnableEvents(eventSource, EventLevel.Warning);
        }
    }

    /// <summary>The last value of an event is an exception with its stack trace, or a gRPC status.</summary>
    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData.Payload is not [.., string text])
        {
            return;
        }

        // This exception quotes the header, which may be a secret.
        string line = text.Contains(nameof(FormatException), StringComparison.Ordinal)
            ? "a header in OTEL_EXPORTER_OTLP_HEADERS is invalid"
            : FindCause(text);
        Volatile.Write(ref _last, line[..Math.Min(line.Length, MaxLength)]);
    }

    /// <summary>A TLS error has its cause only in an inner exception, whose line begins with an arrow.</summary>
    private static string FindCause(string text)
    {
        string[] lines = text.Split('\n', StringSplitOptions.TrimEntries);
        return string.Join(' ', lines.Where((line, index) => index == 0 || line.StartsWith("--->", StringComparison.Ordinal)));
    }
}
