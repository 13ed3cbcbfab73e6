using Google.Protobuf;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

/// <summary>
/// A node runs alone through stops and losses of power, and is then given the settings of a cluster. It must give way if no client has tried to
/// write, and must never give way if it has acknowledged a write, or would serve one after a start.
/// </summary>
[Collection(nameof(RealThreads))]
[Trait(Needs.Trait, Needs.Time)]
public sealed class LoneMemberTests
{
    private const string LostWrite = "a node with a write gives way";

    private static readonly ByteString s_key = ByteString.CopyFromUtf8("key");
    private static readonly NodeOptions s_options = NodeSizes.Parse(["--data-dir", NodeSizes.DataDirectory]);

    public static TheoryData<int> SeedData => [.. Seeds.Of(24)];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(SeedData))]
    public Task Only_a_node_that_was_never_written_to_gives_way(int seed) =>
        Seeds.ReplayableAsync(seed, async () => Assert.Null(await FindViolationAsync(seed, LoneMember.Read)));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_rule_that_overlooks_the_log_after_the_checkpoint_is_found()
    {
        static LoneMember? Overlook(NodeStorage storage, string? rootPassword) =>
            LoneMember.Read(storage, rootPassword) is { } own ? own with { IsWritten = storage.Recovered.Checkpoint?.Revision > 1 } : null;

        for (int seed = 1; await FindViolationAsync(seed, Overlook) != LostWrite; seed++)
        {
            Assert.True(seed < 100, "the planted bug is not found");
        }
    }

    private static async Task<string?> FindViolationAsync(int seed, Func<NodeStorage, string?, LoneMember?> read)
    {
        var random = new Random(seed);
        var disk = new SimulatedDisk();
        bool wasTried = false;
        bool wasAcknowledged = false;
        for (int lives = random.Next(1, 4); lives > 0; lives--)
        {
            SimulatedNode node = await SimulatedNode.StartAsync(disk);
            await node.ReadStateAsync(new History());
            if (random.Next(3) == 0)
            {
                disk.FailAt(disk.Operations + random.Next(1, 6), DiskFault.Crash);
            }

            bool writes = random.Next(3) == 0;
            wasTried |= writes;
            wasAcknowledged |= await TryAsync(() => writes ? WriteAsync(node, random.Next(3)) : CompactAsync(node)) && writes;

            // Without an orderly stop there is no last checkpoint.
            SimulatedDisk? crashed = random.Next(2) == 0 ? disk.Restart(random.Next()) : null;
            await TryAsync(() => node.DisposeAsync().AsTask());
            disk = crashed ?? disk.Restart(random.Next());
        }

        LoneVerdict verdict;
        using (NodeStorage storage = OpenedDataDirectory.Open(s_options, disk, TimeProvider.System, SimulatedNode.Shrink).Storage)
        {
            verdict = LoneRules.Decide(JoinSettings.Of(s_options), configuredSize: 3, read(storage, null)!);
        }

        await using SimulatedNode last = await SimulatedNode.StartAsync(disk);
        StoreState state = await last.ReadStateAsync(new History());
        return verdict switch
        {
            LoneVerdict.GiveWay => wasAcknowledged || state.Revision > 1 || state.Leases.Count > 0 ? LostWrite : null,
            LoneVerdict.StayAlone => wasTried ? null : "a node without a write stays alone",
            _ => $"the verdict is {verdict}",
        };
    }

    private static async Task WriteAsync(SimulatedNode node, int kind)
    {
        if (kind == 0)
        {
            await node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 3600 }, CallContext.None);
            return;
        }

        await node.Keys.PutAsync(new PutRequest { Key = s_key }, CallContext.None);
        if (kind == 1)
        {
            await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = s_key }, CallContext.None);
        }
    }

    /// <summary>A node compacts by itself too.</summary>
    private static async Task CompactAsync(SimulatedNode node) => await node.Keys.CompactAsync(new CompactionRequest { Revision = 1 }, CallContext.None);

    private static async Task<bool> TryAsync(Func<Task> action)
    {
        try
        {
            await action().WaitAsync(SimulatedNode.Patience);
            return true;
        }
        catch (Exception error) when (error is EtcdException or IOException or StorageException)
        {
            return false;
        }
    }
}
