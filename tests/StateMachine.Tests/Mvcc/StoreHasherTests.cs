using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>The expected hashes are the answers of etcd 3.5.30 to "endpoint hashkv" for the same history.</summary>
public sealed class StoreHasherTests
{
    private readonly TestMachine _machine = new();

    private uint Hash(long revision = 0) => _machine.Machine.HashKv(revision).Hash;

    private void WriteHistory()
    {
        _machine.Put("a", "1");
        _machine.Put("a", "22");
        _machine.Put("dir/b", "value of b");
        _machine.Grant(4660, 600);
        _machine.Put("leased", "x", 4660);
        _machine.Delete("a");
        _machine.Txn(Ops(Op(PutOf("t1", "one")), Op(PutOf("t2", "two")), Op(DeleteOf("dir/b"))));
        _machine.Put("a", "again");
        _machine.Put("t1", "uno");
    }

    [Fact]
    public void Keys_that_move_to_another_leaf_during_a_hash_count_once()
    {
        static uint? HashWithNewKeys(int keysAtEachStep)
        {
            var machine = new TestMachine();
            var random = new Random(1);
            void PutKeys(int count)
            {
                for (int i = 0; i < count; i++)
                {
                    machine.Put($"{random.Next():D10}");
                }
            }

            PutKeys(500);
            machine.Compact(machine.Revision - 1);
            machine.CompactPhysically();
            long revision = machine.Revision;
            machine.Compact(revision);

            // The hash asks whether to stop before it reads each leaf.
            int steps = 0;
            machine.Machine.Kv.Hasher.HashPendingCompactions(revision, () =>
            {
                PutKeys(steps++ < 30 ? keysAtEachStep : 0);
                return false;
            });
            return machine.Machine.Kv.Hashes.Find(revision)!.Value;
        }

        Assert.Equal(Assert.NotNull(HashWithNewKeys(0)), HashWithNewKeys(200));
    }

    [Fact]
    public void The_hash_of_a_history_is_that_of_etcd()
    {
        WriteHistory();
        Assert.Equal(2587454935u, Hash(2));
        Assert.Equal(2632338161u, Hash(3));
        Assert.Equal(1083037210u, Hash(4));
        Assert.Equal(250690239u, Hash(5));
        Assert.Equal(3151896677u, Hash(6));
        Assert.Equal(2716484216u, Hash(7));
        Assert.Equal(198169025u, Hash());
        HashKVResponse response = _machine.Machine.HashKv(7);
        Assert.Equal((9, -1, 7), (response.Header.Revision, response.CompactRevision, response.HashRevision));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_hash_after_compactions_is_that_of_etcd_whether_records_are_gone_or_not(bool physically)
    {
        WriteHistory();
        Compact(6, physically);
        Assert.Equal(1336901933u, Hash());
        Assert.Equal(576359655u, Hash(7));
        _machine.Delete("a");
        Compact(10, physically);
        Assert.Equal(4022057528u, Hash());
        _machine.Put("z", "z");
        Assert.Equal(4093559874u, Hash());
        _machine.Delete("\0", "\0");
        Assert.Equal(3787282648u, Hash());
        Compact(11, physically);
        Assert.Equal(3787282648u, Hash());
        Compact(12, physically);
        Assert.Equal(1084519789u, Hash());
        _machine.Restart();
        Assert.Equal(1084519789u, Hash());
    }

    [Fact]
    public void A_compacted_or_future_revision_has_no_hash()
    {
        WriteHistory();
        _machine.Compact(5);
        Assert.Equal(EtcdErrors.Compacted, Assert.Throws<EtcdException>(() => Hash(4)).Error);
        Assert.Equal(EtcdErrors.FutureRevision, Assert.Throws<EtcdException>(() => Hash(10)).Error);
        Assert.Equal(5, _machine.Machine.HashKept(5).CompactRevision);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_hash_at_a_revision_stays_when_that_revision_is_compacted(bool physically)
    {
        WriteHistory();
        foreach (long revision in new long[] { 3, 6, 7, 9 })
        {
            HashKVResponse before = _machine.Machine.HashKv(revision);
            Compact(revision, physically);
            Assert.Equal(before, _machine.Machine.HashKv(revision));
            _machine.Put("later", $"{revision}");
            before.Header.Revision++;
            Assert.Equal(before, _machine.Machine.HashKv(revision));
        }

        Assert.Equal(2632338161u, Hash(3));
        Assert.Equal(EtcdErrors.Compacted, Assert.Throws<EtcdException>(() => Hash(5)).Error);
    }

    [Fact]
    public void A_member_that_has_compacted_agrees_with_one_that_has_not()
    {
        var other = new TestMachine();
        foreach (TestMachine machine in new[] { _machine, other })
        {
            machine.Put("k", "1");
            machine.Put("k", "2");
            machine.Delete("k");
        }

        Compact(4, physically: true);
        Assert.Equal(other.Machine.HashKv(4), _machine.Machine.HashKv(4));
    }

    [Fact]
    public void Compactions_that_are_carried_out_together_each_keep_their_hash()
    {
        WriteHistory();
        uint at4 = Hash(4);
        _machine.Compact(4);
        uint at7 = Hash(7);
        _machine.Compact(7);
        _machine.CompactPhysically();
        Assert.Equal((at4, at7), (Hash(4), Hash(7)));
    }

    [Fact]
    public void A_compaction_that_is_stopped_while_hashing_deletes_nothing_and_is_resumed()
    {
        for (int i = 0; i < 2000; i++)
        {
            _machine.Put($"k{i % 3}", $"{i}");
        }

        HashKVResponse before = _machine.Machine.HashKv(1500);
        _machine.Compact(1500);
        _machine.Machine.SerializeTables();
        int records = _machine.Store.Count;
        int looks = 0;
        Assert.False(_machine.Machine.Kv.CompactPhysically(() => ++looks > 3));
        Assert.Equal((4, records), (looks, _machine.Store.Count));
        _machine.CompactPhysically();
        Assert.Equal(before, _machine.Machine.HashKv(1500));
        Assert.True(_machine.Store.Count < records);
    }

    [Fact]
    public void The_hashes_of_the_last_ten_compactions_are_kept()
    {
        for (int i = 0; i < 14; i++)
        {
            _machine.Put("k", $"{i}");
            Compact(_machine.Revision, physically: true);
        }

        Assert.Equal(EtcdErrors.Compacted, Assert.Throws<EtcdException>(() => Hash(_machine.Revision - 10)).Error);
        Assert.Equal(_machine.Revision - 10, _machine.Machine.HashKv(_machine.Revision - 9).CompactRevision);
    }

    [Fact]
    public void A_lost_record_is_found()
    {
        WriteHistory();
        _machine.Store.Compact(static revision => revision.Main == 8, static () => false);
        Assert.Throws<InvalidOperationException>(() => Hash());
    }

    private void Compact(long revision, bool physically)
    {
        _machine.Compact(revision);
        if (physically)
        {
            _machine.CompactPhysically();
        }
    }
}
