using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Following;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Compares the histories of source and copy by their hashes at one revision, on any member. The copy computes its hash as if it had the source's
/// compaction, and compacts its own history only after the hashes were equal: another history must not cost it any revision.
/// </summary>
internal sealed class HistoryCheck(IFollowSource source, CopyCluster cluster)
{
    private const int MaxAttempts = 20;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>False for a copy that must never make the source scan. Its histories then cannot be compared.</summary>
    public bool AsksForHashes { get; init; } = true;

    /// <summary>The sum of the times that the source has taken for its hashes.</summary>
    public TimeSpan SourceTime { get; private set; }

    /// <param name="lastRevision">The revision to compare at; null for the newest one of this cluster.</param>
    /// <exception cref="FollowSourceException">The source does not answer, or has no revision in common with this cluster.</exception>
    /// <exception cref="EtcdException">This cluster has no leader.</exception>
    public async Task<HistoryComparison> CompareAsync(CancellationToken cancellation, long? lastRevision = null)
    {
        (long Revision, long Compacted)? tried = null;
        for (int attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            // Each attempt may cost the source a scan, so it is repeated only when this cluster has moved on.
            (long Revision, long Compacted) now = (lastRevision ?? cluster.Revision, cluster.CompactedRevision);
            if (now != tried && await TryCompareAsync(now.Revision, cancellation) is { } comparison)
            {
                return comparison;
            }

            tried = now;
            await Task.Delay(RetryInterval, cluster.Time, cancellation);
        }

        throw new FollowSourceException(
            $"The history cannot be compared with {source.Name}: one cluster has compacted revisions that the other one needs for its hash.");
    }

    /// <summary>Returns null if compactions leave no hash that both clusters can compute.</summary>
    public async Task<HistoryComparison?> TryCompareAsync(long revision, CancellationToken cancellation)
    {
        HashKVResponse? hash = await FindSourceHashAsync(revision, cancellation);
        bool isBeforeOwnCompaction = hash is not null && hash.CompactRevision < revision && revision == cluster.CompactedRevision;
        if ((hash is null || isBeforeOwnCompaction) && (await source.ReadStateAsync(cancellation)).Revision == revision)
        {
            // For the revision of its last compaction, etcd returns the hash from before it, or refuses. Revision 0 bypasses both rules.
            hash = await FindSourceHashAsync(0, cancellation);
            hash = hash?.Header.Revision == revision ? hash : null;
        }

        return hash is null ? null : await CompareWithAsync(hash, revision, cancellation);
    }

    private async Task<HistoryComparison?> CompareWithAsync(HashKVResponse hash, long revision, CancellationToken cancellation)
    {
        var query = new SourceHash(revision, hash.CompactRevision, cluster.Follow?.RaisedRevision ?? 0, IsOfCompaction: false);
        uint? own = await cluster.HashAsync(query, cancellation);
        if (own is not null && own != hash.Hash)
        {
            // The answer does not say whether it is the hash of a compaction. That one differs if no key exists at the revision.
            own = await cluster.HashAsync(query with { IsOfCompaction = true }, cancellation);
        }

        if (own is not { } ownHash)
        {
            return null;
        }

        if (ownHash == hash.Hash)
        {
            await cluster.CompactAsync(hash.CompactRevision, cancellation);
        }

        return new HistoryComparison(cluster.Time.GetUtcNow(), revision, hash.Hash, ownHash);
    }

    private async Task<HashKVResponse?> FindSourceHashAsync(long revision, CancellationToken cancellation)
    {
        long startedAt = cluster.Time.GetTimestamp();
        try
        {
            return AsksForHashes ? await source.HashAsync(revision, cancellation) : null;
        }
        catch (SourceCompactedException)
        {
            return null;
        }
        finally
        {
            SourceTime += cluster.Time.GetElapsedTime(startedAt);
        }
    }
}
