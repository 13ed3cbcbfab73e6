using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class PurgeRuleTests
{
    private const long LimitBytes = 3200;
    private static readonly PurgeRoom s_room = new(IndexBytes: 0, LimitBytes, StoreBytes: 3300, ToleratedStoreBytes: 3300, FreeDiskBytes: long.MaxValue);

    [Theory]
    [InlineData(0, 1600, PurgeReason.None)]
    [InlineData(0, 1601, PurgeReason.Memory)]
    [InlineData(2200, 501, PurgeReason.Memory)]
    [InlineData(3190, 100, PurgeReason.None)]
    [InlineData(4000, 100, PurgeReason.None)]
    [InlineData(4000, 101, PurgeReason.Memory)]
    public void A_start_may_need_half_of_the_free_memory_or_a_small_share_of_all(long indexBytes, long startBytes, PurgeReason expected) =>
        Assert.Equal(expected, PurgeRule.Decide(new ObsoleteCost(0, 0, startBytes), s_room with { IndexBytes = indexBytes }));

    [Theory]
    [InlineData(1000, 3300, 2000, PurgeReason.None)]
    [InlineData(1000, 3300, 1999, PurgeReason.Disk)]
    [InlineData(100, 3299, 2000, PurgeReason.Quota)]
    [InlineData(99, 3299, 2000, PurgeReason.None)]
    [InlineData(0, 0, 0, PurgeReason.None)]
    public void Obsolete_records_go_if_the_disk_or_the_quota_needs_their_space(long diskBytes, long toleratedBytes, long freeBytes, PurgeReason expected)
    {
        PurgeRoom room = s_room with { ToleratedStoreBytes = toleratedBytes, FreeDiskBytes = freeBytes };
        Assert.Equal(expected, PurgeRule.Decide(new ObsoleteCost(diskBytes, 0, 0), room));
    }

    [Fact]
    public void Obsolete_records_fill_the_memory_only_while_a_purge_is_due()
    {
        for (long indexBytes = 0; indexBytes < LimitBytes; indexBytes += 7)
        {
            long memoryBytes = 0;
            while (indexBytes + PurgeRule.ChargedBytesOf(new ObsoleteCost(0, memoryBytes, 0), LimitBytes) < LimitBytes)
            {
                memoryBytes++;
            }

            // Half as many records already start the purge, so it has time to run.
            var half = new ObsoleteCost(0, memoryBytes / 2, StartBytes: memoryBytes);
            Assert.Equal(PurgeReason.Memory, PurgeRule.Decide(half, s_room with { IndexBytes = indexBytes }));
        }
    }
}
