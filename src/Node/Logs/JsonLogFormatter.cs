using System.Globalization;
using Serilog.Events;
using Serilog.Formatting;
using Serilog.Formatting.Json;

namespace WebEtcd.Node.Logs;

/// <summary>
/// Writes a log line as JSON: Serilog's fields, then etcd's <c>level</c>, <c>ts</c> and <c>msg</c>. etcd's come last, since parsers that
/// ignore case, such as Go's, take the later one of <c>Level</c> and <c>level</c>.
/// </summary>
internal sealed class JsonLogFormatter : ITextFormatter
{
    private readonly JsonFormatter _fields = new(closingDelimiter: "", renderMessage: true, CultureInfo.InvariantCulture);

    public void Format(LogEvent logEvent, TextWriter output)
    {
        using StringWriter fields = new(CultureInfo.InvariantCulture);
        using StringWriter message = new(CultureInfo.InvariantCulture);
        _fields.Format(logEvent, fields);
        MessageText.Write(logEvent, message);
        string json = fields.ToString();
        string time = logEvent.Timestamp.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
        output.Write(json.AsSpan(0, json.LastIndexOf('}')));
        output.Write($",\"level\":\"{NameOf(logEvent.Level)}\",\"ts\":\"{time}\",\"msg\":");
        JsonValueFormatter.WriteQuotedJsonString(message.ToString(), output);
        output.WriteLine('}');
    }

    private static string NameOf(LogEventLevel level) => level switch
    {
        LogEventLevel.Information => "info",
        LogEventLevel.Warning => "warn",
        LogEventLevel.Error => "error",
        LogEventLevel.Fatal => "fatal",
        _ => "debug",
    };
}
