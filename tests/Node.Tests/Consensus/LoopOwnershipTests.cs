using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Foundation;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class LoopOwnershipTests
{
    [Fact]
    public async Task The_owner_keeps_the_loop_through_quick_syncs()
    {
        var ownership = new LoopOwnership(TimeSpan.FromHours(1));
        Task<bool> standby = LongWork.RunAsync(ownership.StandBy);
        for (int i = 0; i < 1000; i++)
        {
            Assert.True(ownership.TryBeginSync());
            Thread.Yield();
            Assert.True(ownership.EndSync());
        }

        ownership.Stop();
        Assert.False(await standby.Soon());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_other_thread_takes_over_during_each_slow_sync_and_begins_no_second_one()
    {
        var ownership = new LoopOwnership(TimeSpan.FromMilliseconds(1));
        for (int i = 0; i < 100; i++)
        {
            Task<bool> standby = LongWork.RunAsync(ownership.StandBy);
            await Task.Yield();
            Assert.True(ownership.TryBeginSync());
            Assert.True(await standby.Soon());
            Assert.False(ownership.TryBeginSync());
            Assert.False(ownership.EndSync());
        }
    }
}
