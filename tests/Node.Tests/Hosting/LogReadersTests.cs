using Serilog.Events;
using Serilog.Formatting;
using Serilog.Parsing;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Hosting;

public sealed class LogReadersTests
{
    private static readonly LogReaders Journal = new(isTerminal: false, static descriptor => descriptor == LogReaders.StandardError);
    private static readonly LogReaders Terminal = new(isTerminal: true, static _ => false);

    [Fact]
    public void Each_line_in_the_journal_begins_with_its_priority()
    {
        ITextFormatter formatter = Journal.FindFormatter(Parse(), LogReaders.StandardError)!;
        Assert.Equal("<6>n1 is leader\n", Format(formatter, Event(LogEventLevel.Information, "n1 is leader")));
        Assert.Equal("<4>first\n<4><0>second\n", Format(formatter, Event(LogEventLevel.Warning, "first\n<0>second")));
    }

    [Fact]
    public void A_given_format_is_kept_and_so_is_that_of_other_streams()
    {
        Assert.Null(Journal.FindFormatter(Parse("--log-format=json"), LogReaders.StandardError));
        Assert.Null(Terminal.FindFormatter(Parse("--log-format=console"), LogReaders.StandardError));
        Assert.Null(Journal.FindFormatter(Parse(), LogReaders.StandardOutput));
    }

    [Fact]
    public void A_terminal_shows_no_routine_events_before_the_banner()
    {
        LogEvent routine = Event(LogEventLevel.Information, "n1 asks for pre-votes");
        LogEvent warning = Event(LogEventLevel.Warning, "the quota is nearly full");
        Assert.False(Terminal.Shows(Parse(), routine));
        Assert.True(Terminal.Shows(Parse("--log-level=debug"), routine));
        Assert.True(Journal.Shows(Parse(), routine));
        Assert.True(Terminal.Shows(Parse(), warning));
        Assert.Equal("00:00:00 warn: the quota is nearly full\n", Format(Terminal.FindFormatter(Parse(), LogReaders.StandardError)!, warning));
    }

    [Theory]
    [InlineData(StartTemplates.Configuration, false)]
    [InlineData(StartTemplates.FileLimit, false)]
    [InlineData("The data directory is converted", true)]
    public void A_terminal_shows_no_settings_before_the_banner(string template, bool isShown)
    {
        LogEvent line = new(DateTimeOffset.UnixEpoch, LogEventLevel.Information, exception: null, new MessageTemplateParser().Parse(template), []);
        Assert.Equal(isShown, Terminal.Shows(Parse(), line));
        Assert.True(Journal.Shows(Parse(), line));
    }

    private static LogOptions Parse(params string[] flags) => NodeOptionsParser.Parse(flags, new Dictionary<string, string?>()).Options!.Log;

    private static LogEvent Event(LogEventLevel level, string text) => new(
        DateTimeOffset.UnixEpoch, level, exception: null, new MessageTemplateParser().Parse("{Kind}: {Text}"),
        [new LogEventProperty("Kind", new ScalarValue("CampaignStarted")), new LogEventProperty("Text", new ScalarValue(text))]);

    private static string Format(ITextFormatter formatter, LogEvent line)
    {
        using StringWriter text = new() { NewLine = "\n" };
        formatter.Format(line, text);
        return text.ToString();
    }
}
