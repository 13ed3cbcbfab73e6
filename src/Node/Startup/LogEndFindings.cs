using WebEtcd.Shared.Findings;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Startup;

/// <summary>
/// Reports what a start has left behind. A log that was forced despite a loss is a finding for as long as the process runs. Later starts cannot
/// see it, since the log has been continued.
/// </summary>
internal sealed partial class LogEndFindings(RecoveredState recovered) : IFindingSource
{
    /// <summary>Call it after the recovery. An incomplete write is normal after a crash, so it is no warning.</summary>
    public static void Log(RecoveredState recovered, EtcdStateMachine machine, ILogger logger)
    {
        if (recovered.LogLoss is { } loss)
        {
            Forced(logger, recovered.LastIndex, loss.Message);
        }

        if (recovered.DiscardedLogEnd is { } end)
        {
            Discarded(logger, end.Path, end.Offset);
        }

        if (machine.MissingOriginBlocks > 0)
        {
            LacksOrigins(logger, machine.MissingOriginBlocks);
        }
    }

    public IEnumerable<Finding> FindProblems()
    {
        if (recovered.LogLoss is { } loss)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.LogCutShort,
                "The WAL was cut short: writes may be lost",
                $"{loss.Message}. With --force-new-cluster, the member has continued after log entry {recovered.LastIndex}. "
                    + "Any acknowledged writes after that entry are lost.",
                "Look for newer data with 'webetcd doctor --compare'. This finding clears at the next start, even if writes were lost.")
            {
                IsNotifiedAtOnce = true,
            };
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message =
        "The WAL was cut short, and --force-new-cluster continues it. Any acknowledged writes after log entry {Index} are lost: {Loss}")]
    private static partial void Forced(ILogger logger, ulong index, string loss);

    [LoggerMessage(Level = LogLevel.Information, Message =
        "Discarded an incomplete write at the end of the WAL, which is normal after a crash: {Path} from offset {Offset} on")]
    private static partial void Discarded(ILogger logger, string path, long offset);

    [LoggerMessage(Level = LogLevel.Warning, Message =
        "The store lacks {Count} blocks of origins that its checkpoint names, so some changes have lost their time and author. "
        + "The disk may be failing; check it, and run 'webetcd doctor'")]
    private static partial void LacksOrigins(ILogger logger, int count);
}
