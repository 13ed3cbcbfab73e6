using Google.Protobuf;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>The key index of a snapshot, beside the connections of its receiver.</summary>
public sealed class ArrivingIndexTests
{
    private const int Keys = 200;

    private readonly MemoryBudget _budget = MemoryBudget.OfProcess(Ceilings.MinLimitBytes);
    private readonly MemoryRevisionStore _records = new();
    private readonly EtcdStateMachine _leader;
    private readonly EtcdStateMachine _follower = Start(new MemoryRevisionStore());

    /// <summary>Each key has three versions.</summary>
    public ArrivingIndexTests()
    {
        _leader = Start(_records);
        for (int i = 0; i < 3 * Keys; i++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"key{i % Keys}") };
            Assert.Null(_leader.Apply(_leader.AppliedIndex + 1, 1, new InternalRaftRequest { Put = put }, 0).Error);
        }
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(2000, false)]
    public void It_is_not_built_in_memory_that_clients_hold_and_its_size_is_known_anyway(long moreBytes, bool hasIndex)
    {
        long indexBytes = IndexSize.BytesOf(_leader);
        PendingRestore restore = _follower.BeginRestore(
            _leader.SerializeTables(), _leader.AppliedIndex, () => _budget.BothIndexesBytes);

        // The connections come after the transfer has begun.
        _budget.Clients.Take(_budget.BothIndexesBytes - indexBytes - 1000 + moreBytes);
        _records.Scan(restore);

        Assert.Equal(hasIndex, restore.Finish(_records).HasIndex);
        Assert.InRange(restore.ExpectedIndexBytes, indexBytes, indexBytes + 1000);
    }

    private static EtcdStateMachine Start(MemoryRevisionStore store)
    {
        var machine = new EtcdStateMachine(TestState.Options with { MemberId = 7 }, store);
        machine.Restore(default, 0, 0);
        return machine;
    }
}
