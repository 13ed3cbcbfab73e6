using System.Text.Json;
using Serilog.Events;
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
}
