using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Logs;

/// <summary>Reads the newest log lines that match, and changes the log level.</summary>
/// <param name="level">The log level of the serving node.</param>
internal sealed class LogView(IClusterLogService logs, INodeLogService level, TimeProvider time)
{
    public const int MaxLines = 300;

    private static readonly TimeSpan FollowInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RangeReadInterval = TimeSpan.FromSeconds(20);
    private DateTimeOffset _readAt;

    /// <summary>The newest lines that match; null before the first answer.</summary>
    public ClusterLogPage? Page { get; private set; }

    public EtcdError? Error { get; private set; }

    public bool IsPaused { get; private set; }

    /// <summary>Number of lines that were written since the pause began.</summary>
    public long Waiting { get; private set; }

    /// <summary>Whether to read again. A time range in the past gets no new lines.</summary>
    public bool IsDue(LogsAddress address) =>
        address.Range.End(_readAt) is null
        && WallClock.HasPassed(address.Range.Minutes == 0 ? FollowInterval : RangeReadInterval, _readAt, time.GetUtcNow());

    public void Pause(bool paused)
    {
        IsPaused = paused;
        Waiting = 0;
    }

    /// <summary>Reads the lines, or while paused only the number of new lines. Returns whether the page has to be rendered again.</summary>
    public async Task<bool> ReadAsync(LogsAddress address, CallContext call)
    {
        _readAt = time.GetUtcNow();
        EtcdError? errorBefore = Error;
        try
        {
            ClusterLogPage newPage = await logs.ReadAsync(address.QueryOf(IsPaused && Page is not null ? 1 : MaxLines, _readAt), call);
            Error = null;
            if (IsPaused && Page is { } shownPage)
            {
                long waiting = Math.Max(0, newPage.Written - shownPage.Written);
                bool hasNewLines = waiting != Waiting;
                Waiting = waiting;
                return hasNewLines;
            }

            bool hasChanged = errorBefore is not null || Page is not { } known || !IsSame(known, newPage);
            Page = newPage;
            return hasChanged;
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            Page = Error == EtcdErrors.PermissionDenied ? null : Page;
            return errorBefore != Error;
        }
    }

    /// <summary>Changes the log level of the serving node.</summary>
    public async Task SetLevelAsync(NodeLogLevel newLevel, CallContext call) => await level.SetLevelAsync(newLevel, call);

    private static bool IsSame(ClusterLogPage left, ClusterLogPage right) =>
        left.Least == right.Least && left.Members.SequenceEqual(right.Members) && left.Lines.Count == right.Lines.Count && left.Lines.Select(IdOf).SequenceEqual(right.Lines.Select(IdOf));

    private static (ulong Member, long Run, long Sequence) IdOf(LogLine line) => (line.MemberId, line.Run, line.Sequence);
}
