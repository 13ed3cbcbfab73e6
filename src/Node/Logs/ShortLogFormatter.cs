using System.Globalization;
using Serilog.Events;
using Serilog.Formatting;

namespace WebEtcd.Node.Logs;

/// <summary>Writes a log line for people: the message, without the name of its class or of its kind of event.</summary>
internal static class ShortLogFormatter
{
    private const string EventTemplate = "{Kind}: {Text}";

    /// <summary>The journal adds the time, and takes the priority from the start of each line.</summary>
    public static ITextFormatter ForJournal { get; } = new Lines(static line => JournalPrefixOf(line.Level));

    public static ITextFormatter ForTerminal { get; } = new Lines(static line =>
        line.Timestamp.ToString("HH:mm:ss ", CultureInfo.InvariantCulture)
        + (line.Level == LogEventLevel.Information ? "" : $"{LogLevels.Name(LogLevels.Of(line.Level))}: "));

    /// <summary>Whether a line reports an event of the cluster, which the dashboard shows too.</summary>
    public static bool IsEvent(LogEvent line) => line.MessageTemplate.Text == EventTemplate;

    /// <summary>The priorities of syslog.</summary>
    public static string JournalPrefixOf(LogEventLevel level) => level switch
    {
        LogEventLevel.Fatal => "<2>",
        LogEventLevel.Error => "<3>",
        LogEventLevel.Warning => "<4>",
        LogEventLevel.Information => "<6>",
        _ => "<7>",
    };

    private sealed class Lines(Func<LogEvent, string> prefixOf) : ITextFormatter
    {
        public void Format(LogEvent logEvent, TextWriter output)
        {
            using StringWriter text = new(CultureInfo.InvariantCulture);
            if (IsEvent(logEvent) && logEvent.Properties.GetValueOrDefault("Text") is ScalarValue { Value: string eventText })
            {
                text.Write(eventText);
            }
            else
            {
                MessageText.Write(logEvent, text);
            }

            string prefix = prefixOf(logEvent);
            foreach (string line in $"{text}\n{logEvent.Exception}".Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
            {
                output.WriteLine(prefix + line);
            }
        }
    }
}
