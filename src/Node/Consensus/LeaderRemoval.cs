using WebEtcd.Node.Options;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Decides whether the leader of two voters hands over before it is removed. The leader stops once it has committed that change.
/// If the other voter had not learned of the commit by then, it would wait for the leader's vote for ever.
/// </summary>
internal sealed class LeaderRemoval(NodeStorage storage, RaftOptions options)
{
    public static readonly EtcdError NeedsHandover = EtcdErrors.Unhealthy with
    {
        Detail = "The member was not removed: it leads a cluster of two voters, and the other voter must lead first. Try again.",
    };

    /// <summary>
    /// The successor needs this member's vote, and a vote needs a sync. If that takes too long, the handover deposes this leader,
    /// and no later election ends either. A median would notice too late that the disk has become slow.
    /// </summary>
    private bool CanVoteInTime => storage.LatestSync.TotalMilliseconds < options.ElectionTimeoutMs / 2.0;

    /// <summary>Returns the voter that must lead before this change; null if this member does not lead, or may append the change.</summary>
    public ulong? FindSuccessor(ConfChange change, RaftNode node)
    {
        IReadOnlyList<ulong> voters = node.Membership.Voters;
        ulong leader = node.SoftState.Leader;
        bool isOwnRemoval = node.SoftState.Role == RaftRole.Leader && change.Type == ConfChangeType.RemoveNode && change.NodeId == leader;
        return isOwnRemoval && voters.Count == 2 && voters.Contains(leader) && CanVoteInTime ? voters.First(voter => voter != leader) : null;
    }

    /// <summary>The same for a proposal that another member has forwarded to this leader. A change is forwarded alone.</summary>
    public ulong? FindSuccessor(Message proposal, RaftNode leader)
    {
        bool isOfOtherTerm = proposal.Term != 0 && proposal.Term != leader.HardState.Term;
        if (proposal.Entries is not [{ Type: EntryType.ConfChangeV2 } entry] || isOfOtherTerm)
        {
            return null;
        }

        try
        {
            return FindSuccessor(ConfChange.Decode(entry.Type, entry.Data.Span), leader);
        }
        catch (FormatException)
        {
            // Raft appends an empty entry in its place.
            return null;
        }
    }

    /// <summary>Answers a follower that was asked to remove this leader: 1 for a handover, 0 for none. Any thread.</summary>
    public ReadOnlyMemory<byte> Answer() => new[] { CanVoteInTime ? (byte)1 : (byte)0 };
}
