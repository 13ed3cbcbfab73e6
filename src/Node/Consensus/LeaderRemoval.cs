using WebEtcd.Raft;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Recognizes the removal of the leader of two voters, which must not enter the log. The leader would stop once it has committed
/// that change. If the other voter had not learned of the commit by then, it would wait for the leader's vote for ever.
/// </summary>
internal static class LeaderRemoval
{
    public static readonly EtcdError NeedsHandover = EtcdErrors.Unhealthy with
    {
        Detail = "The member was not removed: it leads a cluster of two voters, and the other voter must lead first. Try again.",
    };

    /// <summary>Returns the voter that must lead before this change; null if the change needs no handover.</summary>
    public static ulong? FindSuccessor(ConfChange change, ulong leader, IReadOnlyList<ulong> voters) =>
        change.Type == ConfChangeType.RemoveNode && change.NodeId == leader && voters.Count == 2 && voters.Contains(leader)
            ? voters.First(voter => voter != leader)
            : null;

    /// <summary>The same for a proposal that another member has forwarded to this leader. A change is forwarded alone.</summary>
    public static ulong? FindSuccessor(Message proposal, RaftNode leader)
    {
        bool isOfOtherTerm = proposal.Term != 0 && proposal.Term != leader.HardState.Term;
        if (proposal.Entries is not [{ Type: EntryType.ConfChangeV2 } entry] || isOfOtherTerm)
        {
            return null;
        }

        try
        {
            return FindSuccessor(ConfChange.Decode(entry.Type, entry.Data.Span), leader.SoftState.Leader, leader.Membership.Voters);
        }
        catch (FormatException)
        {
            // Raft appends an empty entry in its place.
            return null;
        }
    }
}
