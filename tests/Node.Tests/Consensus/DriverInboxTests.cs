using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Consensus;

/// <summary>The inbox of a raft thread that waits for its disk, and takes nothing.</summary>
public sealed class DriverInboxTests
{
    [Fact]
    public void Heartbeats_fill_no_more_than_the_share()
    {
        var share = new MemoryShare("peers", 10 * Ceilings.MessageBytes);
        var inbox = new DriverInbox(share);
        for (int i = 0; i < 100; i++)
        {
            inbox.Post(new Message { Type = MessageType.Heartbeat });
        }

        Assert.Equal(share.LimitBytes, share.UsedBytes);
        Assert.Equal(10, inbox.Take().Messages.Count);
        Assert.Equal(0, share.UsedBytes);
    }

    [Fact]
    public void A_proposal_leaves_with_its_caller()
    {
        var tracker = new ProposalTracker(1, DateTimeOffset.UnixEpoch, new MonotonicClock(TimeProvider.System), 1 << 20, int.MaxValue);
        var inbox = new DriverInbox();
        using var caller = new CancellationTokenSource();
        Proposal awaited = tracker.Register(new InternalRaftRequest { Put = new PutRequest() }, CancellationToken.None);
        inbox.Post(tracker.Register(new InternalRaftRequest { Put = new PutRequest() }, caller.Token));
        inbox.Post(awaited);

        caller.Cancel();
        tracker.Sweep();
        inbox.DropAbandoned(tracker);

        Assert.Same(awaited, Assert.Single(inbox.Take().Proposals));
    }
}
