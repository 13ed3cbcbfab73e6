using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Damage;

/// <summary>
/// Reports data that was moved or deleted under the running node. The node keeps serving from its open files, because a restart would find
/// other data or none.
/// </summary>
internal sealed partial class DisplacementWatch(
    NodeOptions options, NodeStorage storage, MonotonicClock clock, ILogger<DisplacementWatch> logger) : BackgroundService, IFindingSource
{
    private const int MaxNamedFiles = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private volatile Finding? _finding;

    public IEnumerable<Finding> FindProblems() => _finding is { } finding ? [finding] : [];

    internal static Finding Describe(Displacement found, IEnumerable<Uri> clientUrls)
    {
        bool hasLostFiles = found.LostFiles.Count > 0;
        string files = string.Join(", ", found.LostFiles.Take(MaxNamedFiles))
            + (found.LostFiles.Count > MaxNamedFiles ? $" and {found.LostFiles.Count - MaxNamedFiles} more" : "");
        string outlook = found.StopsAtCheckpoint ? "It stops at its next snapshot."
            : hasLostFiles ? "It keeps serving from its open files, but may stop when it needs a new one."
            : "It keeps serving from its open files.";
        string cause = (found.IsMoved ? $"{found.DataDirectory} no longer leads to the files that this member uses. " : "")
            + (hasLostFiles ? $"Files that it still needs were deleted, moved or replaced: {files}. " : "")
            + $"Its data {Describe(found.Member)}, and its WAL {Describe(found.Wal)}. "
            + $"{outlook} "
            + "A restart would find other data, incomplete data or none.";
        IEnumerable<string> endpoint = clientUrls.Take(1).Select(url => $"--endpoints={UrlText.Of(url)}");
        string save = CommandText.Of(["etcdctl", .. endpoint, "snapshot", "save", RecoverySteps.RescueFile]);
        string repair = hasLostFiles
            ? $"{RecoverySteps.PutFilesBack}. If they are gone, replace this member, or restore that backup if it is the only one."
            : $"{RecoverySteps.PutFilesBack}. To leave them at the new paths instead, stop the member, and start it with those paths.";
        string title = hasLostFiles ? "Files of the running member are missing" : "The data of the running member was moved";
        string nextStep = $"Save a backup before any restart, with '{save}'. {repair}";
        return new Finding(FindingLevel.Warning, FindingCodes.DataDisplaced, title, cause, nextStep) { IsNotifiedAtOnce = true };
    }

    /// <summary>Examines the files once. The last result stays if they cannot be examined.</summary>
    internal void Check()
    {
        try
        {
            Finding? finding = storage.Locator.Survey() is { } found ? Describe(found, options.Member.AdvertiseClientUrls) : null;
            if (finding is not null && finding.Cause != _finding?.Cause)
            {
                LogDisplaced(finding.Cause, finding.NextStep);
            }

            _finding = finding;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The scrub reports files that cannot be read.
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await LongWork.RunAsync(Check).WaitAsync(stoppingToken);
        }
    }

    private static string Describe(DirectoryLocation location) => location switch
    {
        { Path: { } path } => $"is in {path}",
        { IsDeleted: true } => "was deleted",
        _ => "is at an unknown path",
    };

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Cause} What to do: {NextStep}")]
    private partial void LogDisplaced(string cause, string nextStep);
}
