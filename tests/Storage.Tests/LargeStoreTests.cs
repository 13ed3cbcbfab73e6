using Google.Protobuf;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Storage.Tests;

/// <summary>
/// A state machine on a store of many files with outlines, whose compactions leave records and whose hashes skip values. The model is a state machine in memory, whose
/// compactions delete all at once and whose hashes read all.
/// </summary>
public sealed class LargeStoreTests : IDisposable
{
    private const int Keys = 300;
    private const ulong Term = 3;
    private static readonly StateMachineOptions s_options = TestState.Options with { QuotaBytes = -1, MemberId = 7 };

    private readonly MemoryRevisionStore _modelStore = new();
    private readonly EtcdStateMachine _model;
    private SimulatedDisk _disk = new() { IsCacheEmpty = true };
    private NodeStorage _storage;
    private EtcdStateMachine _machine;

    public LargeStoreTests()
    {
        _model = new EtcdStateMachine(s_options, _modelStore);
        _model.Restore(default, 0, 0);
        (_storage, _machine) = Open(_disk);
        Apply(new InternalRaftRequest { LeaseGrant = new LeaseGrantRequest { ID = 77, TTL = 600 } });
        var random = new Random(0);
        for (int key = 0; key < Keys; key++)
        {
            Put(key, random, valueBytes: 900);
        }

        Checkpoint();
    }

    public void Dispose() => _storage.Dispose();

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Keys_sizes_and_hashes_are_those_of_the_model_through_compactions_and_restarts(int seed)
    {
        var random = new Random(seed);
        int restartsWithLeftRecords = 0;
        for (int round = 0; round < 40; round++)
        {
            Change(random, 25);
            long revision = _model.Kv.CurrentRevision - random.Next(3);
            Compact(revision);
            Assert.Equal(_model.HashKv(revision), _machine.HashKv(revision));
            if (random.Next(3) == 0)
            {
                restartsWithLeftRecords += _machine.Kv.PurgedCompactRevision < revision ? 1 : 0;
                Restart(random.Next());
            }

            AssertEqualsModel();
        }

        Assert.True(restartsWithLeftRecords > 3, $"only {restartsWithLeftRecords} restarts had obsolete records");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Obsolete_records_and_deletions_do_not_pile_up()
    {
        var random = new Random(4);
        for (int round = 0; round < 150; round++)
        {
            // Kubernetes' pods and events get a new name each time.
            for (int i = 0; i < 10; i++)
            {
                Put(Keys + (round * 10) + i, random, valueBytes: 900);
                Delete(Keys + (round * 10) + i);
            }

            Put(random.Next(Keys), random, valueBytes: 900);
            Compact(_model.Kv.CurrentRevision);
            Checkpoint();
            Assert.InRange(_storage.Revisions.SizeBytes, 1, 2 * _machine.Kv.SizeInUseBytes);
        }

        Assert.InRange(_storage.Revisions.Scan().Count(record => record.IsTombstone), 1, 500);
    }

    [Fact]
    public void A_purge_deletes_the_records_that_compactions_have_left()
    {
        var random = new Random(5);
        Put(Keys - 1, random, valueBytes: 10);
        Compact(_model.Kv.CurrentRevision);
        Assert.False(_machine.Kv.IsCompactionPending);
        Assert.Equal(Keys + 1, _storage.Revisions.Scan().Count);

        Assert.Equal(_model.Kv.CurrentRevision, _machine.Kv.RequestPurge());
        Assert.True(_machine.Kv.IsCompactionPending);
        Assert.False(_machine.Kv.IsCompactionAwaitingCheckpoint);
        Assert.True(_machine.Kv.CompactPhysically(() => false));
        Assert.Equal(_model.Kv.CurrentRevision, _machine.Kv.PurgedCompactRevision);
        Assert.Equal(Keys, _storage.Revisions.Scan().Count);
    }

    [Fact]
    public void Comparisons_verify_a_few_files_each_until_they_have_found_a_damaged_value()
    {
        DamageAValue();

        Assert.Equal(_model.HashKept(0), _machine.HashKept(0));
        Assert.Throws<StorageException>(() =>
        {
            for (int comparison = 0; comparison < 3; comparison++)
            {
                _machine.HashKept(0);
            }
        });
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Comparisons_return_to_old_files_however_fast_new_ones_are_written()
    {
        for (int comparison = 0; comparison < 4; comparison++)
        {
            _machine.HashKept(0);
        }

        DamageAValue();
        var random = new Random(6);
        Assert.Throws<StorageException>(() =>
        {
            for (int comparison = 0; comparison < 8; comparison++)
            {
                Change(random, 100);
                Checkpoint();
                _machine.HashKept(0);
            }
        });
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_hash_for_a_client_verifies_all_values()
    {
        DamageAValue();
        Assert.Throws<StorageException>(() => _machine.HashKv(0));
    }

    private void DamageAValue() => _disk.FlipBit(_disk.Files().Single(path => path.EndsWith(RevisionDevice.NameOf(12), StringComparison.Ordinal)), 500 * 8);

    private void AssertEqualsModel()
    {
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        Assert.Equal(_model.Range(all), _machine.Range(all));
        Assert.Equal(_model.Kv.SizeInUseBytes, _machine.Kv.SizeInUseBytes);
        Assert.Equal(_model.HashKept(0), _machine.HashKept(0));
    }

    private void Change(Random random, int changes)
    {
        for (int i = 0; i < changes; i++)
        {
            int key = random.Next(2) == 0 ? random.Next(Keys) : random.Next(10);
            switch (random.Next(10))
            {
                case < 2:
                    Delete(key);
                    break;
                case 2:
                    Apply(new InternalRaftRequest { Txn = new TxnRequest { Success = { PutOf(key, random, 0), PutOf(key + 1, random, 5000) } } });
                    break;
                default:
                    Put(key, random, random.Next(1500));
                    break;
            }
        }
    }

    private void Put(int key, Random random, int valueBytes) => Apply(new InternalRaftRequest { Put = PutOf(key, random, valueBytes).RequestPut });

    private void Delete(int key) => Apply(new InternalRaftRequest { DeleteRange = new DeleteRangeRequest { Key = KeyOf(key) } });

    private static RequestOp PutOf(int key, Random random, int valueBytes)
    {
        byte[] value = new byte[valueBytes];
        random.NextBytes(value);
        return new RequestOp { RequestPut = new PutRequest { Key = KeyOf(key), Value = ByteString.CopyFrom(value), Lease = random.Next(4) == 0 ? 77 : 0 } };
    }

    private static ByteString KeyOf(int key) => ByteString.CopyFromUtf8($"k{key:d4}");

    private void Compact(long revision)
    {
        Apply(new InternalRaftRequest { Compaction = new CompactionRequest { Revision = revision } });
        _model.SerializeTables();
        Checkpoint();
        Assert.True(_model.Kv.CompactPhysically(() => false));
        Assert.True(_machine.Kv.CompactPhysically(() => false));
    }

    private void Apply(InternalRaftRequest request)
    {
        ulong index = _machine.AppliedIndex + 1;
        _storage.Append(new HardState(Term, 1, index), [new Entry(Term, index, EntryType.Normal, request.ToByteArray())], sync: false);
        Assert.Null(_machine.Apply(index, Term, request, 0).Error);
        _model.Apply(index, Term, request, 0);
    }

    private void Checkpoint() =>
        Assert.True(_storage.CheckpointAsync(_machine.AppliedIndex, Term, _machine.Kv.CurrentRevision, _machine.SerializeTables()).IsCompletedSuccessfully);

    private void Restart(int seed)
    {
        Checkpoint();
        _storage.Dispose();
        _disk = _disk.Restart(seed);
        (_storage, _machine) = Open(_disk);
    }

    private static (NodeStorage Storage, EtcdStateMachine Machine) Open(SimulatedDisk disk)
    {
        var options = new StorageOptions
        {
            DataDirectory = StorageWorld.Root,
            WalSegmentBytes = 256 << 10,
            RevisionMemoryBytes = 1 << 14,
            RevisionSegmentBytes = 1 << 14,
            RevisionPageBits = 12,
            RevisionIndexBytes = 1 << 12,
            LogBytesPerOutlineByte = 1,
            ReserveBytes = 1 << 16,
            CatchUpEntries = 5,
            InlineBackgroundWork = true,
        };
        var storage = NodeStorage.Open(options, disk, TimeProvider.System, new NullObserver());
        if (storage.Recovered.Identity is null)
        {
            storage.Bootstrap(StorageWorld.Identity);
        }

        var machine = new EtcdStateMachine(s_options, storage.Revisions);
        machine.Restore(storage.Recovered.Checkpoint?.Tables ?? default, storage.Recovered.Checkpoint?.AppliedIndex ?? 0, 0);
        return (storage, machine);
    }
}
