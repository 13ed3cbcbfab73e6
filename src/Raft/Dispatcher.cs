namespace WebEtcd.Raft;

/// <summary>Admits a message (rules 1 to 4), and passes it to the part that handles it in the member's role.</summary>
internal sealed class Dispatcher(
    LocalMember member, ElectionClock clock, Elections elections, Follower follower, Requests requests, Outbox outbox)
{
    public RaftResult Receive(Message message)
    {
        if (ResultIfIgnored(message) is { } result)
        {
            return result;
        }

        switch (TermRules.Judge(message, member.Term, trustsLeader: member.Leader != 0 && clock.TrustsLeader))
        {
            case TermVerdict.Outdated:
                AnswerOutdated(message);
                return RaftResult.Ok;
            case TermVerdict.KeepLeader:
                elections.Ignore(message, new Refusal(RaftTraceReason.HearsLeader, member.Leader));
                return RaftResult.Ok;
            case TermVerdict.EnterTerm:
                ulong leader = MessageRules.NamesLeader(message.Type) ? message.From : 0;
                member.Follow(message.Term, leader, RaftTraceReason.HigherTerm, message.From);
                break;
        }

        return Dispatch(message);
    }

    /// <summary>Rules 1 and 20. Returns null if the message counts.</summary>
    private RaftResult? ResultIfIgnored(Message message) => message switch
    {
        _ when !MessageRules.IsBetweenMembers(message.Type) || !MessageCheck.IsValid(message) => RaftResult.InvalidMessage,
        _ when member.IsDetached => RaftResult.Ok,
        _ when MessageRules.IsResponse(message.Type) && !member.Roster.Contains(message.From) =>
            RaftResult.StepPeerNotFound,
        _ => null,
    };

    /// <summary>Rule 2. The answer carries this term, so that a member whose term has run ahead can rejoin.</summary>
    private void AnswerOutdated(Message message)
    {
        switch (message.Type)
        {
            case MessageType.Append or MessageType.Heartbeat:
                outbox.Acknowledge(message.From, member.Term, index: 0);
                break;
            case MessageType.PreVote:
                elections.Refuse(message, new Refusal(RaftTraceReason.LowerTerm));
                break;
            case MessageType.Vote:
                elections.Ignore(message, new Refusal(RaftTraceReason.LowerTerm));
                break;
        }
    }

    private RaftResult Dispatch(Message message)
    {
        if (member.Leadership is null && MessageRules.NamesLeader(message.Type))
        {
            member.HearFrom(message.From);
        }

        bool follows = member.Role == RaftRole.Follower;
        switch (message.Type)
        {
            case MessageType.Append when follows:
                return follower.OnAppend(message);
            case MessageType.Snapshot when follows:
                return follower.OnSnapshot(message);
            case MessageType.ReadIndexResponse when follows:
                return follower.OnReadResponse(message);
            case MessageType.Heartbeat when follows:
                follower.OnHeartbeat(message);
                break;
            case MessageType.TimeoutNow when follows:
                elections.Campaign(RaftTraceReason.Transfer);
                break;
            case MessageType.Vote or MessageType.PreVote:
                elections.OnRequest(message);
                break;
            case MessageType.VoteResponse or MessageType.PreVoteResponse:
                elections.OnResponse(message);
                break;
            case MessageType.AppendResponse:
                member.Leadership?.OnAppendResponse(message);
                break;
            case MessageType.HeartbeatResponse:
                member.Leadership?.OnHeartbeatResponse(message);
                break;
            case MessageType.Propose:
                return requests.OnProposal(message);
            case MessageType.ReadIndex:
                requests.OnRead(message);
                break;
            case MessageType.TransferLeader:
                requests.Transfer(target: message.From, message.Entries);
                break;
        }

        return RaftResult.Ok;
    }
}
