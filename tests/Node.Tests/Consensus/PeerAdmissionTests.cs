using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Memory;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class PeerAdmissionTests
{
    private readonly MemoryShare _share = new("peers", 1000);

    [Theory]
    [InlineData(999, false, true, true)]
    [InlineData(1000, false, false, true)]
    [InlineData(3000, false, false, false)]
    [InlineData(0, true, false, false)]
    public void Appends_are_dropped_before_proposals_and_heartbeats_never(long usedBytes, bool isOverdue, bool append, bool proposal)
    {
        _share.Take(usedBytes);
        var admission = new PeerAdmission(_share, () => isOverdue, maxWaitMs: 0);
        Assert.Equal((append, proposal), (admission.Admit(WithEntry(MessageType.Append)), admission.Admit(WithEntry(MessageType.Propose))));
        Assert.True(admission.Admit(new Message { Type = MessageType.Heartbeat }));
        Assert.True(admission.Admit(new Message { Type = MessageType.Append }));
    }

    [Fact]
    public async Task A_message_waits_until_the_raft_thread_has_taken_the_earlier_ones()
    {
        var inbox = new DriverInbox(_share);
        var admission = new PeerAdmission(_share, static () => false, maxWaitMs: int.MaxValue);
        inbox.Post(WithEntry(MessageType.Append));
        Task<bool> next = Task.Run(() => admission.Admit(WithEntry(MessageType.Append)), TestContext.Current.CancellationToken);
        await Patience.UntilAsync(() => _share.Delayed == 1);
        Assert.False(next.IsCompleted);

        inbox.Take();
        Assert.True(await next.Soon());
        Assert.Equal(0, _share.UsedBytes);
    }

    private static Message WithEntry(MessageType type) => new() { Type = type, Entries = [new Entry(1, 1, EntryType.Normal, new byte[1000])] };
}
