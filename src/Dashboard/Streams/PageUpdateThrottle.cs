using WebEtcd.Shared.Pacing;

namespace WebEtcd.Dashboard.Streams;

/// <summary>
/// Updates the open pages of a node one after the other, with a pause after each update that is a multiple of its duration. So pages need a small part of
/// the processors, however many are open. With many open pages, the pages update less often, and requests do not get slower. While clients need
/// little CPU time, the pause after an update that shows a new revision is shorter.
/// </summary>
internal sealed class PageUpdateThrottle(TimeProvider time) : IDisposable
{
    // Other pages wait no longer than this for an update, because it can wait for a service.
    private static readonly TimeSpan MaxTurn = TimeSpan.FromMilliseconds(20);

    private readonly SemaphoreSlim _turnLock = new(1, 1);

    public PagePauses Pauses { get; init; } = new(PacingOptions.OfMachine);

    public ClientLoad Load { get; } = new(time);

    /// <summary>Waits for its turn and updates a page.</summary>
    /// <param name="shownRevision">The revision at the page's last update.</param>
    /// <exception cref="OperationCanceledException">The page was closed before its turn.</exception>
    public async Task TakeAsync(Func<Task> update, long shownRevision, CancellationToken cancellation)
    {
        await _turnLock.WaitAsync(cancellation);
        Task? updateTask = null;
        TimeSpan pause = TimeSpan.Zero;
        try
        {
            bool isBehind = Load.Revision != shownRevision;
            long startedAt = time.GetTimestamp();
            updateTask = update();
            if (!updateTask.IsCompleted)
            {
                await Task.WhenAny(updateTask, Task.Delay(MaxTurn, time, CancellationToken.None));
            }

            pause = Pauses.After(time.GetElapsedTime(startedAt), usesSpareTime: isBehind && Load.IsLow);
        }
        finally
        {
            _ = ReleaseAfterAsync(pause);
        }

        await updateTask;
    }

    public void Dispose() => _turnLock.Dispose();

    private async Task ReleaseAfterAsync(TimeSpan pause)
    {
        await Task.Delay(pause, time);
        try
        {
            _turnLock.Release();
        }
        catch (ObjectDisposedException)
        {
            // The node has stopped.
        }
    }
}

/// <summary>The lengths of the pauses between updates of pages. Not thread-safe.</summary>
internal sealed class PagePauses(PacingOptions pacing)
{
    // A quarter of a core. Updates get a sixth, because compressing and sending one, after its turn, costs half as much again.
    private const double SparePausePerWork = 5;

    // Shorter pauses are added up, because timers are not more precise.
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(4);

    // Limits the part of a pause that exceeds the pause in spare time.
    private static readonly TimeSpan MaxBusyPause = TimeSpan.FromMilliseconds(100);

    // An update that took longer than a fifth of this was suspended rather than working.
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    private TimeSpan _pending;

    /// <summary>Returns the pause after an update; zero while the pauses so far are too short for a timer.</summary>
    public TimeSpan After(TimeSpan work, bool usesSpareTime)
    {
        // On a large machine, the usual pause is already the shorter one.
        TimeSpan usual = work * pacing.PageUpdatePausePerWork;
        TimeSpan spare = Min(Min(work * SparePausePerWork, usual), MaxPause);
        _pending += usesSpareTime || spare > MaxBusyPause ? spare : Min(usual, MaxBusyPause);

        // Timers drop fractions of a millisecond.
        TimeSpan pause = _pending < MinPause ? TimeSpan.Zero : TimeSpan.FromMilliseconds((long)_pending.TotalMilliseconds);
        _pending -= pause;
        return pause;
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;
}
