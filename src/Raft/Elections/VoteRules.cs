namespace WebEtcd.Raft;

/// <summary>Why a candidate gets no vote.</summary>
/// <param name="Member">The leader or the other candidate that the reason refers to; 0 for none.</param>
internal readonly record struct Refusal(RaftTraceReason Reason, ulong Member = 0);

/// <summary>Decides requests for votes and pre-votes that <see cref="TermRules"/> has admitted.</summary>
internal static class VoteRules
{
    /// <summary>Marks the requests of a campaign that the leader has asked for (rules 3 and 30).</summary>
    public static readonly ReadOnlyMemory<byte> TransferContext = "CampaignTransfer"u8.ToArray();

    public static MessageType ResponseTo(MessageType request) =>
        request == MessageType.PreVote ? MessageType.PreVoteResponse : MessageType.VoteResponse;

    /// <summary>Rule 10. Returns null if the candidate gets the vote.</summary>
    public static Refusal? FindRefusal(Message request, in Standing own, LogPosition ownLast)
    {
        // Only a pre-vote can still be for a later term here, in which this member has neither vote nor leader.
        bool needsFreeVote = request.Term == own.Term && request.From != own.Vote;
        if (needsFreeVote && own.Vote != 0)
        {
            return new Refusal(RaftTraceReason.VotedForOther, own.Vote);
        }

        if (needsFreeVote && own.Leader != 0)
        {
            return new Refusal(RaftTraceReason.HearsLeader, own.Leader);
        }

        return LogPosition.In(request).IsBehind(ownLast) ? new Refusal(RaftTraceReason.LogBehind) : null;
    }

    /// <summary>Rule 12: of two equal pre-candidates, the one with the higher ID continues.</summary>
    public static bool WinsTie(Message request, Ballot own, ulong ownId, LogPosition ownLast) =>
        own.IsPreVote && request.Term == own.Term && LogPosition.In(request) == ownLast && request.From < ownId;
}
