using System.Globalization;
using Serilog.Events;
using Serilog.Formatting;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Options;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Hosting;

/// <summary>Where standard output and standard error lead. A terminal and the journal get short lines, unless --log-format is set.</summary>
/// <param name="isTerminal">Whether both lead to a terminal.</param>
/// <param name="isJournal">Whether a descriptor leads to systemd's journal.</param>
internal sealed class LogReaders(bool isTerminal, Func<int, bool> isJournal)
{
    public const int StandardOutput = 1;
    public const int StandardError = 2;

    private long _bannerTicks = long.MaxValue;

    public static LogReaders OfProcess { get; } = new(!Console.IsOutputRedirected && !Console.IsErrorRedirected, IsJournalStream);

    public bool IsTerminal => isTerminal;

    /// <summary>Null for the format of the options.</summary>
    public ITextFormatter? FindFormatter(LogOptions options, int descriptor) =>
        options.IsFormatChosen ? null : isTerminal ? ShortLogFormatter.ForTerminal : isJournal(descriptor) ? ShortLogFormatter.ForJournal : null;

    /// <summary>On a terminal the banner comes first, so the events and settings before it are left out. The dashboard shows them.</summary>
    public bool Shows(LogOptions options, LogEvent line)
    {
        bool isBeforeBanner = isTerminal && line.Timestamp.UtcTicks < Volatile.Read(ref _bannerTicks);
        bool isRoutine = line.Level == LogEventLevel.Information
            && (ShortLogFormatter.IsEvent(line) || line.MessageTemplate.Text is StartTemplates.Configuration or StartTemplates.FileLimit);
        return !isBeforeBanner || !isRoutine || options.IsFormatChosen || options.Level != LogLevel.Information;
    }

    public void PrintBanner(string banner)
    {
        Volatile.Write(ref _bannerTicks, DateTimeOffset.UtcNow.UtcTicks);
        Console.WriteLine(banner);
    }

    /// <summary>Prints why the process ends, where there is no log.</summary>
    public async Task PrintErrorAsync(string text)
    {
        string prefix = isJournal(StandardError) ? ShortLogFormatter.JournalPrefixOf(LogEventLevel.Error) : "";
        await Console.Error.WriteLineAsync($"{prefix}webetcd: {text.Replace("\n", $"\n{prefix}", StringComparison.Ordinal)}");
    }

    /// <summary>Processes inherit the variable also with other streams, so systemd puts the device and the inode of its stream into it.</summary>
    private static bool IsJournalStream(int descriptor) =>
        Environment.GetEnvironmentVariable("JOURNAL_STREAM") is { } stream
        && LinuxFiles.FindStatus(descriptor) is { } status
        && stream == string.Create(CultureInfo.InvariantCulture, $"{status.Device}:{status.Inode}");
}
