using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

[Collection(nameof(RealThreads))]
public sealed class AddressLimitTests
{
    private static readonly ByteString s_key = ByteString.CopyFromUtf8("key");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_that_is_out_of_addresses_raises_the_alarm_and_still_reads_and_deletes(bool isWrittenTo)
    {
        var disk = new SimulatedDisk();
        await using (SimulatedNode empty = await StartAsync(disk))
        {
            await empty.ReadAllAsync();
        }

        string store = Path.GetDirectoryName(disk.Named("tables-")[0])!;
        (RecoveredCheckpoint checkpoint, CheckpointRange range) = CheckpointFile.Read(disk, store, CheckpointFile.FindNewest(disk.List(store))!.Value);
        const long Address = StorageView.RefusedFromWrittenBytes - 64;
        CheckpointFile.Write(disk, store, checkpoint, range with { Begin = Address, End = Address });

        await using SimulatedNode node = await StartAsync(disk);
        node.DiskMonitor.CheckAddresses();
        await node.ReadAllAsync();
        await PutAsync(node);
        if (isWrittenTo)
        {
            Assert.Equal(EtcdErrors.NoSpace, (await Assert.ThrowsAsync<EtcdException>(() => PutAsync(node))).Error);
        }
        else
        {
            node.DiskMonitor.CheckAddresses();
        }

        using var patience = new CancellationTokenSource(SimulatedNode.Patience);
        while (!node.Runtime.State.Machine.Alarms.IsActive(AlarmType.Nospace))
        {
            await Task.Delay(10, patience.Token);
        }

        Assert.Single((await node.ReadAllAsync()).Kvs);
        Assert.Equal(1, (await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = s_key }, CallContext.None)).Deleted);
    }

    /// <summary>FasterKV counts pages with 31 bits, so the smallest ones would end earlier.</summary>
    private static Task<SimulatedNode> StartAsync(SimulatedDisk disk) =>
        SimulatedNode.StartAsync(disk, [], derived => SimulatedNode.Shrink(derived) with { RevisionPageBits = 17 });

    private static async Task PutAsync(SimulatedNode node) => await node.Keys.PutAsync(new PutRequest { Key = s_key }, CallContext.None);
}
