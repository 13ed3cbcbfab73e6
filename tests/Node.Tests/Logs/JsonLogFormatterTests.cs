using System.Text.Json;
using Serilog.Events;
using Serilog.Formatting;
using Serilog.Parsing;
using WebEtcd.Node.Logs;

namespace WebEtcd.Node.Tests.Logs;

public sealed class JsonLogFormatterTests
{
    [Theory]
    [InlineData(LogEventLevel.Verbose, "debug")]
    [InlineData(LogEventLevel.Debug, "debug")]
    [InlineData(LogEventLevel.Information, "info")]
    [InlineData(LogEventLevel.Warning, "warn")]
    [InlineData(LogEventLevel.Error, "error")]
    [InlineData(LogEventLevel.Fatal, "fatal")]
    public void A_line_has_the_fields_of_etcd_and_of_Serilog(LogEventLevel level, string name)
    {
        const string Name = "K\u00F6ln \"}\\\n";
        DateTimeOffset time = new(2030, 1, 2, 4, 4, 5, 678, 901, TimeSpan.FromHours(1));
        MessageTemplate template = new MessageTemplateParser().Parse("{Name} has {Count} keys");
        LogEventProperty[] values = [new("Name", new ScalarValue(Name)), new("Count", new ScalarValue(3))];
        using StringWriter output = new();
        new JsonLogFormatter().Format(new LogEvent(time, level, new IOException("disk\nfull"), template, values), output);

        Assert.Equal(output.ToString().Length - 1, output.ToString().IndexOf('\n', StringComparison.Ordinal));
        var line = JsonElement.Parse(output.ToString());
        Assert.Equal(name, line.GetProperty("level").GetString());
        Assert.Equal("2030-01-02T03:04:05.678901Z", line.GetProperty("ts").GetString());
        Assert.Equal($"{Name} has 3 keys", line.GetProperty("msg").GetString());
        Assert.Equal(level.ToString(), line.GetProperty("Level").GetString());
        Assert.Equal(time, line.GetProperty("Timestamp").GetDateTimeOffset());
        Assert.Equal(3, line.GetProperty("Properties").GetProperty("Count").GetInt32());
        Assert.EndsWith("has 3 keys", line.GetProperty("RenderedMessage").GetString(), StringComparison.Ordinal);
        Assert.EndsWith("disk\nfull", line.GetProperty("Exception").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public void No_format_quotes_the_values_in_a_message()
    {
        object?[] values = [DayOfWeek.Monday, new Uri("http://a:1"), TimeSpan.FromSeconds(2), DateTimeOffset.UnixEpoch, true, null, 1.5, 1.26];
        MessageTemplate template = new MessageTemplateParser().Parse("{V0}: {V1} {V2} {V3} {V4} {V5} {V6} {V7:0.0} {{{Missing}");
        IEnumerable<LogEventProperty> properties = values.Select((value, index) => new LogEventProperty($"V{index}", new ScalarValue(value)));
        LogEvent line = new(DateTimeOffset.UnixEpoch, LogEventLevel.Information, exception: null, template, properties);
        const string Message = "Monday: http://a:1/ 00:00:02 1970-01-01T00:00:00.0000000+00:00 true null 1.5 1.3 {{Missing}";

        Assert.Equal(Message, JsonElement.Parse(Format(new JsonLogFormatter())).GetProperty("msg").GetString());
        Assert.Equal($"1970-01-01 00:00:00.000 INFO  {Message}", Format(new ConsoleLogFormatter()));
        Assert.Equal($"<6>{Message}", Format(ShortLogFormatter.ForJournal));

        string Format(ITextFormatter formatter)
        {
            using StringWriter output = new();
            formatter.Format(line, output);
            return output.ToString().TrimEnd();
        }
    }
}
