using Google.Protobuf;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Lease;
using WebEtcd.Testing.State;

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
        Assert.Equal(51, lessor.List(new LeaseQuery(null, 50) { Sort = LeaseSort.Soonest }).Next);
        Assert.Equal(1, lessor.List(new LeaseQuery(null, 50) { IdPrefix = "186a0", KeyPrefix = ByteString.CopyFromUtf8("k") }).Total);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Count);
    }

    [Theory]
    [InlineData(LeaseSort.Soonest, 1)]
    [InlineData(LeaseSort.Soonest, 7)]
    [InlineData(LeaseSort.Latest, 10)]
    public void Pages_follow_the_time_left(LeaseSort sort, int limit)
    {
        Lessor lessor = TestState.CreateLessor(minTtlSeconds: 1);
        lessor.Promote(extendMs: 0, nowMs: 0);
        var random = new Random(1);
        long[] ids = [.. Enumerable.Range(1, 40).Select(id => (long)id)];
        Array.ForEach(ids, id => Assert.Null(lessor.Grant(id, random.Next(60, 70), nowMs: random.Next(20) * 1000, out _)));
        long[] expected = [.. ids.OrderBy(id => lessor.Lookup(id, 20_000, withKeys: false)!.RemainingTtlSeconds * (sort == LeaseSort.Latest ? -1 : 1))];
        for (int skip = 0; skip <= ids.Length + limit; skip += limit)
        {
            LeasePage page = lessor.List(new LeaseQuery(null, limit) { Sort = sort, Skip = skip });
            Assert.Equal(expected.Skip(skip).Take(limit), page.Ids);
            Assert.Equal(expected.Cast<long?>().ElementAtOrDefault(skip + limit), page.Next);
        }
    }

    [Theory]
    [InlineData("ab", null, "ab1")]
    [InlineData("0000000000000ab", null, "ab1")]
    [InlineData("ff", null, "ffffffffffffffff")]
    [InlineData(null, "ab/", "1ab")]
    [InlineData("ab", "ab", "1ab ab1")]
    [InlineData(null, "b/", "")]
    public void A_search_finds_the_beginning_of_an_id_or_of_a_key(string? digits, string? prefix, string expected)
    {
        Lessor lessor = LessorOf([0xab1, 0x1ab, -1]);
        lessor.Attach(0x1ab, ByteString.CopyFromUtf8("ab/1"));
        lessor.Attach(0x1ab, ByteString.CopyFromUtf8("ab/2"));
        LeasePage page = lessor.List(new LeaseQuery(null, 9) { IdPrefix = digits, KeyPrefix = prefix is null ? null : ByteString.CopyFromUtf8(prefix) });
        Assert.Equal(expected, string.Join(' ', page.Ids.Select(id => FormattableString.Invariant($"{id:x}"))));
        Assert.Equal(page.Ids.Count, page.Total);
    }

    private static Lessor LessorOf(long[] ids)
    {
        Lessor lessor = TestState.CreateLessor(minTtlSeconds: 1);
        new Random(1).Shuffle(ids);
        Array.ForEach(ids, id => Assert.Null(lessor.Grant(id, 60, nowMs: 0, out _)));
        return lessor;
    }
}
