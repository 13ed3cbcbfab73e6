using WebEtcd.Node.Standby;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>Keys that were put or deleted on the source after a takeover at revision 90.</summary>
public sealed class LateKeyTests
{
    private static readonly FollowTables TakenOver = new() { Phase = FollowTables.Types.Phase.Independent, SourceClusterId = 7, TakenOverRevision = 90 };
    private static readonly SourceState State = new(ClusterId: 7, "3.5.0", Revision: 91, IsFenced: false);

    private readonly FollowProgressHolder _progress = new();
    private readonly FollowTables _stored = new(TakenOver);
    private int _questions;
    private bool _hasKey;
    private WatchResponse _watched = new() { Events = { new Event { Kv = new() { ModRevision = 91 } } } };

    [Fact]
    public async Task The_source_is_asked_once_for_each_new_revision_until_it_has_such_a_key()
    {
        await using ScriptedMember member = await StartAsync();
        await using EtcdSource source = PatientOptions.For(member.Address).OpenSource();
        LateKeyCheck check = new(source, _progress, StoreAsync);
        (long Revision, bool HasKey, int Questions, long Found)[] steps =
            [(90, false, 0, 0), (91, false, 2, 0), (91, false, 2, 0), (92, true, 3, 90), (93, false, 3, 90)];
        foreach ((long revision, bool hasKey, int questions, long found) in steps)
        {
            _hasKey = hasKey;
            await check.RunAsync(_stored, State with { Revision = revision }, TestContext.Current.CancellationToken);
            Assert.Equal((questions, found, found), (_questions, _progress.Current.PutAfterRevision, _stored.LateAfterRevision));
        }
    }

    [Theory]
    [InlineData(false, 7UL, false)]
    [InlineData(true, 8UL, false)]
    [InlineData(true, 7UL, true)]
    public async Task Only_the_former_source_is_asked_and_only_after_the_takeover(bool hasTakenOver, ulong clusterId, bool isCopy)
    {
        await using ScriptedMember member = await StartAsync();
        await using EtcdSource source = PatientOptions.For(member.Address).OpenSource();
        FollowTables follow = new(TakenOver) { Phase = hasTakenOver ? TakenOver.Phase : FollowTables.Types.Phase.Following };
        SourceState state = State with { ClusterId = clusterId, IsCopy = isCopy };
        await new LateKeyCheck(source, _progress, StoreAsync).RunAsync(follow, state, TestContext.Current.CancellationToken);
        Assert.Equal(0, _questions);
    }

    [Fact]
    public void A_member_keeps_the_warning_under_a_leader_that_does_not_know_it()
    {
        FollowProgress warned = FollowProgress.None with { PutAfterRevision = 90, SourceWrites = SourceWrites.Alarm };
        var sent = FollowProgress.Of(warned.ToMessage(DateTimeOffset.UnixEpoch, TimeSpan.Zero), DateTimeOffset.UnixEpoch, TimeSpan.Zero);
        Assert.Equal((90, SourceWrites.Alarm), (FollowProgress.None.Adopt(sent).PutAfterRevision, sent.SourceWrites));
        Assert.Equal(90, sent.Adopt(FollowProgress.None).PutAfterRevision);
    }

    [Theory]
    [InlineData(true, 90)]
    [InlineData(false, 0)]
    public async Task A_deletion_counts_unless_its_key_had_a_lease(bool isPlainKey, long found)
    {
        _watched.Events[0].MergeFrom(new Event { Type = Event.Types.EventType.Delete, PrevKv = new() { Lease = isPlainKey ? 0 : 3 } });
        await using ScriptedMember member = await StartAsync();
        await using EtcdSource source = PatientOptions.For(member.Address).OpenSource();
        await new LateKeyCheck(source, _progress, StoreAsync).RunAsync(_stored, State, TestContext.Current.CancellationToken);
        Assert.Equal(found, _stored.LateAfterRevision);
    }

    [Fact]
    public async Task A_refused_watch_is_reported_as_a_refusal()
    {
        _watched = new WatchResponse { Created = true, Canceled = true, CancelReason = "etcdserver: permission denied" };
        await using ScriptedMember member = await StartAsync();
        await using EtcdSource source = PatientOptions.For(member.Address).OpenSource();
        LateKeyCheck check = new(source, _progress, StoreAsync);
        await Assert.ThrowsAsync<SourceRefusalException>(() => check.RunAsync(_stored, State, TestContext.Current.CancellationToken));
    }

    private Task StoreAsync(FollowTables seen, Action<FollowTables> change, CancellationToken cancellation)
    {
        change(_stored);
        return Task.CompletedTask;
    }

    private Task<ScriptedMember> StartAsync() => ScriptedMember.StartAsync((method, _) =>
    {
        if (method == "Watch")
        {
            return _watched;
        }

        _questions++;
        return _hasKey ? new RangeResponse { Count = 5, Kvs = { new KeyValue() } } : new RangeResponse { Count = 5, Header = new() { Revision = 90 } };
    });
}
