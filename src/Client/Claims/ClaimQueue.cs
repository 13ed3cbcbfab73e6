using System.Globalization;
using Google.Protobuf;
using WebEtcd.Client.Calls;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <summary>
/// The queue for a lock or an election, in the form of etcd's own clients and <c>etcdctl lock</c>, so that all of them can wait together. Each waiting program creates a key
/// below the name; the program with the oldest key is first.
/// </summary>
internal sealed class ClaimQueue(EtcdClient client, string name)
{
    private const int PageSize = 200;

    /// <summary>Most locks are released sooner, and so need no watch of their key.</summary>
    private static readonly TimeSpan WatchDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Independent of the time to live, which may be hours: a deletion goes unnoticed until the watch is repeated.</summary>
    private static readonly TimeSpan WatchRetryDelay = TimeSpan.FromSeconds(2);

    private readonly EtcdKey _prefix = name is { Length: > 0 } ? name + "/" : throw new ArgumentException("the name of a lock or an election must not be empty", nameof(name));

    /// <summary>Waits until this program is first.</summary>
    /// <param name="mayWait">False to return at once if another program is first.</param>
    /// <param name="cancellationToken">Ends the wait and leaves the queue.</param>
    /// <returns>The place; null if another program is first and <paramref name="mayWait"/> is false.</returns>
    public async Task<QueuePlace?> EnterAsync(EtcdValue value, TimeSpan timeToLive, bool mayWait, CancellationToken cancellationToken)
    {
        while (true)
        {
            EtcdLease lease = await client.GrantLeaseAsync(timeToLive, cancellationToken).ConfigureAwait(false);
            bool isFirst = false;
            try
            {
                using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Lost);
                QueuePlace place = await CreatePlaceAsync(value, lease, end.Token).ConfigureAwait(false);
                isFirst = await WaitUntilFirstAsync(place, mayWait, end.Token).ConfigureAwait(false);
                if (!isFirst)
                {
                    return null;
                }

                lease.LoseWhen(stop => WaitUntilRemovedAsync(place, stop));
                return place;
            }
            catch (Exception error) when (IsPlaceLost(error, lease) && !cancellationToken.IsCancellationRequested)
            {
                // The cluster could not be reached for too long, and the place is lost: queue again at the end.
            }
            finally
            {
                if (!isFirst)
                {
                    await lease.DisposeAsync().ConfigureAwait(false);
                }
            }
        }
    }

    /// <summary>Finds the first place in a queue among all keys below its name; null if the queue is empty.</summary>
    public static EtcdEntry? FindFirst(string name, IEnumerable<EtcdEntry> entries) => entries.Where(entry => IsPlace(name + "/", entry.Key)).MinBy(place => place.CreateRevision);

    // The queue 'orders' has the keys 'orders/…'. Keys with a further slash belong to other queues, such as 'orders/42'.
    private static bool IsPlace(EtcdKey prefix, EtcdKey key) => !key.Bytes.Span[prefix.Bytes.Length..].Contains((byte)'/');

    private static bool IsPlaceLost(Exception error, EtcdLease lease)
        => error is EtcdException { Kind: EtcdErrorKind.LeaseLost } || error is OperationCanceledException && lease.Lost.IsCancellationRequested;

    // The name of the key contains the lease's ID, so a repeated call creates no second key.
    private async Task<QueuePlace> CreatePlaceAsync(EtcdValue value, EtcdLease lease, CancellationToken cancellationToken)
    {
        EtcdKey key = QueuePlace.KeyOf(name, lease);
        var existingKey = EtcdOperation.Get(key);
        EtcdTransactionPlan plan = client.Transaction().If(EtcdCondition.Missing(key)).Then(EtcdOperation.Put(key, value, lease)).Else(existingKey);
        EtcdTransactionResult result = await plan.CommitAsync(true, cancellationToken).ConfigureAwait(false);
        return new QueuePlace(key, result.Succeeded ? result.Revision : result.Of(existingKey)!.CreateRevision, lease);
    }

    private async Task<bool> WaitUntilFirstAsync(QueuePlace place, bool mayWait, CancellationToken cancellationToken)
    {
        while (await FindPreviousKeyAsync(place, cancellationToken).ConfigureAwait(false) is var (key, revision))
        {
            if (!mayWait)
            {
                return false;
            }

            await WaitForDeletionAsync(key, revision + 1, cancellationToken).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Returns the key directly before this place in the queue, with a revision at which it existed; null if this place is first.</summary>
    private async Task<(EtcdKey Key, long Revision)?> FindPreviousKeyAsync(QueuePlace place, CancellationToken cancellationToken)
    {
        (ByteString start, ByteString end) = EtcdRange.Prefix(_prefix).ToWire();
        var ownKey = EtcdOperation.Get(place.Key);
        // Most queues have no other queue below them, so one key is enough. Otherwise the keys of other queues are skipped page by page.
        (long maxRevision, int limit) = (place.Revision - 1, 1);
        while (true)
        {
            var previousKeys = EtcdOperation.List(new RangeRequest
            {
                Key = start,
                RangeEnd = end,
                Limit = limit,
                KeysOnly = true,
                MaxCreateRevision = maxRevision,
                SortTarget = RangeRequest.Types.SortTarget.Create,
                SortOrder = RangeRequest.Types.SortOrder.Descend,
            });
            EtcdTransactionResult result = await client.Transaction().Then(ownKey, previousKeys).CommitAsync(cancellationToken).ConfigureAwait(false);
            if (result.Of(ownKey) is null)
            {
                throw new EtcdException(EtcdErrorKind.LeaseLost, $"the place in the queue for '{name}' is lost");
            }

            IReadOnlyList<EtcdEntry> page = result.Of(previousKeys);
            if (page.FirstOrDefault(entry => IsPlace(_prefix, entry.Key)) is { } previous)
            {
                return (previous.Key, result.Revision);
            }

            if (page.Count < limit)
            {
                return null;
            }

            // A transaction can create many keys at one revision. If these keys fill a whole page, the next page is larger, so that it also contains older keys.
            long oldestRevision = page[^1].CreateRevision;
            limit = oldestRevision < maxRevision ? PageSize : Math.Max(PageSize, 2 * limit);
            maxRevision = oldestRevision;
        }
    }

    /// <summary>
    /// Returns true when the key of the holder is gone, and false when the wait is stopped. The lease does not show that: it outlives a
    /// deletion of its key, which lets the next program in.
    /// </summary>
    private async Task<bool> WaitUntilRemovedAsync(QueuePlace place, CancellationToken stop)
    {
        await Task.Delay(WatchDelay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await foreach (EtcdState state in client.FollowAsync(EtcdRange.Key(place.Key), stop).ConfigureAwait(false))
                {
                    if (!state.Entries.Values.Any(entry => entry.CreateRevision == place.Revision))
                    {
                        return true;
                    }
                }
            }
            catch (Exception error)
            {
                if (!stop.IsCancellationRequested)
                {
                    client.Runner.Log.ClaimNotWatched(error);
                }
            }

            await Task.Delay(WatchRetryDelay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return false;
    }

    /// <summary>Each program watches only the key before its own, so that a release wakes one program.</summary>
    private async Task WaitForDeletionAsync(EtcdKey key, long fromRevision, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (EtcdEvent change in client.WatchAsync(EtcdRange.Key(key), new EtcdWatchOptions { FromRevision = fromRevision }, cancellationToken).ConfigureAwait(false))
            {
                if (change.IsDeletion)
                {
                    return;
                }
            }
        }
        catch (EtcdCompactedException)
        {
            // The deletion may be among the compacted changes. The caller reads again whether the key exists.
        }
    }
}

/// <summary>A place in the queue for a lock or an election.</summary>
/// <param name="Revision">The create revision of the key. The key with the lowest revision is first in the queue.</param>
/// <param name="Lease">The lease of the key. When it ends, the place is lost.</param>
internal sealed record QueuePlace(EtcdKey Key, long Revision, EtcdLease Lease)
{
    public static EtcdKey KeyOf(string name, EtcdLease lease) => $"{name}/{lease.Id.ToString("x", CultureInfo.InvariantCulture)}";

    public static QueuePlace CreateForTest(string name, EtcdLease lease, long fencingToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(lease);
        return new QueuePlace(KeyOf(name, lease), fencingToken, lease);
    }
}
