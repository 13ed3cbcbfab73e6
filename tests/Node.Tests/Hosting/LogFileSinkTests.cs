using System.Globalization;
using Serilog.Events;
using Serilog.Formatting.Display;
using Serilog.Parsing;
using WebEtcd.Node.Logs;

namespace WebEtcd.Node.Tests.Hosting;

/// <summary>A log file survives what logrotate does to it.</summary>
public sealed class LogFileSinkTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("webetcd-log-").FullName;

    private string Current => Path.Combine(_directory, "node.log");

    private string Rotated => Current + ".1";

    [Fact]
    public void A_truncated_file_gets_only_the_new_lines()
    {
        File.WriteAllText(Current, "earlier;");
        using LogFileSink sink = CreateSink();
        Write(sink, "first");
        Assert.Equal("earlier;first;", Read(Current));

        new FileStream(Current, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        Write(sink, "second");

        Assert.Equal("second;", Read(Current));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_moved_file_is_replaced(bool createsNewFile)
    {
        using LogFileSink sink = CreateSink();
        Write(sink, "first");

        File.Move(Current, Rotated);
        if (createsNewFile)
        {
            File.WriteAllText(Current, "");
        }

        Write(sink, "second");

        Assert.Equal(("first;", "second;"), (Read(Rotated), Read(Current)));
    }

    [Fact]
    public void The_moved_file_gets_the_lines_while_no_new_one_can_be_opened()
    {
        using LogFileSink sink = CreateSink();
        Write(sink, "first");

        File.Move(Current, Rotated);
        Directory.CreateDirectory(Current);
        Write(sink, "second");
        Directory.Delete(Current);
        Write(sink, "third");

        Assert.Equal(("first;second;", "third;"), (Read(Rotated), Read(Current)));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static void Write(LogFileSink sink, string text) =>
        sink.Emit(new LogEvent(DateTimeOffset.UnixEpoch, LogEventLevel.Information, null, new MessageTemplateParser().Parse(text), []));

    private static string Read(string path)
    {
        using var reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return reader.ReadToEnd();
    }

    private LogFileSink CreateSink() => new(Current, new MessageTemplateTextFormatter("{Message};", CultureInfo.InvariantCulture));
}
