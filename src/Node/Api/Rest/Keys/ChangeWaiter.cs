using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>
/// Delays a blocking read until its key or prefix has changed, or its time is over. The answer always comes from the ordinary read that
/// follows, so ending the wait too early is harmless.
/// </summary>
internal sealed class ChangeWaiter(
    IKeyValueService keys, IWatchService watches, IChangeLogService changes, IHostApplicationLifetime lifetime, TimeProvider time)
{
    /// <exception cref="EtcdException">The caller may not watch the keys, or the member stops or has lost its leader.</exception>
    /// <exception cref="ProblemException">The watch was refused or ended.</exception>
    public async Task WaitAsync(RestCall call, ReadWait wait)
    {
        using CancellationTokenSource end = new(wait.Time, time);
        if (await FindStartAsync(call, wait) is not { } start || wait.Time == TimeSpan.Zero)
        {
            return;
        }

        await using (call.Context.Cancellation.UnsafeRegister(Cancel, end))
        await using (lifetime.ApplicationStopping.UnsafeRegister(Cancel, end))
        {
            try
            {
                await WatchAsync(call, start, end.Token);
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested && !call.Context.Cancellation.IsCancellationRequested)
            {
                if (lifetime.ApplicationStopping.IsCancellationRequested)
                {
                    throw new EtcdException(EtcdErrors.Stopped);
                }
            }
        }

        // The read may wait for the disk, and must not hold up the thread that wakes the other watchers.
        await Task.Yield();
    }

    private static void Cancel(object? source) => ((CancellationTokenSource)source!).Cancel();

    /// <summary>Checks the caller's permission, and returns the first revision to watch; null if the read must not wait.</summary>
    private async ValueTask<long?> FindStartAsync(RestCall call, ReadWait wait)
    {
        // Linearizable, or a lagging member would take a revision that the client got from another member for a future one.
        RangeResponse probe = await keys.RangeAsync(WatchStart.ProbeOf(call), call.Context);
        long current = probe.Header.Revision;
        if (!call.IsPrefix && probe.Kvs is [{ } key])
        {
            // The probe shows that the key is unchanged, so the history up to now is not needed, and may be compacted.
            if (wait.After == key.ModRevision)
            {
                return current + 1;
            }

            if (wait.After is null && wait.KnownTags?.NamesOnlyOtherRevisions(key.ModRevision) == true)
            {
                return null;
            }
        }

        long seen = wait.After ?? current;
        bool hasChanged = probe.Kvs is [{ } first] && first.ModRevision > seen;
        return hasChanged || seen > current || seen < changes.CompactRevision ? null : seen + 1;
    }

    private async Task WatchAsync(RestCall call, long start, CancellationToken end)
    {
        await using IWatchSession session = watches.Open(call.Context.AsBlockingRead());
        await session.SendAsync(WatchStart.RequestOf(call, start), end);
        while (await session.Responses.WaitToReadAsync(end))
        {
            if (session.Responses.TryRead(out WatchResponse? response) && EndsWait(response))
            {
                return;
            }
        }
    }

    private static bool EndsWait(WatchResponse response)
    {
        // After a compaction, it is unknown whether the keys have changed.
        if (response.Events.Count > 0 || response.CompactRevision > 0)
        {
            return true;
        }

        if (!response.Canceled)
        {
            return false;
        }

        if (WatchRights.AccessErrorOf(response) is { } refusal)
        {
            throw new EtcdException(refusal);
        }

        throw response.Created
            ? new ProblemException(429, "too_much", $"The read cannot wait, because its watch was refused: {response.CancelReason}")
            : new ProblemException(409, "watch_ended", response.CancelReason);
    }
}

/// <summary>The parameters of a blocking read.</summary>
/// <param name="After">The revision that the client has seen; null to wait for the next change.</param>
internal sealed record ReadWait(TimeSpan Time, long? After)
{
    public const int MaxSeconds = 300;

    /// <summary>The tags in <c>If-None-Match</c> of a read of one key.</summary>
    public EntityTags? KnownTags { get; init; }

    /// <summary>Returns null for a plain read.</summary>
    /// <exception cref="ProblemException">A parameter is invalid.</exception>
    public static ReadWait? Of(QueryParameters query)
    {
        long? after = query.GetNumber("after", 0, long.MaxValue);
        if (query.GetSeconds("wait", 0, MaxSeconds) is not { } seconds)
        {
            return after is null ? null : throw QueryParameters.Invalid("after", "needs 'wait', the most seconds to wait for a change");
        }

        return query.Has("revision") || query.Has("cursor")
            ? throw QueryParameters.Invalid("wait", "cannot be combined with 'revision' or 'cursor', because a past revision never changes")
            : new ReadWait(TimeSpan.FromSeconds(seconds), after);
    }
}
