using Microsoft.Extensions.Logging;

namespace WebEtcd.Extensions.Configuration;

/// <summary>
/// The program's loggers, or standard error without them, because a program reads its configuration before it has a logger.
/// Standard error also replaces a logger that throws, which would otherwise end the reloading.
/// </summary>
internal sealed class ConfigurationLoggers(ILoggerFactory? ofProgram) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Logger(ofProgram?.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
    }

    private sealed class Logger(ILogger? ofProgram) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull
            => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!TryForward(logLevel, eventId, state, exception, formatter) && logLevel >= LogLevel.Warning)
            {
                Console.Error.WriteLine($"{typeof(Logger).Namespace}: {formatter(state, exception)}");
            }
        }

        private bool TryForward<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            try
            {
                if (ofProgram?.IsEnabled(logLevel) == true)
                {
                    ofProgram.Log(logLevel, eventId, state, exception, formatter);
                }

                return ofProgram is not null;
            }
            catch (Exception)
            {
                return false;
            }
        }
    }
}

/// <summary>Log messages of the provider. They contain no values.</summary>
internal static partial class ConfigurationLog
{
    [LoggerMessage(1, LogLevel.Warning, "The configuration from {Prefix} may be stale or missing, and is loaded as soon as possible: {Reason}")]
    public static partial void NotUpdated(this ILogger log, string prefix, string reason);

    [LoggerMessage(2, LogLevel.Error, "The configuration below {Prefix} has changed, and the program cannot use the change: {Reason}")]
    public static partial void ListenerFailed(this ILogger log, string prefix, string reason);

    [LoggerMessage(3, LogLevel.Warning, "In the configuration from {Prefix}, {Problem}")]
    public static partial void ProblemFound(this ILogger log, string prefix, string problem);

    [LoggerMessage(4, LogLevel.Information, "The configuration from {Prefix} is updated again")]
    public static partial void UpdatedAgain(this ILogger log, string prefix);
}
