using WebEtcd.Shared.Memory;

namespace WebEtcd.Shared.Tests.Memory;

public sealed class MemoryBudgetTests
{
    private const long Mebibyte = 1 << 20;

    [Theory]
    [InlineData(512, 384, 48)]
    [InlineData(256, 192, 48)]
    [InlineData(128, 96, 24)]
    public void The_process_keeps_48_MiB_and_at_most_a_quarter_of_the_heap(long limitMiB, long heapMiB, long fixedMiB)
    {
        var budget = MemoryBudget.OfProcess(limitMiB * Mebibyte);

        long dividedBytes = (heapMiB - fixedMiB) * Mebibyte;
        Assert.Equal(heapMiB * Mebibyte, budget.HeapBytes);
        Assert.Equal((dividedBytes / 16, dividedBytes / 6), (budget.Requests.LimitBytes, budget.Log.LimitBytes));
    }

    [Theory]
    [InlineData(0, 0, 24)]
    [InlineData(24, 0, 24)]
    [InlineData(24, 24, 16)]
    [InlineData(90, 0, 8)]
    [InlineData(0, 108, 8)]
    public void The_other_shares_shrink_while_store_and_connections_hold_more_than_a_sixth(long connectionsMiB, long storeMiB, long logMiB)
    {
        var budget = MemoryBudget.OfProcess(256 * Mebibyte);

        budget.Connections.Take(connectionsMiB * Mebibyte);
        budget.ResizeConnections(storeMiB * Mebibyte);
        Assert.Equal(logMiB * Mebibyte, budget.Log.LimitBytes);

        budget.Connections.Release(connectionsMiB * Mebibyte);
        budget.ResizeConnections(storeBytes: 0);
        Assert.Equal(24 * Mebibyte, budget.Log.LimitBytes);
    }
}
