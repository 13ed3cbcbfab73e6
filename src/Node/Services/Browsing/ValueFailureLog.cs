namespace WebEtcd.Node.Services.Browsing;

/// <summary>Logs the unexpected exceptions of code that interprets values. Their messages can quote a value, so they are left out.</summary>
internal sealed partial class ValueFailureLog(ILogger logger, TimeProvider time)
{
    /// <summary>Each open page can meet the same value several times a second.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private long? _loggedAt;

    public void Report(Exception error)
    {
        lock (_lock)
        {
            if (_loggedAt is { } last && time.GetElapsedTime(last) < Interval)
            {
                return;
            }

            _loggedAt = time.GetTimestamp();
        }

        LogFailure(logger, error.GetType().FullName, error.StackTrace);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Cannot interpret a stored value; it is shown plainly or hidden, and further failures are not logged for a minute: {Type} {Stack}")]
    private static partial void LogFailure(ILogger logger, string? type, string? stack);
}
