using Google.Protobuf;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.State;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>All revisions are compacted, so that only the digest can miss a record.</summary>
public sealed class KeyDigestTests
{
    private const ulong ClusterId = 0xC1;

    private readonly TestMachine _machine = new(TestState.Options with { ClusterId = ClusterId });

    public KeyDigestTests()
    {
        _machine.Put("single");
        _machine.Put("replaced", "1");
        _machine.Put("replaced", "2");
        _machine.Put("deleted");
        _machine.Delete("deleted");
        _machine.Put("last");
        _machine.Compact(_machine.Revision);
    }

    private StateTables Tables => StateTables.Parser.ParseFrom(_machine.Machine.SerializeTables());

    [Fact]
    public void The_digest_of_a_known_state_never_changes_because_checkpoints_store_it() =>
        Assert.Equal((3UL, 351908400235074228UL, ClusterId), (Tables.LiveKeys.Count, Tables.LiveKeys.Sum, Tables.ClusterId));

    [Theory]
    [InlineData(2, true, "it holds 2")]
    [InlineData(4, true, "other revisions")]
    [InlineData(6, true, "it holds 4")]
    [InlineData(2, false, "it holds 2")]
    [InlineData(4, false, "other revisions")]
    [InlineData(6, false, "it holds 4")]
    public void A_lost_record_that_changes_the_live_keys_is_found(long revision, bool fitsIndex, string difference)
    {
        Lose(revision);
        Assert.Contains(difference, Assert.Throws<StoreMismatchException>(() => Receive(Tables, fitsIndex)).Message);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(5, true)]
    [InlineData(3, false)]
    [InlineData(5, false)]
    public void An_obsolete_record_may_be_gone(long revision, bool fitsIndex)
    {
        Lose(revision);
        Assert.Equal(fitsIndex, Receive(Tables, fitsIndex).HasIndex);
    }

    [Theory]
    [InlineData("singlf", "v")]
    [InlineData("single", "vv")]
    public void A_record_of_another_store_with_the_same_revision_is_found(string key, string value)
    {
        Assert.True(_machine.Store.TryRead(new Revision(2, 0), out RevisionRecord record));
        _machine.Store.Append(record with { KeyValue = new KeyValue(record.KeyValue) { Key = Bytes(key), Value = Bytes(value) } });
        Assert.Throws<StoreMismatchException>(_machine.Restart);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Records_after_the_checkpoint_do_not_count(bool fitsIndex)
    {
        StateTables earlier = Tables;
        _machine.Put("single", "later");
        Assert.Equal(earlier.AppliedIndex, Receive(earlier, fitsIndex).AppliedIndex);
    }

    [Fact]
    public void A_start_that_reads_the_store_again_without_its_deleted_keys_compares_the_digest_too()
    {
        var small = new EtcdStateMachine(TestState.Options with { MaxRestoreBytes = () => 0 }, _machine.Store);
        small.PrepareRestore(Tables.ToByteArray(), _machine.Index, _machine.Store);
        Lose(2);
        Assert.Throws<StoreMismatchException>(() => small.PrepareRestore(Tables.ToByteArray(), _machine.Index, _machine.Store));
    }

    [Theory]
    [InlineData(1001, 1)]
    [InlineData(999, 2)]
    [InlineData(300, 4)]
    [InlineData(0, 16)]
    public void A_store_takes_as_few_passes_as_the_free_memory_allows_and_has_the_same_digest(int freeRecords, int passes)
    {
        for (int i = _machine.Store.Count; i < 1000; i++)
        {
            _machine.Put($"k{i % 600}");
        }

        MemoryBudget memory = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
        long otherBytes = memory.FreeApiBytes - (freeRecords * DigestScan.BytesPerRecord);
        memory.ApiWork.Take(otherBytes);
        List<long> tables = [];
        PendingRestore restore = new TestMachine().Machine.BeginRestore(Tables.ToByteArray(), Tables.AppliedIndex, () => 0);
        _machine.Store.Scan(restore);
        _machine.Store.OnScan = () => tables.Add(memory.ApiWork.UsedBytes - otherBytes);

        Assert.False(restore.Finish(_machine.Store, memory).HasIndex);
        Assert.Equal(Enumerable.Repeat(1000L * DigestScan.BytesPerRecord / passes, passes), tables);
        Assert.Equal(otherBytes, memory.ApiWork.UsedBytes);
    }

    [Fact]
    public void A_checkpoint_without_a_digest_opens_and_the_next_one_has_it()
    {
        LiveKeys digest = Tables.LiveKeys;
        _machine.RestartFrom(new StateTables(Tables) { LiveKeys = null, ClusterId = 0 }.ToByteArray(), _machine.Index);
        Assert.Equal((digest, ClusterId), (Tables.LiveKeys, Tables.ClusterId));
    }

    [Fact]
    public void Only_checkpoints_after_the_first_write_have_the_proofs()
    {
        var unused = new TestMachine(TestState.Options with { ClusterId = ClusterId });
        foreach (byte[] bytes in new[] { unused.Machine.SerializeTables(), _machine.Machine.DescribeTables() })
        {
            StateTables tables = StateTables.Parser.ParseFrom(bytes);
            Assert.Equal((null, 0UL), (tables.LiveKeys, tables.ClusterId));
        }

        unused.Put("first");
        Assert.Equal(1UL, StateTables.Parser.ParseFrom(unused.Machine.SerializeTables()).LiveKeys.Count);
    }

    private void Lose(long revision) => _machine.Store.Compact(record => record.Main == revision, () => false);

    private PreparedRestore Receive(StateTables tables, bool fitsIndex)
    {
        PendingRestore restore = new TestMachine().Machine.BeginRestore(tables.ToByteArray(), tables.AppliedIndex, () => fitsIndex ? long.MaxValue : 0);
        _machine.Store.Scan(restore);
        return restore.Finish(_machine.Store);
    }
}
