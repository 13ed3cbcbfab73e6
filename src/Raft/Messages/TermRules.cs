namespace WebEtcd.Raft;

/// <summary>What the term of a message means for its receiver.</summary>
internal enum TermVerdict
{
    /// <summary>The message is handled in the receiver's term.</summary>
    Admit,

    /// <summary>The receiver has passed the message's term (rule 2).</summary>
    Outdated,

    /// <summary>The receiver has a leader, and ignores the candidate (rule 3).</summary>
    KeepLeader,

    /// <summary>The receiver becomes a follower in the message's term, and then handles it (rule 4).</summary>
    EnterTerm,
}

/// <summary>Compares the term of a message with that of its receiver (rules 2 to 4).</summary>
internal static class TermRules
{
    public static TermVerdict Judge(Message message, ulong ownTerm, bool trustsLeader) => message switch
    {
        _ when message.Term == ownTerm || message.Term == 0 => TermVerdict.Admit,
        _ when message.Term < ownTerm => TermVerdict.Outdated,
        { Type: MessageType.Vote or MessageType.PreVote } when trustsLeader && !IsTransfer(message) =>
            TermVerdict.KeepLeader,
        { Type: MessageType.PreVote } or { Type: MessageType.PreVoteResponse, Reject: false } => TermVerdict.Admit,
        _ => TermVerdict.EnterTerm,
    };

    private static bool IsTransfer(Message request) =>
        request.Context.Span.SequenceEqual(VoteRules.TransferContext.Span);
}
