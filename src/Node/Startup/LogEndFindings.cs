using WebEtcd.Shared.Findings;
using WebEtcd.Storage.Wal;

namespace WebEtcd.Node.Startup;

/// <summary>Reports a log that was cut short, for as long as the process runs. Later starts cannot see it, since the log has been continued.</summary>
internal sealed partial class LogEndFindings(DiscardedLogEnd? end) : IFindingSource
{
    /// <summary>An incomplete write is normal after a crash, so it is no warning.</summary>
    public static void Log(DiscardedLogEnd? end, ILogger logger)
    {
        if (end is { IsCutShort: true })
        {
            CutShort(logger, end.Path, end.Offset);
        }
        else if (end is not null)
        {
            Discarded(logger, end.Path, end.Offset);
        }
    }

    public IEnumerable<Finding> FindProblems()
    {
        if (end is { IsCutShort: true })
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.LogCutShort,
                "The WAL was cut short: writes may be lost",
                $"At startup, {end.Path} ended in the middle of its records, after {end.Offset} bytes. An interrupted copy can cause this. "
                    + "The member has continued without the rest of the file, which may have contained acknowledged writes.",
                "If the data directory was copied, stop the member and copy it again. "
                    + "Otherwise look for newer data with 'webetcd doctor --compare'. "
                    + "This finding clears at the next start, even if writes were lost.")
            {
                IsNotifiedAtOnce = true,
            };
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message =
        "The WAL was cut short: {Path} ends in the middle of its records, after {Bytes} bytes. Acknowledged writes may be lost")]
    private static partial void CutShort(ILogger logger, string path, long bytes);

    [LoggerMessage(Level = LogLevel.Information, Message =
        "Discarded an incomplete write at the end of the WAL, which is normal after a crash: {Path} from offset {Offset} on")]
    private static partial void Discarded(ILogger logger, string path, long offset);
}
