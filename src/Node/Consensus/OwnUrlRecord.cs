using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// The peer URLs that this member names in its hellos. They are those of its last entry in the log that adds or updates it, committed or not,
/// and otherwise those of its applied record. After a crash, the log can have an update that the other members have long applied.
/// </summary>
internal sealed class OwnUrlRecord(ulong memberId, MembershipStore membership, ConsensusState state)
{
    /// <summary>In the order of the log. The array is replaced, and never changed.</summary>
    private volatile UrlClaim[] _logged = [];

    /// <summary>Null if this member has no record yet. Any thread.</summary>
    public UrlClaim? Claim
    {
        get
        {
            // The index is read first. With a later index, a record that has just been replaced would pass for a newer one.
            ulong applied = state.AppliedIndex;
            if (_logged is [.., { } last] && last.Index > applied)
            {
                return last;
            }

            return membership.Find(memberId) is { } own ? new UrlClaim(PeerDirectory.UrlsOf(own), applied) : null;
        }
    }

    /// <summary>Call it with all entries that are added to the log. Raft thread only.</summary>
    public void Observe(IReadOnlyList<Entry> entries)
    {
        if (entries.Count == 0)
        {
            return;
        }

        if (_logged.Length > 0)
        {
            // The new entries replace those from their first index on.
            ulong first = entries[0].Index;
            ulong applied = state.AppliedIndex;
            _logged = Array.FindAll(_logged, claim => claim.Index > applied && claim.Index < first);
        }

        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Type != EntryType.Normal && FindOwnRecord(entries[i]) is { } record)
            {
                _logged = [.. _logged, new UrlClaim(PeerDirectory.UrlsOf(record), entries[i].Index)];
            }
        }
    }

    /// <summary>A snapshot replaces the whole log. Raft thread only.</summary>
    public void OnSnapshotInstalled() => _logged = [];

    private MemberRecord? FindOwnRecord(Entry entry) =>
        MembershipEntry.TryDecode(entry) is { Kind: MembershipChangeKind.Add or MembershipChangeKind.Update } change && change.Member.Id == memberId
            ? change.Member
            : null;
}
