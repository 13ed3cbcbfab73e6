using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Standby;

/// <summary>Copies the leases of the source, on the leader. A watch names the lease of a key, but neither its time nor leases without keys.</summary>
internal sealed class LeaseCopier(IFollowSource source, CopyCluster cluster)
{
    public const int MaxParallelCalls = 16;

    /// <summary>Reads the time to live of the leases that this cluster does not know. Leases that have ended meanwhile are left out.</summary>
    public async Task<List<CopiedLease>> FindUnknownAsync(IEnumerable<long> ids, CancellationToken cancellation)
    {
        var found = new List<CopiedLease>();
        foreach (long[] unknown in ids.Where(id => id != 0 && !cluster.Machine.Leases.Exists(id)).Distinct().Chunk(MaxParallelCalls))
        {
            SourceLease?[] leases = await Task.WhenAll(unknown.Select(id => source.FindLeaseAsync(id, cancellation)));
            found.AddRange(leases.OfType<SourceLease>().Select(static lease => new CopiedLease { Id = lease.Id, TtlSeconds = lease.GrantedSeconds }));
        }

        return found;
    }

    /// <summary>Grants the leases that only the source has, and removes the leases without keys that only this cluster has.</summary>
    /// <param name="onlyRemoves">True while there is no memory for further leases.</param>
    public async Task CopyAsync(CancellationToken cancellation, bool onlyRemoves = false)
    {
        // The own list is read first: a lease in it that the source does not list later has ended there.
        IReadOnlyList<long> own = cluster.Machine.Leases.Leases();
        IReadOnlyList<long> listed = await source.ListLeasesAsync(cancellation);
        List<CopiedLease> granted = onlyRemoves ? [] : await FindUnknownAsync(listed, cancellation);
        var change = new LeaseChange { Removed = { own.Except(listed) }, Granted = { granted } };
        if (change.Removed.Count + change.Granted.Count > 0)
        {
            await HistoryGuard.ReadSameSourceAsync(source, cluster.Machine, cancellation);
            await cluster.ProposeAsync(new FollowRequest { Leases = change }, cancellation);
        }
    }
}
