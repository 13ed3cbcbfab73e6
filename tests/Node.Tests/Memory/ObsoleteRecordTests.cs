using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>What an assembled node does with the records that compactions have left in its store.</summary>
public sealed class ObsoleteRecordTests
{
    private const int DeletedKeys = 100;
    private const int NameBytes = 80_000;

    private readonly string _directory = Directory.CreateTempSubdirectory("webetcd-obsolete-").FullName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_start_with_a_small_heap_does_not_index_the_keys_whose_deletion_is_compacted()
    {
        AuthNode node = await AuthNode.StartAsync(_directory, []);
        NodeOptions options = node.Get<NodeOptions>();
        using (await node.Get<CompactionWorker>().HoldAsync(Cancellation))
        {
            await DeleteAndCompactAsync(node, DeletedKeys);
            await node.StopAsync();
        }

        // The second scan finds the deletions, and the third leaves their keys out.
        Assert.Equal(3, CountScans(options, heapBytes: DeletedKeys * NameBytes / 4));
        Assert.Equal(1, CountScans(options, heapBytes: 1L << 30));
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_purge_logs_its_reason_and_an_ordinary_compaction_does_not()
    {
        var logs = new CapturedLogs();
        await using AuthNode node = await AuthNode.StartAsync(_directory, [], services => services.AddLogging(log => log.AddProvider(logs)));
        CompactionWorker compaction = node.Get<CompactionWorker>();
        await DeleteAndCompactAsync(node, keys: 1);
        await compaction.WaitUntilFinishedAsync(Cancellation).Soon();
        Assert.Empty(Purges());

        Task purge;
        using (await compaction.HoldAsync(Cancellation))
        {
            await DeleteAndCompactAsync(node, keys: 1);
            purge = compaction.PurgeAsync(Cancellation);
        }

        await purge.Soon();
        Assert.Contains("because a client has requested a defragmentation", Assert.Single(Purges()), StringComparison.Ordinal);

        IEnumerable<string> Purges() => logs.Lines.Select(line => line.Text).Where(text => text.StartsWith("Purging", StringComparison.Ordinal));
    }

    private static async Task DeleteAndCompactAsync(AuthNode node, int keys)
    {
        await Task.WhenAll(Enumerable.Range(0, keys).Select(i => PutAsync($"gone/{i}/".PadRight(NameBytes, 'n'))));
        var deletion = new DeleteRangeRequest { Key = AuthNode.Bytes("gone/"), RangeEnd = AuthNode.Bytes("gone0") };
        await node.Keys.DeleteRangeAsync(deletion, CallContext.None);
        long revision = (await PutAsync("kept")).Header.Revision;
        await node.Keys.CompactAsync(new CompactionRequest { Revision = revision }, CallContext.None);

        Task<PutResponse> PutAsync(string key) => node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key) }, CallContext.None).AsTask();
    }

    /// <summary>Recovers a node, and lets it read its store once more. The storage keeps its memory, because this heap is too small.</summary>
    private static int CountScans(NodeOptions options, long heapBytes)
    {
        var environment = new NodeEnvironment(new PhysicalDisk(), TimeProvider.System, static (_, _) => new FakeLinks());
        var directory = OpenedDataDirectory.Open(options, environment.Disk, environment.Time, environment.AdjustStorage);
        var failStop = new FailStop(new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance), NullLogger<FailStop>.Instance);
        using var node = NodeRuntime.Open(
            options, environment, directory with { Memory = new MemoryBudget(heapBytes) }, _ => ClusterStart.Found(options), failStop,
            NullLoggerFactory.Instance);
        EtcdStateMachine machine = node.State.Machine;
        Assert.Equal(1, machine.Kv.KeyCount);
        var store = new CountedStore(node.State.Storage.Revisions);
        machine.PrepareRestore(machine.DescribeTables(), machine.AppliedIndex, store);
        return store.Scans;
    }

    private sealed class CountedStore(IRevisionStore store) : IRevisionStore
    {
        public int Scans { get; private set; }

        public long SizeBytes => store.SizeBytes;

        public void Append(in RevisionRecord record) => throw new NotSupportedException();

        public bool TryRead(Revision revision, out RevisionRecord record) => store.TryRead(revision, out record);

        public CompactionResult Compact(Func<Revision, bool> isObsolete, Func<bool> shouldStop, bool isLazy) => throw new NotSupportedException();

        public void Scan(IRevisionVisitor visitor)
        {
            Scans++;
            store.Scan(visitor);
        }
    }
}
