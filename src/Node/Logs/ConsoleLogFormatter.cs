using System.Globalization;
using Serilog.Events;
using Serilog.Formatting;
using Serilog.Formatting.Display;

namespace WebEtcd.Node.Logs;

/// <summary>Writes a log line for --log-format=console.</summary>
internal sealed class ConsoleLogFormatter : ITextFormatter
{
    private readonly MessageTemplateTextFormatter _start =
        new("{Timestamp:yyyy-MM-dd HH:mm:ss.fff} {Level:u4} {SourceContext} ", CultureInfo.InvariantCulture);

    private readonly MessageTemplateTextFormatter _end = new("{NewLine}{Exception}", CultureInfo.InvariantCulture);

    public void Format(LogEvent logEvent, TextWriter output)
    {
        _start.Format(logEvent, output);
        MessageText.Write(logEvent, output);
        _end.Format(logEvent, output);
    }
}
