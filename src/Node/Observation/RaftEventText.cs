using WebEtcd.Raft;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Observation;

/// <summary>Describes an event of Raft in one sentence.</summary>
/// <param name="ownMemberId">Id of this member.</param>
/// <param name="nameOf">Returns the name of a member, even if the member was removed.</param>
internal sealed class RaftEventText(ulong ownMemberId, Func<ulong, string> nameOf)
{
    public string OfEnded(ulong leader) => $"{nameOf(leader)} refuses connections from {nameOf(ownMemberId)}: its process has ended";

    /// <param name="silence">Time without a message from a leader, for campaigns after an election timeout.</param>
    /// <param name="hasEnded">The process of the event's other member has ended. Its followers then do not wait for a whole election timeout.</param>
    public string Of(in RaftTraceEvent item, TimeSpan silence, bool hasEnded)
    {
        string ownName = nameOf(ownMemberId);
        string otherName = item.Member == 0 ? "nobody" : nameOf(item.Member);
        ulong term = item.Term;
        return item.Kind switch
        {
            RaftTraceKind.CampaignStarted when item.IsPreVote => $"{ownName} asks for pre-votes for term {term}: {CampaignCause(item, silence, hasEnded)}",
            RaftTraceKind.CampaignStarted => $"{ownName} asks for votes in term {term}: {CampaignCause(item, silence, hasEnded)}",
            RaftTraceKind.CampaignEnded => $"{ownName} ends its {(item.IsPreVote ? "pre-vote for" : "campaign in")} term {term}: {CampaignEndReason(item)}",
            RaftTraceKind.VoteAsked when item.IsPreVote => $"{ownName} asks {otherName} whether it would vote for it in term {term}",
            RaftTraceKind.VoteAsked => $"{ownName} asks {otherName} for its vote in term {term}",
            RaftTraceKind.VoteGranted => $"{ownName} {(item.IsPreVote ? "would vote" : "votes")} for {otherName} in term {term}",
            RaftTraceKind.VoteRefused => $"{ownName} {(item.IsPreVote ? "would not vote" : "does not vote")} for {otherName} in term {term}: {VoteRefusalReason(item)}",
            RaftTraceKind.GrantReceived => $"{ownName} receives the {(item.IsPreVote ? "pre-vote" : "vote")} of {otherName} in term {term}",
            RaftTraceKind.RefusalReceived => $"{ownName} is refused the {(item.IsPreVote ? "pre-vote" : "vote")} of {otherName} in term {term}",
            RaftTraceKind.TermStarted => item.Member == 0 ? $"{ownName} starts term {term}" : $"{ownName} enters term {term} after a message from {otherName}",
            RaftTraceKind.LeaderFound => item.Member == ownMemberId ? $"{ownName} is leader in term {term}" : $"{ownName} follows {otherName} in term {term}",
            RaftTraceKind.LeaderLost when hasEnded && item.Reason == RaftTraceReason.ElectionTimeout =>
                $"{ownName} no longer follows {otherName}: its process has ended",
            RaftTraceKind.LeaderLost => item.Member == ownMemberId ? $"{ownName} is no longer leader: {LeadershipLossReason(item)}" : $"{ownName} no longer follows {otherName}: {LeadershipLossReason(item)}",
            RaftTraceKind.SteppedDown => $"{ownName} steps down as leader of term {term}: {LeadershipLossReason(item)}",
            RaftTraceKind.TransferStarted => $"{ownName} starts to transfer leadership to {otherName}",
            RaftTraceKind.TransferEnded => $"{ownName} has transferred leadership to {otherName}",
            RaftTraceKind.TransferAborted => $"{ownName} stays leader, the transfer to {otherName} failed: {LeadershipLossReason(item)}",
            _ => $"{ownName} sends {otherName} {ReplicationText(item.After)} from entry {item.Index + 1} on{ReplicationReason(item)}",
        };
    }

    private string CampaignCause(in RaftTraceEvent item, TimeSpan silence, bool hasEnded) => item.Reason switch
    {
        RaftTraceReason.ElectionTimeout when hasEnded => $"the process of leader {nameOf(item.Member)} has ended",
        RaftTraceReason.ElectionTimeout when item.Member != 0 =>
            $"no message from leader {nameOf(item.Member)} for {Units.Seconds(silence)}",
        RaftTraceReason.ElectionTimeout => $"no leader for another {Units.Seconds(silence)}",
        RaftTraceReason.PreVoteWon => "enough members would vote for it",
        RaftTraceReason.Transfer => item.Member == 0 ? "leadership is transferred to it" : $"{nameOf(item.Member)} transfers leadership to it",
        _ => "on request",
    };

    private string CampaignEndReason(in RaftTraceEvent item) => item.Reason switch
    {
        RaftTraceReason.VotesRefused => "too many members refuse",
        RaftTraceReason.HeardLeader => $"{nameOf(item.Member)} is leader",
        RaftTraceReason.HigherTerm => $"{nameOf(item.Member)} is in a higher term",
        _ => "it cannot be leader now",
    };

    private string VoteRefusalReason(in RaftTraceEvent item) => item.Reason switch
    {
        RaftTraceReason.HearsLeader => $"{nameOf(item.ReasonMember)} is still its leader",
        RaftTraceReason.VotedForOther => $"it has already voted for {nameOf(item.ReasonMember)}",
        RaftTraceReason.LogBehind =>
            $"the log of {nameOf(item.Member)} ends at entry {item.Index} of term {item.LogTerm}, its own at {item.OwnIndex} of term {item.OwnLogTerm}",
        _ => "it is in a higher term",
    };

    private string LeadershipLossReason(in RaftTraceEvent item) => item.Reason switch
    {
        RaftTraceReason.ElectionTimeout => "no message for an election timeout",
        RaftTraceReason.Resigned => "it has resigned",
        RaftTraceReason.QuorumLost => "no contact with a quorum for an election timeout",
        RaftTraceReason.HigherTerm => item.ReasonMember == 0 && item.Kind != RaftTraceKind.SteppedDown
            ? "there is a higher term"
            : $"{nameOf(item.ReasonMember == 0 ? item.Member : item.ReasonMember)} is in a higher term",
        RaftTraceReason.Removed => "it is no longer a voting member",
        RaftTraceReason.Diverged => "it is on another timeline",
        RaftTraceReason.TimedOut => "it took longer than an election timeout",
        RaftTraceReason.Replaced => "another transfer took its place",
        RaftTraceReason.Transfer => "leadership is transferred",
        _ => "on request",
    };

    private static string ReplicationText(ProgressState state) => state switch
    {
        ProgressState.Probe => "entries one message at a time,",
        ProgressState.Snapshot => "a snapshot, then entries",
        _ => "a stream of entries",
    };

    private static string ReplicationReason(in RaftTraceEvent item) => item.Reason switch
    {
        RaftTraceReason.Unreachable => ": a message was lost",
        RaftTraceReason.LogMismatch => ": its log differs",
        RaftTraceReason.LogCompacted => ": the log no longer has what it needs",
        RaftTraceReason.SnapshotDelivered => ": the snapshot has arrived",
        RaftTraceReason.SnapshotLost => ": the snapshot was lost on its way",
        _ => "",
    };
}
