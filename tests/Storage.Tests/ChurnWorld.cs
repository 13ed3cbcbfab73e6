using Google.Protobuf;
using WebEtcd.Raft;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Storage.Tests;

/// <summary>A state machine with little memory on a simulated disk, beside a model whose compactions leave nothing.</summary>
internal sealed class ChurnWorld : IDisposable
{
    public static readonly long LimitBytes = Ceilings.KeysOf(HeapBytes);

    public static readonly long StartLimitBytes = Ceilings.PoolOf(HeapBytes);

    /// <summary>A thousandth of the heap of the smallest node.</summary>
    private const long HeapBytes = 192_000;

    private const ulong Term = 3;

    private readonly long _quotaBytes;

    public ChurnWorld(long quotaBytes = -1)
    {
        _quotaBytes = quotaBytes;
        Model = new EtcdStateMachine(TestState.Options with { QuotaBytes = -1 }, ModelStore);
        Model.Restore(default, 0, 0);
        Open();
    }

    public SimulatedDisk Disk { get; private set; } = new();

    public NodeStorage Storage { get; private set; } = null!;

    public EtcdStateMachine Machine { get; private set; } = null!;

    public MemoryRevisionStore ModelStore { get; } = new();

    public EtcdStateMachine Model { get; }

    /// <summary>The bytes that compactions and purges have written.</summary>
    public long MovedBytes { get; private set; }

    /// <summary>The most memory that the last start has held.</summary>
    public long StartPeakBytes { get; private set; }

    /// <summary>How often the last start has read the store.</summary>
    public int StartScans { get; private set; }

    public bool IsFull => IndexSize.ChargedBytesOf(Machine, LimitBytes) >= LimitBytes;

    public long FreeIndexBytes => LimitBytes - IndexSize.IndexedBytesOf(Model);

    private long LogEnd => ((SwitchableRevisionStore)Storage.Revisions).Current.Revisions.CurrentRange().End;

    public void Put(string key, int valueBytes = 0) =>
        Apply(new InternalRaftRequest { Put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(new byte[valueBytes]) } });

    public void Delete(string key) => Apply(new InternalRaftRequest { DeleteRange = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(key) } });

    /// <summary>Applies a compaction, which <see cref="Work"/> carries out.</summary>
    public void Compact(int keptRevisions = 0)
    {
        long revision = Model.Kv.CurrentRevision - keptRevisions;
        if (revision > Model.Kv.CompactedRevision)
        {
            Apply(new InternalRaftRequest { Compaction = new CompactionRequest { Revision = revision } });
            Model.SerializeTables();
            Assert.True(Model.Kv.CompactPhysically(() => false));
        }
    }

    /// <summary>Does what the compaction thread of a node does, until that is idle.</summary>
    public void Work()
    {
        for (int run = 0; Machine.Kv.IsCompactionPending || Machine.Kv.IsPurgeDue; run++)
        {
            Assert.True(run < 1000, "the compaction does not end");
            WorkUntil(() => false);
            Checkpoint();
        }
    }

    /// <param name="shouldStop">Asked once after each step in which the store has dropped or moved records.</param>
    public void WorkUntil(Func<bool> shouldStop)
    {
        Checkpoint();
        long end = LogEnd;
        long size = Storage.Revisions.SizeInUseBytes;
        bool isStopped = false;
        Machine.Kv.CompactPhysically(() =>
        {
            isStopped = isStopped || (size != Storage.Revisions.SizeInUseBytes && shouldStop());
            size = Storage.Revisions.SizeInUseBytes;
            return isStopped;
        });
        MovedBytes += LogEnd - end;
    }

    public void Defragment()
    {
        long revision = Machine.Kv.RequestPurge();
        Work();
        Assert.True(Machine.Kv.HasPurged(revision));
    }

    public void Checkpoint() => Assert.True(
        Storage.CheckpointAsync(Machine.AppliedIndex, Term, Machine.Kv.CurrentRevision, Machine.SerializeTables()).IsCompletedSuccessfully);

    /// <summary>Keeps the WAL, and loses any part of the store that no checkpoint has synced.</summary>
    public void Crash(int seed)
    {
        Storage.Dispose();
        Disk = Disk.Restart(seed);
        Open();
    }

    public void AssertEqualsModel()
    {
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        Assert.Equal(Model.Range(all), Machine.Range(all));
        Assert.Equal(Model.Kv.CompactedRevision, Machine.Kv.CompactedRevision);
        Assert.Equal(Model.HashKept(0), Machine.HashKept(0));
    }

    public void Dispose() => Storage.Dispose();

    private void Apply(InternalRaftRequest request)
    {
        ulong index = Machine.AppliedIndex + 1;
        Storage.Append(new HardState(Term, 1, index), [new Entry(Term, index, EntryType.Normal, request.ToByteArray())], sync: false);
        Assert.Null(Machine.Apply(index, Term, request, 0).Error);
        Model.Apply(index, Term, request, 0);
    }

    private void Open()
    {
        var options = new StorageOptions
        {
            DataDirectory = StorageWorld.Root,
            WalSegmentBytes = 256 << 10,
            RevisionMemoryBytes = 1 << 14,
            RevisionSegmentBytes = 1 << 16,
            RevisionPageBits = 12,
            RevisionIndexBytes = 1 << 14,
            LogBytesPerOutlineByte = 4,
            ReserveBytes = 1 << 16,
            CatchUpEntries = 5,
            InlineBackgroundWork = true,
        };
        Storage = NodeStorage.Open(options, Disk, TimeProvider.System, new NullObserver());
        if (Storage.Recovered.Identity is null)
        {
            Storage.Bootstrap(StorageWorld.Identity);
        }

        StateMachineOptions machineOptions = TestState.Options with { QuotaBytes = _quotaBytes, MaxRestoreBytes = () => StartLimitBytes };
        Machine = new EtcdStateMachine(machineOptions, Storage.Revisions) { IndexLimitBytes = LimitBytes };
        RecoveredCheckpoint? checkpoint = Storage.Recovered.Checkpoint;
        (StartPeakBytes, StartScans) = (0, 0);
        Machine.Restore(Machine.PrepareRestore(checkpoint?.Tables ?? default, checkpoint?.AppliedIndex ?? 0, new MeasuredStart(this)), 0);
        foreach (Entry entry in Storage.Recovered.Entries)
        {
            Machine.Apply(entry.Index, Term, InternalRaftRequest.Parser.ParseFrom(entry.Data.Span), 0);
        }
    }

    private sealed class MeasuredStart(ChurnWorld world) : IRevisionStore, IRevisionVisitor
    {
        private IRevisionVisitor? _visitor;

        public long SizeBytes => world.Storage.Revisions.SizeBytes;

        public void Scan(IRevisionVisitor visitor)
        {
            _visitor = visitor;
            world.StartScans++;
            world.Storage.Revisions.Scan(this);
        }

        public void Visit(in RevisionRecordView record)
        {
            _visitor!.Visit(record);
            world.StartPeakBytes = Math.Max(world.StartPeakBytes, (_visitor as PendingRestore)?.IndexBytes ?? 0);
        }

        public bool TryRead(Revision revision, out RevisionRecord record) => world.Storage.Revisions.TryRead(revision, out record);

        public void Append(in RevisionRecord record) => throw new NotSupportedException();

        public CompactionResult Compact(Func<Revision, bool> isObsolete, Func<bool> shouldStop, bool isLazy) => throw new NotSupportedException();
    }
}
