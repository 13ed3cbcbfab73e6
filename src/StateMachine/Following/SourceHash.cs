using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Following;

/// <summary>Describes a hash of the source, so that the copy can compute it without compacting its own history first.</summary>
/// <param name="CompactedRevision">The compaction that the source's hash starts from. Not before the copy's own compaction.</param>
/// <param name="RaisedRevision">The revision to which etcdutl has raised the source; 0 for none. etcd hashes a record without a key there.</param>
/// <param name="IsOfCompaction">Whether the source computed the hash while it compacted <paramref name="Revision"/>.</param>
public sealed record SourceHash(long Revision, long CompactedRevision, long RaisedRevision, bool IsOfCompaction)
{
    /// <summary>Any thread. Returns null if the store lacks revisions that the hash covers.</summary>
    public uint? Compute(MvccStore store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        return store.Hasher.HashAsSource(Revision, CompactedRevision, RaisedRevision, IsOfCompaction, cancellation);
    }
}
