using WebEtcd.Dashboard.Formatting;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Watch;

/// <summary>
/// Runs one watch for one page: fills a <see cref="WatchLog"/>, and renders the page at most four times a second. When more events arrive than the page can
/// show, it closes the watch and opens it again for the next update, so that an open page does not slow down writers. It also requests progress notifications:
/// they show how far the watch is behind when no event matches.
/// </summary>
internal sealed class WatchFeed(IWatchService watches, TimeProvider time, PageUpdateThrottle throttle, Func<Task> changed, IChangeLogService? changes = null) : IAsyncDisposable
{
    private static readonly TimeSpan UpdateInterval = TimeSpan.FromMilliseconds(250);
    private const int ProgressEveryUpdates = 4;

    // Maximum average of rows for each update, because each row takes time to render. 250 rows a second are more than anyone reads.
    private const int RowsPerUpdate = 62;

    // After this many responses, wait for <see cref="BatchDelay"/>: otherwise each write would wake this thread.
    private const int ResponsesPerBatch = 4;
    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(50);

    // Shorter for a sample, whose watch is closed soon: the events that arrive meanwhile stay in memory.
    private static readonly TimeSpan BatchDelayOfSample = TimeSpan.FromMilliseconds(1);

    // With more events than this between two updates, the watch is closed until the next update, because most of the events would never be shown.
    private const int MaxEventsPerUpdate = 2 * WatchLog.Capacity;

    // Then the page shows this many of the newest events once a second. Replacing all its rows each time would cost ten such pages half a core.
    private const int RowsOfSample = 30;
    private const int UpdatesBetweenSamples = 4;

    // The watch of a sample is closed after its rows, if they arrived this quickly: 1000 events a second are still a flood. Slower events are all shown.
    private static readonly TimeSpan MaxTimeOfSample = TimeSpan.FromMilliseconds(RowsOfSample);

    // A watch that is fewer revisions behind is up to date. A watch that is further behind replays history, and must not skip events.
    private const int MaxRevisionsBehind = 1000;

    private readonly CancellationTokenSource _cancellation = new();
    private Task _runTask = Task.CompletedTask;
    private volatile IWatchSession? _session;
    private volatile TaskCompletionSource _nextUpdate = NewUpdate();
    private volatile int _eventsSinceUpdate;
    private volatile bool _isSampling;
    private WatchPosition? _continued;
    private long _restartRevision;

    public WatchLog Log { get; } = new(revision => changes?.OriginOf(revision));

    /// <summary>The server has created the watch.</summary>
    public bool Started { get; private set; }

    /// <summary>Why the watch ended; null while it runs.</summary>
    public string? Ended { get; private set; }

    /// <summary>The oldest revision that can be watched, when the watch ended because its start is compacted; else 0.</summary>
    public long CompactRevision { get; private set; }

    /// <summary>The revisions that were compacted before a continued watch could show their events; null if none is missing.</summary>
    public (long First, long Last)? Gap { get; private set; }

    /// <summary>The store has fewer revisions than the page has shown, so the watch could not continue where it was.</summary>
    public bool IsStoreOlder { get; private set; }

    /// <param name="position">What an earlier load of the page has shown of this watch; null for a new watch.</param>
    public void Start(WatchCreateRequest request, CallContext call, WatchPosition? position = null)
    {
        // A watch that still waits for a future revision has shown nothing.
        _continued = position?.Next > request.StartRevision ? position : null;
        request.StartRevision = _continued?.First ?? request.StartRevision;
        _runTask = RunAsync(request, call.WithCancellation(_cancellation.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _cancellation.CancelAsync();
        await _runTask;
        _cancellation.Dispose();
    }

    private async Task RunAsync(WatchCreateRequest request, CallContext call)
    {
        try
        {
            Task reading = ReadAllAsync(request, call);
            await UpdateAsync(reading);
            await reading;
        }
        catch (OperationCanceledException) when (_cancellation.IsCancellationRequested)
        {
            return;
        }
        catch (EtcdException e)
        {
            Ended = ErrorText.Of(e);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Ended = "The watch failed: " + e.Message;
        }

        Log.Refresh();
        await changed();
    }

    private async Task ReadAllAsync(WatchCreateRequest request, CallContext call)
    {
        bool isSample = false;
        while (await ReadAsync(request, call, isSample))
        {
            isSample = _restartRevision == 0;
            if (isSample)
            {
                await _nextUpdate.Task.WaitAsync(_cancellation.Token);
            }

            request = request.Clone();
            request.StartRevision = _restartRevision;
            _restartRevision = 0;
        }
    }

    /// <summary>Returns the revision at which a continued watch must start again; 0 if it can go on.</summary>
    private long RestartRevisionAfter(WatchResponse response, long startRevision)
    {
        if (_continued is not { } position)
        {
            return 0;
        }

        if (response.CompactRevision > 0)
        {
            long firstMissing = Gap?.First ?? Math.Max(position.Next, Log.Position?.Next ?? 0);
            Gap = response.CompactRevision > firstMissing ? (firstMissing, response.CompactRevision - 1) : null;
            return response.CompactRevision;
        }

        if (!response.Created || response.Canceled)
        {
            return 0;
        }

        // The store can be older than the page, as after a restore from a backup. The watch would wait in silence for its start.
        long nextOfStore = response.Header.Revision + 1;
        IsStoreOlder |= position.Next > nextOfStore;
        return startRevision > nextOfStore ? nextOfStore : 0;
    }

    /// <summary>Reads until the watch ends. Returns true if it must be opened again: in a flood, or at another revision.</summary>
    private async Task<bool> ReadAsync(WatchCreateRequest request, CallContext call, bool isSample)
    {
        await using IWatchSession session = watches.Open(call);
        await session.SendAsync(new WatchRequest { CreateRequest = request }, _cancellation.Token);
        _session = session;
        long openedAt = time.GetTimestamp();
        int events = 0;
        try
        {
            while (await session.Responses.WaitToReadAsync(_cancellation.Token))
            {
                int responses = 0;
                bool isCurrent = false;
                for (; session.Responses.TryRead(out WatchResponse? response); responses++)
                {
                    _restartRevision = RestartRevisionAfter(response, request.StartRevision);
                    if (_restartRevision > 0)
                    {
                        return true;
                    }

                    if (response.Canceled)
                    {
                        CompactRevision = response.CompactRevision;
                        Ended = DescribeEnd(response);
                        return false;
                    }

                    if (response.Created && isSample)
                    {
                        Log.SkipTo(response.Header.Revision);
                        openedAt = time.GetTimestamp();
                    }
                    else if (response.Created)
                    {
                        // A watch from the past has not seen the revision of this response yet.
                        Log.StartAfter(request.StartRevision > 0 ? request.StartRevision - 1 : response.Header.Revision);
                    }
                    else
                    {
                        Log.Add(response, time.GetUtcNow());
                    }

                    Started |= response.Created;
                    events += response.Events.Count;
                    _eventsSinceUpdate += response.Events.Count;
                    isCurrent = response.Events.Count > 0 && response.Header.Revision - response.Events[^1].Kv.ModRevision < MaxRevisionsBehind;
                }

                bool isSampleFull = isSample && events >= RowsOfSample && time.GetElapsedTime(openedAt) <= MaxTimeOfSample;
                if (isCurrent && (isSampleFull || _eventsSinceUpdate > MaxEventsPerUpdate))
                {
                    _nextUpdate = NewUpdate();
                    _isSampling = true;
                    return true;
                }

                if (responses >= ResponsesPerBatch)
                {
                    await Task.Delay(isSample ? BatchDelayOfSample : BatchDelay, time, _cancellation.Token);
                }
            }
        }
        finally
        {
            _session = null;
        }

        Ended = "The server closed the watch.";
        return false;
    }

    private async Task UpdateAsync(Task reading)
    {
        using PeriodicTimer timer = new(UpdateInterval, time);
        int ticksToSkip = 0;
        for (int update = 1; !reading.IsCompleted; update++)
        {
            await timer.WaitForNextTickAsync(_cancellation.Token);
            if (Started && update % ProgressEveryUpdates == 0 && _session is { } session)
            {
                await session.SendAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() }, _cancellation.Token);
            }

            if (--ticksToSkip > 0)
            {
                continue;
            }

            bool isSample = _isSampling;
            _isSampling = false;
            Log.UpdateHold(time.GetUtcNow());
            if (Log.Refresh(isSample ? RowsOfSample : null))
            {
                ticksToSkip = isSample ? UpdatesBetweenSamples : UpdatesFor(Log.AddedRows);
                await throttle.TakeAsync(changed, _cancellation.Token);
            }

            _eventsSinceUpdate = 0;
            _nextUpdate.TrySetResult();
        }
    }

    private static TaskCompletionSource NewUpdate() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Number of update intervals until the next rendering, after an update that added this many rows. Limits the cost of rendering.</summary>
    public static int UpdatesFor(int rows) => Math.Max(1, rows / RowsPerUpdate);

    private static string DescribeEnd(WatchResponse response) => response is { CompactRevision: > 0, CancelReason: "" }
        ? $"History before revision {Units.Count(response.CompactRevision)} is compacted."
        : response.CancelReason.Contains(EtcdErrors.PermissionDenied.Message, StringComparison.Ordinal) ? "Your roles do not let you read all of these keys. Choose keys that you may read."
        : response.CancelReason.Length > 0 ? response.CancelReason : "The server ended the watch.";
}
