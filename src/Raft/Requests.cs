namespace WebEtcd.Raft;

/// <summary>
/// Brings proposals, reads and transfers to the leader, which may be this member. Without a known leader, they are
/// dropped (rules 28 to 30 and 34).
/// </summary>
internal sealed class Requests(LocalMember member, Outbox outbox)
{
    public RaftResult Propose(EntryType type, IReadOnlyList<ReadOnlyMemory<byte>> payloads)
    {
        if (member.Leadership is { } leadership)
        {
            return leadership.Propose(type, payloads);
        }

        var entries = new Entry[payloads.Count];
        for (int i = 0; i < entries.Length; i++)
        {
            entries[i] = new Entry(term: 0, index: 0, type, payloads[i]);
        }

        return Forward(MessageType.Propose, member.Id, member.Term, entries);
    }

    /// <summary>Only the leader that its sender has chosen may append a proposal with a term (rule 29).</summary>
    public RaftResult OnProposal(Message proposal)
    {
        if (member.Leadership is { } leadership)
        {
            return leadership.Propose(proposal.Entries);
        }

        return proposal.Term == 0
            ? Forward(MessageType.Propose, proposal.From, term: 0, proposal.Entries)
            : RaftResult.ProposalDropped;
    }

    public void Read(ReadOnlyMemory<byte> context)
    {
        if (member.Leadership is { } leadership)
        {
            leadership.Read(new ReadRequest(context, Remote: null));
        }
        else
        {
            Entry[] entries = [new Entry(term: 0, index: 0, EntryType.Normal, context)];
            Forward(MessageType.ReadIndex, member.Id, member.Term, entries);
        }
    }

    public void OnRead(Message request)
    {
        ReadOnlyMemory<byte> context = request.Entries[0].Data;
        if (request.From == 0)
        {
            Read(context);
        }
        else if (member.Leadership is { } leadership)
        {
            leadership.Read(new ReadRequest(context, request.From == member.Id ? null : request));
        }
        else
        {
            Forward(MessageType.ReadIndex, request.From, term: 0, request.Entries);
        }
    }

    /// <param name="entries">Those of a received request, which are relayed unread.</param>
    public void Transfer(ulong target, IReadOnlyList<Entry> entries)
    {
        if (member.Leadership is { } leadership)
        {
            leadership.TransferTo(target);
        }
        else
        {
            Forward(MessageType.TransferLeader, target, member.Term, entries);
        }
    }

    private RaftResult Forward(MessageType type, ulong from, ulong term, IReadOnlyList<Entry> entries)
    {
        if (member.Leader == 0)
        {
            return RaftResult.ProposalDropped;
        }

        outbox.Send(member.Leader, term, new Message { Type = type, From = from, Entries = entries });
        return RaftResult.Ok;
    }
}
