using System.Globalization;
using Serilog.Events;
using Serilog.Formatting.Json;
using Serilog.Parsing;

namespace WebEtcd.Node.Logs;

/// <summary>Writes the message of a log line. Serilog either quotes enums, URLs and durations, or writes times without ISO 8601.</summary>
internal static class MessageText
{
    private static readonly JsonValueFormatter s_json = new();

    public static void Write(LogEvent line, TextWriter output)
    {
        foreach (MessageTemplateToken token in line.MessageTemplate.Tokens)
        {
            var property = token as PropertyToken;
            LogEventPropertyValue? value = property is null ? null : line.Properties.GetValueOrDefault(property.PropertyName);
            if (value is ScalarValue { Value: string text })
            {
                output.Write(text);
            }
            else if (value is null || property?.Format is not null)
            {
                token.Render(line.Properties, output, CultureInfo.InvariantCulture);
            }
            else if (value is ScalarValue { Value: not (null or bool) and var scalar })
            {
                output.Write(string.Format(CultureInfo.InvariantCulture, scalar is DateTime or DateTimeOffset ? "{0:O}" : "{0}", scalar));
            }
            else
            {
                s_json.Format(value, output);
            }
        }
    }
}
