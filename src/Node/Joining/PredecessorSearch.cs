using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Protos.Join;

namespace WebEtcd.Node.Joining;

/// <summary>
/// Reads the backup location for <see cref="PredecessorRules"/>. A location that stays unreadable counts as empty, unlike any other unread
/// file: otherwise an outage of the backups would keep every new cluster from starting. The running member then reports what it finds.
/// </summary>
/// <param name="readPlace">Must return its task at once, also if the location hangs.</param>
internal sealed partial class PredecessorSearch(
    NodeOptions options, Func<CancellationToken, Task<PlaceListing>> readPlace, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    /// <summary>A waiting process notices within this time that the backups were moved away.</summary>
    public static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private JoinReason? _obstacle;
    private long? _searchedAt;

    /// <summary>Returns why this process must not found a cluster; null if it may. Once it is null, it stays so.</summary>
    public async Task<JoinReason?> FindObstacleAsync()
    {
        if (_searchedAt is { } at && (_obstacle is null || time.GetElapsedTime(at) < RepeatInterval))
        {
            return _obstacle;
        }

        using var timeout = new CancellationTokenSource(MaxWait, time);
        try
        {
            _obstacle = await SearchAsync(timeout.Token) is { } predecessor ? PredecessorRules.Explain(predecessor, options) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            // Backups that were seen before still count.
            NotRead(options.Backups.Directory, error is OperationCanceledException ? $"no result within {MaxWait.TotalSeconds:0} s" : error.Message);
        }

        _searchedAt = time.GetTimestamp();
        return _obstacle;
    }

    /// <summary>Tries again after errors that may pass, since the network may come up after this process.</summary>
    private async Task<Predecessor?> SearchAsync(CancellationToken timeout)
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            string? problem;
            try
            {
                PlaceListing place = await readPlace(timeout).WaitAsync(timeout);
                Predecessor? found = PredecessorRules.Find(place, options.Member.Name);
                problem = place.UnusableNotes.FirstOrDefault(static note => note.HasFailed)?.Problem;
                if (found is not null || problem is null)
                {
                    return found;
                }
            }
            catch (IOException error) when (S3Calls.TroubleOf(error) != S3Trouble.Lasting)
            {
                problem = error.Message;
            }

            if (isFirst)
            {
                Waits(MaxWait.TotalSeconds, problem);
            }

            await Task.Delay(RetryPause, time, timeout);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "This node has no data, and waits up to {Seconds} s for its backup location: {Reason}")]
    private partial void Waits(double seconds, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot look for the backups of an earlier cluster in {Address}: {Reason}")]
    private partial void NotRead(string address, string reason);
}
