using System.Text;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>Which parts of the key index the list of changes and a page without a count visit.</summary>
public sealed class SkippedLeavesTests
{
    private const int Leaves = 150;
    private const int KeyCount = Leaves * IndexNode.Capacity;

    private static readonly IndexRange AllKeys = new([], null);

    private readonly TestMachine _machine = new();

    /// <summary>Each transaction fills one leaf.</summary>
    public SkippedLeavesTests()
    {
        foreach (int[] numbers in Enumerable.Range(0, KeyCount).Chunk(IndexNode.Capacity))
        {
            _machine.Txn(Ops([.. numbers.Select(number => Op(PutOf(KeyOf(number))))]));
        }
    }

    private MvccStore Store => _machine.Machine.Kv;

    [Fact]
    public void The_newest_leaves_come_first_and_older_ones_not_at_all()
    {
        long filled = _machine.Revision;
        _machine.Put(KeyOf(5000));
        _machine.Put(KeyOf(70));
        var leaves = new NewestLeaves(Store, _machine.Revision);
        leaves.Add(AllKeys);
        int[] firstKeys = [64, 4992, KeyCount - 64, KeyCount - 128];
        Assert.Equal(firstKeys.SelectMany(first => Enumerable.Range(first, 64)), Take(leaves, filled - 1).SelectMany(NumbersIn));
    }

    [Fact]
    public void A_long_search_takes_neighbours_together_and_still_skips_old_leaves()
    {
        var leaves = new NewestLeaves(Store, _machine.Revision, maxOrdered: 2);
        leaves.Add(AllKeys);
        IEnumerable<IndexRange> ranges = Take(leaves, _machine.Revision - 9);
        Assert.Equal([1, 1, 8], ranges.Select(range => NumbersIn(range).Count() / IndexNode.Capacity));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Leaves_that_were_all_changed_after_the_page_are_taken_in_a_scattered_order()
    {
        const int parents = 12;
        long lastRevision = 1;
        foreach (int[] numbers in Enumerable.Range(0, parents * IndexNode.Capacity * IndexNode.Capacity).Chunk(128))
        {
            _machine.Txn(Ops([.. numbers.Select(number => Op(PutOf($"z{number:d5}")))]));
        }

        var leaves = new NewestLeaves(Store, lastRevision);
        leaves.Add(AllKeys);
        string[] taken = [.. Take(leaves, lastRevision).Select(range => Encoding.UTF8.GetString(range.Begin))];
        string directions = string.Concat(taken.Zip(taken[1..], (key, next) => string.CompareOrdinal(key, next) < 0 ? '+' : '-'));

        Assert.True(taken.Length >= parents);
        Assert.DoesNotContain("++++", directions, StringComparison.Ordinal);
        Assert.DoesNotContain("----", directions, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(1000)]
    public void Each_key_is_visited_once_while_leaves_split_and_merge(int maxOrdered)
    {
        var random = new Random(maxOrdered);
        var leaves = new NewestLeaves(Store, _machine.Revision, maxOrdered);
        leaves.Add(new IndexRange(Encoding.UTF8.GetBytes(KeyOf(10)), Encoding.UTF8.GetBytes(KeyOf(9000))));
        List<int> visited = [];
        foreach (IndexRange range in Take(leaves, firstRevision: 1))
        {
            visited.AddRange(NumbersIn(range));
            string key = KeyOf(random.Next(KeyCount));
            _machine.Txn(Ops([.. Enumerable.Range(0, 100).Select(number => Op(PutOf($"{key}/{number}")))]));
            _machine.Delete($"{key}/", $"{key}0");
            if (random.Next(20) == 0)
            {
                _machine.Compact(_machine.Revision);
                _machine.CompactPhysically();
            }
        }

        Assert.Equal(Enumerable.Range(10, 8990), visited.Order());
    }

    [Fact]
    public void A_poll_that_finds_nothing_does_not_wait_for_the_index()
    {
        ChangeListPage? page = null;
        var query = new ChangesQuery(default, 100) { FromRevision = _machine.Revision + 1 };
        var poll = new Thread(() => page = _machine.Machine.Browser.ListChanges(query));
        using (Store.Gate.Enter())
        {
            poll.Start();
            Assert.True(poll.Join(Patience.Long));
        }

        Assert.Empty(page!.Changes);
        Assert.Equal(IndexNode.Capacity, _machine.Machine.Browser.ListChanges(query with { FromRevision = _machine.Revision }).Changes.Count);
    }

    [Fact]
    public void A_page_without_a_count_ends_in_the_leaf_after_its_limit()
    {
        long revision = _machine.Revision;
        _machine.Put("other");
        RangeRequest request = RangeOf("k", "l", range => (range.Revision, range.Limit) = (revision, IndexNode.Capacity));
        Assert.Equal(KeyCount, _machine.Machine.Range(request).Count);

        request.MayOmitCount = true;
        RangeResponse page = _machine.Machine.Range(request);
        Assert.True(page.More);
        Assert.InRange(page.Count, IndexNode.Capacity + 1, 2 * IndexNode.Capacity);
    }

    private static string KeyOf(int number) => $"k{number:d4}";

    private static IEnumerable<IndexRange> Take(NewestLeaves leaves, long firstRevision)
    {
        while (leaves.TryTake(firstRevision, out IndexRange range))
        {
            yield return range;
        }
    }

    private static IEnumerable<int> NumbersIn(IndexRange range) => Enumerable.Range(0, KeyCount).Where(number =>
    {
        byte[] key = Encoding.UTF8.GetBytes(KeyOf(number));
        return key.AsSpan().SequenceCompareTo(range.Begin) >= 0 && range.EndsAfter(key);
    });
}
