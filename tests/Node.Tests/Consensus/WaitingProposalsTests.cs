using WebEtcd.Node.Consensus;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class WaitingProposalsTests : IAsyncDisposable
{
    private const ulong Self = 1;
    private const ulong Other = 2;

    private readonly ManualTime _time = new();
    private readonly FakeLinks _links = new();
    private readonly RaftNode _node = new(new RaftConfig
    {
        Id = Self,
        Random = new Random(1),
        Applied = 1,
        Log = new EntryStore(1, 1, new ConfState { Voters = [Self, Other, 3] }),
        HardState = new HardState(1, 0, 1),
        Members = new ConfState { Voters = [Self, Other, 3] },
    });

    private readonly ProposalTracker _tracker;
    private readonly WaitingProposals _waiting;

    public WaitingProposalsTests()
    {
        _tracker = new ProposalTracker(Self, _time.GetUtcNow(), new MonotonicClock(_time), 1024, 1000);
        _waiting = new WaitingProposals(_tracker, _links, Self, static () => false);
    }

    public ValueTask DisposeAsync() => _links.DisposeAsync();

    [Fact]
    public void Proposals_wait_while_there_is_no_leader_or_no_connection_to_it()
    {
        Assert.Equal(EtcdErrors.ContextDeadlineExceeded, _waiting.FindObstacle(_node));

        _node.Step(new Message { Type = MessageType.Heartbeat, From = Other, To = Self, Term = 2 });
        Assert.Equal(EtcdErrors.TimeoutDueToConnectionLost, _waiting.FindObstacle(_node));

        _links.Add(Other, isConnected: true, _time.GetUtcNow());
        Assert.Null(_waiting.FindObstacle(_node));
    }

    [Fact]
    public async Task A_timeout_has_its_reason_and_drops_the_proposal()
    {
        Proposal late = Register();
        _waiting.Add([late], EtcdErrors.TimeoutDueToConnectionLost);
        _time.Advance(TimeSpan.FromMilliseconds(999));
        Proposal inTime = Register();
        _waiting.Add([inTime], EtcdErrors.ContextDeadlineExceeded);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        _tracker.Sweep();

        Assert.Equal(EtcdErrors.TimeoutDueToConnectionLost, (await late.Completion).Error);
        Assert.Equal([inTime], _waiting.TakeAll());
        Assert.True(_waiting.IsEmpty);
        Assert.Equal(EtcdErrors.Timeout, inTime.TimeoutError);
    }

    [Fact]
    public async Task Proposals_for_the_leader_only_do_not_wait_for_another_leader()
    {
        Proposal revocation = Register(isForLeaderOnly: true);
        _waiting.Add([revocation], EtcdErrors.ContextDeadlineExceeded);

        Assert.Equal(EtcdErrors.NotLeader, (await revocation.Completion).Error);
        Assert.True(_waiting.IsEmpty);
    }

    [Fact]
    public void Lost_proposals_are_repeated_before_newer_ones()
    {
        Follow(Other, term: 2);
        Proposal[] lost = [Register(), Register()];
        Propose(lost);
        byte[] sent = lost[0].Payload;

        // A newer proposal waits until the outcome of the older ones is known.
        Follow(3, term: 3);
        Assert.Equal(EtcdErrors.Timeout, _waiting.FindObstacle(_node));
        Proposal newer = Register();
        _waiting.Add([newer], EtcdErrors.Timeout);

        _waiting.RequeueLostProposals(appliedTerm: 3);
        Assert.Null(_waiting.FindObstacle(_node));
        Assert.Equal([.. lost, newer], _waiting.TakeAll());
        Assert.Equal(sent, lost[0].Payload);
        Assert.NotSame(sent, lost[0].Payload);
    }

    [Fact]
    public void Proposals_of_the_applied_term_are_not_repeated()
    {
        Follow(Other, term: 2);
        Propose(Register());
        _waiting.RequeueLostProposals(appliedTerm: 2);
        Assert.True(_waiting.IsEmpty);
    }

    [Fact]
    public async Task Proposals_that_a_snapshot_may_have_skipped_are_not_repeated()
    {
        Follow(Other, term: 2);
        Proposal skipped = Register();
        Propose(skipped);
        _tracker.OnEntriesReplaced(term: 2);
        _waiting.RequeueLostProposals(appliedTerm: 2);
        Assert.False(skipped.Completion.IsCompleted);

        Proposal later = Register();
        Propose(later);
        _waiting.RequeueLostProposals(appliedTerm: 3);
        Assert.Equal(EtcdErrors.Timeout, (await skipped.Completion).Error);
        Assert.Equal([later], _waiting.TakeAll());
    }

    [Fact]
    public async Task Cancelled_proposals_and_those_for_the_old_leader_only_are_not_repeated()
    {
        Follow(Other, term: 2);
        using var client = new CancellationTokenSource();
        Proposal abandoned = _tracker.Register(new InternalRaftRequest { Put = new PutRequest() }, client.Token);
        Proposal revocation = Register(isForLeaderOnly: true);
        Propose(abandoned, revocation);

        await client.CancelAsync();
        _waiting.RequeueLostProposals(appliedTerm: 3);
        Assert.Equal(EtcdErrors.NotLeader, (await revocation.Completion).Error);
        Assert.Empty(_waiting.TakeAll());
    }

    private void Follow(ulong leader, ulong term)
    {
        _links.Add(leader, isConnected: true, _time.GetUtcNow());
        _node.Step(new Message { Type = MessageType.Heartbeat, From = leader, To = Self, Term = term });
    }

    private void Propose(params Proposal[] proposals)
    {
        ulong term = _waiting.BeginProposing(_node);
        Array.ForEach(proposals, proposal => proposal.Term = term);
    }

    private Proposal Register(bool isForLeaderOnly = false) =>
        _tracker.Register(new InternalRaftRequest { Put = new PutRequest() }, CancellationToken.None, isForLeaderOnly);
}
