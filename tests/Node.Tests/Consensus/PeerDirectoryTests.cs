using WebEtcd.Node.Consensus;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Peers;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class PeerDirectoryTests : IAsyncDisposable
{
    private readonly FakeLinks _links = new();
    private readonly EtcdStateMachine _machine = new(TestState.Options, new EmptyRevisions());
    private ulong _applied;

    public ValueTask DisposeAsync() => _links.DisposeAsync();

    private IEnumerable<PeerAddress> Others => _links.Peers.Where(peer => peer.MemberId != 1);

    [Fact]
    public void The_initial_peers_are_used_until_a_membership_is_applied()
    {
        Directory(new PeerAddress(2, [new Uri("http://127.0.0.1:2")])).Refresh();

        Assert.Equal(2UL, Assert.Single(Others).MemberId);
    }

    [Fact]
    public void A_member_that_catches_up_keeps_its_initial_peers()
    {
        // An old membership, without this member and without member 2.
        Add(3);
        Directory(new PeerAddress(2, [new Uri("http://127.0.0.1:2")])).Refresh();

        Assert.Equal([2UL, 3UL], Others.Select(peer => peer.MemberId).Order());
    }

    [Fact]
    public void A_peer_that_was_in_the_membership_ends_with_it()
    {
        PeerDirectory directory = Directory(new PeerAddress(2, [new Uri("http://127.0.0.1:9")]));
        Add(1);
        directory.Refresh();
        Assert.Equal(9, Assert.Single(Others).Urls[0].Port);

        Add(2);
        Add(3);
        directory.Refresh();
        Assert.Equal([2, 3], Others.Select(peer => peer.Urls[0].Port).Order());

        _machine.ApplyMembership(++_applied, 1, MembershipChange.OfId(MembershipChangeKind.Remove, 2));
        directory.Refresh();
        Assert.Equal(3UL, Assert.Single(Others).MemberId);
    }

    [Fact]
    public void An_introduced_member_is_a_peer_until_the_membership_contains_it()
    {
        Add(2);
        PeerDirectory directory = Directory();
        directory.Introduce(new PeerAddress(3, [new Uri("http://127.0.0.1:9")]));
        directory.Introduce(new PeerAddress(2, [new Uri("http://127.0.0.1:9")]));
        Assert.Equal([2, 9], Others.Select(peer => peer.Urls[0].Port).Order());

        Add(3);
        directory.Refresh();
        Assert.Equal([2, 3], Others.Select(peer => peer.Urls[0].Port).Order());
        _machine.ApplyMembership(++_applied, 1, MembershipChange.OfId(MembershipChangeKind.Remove, 3));
        directory.Introduce(new PeerAddress(3, [new Uri("http://127.0.0.1:9")]));
        directory.Refresh();
        Assert.Equal(2UL, Assert.Single(Others).MemberId);
    }

    [Fact]
    public void The_number_of_introduced_members_is_limited()
    {
        PeerDirectory directory = Directory();
        for (ulong id = 100; id < 200; id++)
        {
            directory.Introduce(new PeerAddress(id, [new Uri("http://127.0.0.1:9")]));
        }

        Assert.Equal(Enumerable.Range(184, 16).Select(id => (ulong)id), Others.Select(peer => peer.MemberId));
    }

    [Fact]
    public void A_peer_that_was_removed_earlier_is_dropped()
    {
        Add(2);
        _machine.ApplyMembership(++_applied, 1, MembershipChange.OfId(MembershipChangeKind.Remove, 2));
        Directory(new PeerAddress(2, [new Uri("http://127.0.0.1:2")])).Refresh();

        Assert.Empty(Others);
    }

    private PeerDirectory Directory(params PeerAddress[] initial) => new(_links, _machine.Membership, ownMemberId: 1, initial);

    private void Add(ulong id) => _machine.ApplyMembership(
        ++_applied, 1, new MembershipChange(MembershipChangeKind.Add, new MemberRecord(id, "", [$"http://127.0.0.1:{id}"], [], IsLearner: false)));
}
