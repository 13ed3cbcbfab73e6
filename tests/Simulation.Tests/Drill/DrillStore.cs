using Google.Protobuf;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Apply;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The storage and the state machine of one member, without consensus, so that a drill can start it thousands of times.</summary>
internal sealed class DrillStore(SimulatedDisk disk) : IDisposable
{
    private const ulong Term = 1;

    private static readonly StorageOptions s_options =
        NodeSizes.Of(WorldSettings.Quiet(founders: 1)) with { RevisionSegmentBytes = 1 << 14, RevisionMemoryBytes = 1 << 15, ReserveBytes = 1 << 14 };

    private NodeStorage? _storage;
    private EtcdStateMachine? _machine;

    public SimulatedDisk Disk { get; private set; } = disk;

    public NodeStorage Storage => _storage!;

    public EtcdStateMachine Machine => _machine!;

    public void Start()
    {
        _storage = NodeStorage.Open(s_options, Disk, TimeProvider.System, new DeferredStorageObserver(new NodeMeters()));
        if (Storage.Recovered.Identity is null)
        {
            Storage.Bootstrap(new NodeIdentity(1, 1));
        }

        _machine = new EtcdStateMachine(TestState.Options with { QuotaBytes = -1, MemberId = 1 }, Storage.Revisions);
        Machine.Restore(Storage.Recovered.Checkpoint?.Tables ?? default, Storage.Recovered.Checkpoint?.AppliedIndex ?? 0, nowMs: 0);
    }

    public void Restart()
    {
        Apply(null);
        Checkpoint();
        Dispose();
        Start();
    }

    public IMessage? Apply(InternalRaftRequest? request)
    {
        ulong index = Machine.AppliedIndex + 1;
        Storage.Append(new HardState(Term, 1, index), [new Entry(Term, index, EntryType.Normal, default)], sync: false);
        ApplyResult result = Machine.Apply(index, Term, request, nowMs: 0);
        Assert.Null(result.Error);
        return result.Response;
    }

    public void Checkpoint() =>
        Storage.CheckpointAsync(Machine.AppliedIndex, Term, Machine.Kv.CurrentRevision, Machine.SerializeTables()).GetAwaiter().GetResult();

    /// <summary>Sends a snapshot to a member with an empty disk, and goes on as that member.</summary>
    public void MoveBySnapshot()
    {
        using NodeStorage sender = Storage;
        using StoredSnapshot snapshot = sender.OpenSnapshot(1)!;
        Disk = new SimulatedDisk();
        Start();

        byte[] bytes = new byte[snapshot.Length];
        snapshot.Read(0, bytes);
        SnapshotManifest manifest = snapshot.Manifest;
        PendingRestore restore = Machine.BeginRestore(manifest.Tables, manifest.AppliedIndex);
        using IncomingSnapshot incoming = Storage.ReceiveSnapshot(manifest, () => restore);
        incoming.Write(0, bytes);
        incoming.Complete();
        PreparedRestore prepared = incoming.Read(store => restore.Finish(store));
        Storage.InstallSnapshot(incoming, new HardState(Term, 1, manifest.AppliedIndex));
        Machine.Restore(prepared, nowMs: 0);
    }

    public void Dispose()
    {
        _storage?.Dispose();
        _storage = null;
    }
}
