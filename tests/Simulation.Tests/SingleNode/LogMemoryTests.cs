using Google.Protobuf;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

/// <summary>A running node keeps no objects for applied entries, because the garbage collector would have to move them.</summary>
[Collection(nameof(RealThreads))]
public sealed class LogMemoryTests
{
    [Fact]
    public async Task Applied_entries_are_packed_and_recovered_entries_are_released()
    {
        await using SimulatedNode node = await SimulatedNode.StartAsync(new SimulatedDisk());
        for (int put = 0; put < 2; put++)
        {
            await node.Keys.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("key") }, CallContext.None);
        }

        EntryStore log = node.Runtime.Consensus.Log;
        Entry ReadFirstPut() => log.Read(log.LastIndex - 1, log.LastIndex - 1)[0];

        var reads = new TaskCompletionSource<(Entry, Entry)>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Runtime.Consensus.Inbox.Post(_ => reads.SetResult((ReadFirstPut(), ReadFirstPut())));
        (Entry first, Entry second) = await reads.Task.WaitAsync(SimulatedNode.Patience, TestContext.Current.CancellationToken);

        // Each read of a packed entry returns a new copy.
        Assert.NotSame(first, second);
        Assert.Throws<InvalidOperationException>(() => node.Runtime.State.Storage.Recovered.Entries);
    }
}
