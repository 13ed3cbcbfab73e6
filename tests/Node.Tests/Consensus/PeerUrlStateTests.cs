using WebEtcd.Node.Consensus;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Consensus;

/// <summary>What member 1 makes of its records, its log and its connections: the URLs in its hello, and the check of an update.</summary>
public sealed class PeerUrlStateTests : IAsyncDisposable
{
    private const string Moved = "http://moved:2380";

    private readonly EtcdStateMachine _machine = new(TestState.Options, new EmptyRevisions());
    private readonly ConsensusState _state = TestParts.State();
    private readonly FakeLinks _links = new();

    public ValueTask DisposeAsync() => _links.DisposeAsync();

    [Fact]
    public void The_hello_names_a_logged_update_until_it_is_applied_and_never_the_end_of_the_log()
    {
        OwnUrlRecord record = new(1, _machine.Membership, _state);
        Assert.Null(record.Claim);
        Apply(Change(MembershipChangeKind.Add, 1));
        Assert.Equal($"{UrlOf(1)} 1", TextOf(record));

        record.Observe([EntryOf(2, Change(MembershipChangeKind.Update, 1, Moved)), EntryOf(3, Change(MembershipChangeKind.Add, 2)), Plain(4)]);
        Assert.Equal($"{Moved} 2", TextOf(record));
        record.Observe([Plain(5)]);
        Assert.Equal($"{Moved} 2", TextOf(record));

        Apply(Change(MembershipChangeKind.Update, 1, Moved));
        Apply(Change(MembershipChangeKind.Add, 2));
        Assert.Equal($"{Moved} 3", TextOf(record));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_update_that_has_left_the_log_is_not_named(bool bySnapshot)
    {
        OwnUrlRecord record = new(1, _machine.Membership, _state);
        Apply(Change(MembershipChangeKind.Add, 1));
        record.Observe([Plain(2), EntryOf(3, Change(MembershipChangeKind.Update, 1, Moved))]);

        if (bySnapshot)
        {
            record.OnSnapshotInstalled();
        }
        else
        {
            record.Observe([Plain(3)]);
        }

        Assert.Equal($"{UrlOf(1)} 1", TextOf(record));
    }

    /// <summary>The connections are still those from before the first update.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_connection_whose_URL_has_left_the_record_counts_as_closed(ulong updated)
    {
        Apply(Change(MembershipChangeKind.Add, 1));
        foreach (ulong id in new ulong[] { 2, 3 })
        {
            Apply(Change(MembershipChangeKind.Add, id));
            _links.Add(new PeerLinkView(id, true, default, null, null, 0, null, null)
            {
                Url = new Uri(UrlOf(id)),
                Inbound = InboundState.Open,
                InboundUrls = HelloUrls.Of(0, new Uri(UrlOf(1))),
            });
        }

        UpdateCheck check = new(1, _machine.Membership, _links, isOn: true);
        MembershipChange second = Change(MembershipChangeKind.Update, 3, "http://other:2380");
        var forwarded = new Message { Type = MessageType.Propose, Entries = [EntryOf(0, second)] };
        Assert.False(check.Refuses(forwarded));

        Apply(Change(MembershipChangeKind.Update, updated, Moved));

        string name = _machine.Membership.NameOrId(updated);
        Assert.Matches($"^etcdserver: unhealthy cluster: .*restart {name} .*OLD,NEW", check.FindRefusal(second)!.Message);
        Assert.True(check.Refuses(forwarded));
        UpdateCheck off = new(1, _machine.Membership, _links, isOn: false);
        Assert.False(off.Refuses(forwarded) || off.CutsOff(second));
    }

    private static string UrlOf(ulong id) => $"http://n{id}:2380";

    private static string TextOf(OwnUrlRecord record) => $"{record.Claim!.Urls.Single().OriginalString} {record.Claim.Index}";

    private static MembershipChange Change(MembershipChangeKind kind, ulong id, string? url = null) =>
        new(kind, new MemberRecord(id, "", [url ?? UrlOf(id)], [], IsLearner: false));

    private static Entry Plain(ulong index) => new(1, index, EntryType.Normal, default);

    private static Entry EntryOf(ulong index, MembershipChange change) =>
        new(1, index, EntryType.ConfChangeV2, new ConfChange(ConfChangeType.UpdateNode, change.Member.Id) { Context = change.Encode() }.Encode());

    private void Apply(MembershipChange change) => Assert.Null(_machine.ApplyMembership(++_state.AppliedIndex, 1, change).Error);
}
