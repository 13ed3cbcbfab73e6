using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Pauses copying at a value that is too large for the free memory. The value is not fetched again until something has changed,
/// because that can take a whole backup.
/// </summary>
internal sealed class LargeValuePause(IFollowSource source, CopyCluster cluster)
{
    public const string Problem = "Copying is paused, because the next value is too large for a member's free memory.";

    private Pause? _pause;

    public bool IsTooLarge(KeyValue record) => !cluster.CanWrite(BytesOf(record));

    /// <summary>Returns the error that the caller must throw.</summary>
    public async Task<FollowSourceException> BeginAsync(KeyValue record, CancellationToken cancellation)
    {
        _pause = new Pause(BytesOf(record), cluster.Revision, await source.FindCompactedRevisionAsync(cluster.CompactedRevision, cancellation));
        return new FollowSourceException(Problem);
    }

    /// <summary>A pause ends when the value fits, another leader has copied it, or a compaction of the source may have dropped it.</summary>
    /// <exception cref="FollowSourceException">The pause goes on, or the source does not answer.</exception>
    public async Task RequireOverAsync(CancellationToken cancellation)
    {
        if (_pause is { } pause && !cluster.CanWrite(pause.Bytes) && cluster.Revision == pause.Revision
            && await source.FindCompactedRevisionAsync(pause.SourceCompaction, cancellation) == pause.SourceCompaction)
        {
            throw new FollowSourceException(Problem);
        }

        _pause = null;
    }

    private static long BytesOf(KeyValue record) => (long)record.Key.Length + record.Value.Length;

    /// <param name="Revision">The revision of the copy when the pause began.</param>
    private sealed record Pause(long Bytes, long Revision, long SourceCompaction);
}
