using Google.Protobuf;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

/// <summary>
/// A node starts on a stopped, killed or restored directory of which one file is damaged. It must serve exactly the acknowledged state, or refuse,
/// name a file, and serve that state once the file is put back.
/// </summary>
[Collection(nameof(RealThreads))]
[Trait(Needs.Trait, Needs.Time)]
public sealed class DamagedDirectoryTests
{
    private const int CasesPerSeed = 15;

    private enum Origin
    {
        Stopped,
        Killed,
        Restored,
    }

    public static TheoryData<int> SeedData => [.. Seeds.Of(LongRun.Count(quick: 3, medium: 45, large: 300))];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(SeedData))]
    public Task A_node_serves_the_acknowledged_state_or_names_the_damaged_file(int seed) => Seeds.ReplayableAsync(seed, async () =>
    {
        var origin = (Origin)(seed % 3);
        (SimulatedDisk intact, SimulatedDisk older, State expected) = await WriteAsync(seed, origin, "own");
        SimulatedDisk foreign = (await WriteAsync(seed, origin, "foreign")).Disk;
        var random = new Random(seed);
        for (int i = 0; i < CasesPerSeed; i++)
        {
            var damage = FileDamage.Draw(random, intact, older, foreign);
            string? violation = await FindViolationAsync(intact, damage, expected);
            Assert.True(violation is null, $"{origin}, {damage}: {violation}");
        }
    });

    private static async Task<string?> FindViolationAsync(SimulatedDisk intact, FileDamage damage, State expected)
    {
        SimulatedDisk disk = intact.Copy();
        disk.Put(damage.Path, damage.Content);
        (State? served, Exception? refusal) = await ServeAsync(disk, readsHistory: !damage.MayLookLikePadding);
        if (served is not null)
        {
            bool isAllowed = damage.MayLookLikePadding ? served.Keys == expected.Keys : damage.MayShortenLog && expected.Continues(served);
            return served == expected || isAllowed ? null : $"it serves {served}, and not {expected}";
        }

        if (refusal is not StorageException { Path: not null })
        {
            return $"it names no file: {refusal}";
        }

        // A crash keeps what the refused start has done to the other files.
        disk = disk.Restart(0, CrashStyle.KeepAll);
        disk.Put(damage.Path, intact.Contents(damage.Path));
        (served, Exception? again) = await ServeAsync(disk, readsHistory: true);
        return served == expected ? null : $"after '{refusal.Message}', and with the file put back, it gives {served}{again}";
    }

    private static async Task<(State? Served, Exception? Refusal)> ServeAsync(SimulatedDisk disk, bool readsHistory)
    {
        SimulatedNode node;
        try
        {
            node = await SimulatedNode.StartAsync(disk, TokenFlag("own"));
        }
        catch (StorageException refusal)
        {
            return (null, refusal);
        }

        await using (node)
        {
            try
            {
                return (await ReadAsync(node, readsHistory), null);
            }
            catch (Exception error) when (error is StorageException or EtcdException or InvalidOperationException)
            {
                return (null, StorageException.FindDamage(node.FailStop.Failure) ?? error);
            }
        }
    }

    private static async Task<State> ReadAsync(SimulatedNode node, bool readsHistory = true)
    {
        RangeResponse all = await node.ReadAllAsync().WaitAsync(SimulatedNode.Patience);
        MvccStore store = node.Runtime.State.Machine.Kv;
        var events = new List<Event>();
        if (readsHistory)
        {
            store.ReadEvents(Math.Max(2, store.CompactedRevision + 1), all.Header.Revision, int.MaxValue, events);
        }

        static string Describe(KeyValue pair) => $"{pair.Key.ToStringUtf8()}@{pair.ModRevision}={Crc32C.Compute(pair.Value.Span):x} ";
        return new State(all.Header.Revision, string.Concat(all.Kvs.Select(Describe)), string.Concat(events.Select(one => Describe(one.Kv))));
    }

    /// <summary>Lives twice, with a compaction in the first life. The same seed gives values of the same lengths for each cluster.</summary>
    private static async Task<(SimulatedDisk Disk, SimulatedDisk Older, State State)> WriteAsync(int seed, Origin origin, string cluster)
    {
        var random = new Random(seed);
        var disk = new SimulatedDisk();
        if (origin == Origin.Restored)
        {
            await RestoreAsync(disk, random, cluster);
        }
        else
        {
            await using SimulatedNode first = await SimulatedNode.StartAsync(disk, TokenFlag(cluster));
            long revision = await ChangeAsync(first, random, cluster, count: 80);
            await first.Keys.CompactAsync(new CompactionRequest { Revision = revision - 5, Physical = true }, CallContext.None);
        }

        SimulatedDisk older = disk.Copy();
        await using SimulatedNode node = await SimulatedNode.StartAsync(disk, TokenFlag(cluster));
        await ChangeAsync(node, random, cluster, count: random.Next(5, 60));
        State state = await ReadAsync(node);
        if (origin == Origin.Stopped)
        {
            await node.DisposeAsync();
        }

        return (disk.Restart(seed, CrashStyle.KeepAll), older, state);
    }

    private static async Task<long> ChangeAsync(SimulatedNode node, Random random, string cluster, int count)
    {
        long revision = (await ReadAsync(node)).Revision;
        for (int i = 0; i < count; i++)
        {
            IEnumerable<RequestOp> operations = Enumerable.Range(random.Next(60), random.Next(1, 4)).Select(key => random.Next(7) == 0
                ? new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = KeyOf(key) } }
                : new RequestOp { RequestPut = new PutRequest { Key = KeyOf(key), Value = ValueOf(random, cluster) } });
            revision = (await node.Keys.TxnAsync(new TxnRequest { Success = { operations } }, CallContext.None)).Header.Revision;
        }

        return revision;
    }

    private static Task<RestoreResult> RestoreAsync(SimulatedDisk disk, Random random, string cluster)
    {
        const int Revision = 81;
        IEnumerable<RevisionRecord> records = Enumerable.Range(2, Revision - 1).Select(main => new RevisionRecord(
            new Revision(main, 0),
            RestoredState.RaftIndex,
            IsTombstone: false,
            new KeyValue { Key = KeyOf(main), Value = ValueOf(random, cluster), CreateRevision = main, ModRevision = main, Version = 1 }));
        var state = new RestoredState("a backup", new StateTables { Format = 1, CurrentRevision = Revision }, [.. records], Origins: []);
        var target = new RestoreTarget(
            NodeSizes.Parse(["--data-dir", NodeSizes.DataDirectory, TokenFlag(cluster)]),
            disk,
            SimulatedNode.Shrink(new StorageOptions { DataDirectory = NodeSizes.DataDirectory }));
        var record = new RestoreRecord { SourceRevision = Revision, StartRevision = Revision + 1000 };
        return SnapshotRestore.WriteAsync(target, state, record, new RestoreRules(), TimeProvider.System);
    }

    private static string TokenFlag(string cluster) => $"--initial-cluster-token={cluster}";

    private static ByteString KeyOf(int number) => ByteString.CopyFromUtf8($"k{number:D3}");

    /// <summary>Most records have 128 bytes, so that a lost sector begins and ends between two of them.</summary>
    private static ByteString ValueOf(Random random, string cluster) =>
        ByteString.CopyFromUtf8($"{cluster[0]}{random.Next()}".PadRight(random.Next(8) == 0 ? 40 + (128 * random.Next(12)) : 40, '.'));

    private sealed record State(long Revision, string Keys, string History)
    {
        public bool Continues(State earlier) => earlier.Revision < Revision && History.StartsWith(earlier.History, StringComparison.Ordinal);
    }
}
