using Google.Protobuf;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Storage.Tests;

/// <summary>A state machine on a simulated disk, opened as a start opens it. A page has 4 KiB, and a file four pages.</summary>
internal sealed class StoredMachine : IDisposable
{
    internal const int PageBytes = 4096;

    /// <summary>The length in the log of what <see cref="Put"/> writes, so that records end at the end of each page but the first.</summary>
    internal const int RecordBytes = 128;

    internal static readonly StorageOptions Options = new()
    {
        DataDirectory = StorageWorld.Root,
        WalSegmentBytes = 64 << 10,
        RevisionMemoryBytes = 1 << 14,
        RevisionSegmentBytes = 1 << 14,
        RevisionPageBits = 12,
        RevisionIndexBytes = 1 << 14,
        LogBytesPerOutlineByte = 1,
        ReserveBytes = 1 << 16,
        InlineBackgroundWork = true,
    };

    internal StoredMachine(SimulatedDisk disk, StorageOptions? options = null, ulong clusterId = 0xC1)
    {
        Storage = NodeStorage.Open(options ?? Options, disk, TimeProvider.System, new NullObserver());
        try
        {
            if (Storage.Recovered.Identity is null)
            {
                Storage.Bootstrap(new NodeIdentity(clusterId, 0xA1));
            }

            Machine = new EtcdStateMachine(TestState.Options with { ClusterId = clusterId }, Storage.Revisions);
            Storage.RestoreInto(Machine, nowMs: 0);
            foreach (Entry entry in Storage.Recovered.Entries)
            {
                Machine.Apply(entry.Index, entry.Term, InternalRaftRequest.Parser.ParseFrom(entry.Data.Span), 0);
            }
        }
        catch
        {
            Storage.Dispose();
            throw;
        }
    }

    internal NodeStorage Storage { get; }

    internal EtcdStateMachine Machine { get; }

    internal RevisionStore Store => ((SwitchableRevisionStore)Storage.Revisions).Current.Revisions;

    internal static StorageException Refusal(SimulatedDisk disk) => Assert.Throws<StorageException>(() => new StoredMachine(disk).Dispose());

    internal static long KeysOf(SimulatedDisk disk)
    {
        using var node = new StoredMachine(disk);
        node.Storage.ThrowIfLogLost();
        return node.Machine.Kv.KeyCount;
    }

    public void Dispose() => Storage.Dispose();

    internal void Put(int count, int first = 0)
    {
        foreach (int number in Enumerable.Range(first, count))
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{number:D3}"), Value = ByteString.CopyFromUtf8(new string('v', 40)) };
            Apply(new InternalRaftRequest { Put = put });
        }
    }

    /// <summary>Afterwards no count of revisions covers the records.</summary>
    internal void Compact() => Apply(new InternalRaftRequest { Compaction = new CompactionRequest { Revision = Machine.Kv.CurrentRevision } });

    internal void Checkpoint() =>
        Storage.CheckpointAsync(Machine.AppliedIndex, 1, Machine.Kv.CurrentRevision, Machine.SerializeTables()).GetAwaiter().GetResult();

    internal StorageException? Scrub()
    {
        Storage.Verifier.RequestPassSince(TimeProvider.System.GetTimestamp());
        while (Storage.Verifier.Step(TimeSpan.Zero, pause: static () => { }))
        {
            // The steps end with the pass, or with damage.
        }

        return Storage.Verifier.Damage;
    }

    private void Apply(InternalRaftRequest request)
    {
        ulong index = Machine.AppliedIndex + 1;
        Storage.Append(new HardState(1, 1, index), [new Entry(1, index, EntryType.Normal, request.ToByteArray())], sync: true);
        Assert.Null(Machine.Apply(index, 1, request, 0).Error);
    }
}
