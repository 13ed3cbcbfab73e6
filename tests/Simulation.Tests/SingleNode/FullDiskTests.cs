using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

/// <summary>A node whose disk is full refuses requests that need space, serves the others, and recovers by itself when there is space again.</summary>
[Collection(nameof(RealThreads))]
[Trait(Gate.Trait, Gate.Only)]
public sealed class FullDiskTests
{
    private readonly SortedDictionary<string, string> _acknowledged = new(StringComparer.Ordinal);

    [Fact]
    public async Task A_full_disk_raises_the_alarm_and_room_ends_it()
    {
        var disk = new SimulatedDisk { Capacity = 1 << 20 };
        await using (SimulatedNode node = await SimulatedNode.StartAsync(disk))
        {
            await node.DiskMonitor.StartAsync(CancellationToken.None);
            int next = await FillAsync(node, 0);
            await UntilAsync(() => Alarms(node).Count == 1);
            Assert.Equal(node.Runtime.Identity.MemberId, Alarms(node)[0].MemberID);
            await AssertWholeAsync(node);

            // Deletions, compactions and checkpoints still work, and free space.
            await DeleteAsync(node, _acknowledged.Keys.First());
            long revision = node.Runtime.State.Machine.Kv.CurrentRevision;
            await node.Keys.CompactAsync(new CompactionRequest { Revision = revision, Physical = true }, CallContext.None).AsTask().WaitAsync(SimulatedNode.Patience);
            await AssertWholeAsync(node);
            Assert.Null(node.FailStop.Failure);

            disk.Capacity *= 4;
            await UntilAsync(() => Alarms(node).Count == 0);
            await PutAsync(node, next);
            await node.DiskMonitor.StopAsync(CancellationToken.None);
        }

        await using SimulatedNode again = await SimulatedNode.StartAsync(disk.Restart(1, CrashStyle.LoseAll));
        await AssertWholeAsync(again);
    }

    [Fact]
    public async Task Deleting_and_compacting_alone_make_room_on_a_full_disk()
    {
        var disk = new SimulatedDisk { Capacity = 1 << 20 };
        await using SimulatedNode node = await SimulatedNode.StartAsync(disk);
        await node.DiskMonitor.StartAsync(CancellationToken.None);
        int next = await FillAsync(node, 0);
        await UntilAsync(() => Alarms(node).Count == 1);
        foreach (string key in _acknowledged.Keys.ToArray())
        {
            await DeleteAsync(node, key);
        }

        await node.Keys.CompactAsync(new CompactionRequest { Revision = node.Runtime.State.Machine.Kv.CurrentRevision, Physical = true }, CallContext.None).AsTask().WaitAsync(SimulatedNode.Patience);
        await UntilAsync(() => Alarms(node).Count == 0);
        await PutAsync(node, next);
        await AssertWholeAsync(node);
        await node.DiskMonitor.StopAsync(CancellationToken.None);
    }

    /// <param name="before">The number of keys decides where in its segment the log is when the disk gets full.</param>
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(12)]
    [InlineData(30)]
    public async Task A_disk_that_root_has_filled_leaves_reads_and_deletions_also_after_a_restart(int before)
    {
        var disk = new SimulatedDisk();
        await using (SimulatedNode node = await SimulatedNode.StartAsync(disk))
        {
            for (int i = 0; i < before; i++)
            {
                await PutAsync(node, i);
            }
        }

        int next;
        await using (SimulatedNode node = await SimulatedNode.StartAsync(disk))
        {
            await AssertWholeAsync(node);
            disk.IsFilledByRoot = true;
            next = await FillAsync(node, before);
            await DeleteAsync(node, _acknowledged.Keys.First());
            await AssertWholeAsync(node);
            Assert.Null(node.FailStop.Failure);
        }

        disk = disk.Restart(before);
        await using (SimulatedNode node = await SimulatedNode.StartAsync(disk))
        {
            await node.DiskMonitor.StartAsync(CancellationToken.None);
            await AssertWholeAsync(node);
            await DeleteAsync(node, _acknowledged.Keys.First());
            await UntilAsync(() => Alarms(node).Count == 1);

            disk.IsFilledByRoot = false;
            await UntilAsync(() => Alarms(node).Count == 0);
            await PutAsync(node, next);
            await node.DiskMonitor.StopAsync(CancellationToken.None);
        }

        await using SimulatedNode again = await SimulatedNode.StartAsync(disk.Restart(1, CrashStyle.LoseAll));
        await AssertWholeAsync(again);
    }

    private static IReadOnlyList<AlarmMember> Alarms(SimulatedNode node) => node.Runtime.State.Machine.Alarms.Get(AlarmType.Nospace);

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var patience = new CancellationTokenSource(SimulatedNode.Patience);
        while (!condition())
        {
            await Task.Delay(20, patience.Token);
        }
    }

    /// <summary>Puts until a put is refused for lack of space, and returns its number.</summary>
    private async Task<int> FillAsync(SimulatedNode node, int from)
    {
        for (int i = from; i < from + 10_000; i++)
        {
            try
            {
                await PutAsync(node, i);
            }
            catch (EtcdException error)
            {
                Assert.Equal(EtcdErrors.NoSpace, error.Error);
                return i;
            }
        }

        throw new InvalidOperationException("the disk does not get full");
    }

    private async Task PutAsync(SimulatedNode node, int number)
    {
        string key = $"key-{number:D5}";
        string value = new((char)('a' + (number % 26)), 2000);
        await node.Keys.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) }, CallContext.None).AsTask().WaitAsync(SimulatedNode.Patience);
        _acknowledged[key] = value;
    }

    private async Task DeleteAsync(SimulatedNode node, string key)
    {
        await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(key) }, CallContext.None).AsTask().WaitAsync(SimulatedNode.Patience);
        _acknowledged.Remove(key);
    }

    private async Task AssertWholeAsync(SimulatedNode node)
    {
        RangeResponse all = await node.Keys.RangeAsync(Workload.Everything(), CallContext.None).AsTask().WaitAsync(SimulatedNode.Patience);
        Assert.Equal(_acknowledged, all.Kvs.ToDictionary(kv => kv.Key.ToStringUtf8(), kv => kv.Value.ToStringUtf8()));
    }
}
