using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.StateMachine.Tests.Lease;

public sealed class LeasePageTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(50)]
    [InlineData(101)]
    public void Pages_list_each_lease_once_in_the_order_of_the_ids(int limit)
    {
        long[] ids = [long.MinValue, .. Enumerable.Range(-49, 98).Select(i => (2L * i) + 1), long.MaxValue];
        Lessor lessor = LessorOf([.. ids]);
        long? after = null;
        foreach (long[] expected in ids.Chunk(limit))
        {
            LeasePage page = lessor.List(new LeaseQuery(after, limit));
            after = expected[^1];
            Assert.Equal(expected, page.Ids);
            Assert.Equal(ids.Cast<long?>().FirstOrDefault(id => id > after), page.Next);
            Assert.Equal(ids.Length, page.Total);
        }

        Assert.Empty(lessor.List(new LeaseQuery(after, limit)).Ids);
    }

    [Fact]
    public void A_page_does_not_copy_all_ids()
    {
        const int Count = 100_000;
        Lessor lessor = LessorOf([.. Enumerable.Range(1, Count).Select(id => (long)id)]);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(51, lessor.List(new LeaseQuery(null, 50)).Next);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Count);
    }

    private static Lessor LessorOf(long[] ids)
    {
        var lessor = new Lessor(minTtlSeconds: 1);
        new Random(1).Shuffle(ids);
        Array.ForEach(ids, id => Assert.Null(lessor.Grant(id, 60, nowMs: 0, out _)));
        return lessor;
    }
}
