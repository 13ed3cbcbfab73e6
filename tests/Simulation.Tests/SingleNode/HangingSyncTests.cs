using Google.Protobuf;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

/// <summary>The storage on real threads, while the syncs of some of its files hang.</summary>
public sealed class HangingSyncTests : IDisposable
{
    private readonly HangingDisk _disk = new(new SimulatedDisk());
    private readonly NodeStorage _storage;

    public HangingSyncTests()
    {
        _storage = Open(_disk);
        _storage.Bootstrap(new NodeIdentity(1, 1));
        _storage.Append(new HardState(1, 0, 1), [EntryOf(1, 1)], sync: true);
    }

    public void Dispose()
    {
        _disk.Resumed.TrySetResult();
        _storage.Dispose();
    }

    [Fact]
    public async Task A_batch_is_not_durable_while_its_sync_hangs()
    {
        _disk.HangingName = "raft.wal";
        long batch = _storage.Enqueue(null, [EntryOf(1, 2)]);
        Task flush = LongWork.RunAsync(() => _storage.Flush());
        await Patience.UntilAsync(() => _disk.Hung.Task.IsCompleted && _storage.View().RunningSync > TimeSpan.Zero);
        Assert.Equal(batch - 1, _storage.DurableBatch);

        _disk.Resumed.SetResult();
        await flush.Soon();
        Assert.Equal(batch, _storage.DurableBatch);
    }

    [Fact]
    public async Task A_checkpoint_waits_for_the_queued_replacement_of_an_entry_that_the_log_has()
    {
        // The first checkpoint waits before it writes its tables.
        await _storage.CheckpointAsync(appliedIndex: 1, appliedTerm: 1, revision: 1, new byte[1]).Soon();
        _disk.HangingName = "raft.wal";
        _storage.Enqueue(null, [EntryOf(1, 2)]);
        Task flush = LongWork.RunAsync(() => _storage.Flush());

        // Neither the view nor the queue may wait for that sync.
        await Task.Run(() => Patience.UntilAsync(() => _disk.Hung.Task.IsCompleted && _storage.View().RunningSync > TimeSpan.Zero)).Soon();
        long replacement = await LongWork.RunAsync(() => _storage.Enqueue(new HardState(2, 0, 2), [EntryOf(2, 2)])).Soon();
        Task checkpoint = _storage.CheckpointAsync(appliedIndex: 2, appliedTerm: 2, revision: 1, new byte[1]);
        await Patience.UntilAsync(() => _disk.Inner.Files().Count(path => Path.GetFileName(path).StartsWith("tables-", StringComparison.Ordinal)) == 2);
        Assert.False(checkpoint.IsCompleted);

        _disk.Resumed.SetResult();
        await Task.WhenAll(flush, checkpoint).Soon();
        Assert.Equal(replacement, _storage.DurableBatch);
        Checks.DurableLog durable = new Checks.DurableLog().Refresh(_disk.Inner);
        ulong term = durable.Entries.FindTerm(2) ?? 0;
        Assert.Equal((2UL, 2UL), (durable.CheckpointIndex, term));
    }

    [Fact]
    public async Task The_store_begins_new_files_while_the_sync_of_a_checkpoint_hangs()
    {
        int CountFiles() => _disk.Inner.Files().Count(path => path.Contains("rev.log", StringComparison.Ordinal));

        AppendValues(2, 3);
        _disk.HangingName = "rev.log";
        Task checkpoint = _storage.CheckpointAsync(appliedIndex: 1, appliedTerm: 1, revision: 3, new byte[1]);
        await _disk.Hung.Task.Soon();
        int files = CountFiles();

        await LongWork.RunAsync(() => AppendValues(4, 200)).Soon();

        Assert.True(CountFiles() > files);
        _disk.Resumed.SetResult();
        await checkpoint.Soon();
    }

    private static Entry EntryOf(ulong term, ulong index) => new(term, index, EntryType.Normal, new byte[8]);

    private static NodeStorage Open(IDisk disk) => NodeStorage.Open(
        NodeSizes.Of(WorldSettings.Quiet(1), runsInline: false), disk, TimeProvider.System, new DeferredStorageObserver(new NodeMeters()));

    private void AppendValues(long first, long last)
    {
        for (long revision = first; revision <= last; revision++)
        {
            var pair = new KeyValue { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new byte[500]), ModRevision = revision };
            _storage.Revisions.Append(new RevisionRecord(new Revision(revision, 0), 1, IsTombstone: false, pair));
        }
    }

    private sealed class HangingDisk(SimulatedDisk inner) : TimedDisk(inner, static () => { })
    {
        public string? HangingName { get; set; }

        public TaskCompletionSource Hung { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Resumed { get; } = new();

        protected override void Sync(IDiskFile file)
        {
            if (HangingName is { } name && file.Path.Contains(name, StringComparison.Ordinal))
            {
                Hung.TrySetResult();
                Resumed.Task.Wait();
            }

            base.Sync(file);
        }
    }
}
