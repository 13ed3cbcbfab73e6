using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Membership;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Membership;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.State;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Apply;

/// <summary>A snapshot whose key index does not fit beside the current one.</summary>
public sealed class RestoreWithoutRoomTests
{
    private const long Lease = 5;

    private readonly TestMachine _leader = new();
    private readonly TestMachine _follower = new();

    public RestoreWithoutRoomTests()
    {
        foreach (TestMachine machine in new[] { _leader, _follower })
        {
            machine.Grant(Lease);
            machine.Put("old", "1", Lease);
            machine.Txn(Ops([.. Enumerable.Range(0, 100).Select(i => Op(PutOf($"k{i}")))]));
        }

        _leader.Delete("old");
        _leader.Put("new", "2", Lease);
    }

    private EtcdStateMachine Follower => _follower.Machine;

    [Theory]
    [InlineData(1000, true)]
    [InlineData(-1000, false)]
    [InlineData(-5000, false)]
    public void The_index_is_built_ahead_only_if_both_fit(long spareBytes, bool hasIndex)
    {
        PreparedRestore prepared = Prepare(_leader.Store, IndexSize.BytesOf(Follower) + IndexSize.BytesOf(_leader.Machine) + spareBytes);
        Assert.Equal(hasIndex, prepared.HasIndex);
        Assert.Equal("1", _follower.Value("old"));

        _follower.Store.ReplaceBy(_leader.Store);
        Follower.Restore(prepared, 0);
        Assert.Equal(_leader.Machine.HashKv(0), Follower.HashKv(0));
        Assert.Equal(_leader.Machine.SerializeTables(), Follower.SerializeTables());
        Assert.Equal(IndexSize.BytesOf(_leader.Machine), IndexSize.BytesOf(Follower));
        Assert.Equal([Bytes("new")], Follower.Leases.Lookup(Lease, 0, withKeys: true)!.Keys);
        Assert.Equal(_leader.Events(2, 5), _follower.Events(2, 5));
    }

    [Fact]
    public void Missing_revisions_are_found_before_anything_is_dropped()
    {
        Assert.Throws<StoreMismatchException>(() => Prepare(_follower.Store, maxIndexBytes: 0));
        Assert.Equal("1", _follower.Value("old"));
    }

    [Fact]
    public void A_lease_that_appears_twice_is_found_before_anything_is_dropped()
    {
        StateTables tables = StateTables.Parser.ParseFrom(_leader.Machine.SerializeTables());
        tables.Leases.Add(tables.Leases[0]);
        PendingRestore restore = Follower.BeginRestore(tables.ToByteArray(), tables.AppliedIndex, maxIndexBytes: () => 0);
        _leader.Store.Scan(restore);
        Assert.Contains("appears twice", Assert.Throws<InvalidOperationException>(() => restore.Finish(_leader.Store)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void After_a_failed_rebuild_reads_fail_instead_of_finding_no_keys()
    {
        PreparedRestore prepared = Prepare(_leader.Store, maxIndexBytes: 0);
        _follower.Store.ReplaceBy(new MemoryRevisionStore());
        Assert.Throws<StoreMismatchException>(() => Follower.Restore(prepared, 0));
        Assert.Equal(EtcdErrors.Stopped, _follower.RangeError("k1"));
        Assert.Equal(EtcdErrors.Stopped, _follower.RangeError("k", "l"));
    }

    [Fact]
    public void The_heap_limit_of_a_member_outlives_a_restart()
    {
        _leader.Machine.ApplyMembership(++_leader.Index, 1, new MembershipChange(MembershipChangeKind.Add, new MemberRecord(1, "", ["http://a:1"], [], false)));
        _leader.Apply(new InternalRaftRequest { ClusterMemberAttrSet = new ClusterMemberAttrSetRequest { MemberID = 1, HeapLimitBytes = 1234 } });
        _leader.Restart();
        Assert.Equal(1234, _leader.Machine.Membership.Find(1)!.HeapLimitBytes);
    }

    private PreparedRestore Prepare(MemoryRevisionStore records, long maxIndexBytes)
    {
        PendingRestore restore = Follower.BeginRestore(_leader.Machine.SerializeTables(), _leader.Machine.AppliedIndex, () => maxIndexBytes);
        records.Scan(restore);
        return restore.Finish(records);
    }
}
