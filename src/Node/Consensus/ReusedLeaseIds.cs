using WebEtcd.Raft;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// The lease IDs that the leader's unapplied entries revoke and then grant again. An entry that is appended now would meet the new lease.
/// A grant alone does not count: it fails while the old lease exists, and a client that repeats it must not keep that lease alive.
/// Raft thread only.
/// </summary>
internal sealed class ReusedLeaseIds(ConsensusState state)
{
    private readonly Dictionary<long, (ulong RevokedIndex, ulong GrantedIndex)> _byId = [];
    private readonly Queue<(long Id, ulong Index)> _inLogOrder = [];

    public bool Contains(long id) => _byId.GetValueOrDefault(id).GrantedIndex > state.AppliedIndex;

    /// <summary>Call with all entries that are added to the log.</summary>
    public void Observe(IReadOnlyList<Entry> entries)
    {
        ForgetApplied();
        if (state.Role != RaftRole.Leader)
        {
            // A leader decides nothing about leases before all entries of earlier terms are applied.
            return;
        }

        for (int i = 0; i < entries.Count; i++)
        {
            Entry entry = entries[i];
            int field = entry.Type == EntryType.Normal ? EntryPayload.RequestFieldOf(entry.Data.Span) : 0;
            if (field == InternalRaftRequest.LeaseRevokeFieldNumber)
            {
                long id = EntryPayload.Decode(entry.Data).LeaseRevoke.ID;
                _byId[id] = (entry.Index, _byId.GetValueOrDefault(id).GrantedIndex);
                _inLogOrder.Enqueue((id, entry.Index));
            }
            else if (field == InternalRaftRequest.LeaseGrantFieldNumber && _byId.Count > 0)
            {
                ObserveGrant(EntryPayload.Decode(entry.Data).LeaseGrant.ID, entry.Index);
            }
        }
    }

    private void ObserveGrant(long id, ulong index)
    {
        // Once the revocation is applied, the lessor shows that the old lease is gone.
        ulong revokedIndex = _byId.GetValueOrDefault(id).RevokedIndex;
        if (revokedIndex > state.AppliedIndex)
        {
            _byId[id] = (revokedIndex, index);
            _inLogOrder.Enqueue((id, index));
        }
    }

    private void ForgetApplied()
    {
        ulong appliedIndex = state.AppliedIndex;
        while (_inLogOrder.TryPeek(out (long Id, ulong Index) first) && first.Index <= appliedIndex)
        {
            _inLogOrder.Dequeue();
            (ulong revokedIndex, ulong grantedIndex) = _byId.GetValueOrDefault(first.Id);
            if (Math.Max(revokedIndex, grantedIndex) <= appliedIndex)
            {
                _byId.Remove(first.Id);
            }
        }
    }
}
