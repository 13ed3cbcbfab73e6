namespace WebEtcd.Node.Backups;

/// <summary>
/// The growing pauses with which a command waits for a storage service that restarts. All files of the command share them, or a service
/// that is down would cost a minute for each file. Thread-safe.
/// </summary>
/// <param name="remark">Gets one line before the first pause, so that a mistyped endpoint does not look like a hang.</param>
internal sealed class DownloadPauses(Action<string> remark)
{
    public static readonly TimeSpan MaxTotal = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(8);

    private readonly Lock _gate = new();
    private TimeSpan _total;
    private bool _hasRemarked;

    /// <summary>Returns the next pause; null if the time is used up.</summary>
    public TimeSpan? Take(IOException cause)
    {
        lock (_gate)
        {
            if (!_hasRemarked)
            {
                _hasRemarked = true;
                remark($"Trying again for up to a minute: {cause.Message}");
            }

            // Each pause is as long as all before it, plus the shortest.
            TimeSpan pause = new[] { _total + Shortest, Longest, MaxTotal - _total }.Min();
            _total += pause;
            return pause > TimeSpan.Zero ? pause : null;
        }
    }

    /// <summary>Call when a download has brought new bytes.</summary>
    public void Renew()
    {
        lock (_gate)
        {
            _total = TimeSpan.Zero;
        }
    }
}
