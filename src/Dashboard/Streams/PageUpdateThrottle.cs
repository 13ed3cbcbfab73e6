using WebEtcd.Shared.Pacing;

namespace WebEtcd.Dashboard.Streams;

/// <summary>
/// Updates the open pages of a node one after the other, with a pause after each update that is a multiple of its duration. So pages need a small part of
/// the processors, however many are open. With many open pages, the pages update less often, and requests do not get slower.
/// </summary>
internal sealed class PageUpdateThrottle(TimeProvider time) : IDisposable
{
    // Other pages wait no longer than this for an update, because it can wait for a service.
    private static readonly TimeSpan MaxTurn = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);

    // Shorter pauses are added up, because timers are not more precise.
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(4);

    private readonly SemaphoreSlim _turnLock = new(1, 1);
    private TimeSpan _pendingPause;

    /// <summary>Waits for its turn and updates a page.</summary>
    /// <exception cref="OperationCanceledException">The page was closed before its turn.</exception>
    public async Task TakeAsync(Func<Task> update, CancellationToken cancellation)
    {
        await _turnLock.WaitAsync(cancellation);
        Task? updateTask = null;
        try
        {
            long startedAt = time.GetTimestamp();
            updateTask = update();
            if (!updateTask.IsCompleted)
            {
                await Task.WhenAny(updateTask, Task.Delay(MaxTurn, time, CancellationToken.None));
            }

            _pendingPause += PacingOptions.OfMachine.PageUpdatePausePerWork * time.GetElapsedTime(startedAt);
        }
        finally
        {
            _ = ReleaseAfterPauseAsync();
        }

        await updateTask;
    }

    public void Dispose() => _turnLock.Dispose();

    private async Task ReleaseAfterPauseAsync()
    {
        if (_pendingPause >= MinPause)
        {
            TimeSpan pause = _pendingPause < MaxPause ? _pendingPause : MaxPause;
            _pendingPause = TimeSpan.Zero;
            await Task.Delay(pause, time);
        }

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
