using WebEtcd.Node.Consensus;
using WebEtcd.Raft;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class HeldMessagesTests
{
    private readonly HeldMessages _held = new();

    [Fact]
    public void A_sync_releases_the_highest_acknowledgement_that_it_covers()
    {
        Message[] acks = [Ack(5), Ack(6), Ack(7)];
        _held.Add(acks[0], batch: 1);
        _held.Add(acks[1], batch: 2);
        _held.Add(acks[2], batch: 3);
        long bytes = _held.Bytes;
        _held.Add(Ack(7), batch: 3);

        Assert.Equal(bytes, _held.Bytes);
        Assert.Empty(Release(0));
        Assert.Equal([acks[1]], Release(2));
        Assert.Equal([acks[2]], Release(3));
    }

    [Fact]
    public void Rejections_votes_and_acknowledgements_of_other_terms_are_all_kept()
    {
        Message[] messages = [Ack(5), Ack(5, rejects: true), Ack(5), Ack(5, term: 3), new() { Type = MessageType.VoteResponse, To = 1, Term = 3 }];
        Array.ForEach(messages, message => _held.Add(message, batch: 1));

        Assert.Equal(messages, Release(1));
    }

    private static Message Ack(ulong index, ulong term = 2, bool rejects = false) =>
        new() { Type = MessageType.AppendResponse, To = 1, Term = term, Index = index, Reject = rejects };

    private List<Message> Release(long batch)
    {
        List<Message> released = [];
        _held.Release(batch, released);
        return released;
    }
}
